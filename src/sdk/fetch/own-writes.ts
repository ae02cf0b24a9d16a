// Read-your-writes for `holdfast/fetch`. Its requests may use any connection or node, so each read
// tells the replica which of this process's writes it must have.

import * as pb from "../../gen/fields.js";
import type { Slot } from "../../model/ids.js";
import { slotOf } from "../../model/slot.js";
import { SlotSequences } from "../../model/slot-sequences.js";
import type { Key } from "../item-fields.js";
import type { ProtoField, ProtoMessage } from "./proto-bytes.js";
import { utf8 } from "./proto-bytes.js";

const anyReplica: ProtoField = [pb.GetRequest_readMode, pb.ReadMode_ANY];

export class OwnWrites extends SlotSequences {
  /** @param fenceField the number of the response's `fence` field */
  record(key: Key, response: ProtoMessage, fenceField: number): void {
    this.note(slotOfKey(key), response.messages(fenceField)[0]?.number(pb.Fence_sequence) ?? 0);
  }

  /** Sends a `Get` that a replica may serve. `send` adds the namespace and the key. */
  async read(
    key: Key,
    fields: readonly ProtoField[],
    send: (fields: readonly ProtoField[]) => Promise<ProtoMessage>,
  ): Promise<ProtoMessage> {
    const sequence = this.requiredFor(slotOfKey(key));
    if (sequence === 0) return send(fields);
    const atLeast: ProtoField = [pb.GetRequest_atLeast, sequence];
    const reply = await send([...fields, atLeast]);
    // `stale_if_cut_off` ignores the sequence. This read fails if the replica has not reached it.
    if (
      reply.number(pb.GetResponse_status) === pb.GetResponse_Status_STALE &&
      reply.messages(pb.GetResponse_servedBy)[0]?.number(pb.ServedBy_role) ===
        pb.ServedBy_Role_BACKUP
    )
      await send([anyReplica, atLeast]);
    return reply;
  }
}

function slotOfKey(key: Key): Slot {
  return slotOf(typeof key === "string" ? utf8.encode(key) : key);
}
