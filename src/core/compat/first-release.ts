// The cluster versions assumed for a peer that advertises none: it runs the first release, which
// supports only version 1. Delete this file when version 1 is no longer supported.

import type { SupportedVersions } from "../../model/cluster-version.js";

/** The versions assumed for a node whose hello lists none. */
export const firstReleaseVersions: SupportedVersions = { oldest: 1, newest: 1 };
