// The number of tags that an item may have, by cluster version. Replicas of releases before 0.7.0
// drop an item with more than 16.

import type { Problem } from "./argument-check.js";
import { type ClusterVersion, versionRequiredError } from "./cluster-version.js";
import { introducedIn } from "./feature-versions.js";
import { limits } from "./limits.js";

/** The limit that holds in every version. */
export const fewTagsMax = 16;

export function tagsMaxAt(version: ClusterVersion): number {
  return version >= introducedIn.manyTags ? limits.tagsPerItemMax : fewTagsMax;
}

/** Checks whether a cluster of this version can store tags that are otherwise valid. */
export function tagVersionProblem(
  tags: readonly string[],
  present: ClusterVersion,
): Problem | undefined {
  if (tags.length <= fewTagsMax || present >= introducedIn.manyTags) return undefined;
  const what = `an item with more than ${fewTagsMax} tags`;
  const { message } = versionRequiredError(what, { needed: introducedIn.manyTags, present });
  return { code: "INVALID_ARGUMENT", message };
}
