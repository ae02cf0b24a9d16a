// The first release supports only cluster version 1 and does not advertise it to peers. Delete this
// file when version 1 is no longer supported.

import type { SpokenVersions } from "../model/cluster-version.js";

/** The versions of a node whose hello names none. */
export const firstReleaseVersions: SpokenVersions = { oldest: 1, newest: 1 };
