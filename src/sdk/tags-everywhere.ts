// `cache.invalidateTags`: invalidates tags in all namespaces in which the user may invalidate.

import { CacheError } from "../model/cache-error.js";
import { withCoverage } from "./coverage.js";
import { type InvalidateOptions, invalidateEach, sharedRound } from "./invalidator.js";
import type { Receipt } from "./receipt.js";

export type NamespaceNames = {
  readonly names: readonly string[];
  /** Those of the names in which the user may not invalidate. */
  readonly unwritable: readonly string[];
  /** Whether there are others, which the user may not see. */
  readonly hasHidden?: boolean;
};

type Namespaces = {
  /** Those that fail over to other clusters, and so must not depend on the client's own. */
  readonly linked: readonly string[];
  readonly list: () => Promise<NamespaceNames>;
  readonly invalidate: (name: string, options: InvalidateOptions) => Promise<Receipt>;
};

/** @throws {CacheError} PERMISSION_DENIED if the user may invalidate in no namespace, or if one
 * that the user's roles cover has denied the request */
export async function invalidateEverywhere(
  { linked, list, invalidate }: Namespaces,
  options: InvalidateOptions,
): Promise<Receipt> {
  const covered: string[] = [];
  const skipped: string[] = [];
  let hasHidden = false;
  let permitted: readonly string[] = [];
  const denials = new Map<string, CacheError>();
  const invalidateOrSkip = async (name: string, given = options): Promise<Receipt | undefined> => {
    try {
      const receipt = await invalidate(name, given);
      covered.push(name);
      return receipt;
    } catch (error) {
      if (!(error instanceof CacheError) || error.code !== "PERMISSION_DENIED") throw error;
      denials.set(name, error);
      skipped.push(name);
      return undefined;
    }
  };
  const invalidateUnlinked = async (): Promise<Receipt> => {
    const listed = await list();
    const { names, unwritable } = listed;
    hasHidden = listed.hasHidden === true;
    permitted = names.filter((name) => !unwritable.includes(name));
    const unlinked = names.filter((name) => !linked.includes(name));
    // If none is writable, the node's denial says which role is missing.
    const known = unwritable.length < names.length ? unwritable : [];
    skipped.push(...unlinked.filter((name) => known.includes(name)));
    const namespaces = unlinked.filter((name) => !known.includes(name));
    const together = { ...options, [sharedRound]: { namespaces } };
    // ⚑ namespaces-share-round
    return invalidateEach(namespaces, (name) => invalidateOrSkip(name, together));
  };
  const parts = [invalidateUnlinked];
  if (linked.length > 0) parts.push(() => invalidateEach(linked, invalidateOrSkip));
  const receipt = await invalidateEach(parts, (run) => run());
  // The caller counts on a namespace in which it has a role, so that one must not be skipped.
  for (const [name, denial] of denials)
    if (covered.length === 0 || permitted.includes(name)) throw denial;
  return withCoverage(receipt, covered, skipped, hasHidden);
}
