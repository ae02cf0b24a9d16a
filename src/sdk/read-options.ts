// The options of `get`, `lookup` and `getMany`.

import type { ReadMode } from "../model/namespace-config.js";
import type { CallOptions, checksTags } from "./call-options.js";

/** Options of reads. */
export type GetOptions = CallOptions & {
  /** The read consistency. Default: the namespace's `read_mode`, or `session` in a session. */
  readonly readMode?: ReadMode | undefined;
  /** The maximum staleness in milliseconds. Implies `readMode: "bounded"`. */
  readonly maxStalenessMs?: number | undefined;
};

/** The key of an internal read option: the enum value of GetRequest.Loader. */
export const loaderOption: unique symbol = Symbol("loader");

export type ReadOptions = GetOptions & {
  readonly [loaderOption]?: number;
  readonly [checksTags]?: boolean;
};
