// The type of the components of a client that all its namespace clients share.

import type { IdentitySource } from "../model/identity-source.js";
import type { SlotSequences } from "../model/slot-sequences.js";
import type { InFlightWrites } from "./call/in-flight-writes.js";
import type { RunParts } from "./call/run-parts.js";
import type { Invalidator } from "./invalidator.js";
import type { KeyScanner } from "./key-scanner.js";
import type { Fallback } from "./load/fallback.js";
import type { NamespaceRules } from "./map/namespace-rules.js";
import type { HotKeys } from "./near/hot-keys.js";
import type { NearCache } from "./near/near-cache.js";
import type { Outages } from "./outage/outages.js";

export type NamespaceDeps = RunParts & {
  readonly near?: NearCache | undefined;
  readonly hot?: HotKeys | undefined;
  readonly identities: IdentitySource;
  readonly invalidator: Pick<Invalidator, "run">;
  readonly keys: Pick<KeyScanner, "page">;
  readonly fallback: Fallback;
  readonly outages?: Outages | undefined;
  readonly settings: { readonly outageMs?: number | undefined };
  readonly inFlight?: InFlightWrites;
  /** The sequence numbers of this client's writes, for read-your-writes on replicas. */
  readonly own?: SlotSequences;
  /** Whether the cluster is another region's, to which the client fails over. */
  readonly isFallback?: boolean;
  /** The rules of all namespaces. Defaults to those in the shard map. */
  readonly rules?: NamespaceRules;
};
