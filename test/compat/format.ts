// The common shape of the storage formats and the peer formats.
import type { ClusterVersion } from "../../src/model/cluster-version.js";

/** How one kind of message or record is written and read. */
export type Format = {
  /** @param version the cluster version; newer fields are omitted */
  readonly encode: (value: never, version: ClusterVersion) => Uint8Array;
  /** @param version for formats that do not encode their version. Default: the first */
  readonly decode: (bytes: Uint8Array, version?: ClusterVersion) => unknown;
};
