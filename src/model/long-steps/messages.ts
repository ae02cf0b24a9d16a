// The messages between a shard's primary and the background thread that runs a long script or
// command (PROTOCOL §16). They never leave the process, so they have no versions.

import {
  bytes,
  counter,
  double,
  flag,
  list,
  message,
  optional,
  struct,
  text,
  union,
  type ValueOf,
} from "../../base/schema.js";
import { errorCode } from "../cache-error.js";
import { pageChange } from "../data-record.js";
import type { Sequence, ShardTime } from "../ids.js";
import { namespaceConfig } from "../namespace-config.js";

/** Times use the step's clock. */
const time = double<ShardTime>();

const job = struct({
  call: bytes,
  key: bytes,
  isRead: flag,
  hasWaited: flag,
  forwardsWrites: flag,
  now: time,
  last: counter<Sequence>(),
  namespace: struct({ name: text(), config: namespaceConfig }),
});
export type LongJob = ValueOf<typeof job>;
export const longJob = message(job);

/** A read from the shard, requested by the thread. */
const fetch = union({
  item: struct({ key: bytes }),
  value: struct({ key: bytes }),
  page: struct({ key: bytes, page: counter() }),
  keys: struct({ cursor: counter(), looks: counter(), pattern: bytes }),
});
export type Fetch = ValueOf<typeof fetch>;
/**
 * The thread needs the first read. The others are read-ahead, and only some of them may get a
 * response.
 */
export const fetchRequest = message(struct({ requests: list(fetch), areUses: flag }));

const error = struct({ code: errorCode, message: text() });

const fetchResult = union({
  missing: struct({}),
  item: struct({
    version: counter<Sequence>(),
    expiresAt: time,
    bytes: counter(),
    frequency: counter(),
    tags: list(text()),
    hasPages: flag,
    /** Absent if it is large: many operations only delete the item. */
    value: optional(bytes),
    /** In place of a large value: its length and first bytes. */
    summary: optional(struct({ length: counter(), head: bytes })),
  }),
  contents: struct({ value: bytes }),
  keys: struct({ keys: list(bytes), cursor: counter() }),
  error,
});
export type FetchResult = ValueOf<typeof fetchResult>;
export const fetchResponse = message(list(fetchResult));

/** The net effect of the operation on one key. */
const write = struct({
  key: bytes,
  /** Whether the key was deleted, before any value was set. */
  isDeleted: flag,
  /** Whether all those deletes were the results of writes. */
  isEmptied: flag,
  value: optional(bytes),
  /** The tags of a new item; absent means that the stored item is modified. */
  tags: optional(list(text())),
  /** 0 means never; absent means unchanged. */
  expiresAt: optional(time),
  /** `of` is the key that had these pages before the operation; absent means that they are new. */
  pages: optional(struct({ of: optional(bytes), changes: list(pageChange) })),
});
export type LongWrite = ValueOf<typeof write>;

const outcome = union({
  done: struct({
    result: bytes,
    writes: list(write),
    allowsOverLimit: flag,
    awaitsReplicas: flag,
    awaits: optional(struct({ keys: list(bytes), line: text() })),
  }),
  error,
});
export type LongOutcome = ValueOf<typeof outcome>;
export const longOutcome = message(outcome);
