// The options that each method of a namespace client accepts, except those in coordination/.

import { type CallOptions, noOptions } from "./call-options.js";
import type { InvalidateOptions } from "./invalidator.js";
import type { KeysOptions } from "./key-scanner.js";
import type { LoadOptions } from "./load/load-options.js";
import {
  callOptionNames,
  commonSetOptionNames,
  contextNames,
  ignoring,
  invalidateOptionNames,
  loadNames,
  loadOptionNames,
  type OptionNames,
} from "./option-names.js";
import type { GetOptions } from "./read-options.js";
import type { SetOptions, WriteOptions } from "./set-fields.js";
import { checkOptions, rejectedOptions } from "./unknown-options.js";

const readModeNames = { readMode: true, maxStalenessMs: true } as const;
const read: OptionNames<GetOptions> = { ...callOptionNames, ...readModeNames };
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

const reading = ignoring(loadNames, read);
const loading = ignoring(contextNames, load);
const writeIgnores = { ...readModeNames, ...contextNames };
const setting = ignoring(writeIgnores, set);
// Invalidations always wait for the replicas. They reject `tags`, which may be meant as a scope.
const invalidating = ignoring({ ...writeIgnores, ttl: true, writeConcern: true }, invalidate);

const namesByMethod = {
  get: reading,
  lookup: reading,
  getMany: reading,
  getOrLoad: loading,
  getOrLoadMany: loading,
  set: setting,
  setMany: setting,
  delete: ignoring(reading, callOptionNames),
  touch: ignoring(writeIgnores, write),
  increment: ignoring(writeIgnores, { ...write, initial: true }),
  keys,
  invalidateKeys: invalidating,
  invalidateTags: invalidating,
  invalidateAll: invalidating,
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
