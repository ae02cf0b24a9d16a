// The safety assertions of replication, such as "a record is applied only in the current epoch"
// (PROTOCOL §10). They take constant time, and stay on in production.

import { assert } from "../../base/assert.js";
import { bytesEqual } from "../../base/bytes.js";
import type { Epoch } from "../../model/ids.js";
import { type Member, memberText, sameMember } from "../../model/shard-map.js";
import type { StreamRecord } from "./message.js";
import type { Release } from "./ready.js";
import type { StreamEntry } from "./replication-log.js";
import { bytesOfRecord } from "./stream-record.js";

/** I8: a record is applied only under the replica's current epoch. */
export function assertUnderEpoch(messageEpoch: Epoch, current: Epoch): void {
  assert(messageEpoch === current, () => `I8: a record of epoch ${messageEpoch} under ${current}`);
}

/** I9: a sequence identifies the same record on all replicas of a lineage. */
export function assertSameRecord(local: StreamEntry, received: StreamRecord): void {
  assert(
    bytesEqual(local.encoded, bytesOfRecord(received)),
    () => `I9: two records have sequence ${local.sequence}`,
  );
}

/** I13: nothing happens at an epoch after its release. */
export function assertNotReleased(released: Release | undefined, what: string): void {
  assert(
    released === undefined,
    () => `I13: ${what} after the release of epoch ${released?.epoch}`,
  );
}

/** I15: only acks from the incarnation in the shard's record count. */
export function assertSameProcess(named: Member, counted: Member): void {
  assert(
    sameMember(named, counted),
    () => `I15: ${memberText(counted)} counted for ${memberText(named)}`,
  );
}
