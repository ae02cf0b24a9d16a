// Pauses and resumes a load's permit to query the database, in a namespace that limits concurrent
// loads with `origin_concurrency`. The permit comes with the right to load a key (its lease).

import { cache } from "../../gen/messages.js";
import { limits } from "../../model/limits.js";
import { type Operation, writeGenerated } from "../call/operation.js";
import { OperationRun } from "../call/operation-run.js";
import type { RunParts } from "../call/run-parts.js";
import { type Key, keyBytes, slotOfKey } from "../item-fields.js";
import type { Permit } from "./permit.js";

export type PausableLease = { readonly key: Key; readonly token: Uint8Array };

export type LeaseNamespace = { readonly name: string; readonly parts: RunParts };

/** Nested reads that hit return sooner, and so cost no further requests. */
const graceMs = 10;
/** The node frees the permit after the load's timeout anyway. */
const requestMs = 1000;

/**
 * A batch has a permit for each key, but makes one query. It therefore resumes only one: two
 * batches that each had some of theirs back would wait for each other.
 */
export function leasePermit(namespace: LeaseNamespace, leases: readonly PausableLease[]): Permit {
  return {
    graceMs,
    async pause() {
      await Promise.all(
        leases.map(({ key, token }) => sendLeaseChange(namespace, key, { pause: token }, 0)),
      );
    },
    async resume(timeoutMs) {
      const [first] = leases;
      const waitMs = Math.min(Math.ceil(timeoutMs), limits.loadWaitMsMax);
      if (first === undefined || waitMs <= 0) return;
      await sendLeaseChange(namespace, first.key, { resume: first.token, leaseMs: waitMs }, waitMs);
    },
  };
}

/** If the cache fails, the loader continues, like any load without the cache. */
export function sendLeaseChange(
  { name, parts }: LeaseNamespace,
  key: Key,
  fields: cache.v1.GetRequest.$Properties,
  waitMs: number,
): Promise<unknown> {
  const lease = cache.v1.GetRequest.LeaseMode.IF_MISS;
  const get = { namespace: name, key: keyBytes(key), lease, waitMs, ...fields };
  const operation: Operation = {
    kind: "get",
    slot: slotOfKey(key),
    requestSeq: 0,
    anyReplica: false,
    waitMs,
    write: (to, { tag, deadlineMs }) => writeGenerated(to, { tag, deadlineMs, get }),
    read: () => undefined,
  };
  return new Promise((resolve) => {
    new OperationRun(parts, operation, { timeoutMs: requestMs }, resolve, resolve).begin();
  });
}
