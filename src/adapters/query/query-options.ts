// Validates the options of the ORM adapters when the application passes them. A query falls back to
// the database after a cache error, which would hide an invalid option.

import { durationOf, ttlOf } from "../../sdk/item-fields.js";
import type { OptionNames } from "../../sdk/option-names.js";
import { graceOf } from "../../sdk/set-fields.js";
import { checkOptions } from "../../sdk/unknown-options.js";
import type { QueryCacheOptions, QueryOptions } from "./query-types.js";

const cacheNames: OptionNames<QueryCacheOptions> = {
  ttl: true,
  grace: true,
  writeWait: true,
  scope: true,
  explain: true,
};

const queryNames: OptionNames<QueryOptions> = {
  ...cacheNames,
  tags: true,
  fresh: true,
  tables: true,
};

const writeWaitMsMax = 60_000;

/** @throws {CacheError} INVALID_ARGUMENT naming the invalid option of `holdfastCache` */
export function checkCacheOptions(options: QueryCacheOptions): void {
  checkOptions("holdfastCache", options, cacheNames);
  checkDurations(options);
}

/** @throws {CacheError} INVALID_ARGUMENT naming the invalid option of `cached` */
export function checkQueryOptions(options: QueryOptions): void {
  checkOptions("cached", options, queryNames);
  checkDurations(options);
}

function checkDurations(options: QueryOptions): void {
  ttlOf(options.ttl);
  graceOf(options);
  writeWaitMsOf(options);
}

/** @throws {CacheError} INVALID_ARGUMENT if the option is not a duration */
export function writeWaitMsOf({ writeWait }: QueryOptions = {}): number | undefined {
  return writeWait === undefined
    ? undefined
    : durationOf("writeWait", writeWait, 0, writeWaitMsMax);
}
