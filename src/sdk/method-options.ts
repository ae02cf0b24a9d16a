// The options that each method of a namespace client accepts, except those in coordination/.

import { type CallOptions, noOptions } from "./call-options.js";
import type { InvalidateOptions } from "./invalidator.js";
import type { KeysOptions } from "./key-scanner.js";
import type { LoadOptions } from "./load/load-options.js";
import {
  callOptionNames,
  commonSetOptionNames,
  invalidateOptionNames,
  loadOptionNames,
  type OptionNames,
} from "./option-names.js";
import type { GetOptions } from "./read-options.js";
import type { SetOptions, WriteOptions } from "./set-fields.js";
import { checkOptions, rejectedOptions } from "./unknown-options.js";

const read: OptionNames<GetOptions> = { ...callOptionNames, readMode: true, maxStalenessMs: true };
const write: OptionNames<WriteOptions> = { ...callOptionNames, writeConcern: true, ttl: true };
const set: OptionNames<SetOptions> = { ...commonSetOptionNames, orDelete: true, keep: true };
const load: OptionNames<LoadOptions<unknown>> = loadOptionNames;
const invalidate: OptionNames<InvalidateOptions> = invalidateOptionNames;
const keys: OptionNames<KeysOptions> = {
  ...callOptionNames,
  prefix: true,
  pattern: true,
  pageSize: true,
};

const namesByMethod = {
  get: read,
  lookup: read,
  getMany: read,
  getOrLoad: load,
  getOrLoadMany: load,
  set,
  setMany: set,
  delete: callOptionNames,
  touch: write,
  increment: { ...write, initial: true },
  keys,
  invalidateKeys: invalidate,
  invalidateTags: invalidate,
  invalidateAll: invalidate,
} as const;

export type Method = keyof typeof namesByMethod;

/** A rejected promise if the method does not accept these options; otherwise undefined. */
export function rejectUnknown(method: Method, options: CallOptions): Promise<never> | undefined {
  if (options === noOptions) return undefined;
  return rejectedOptions(method, options, namesByMethod[method]);
}

/** @throws {CacheError} INVALID_ARGUMENT if the method does not accept these options */
export function checkMethodOptions(method: Method, options: object): void {
  checkOptions(method, options, namesByMethod[method]);
}
