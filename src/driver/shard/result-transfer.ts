// Sends the stored results of recent writes (retained-results.ts) to a shard's backups before a
// planned change of primary (PROTOCOL §16). If a reply was lost just before, its retry reaches the
// next primary, which could not otherwise repeat it.

import { emptyBytes } from "../../base/bytes.js";
import { bytes, counter, message, struct, text } from "../../base/schema.js";
import { after } from "../../base/time.js";
import type { ClientId, Sequence, ShardId } from "../../model/ids.js";
import type { Shard } from "../../model/shard-map.js";
import type { Clock } from "../../ports/clock.js";
import type { PeerCalls } from "../peer-calls.js";
import type { RetainedResults } from "./retained-results.js";

/** A larger transfer would delay the handover, during which writes wait. */
const bytesMax = 4 * 1024 * 1024;
const transfer = message(
  struct({
    shard: counter<ShardId>(),
    clientId: text<ClientId>(),
    requestSeq: counter(),
    record: counter<Sequence>(),
    result: bytes,
  }),
);
const ignore = (): void => undefined;

export class ResultTransfer {
  readonly #results: RetainedResults;
  readonly #calls: PeerCalls;

  constructor(results: RetainedResults, calls: PeerCalls, clock: Clock) {
    this.#results = results;
    this.#calls = calls;
    calls.serve("retained-result", ({ payload, remaining, reply }) => {
      const { shard, record, result, ...sender } = transfer.decode(payload);
      const identity = { ...sender, ackedUpTo: 0 };
      const deadline = after(clock.now(), remaining);
      if (results.find(identity, record) === undefined) {
        results.add(identity, { shard, record, result: new Uint8Array(result), deadline });
      }
      reply(emptyBytes);
    });
  }

  send({ id, primary, inSync }: Shard): void {
    let sent = 0;
    for (const { deadline, ...one } of this.#results.listForShard(id)) {
      if (sent + one.result.length > bytesMax) continue;
      sent += one.result.length;
      const call = { payload: transfer.encode(one), deadline, decode: ignore };
      for (const { node: to } of inSync) {
        if (to === primary?.node) continue;
        // ⚑ handover-transfers-results
        this.#calls.call({ ...call, to, method: "retained-result" }, ignore);
      }
    }
  }
}
