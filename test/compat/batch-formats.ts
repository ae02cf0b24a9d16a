// The hand-written formats of forwarded runs and of invalidation results, as plain data.
import { viewOf } from "../../src/base/byte-ranges.js";
import { mapVersion, slot } from "../../src/model/ids.js";
import { noSequence } from "../../src/model/sequence.js";
import { encodeFrame, serveFrame } from "../../src/service/batch/run-frames.js";
import {
  decodeResults,
  encodeResults,
  type PartResult,
} from "../../src/service/invalidation/fan-out-message.js";

type Run = {
  namespace: string;
  clientId: string;
  ackedUpTo: number;
  commands: { epoch: number; requestSeq: number; request: Uint8Array }[];
};

/** A run's request. Decoding records what an executor receives. */
export const runFormat = {
  encode({ namespace, commands, ...sender }: Run): Uint8Array {
    const remote = commands.map(({ epoch, requestSeq, request }) => ({
      run: { namespace, version: 3, input: viewOf(request) },
      ...{ shard: { epoch }, slot: slot(15_495), requestSeq, at: 0, end: request.length },
    }));
    return Uint8Array.from(encodeFrame(remote as never, sender as never));
  },
  decode(bytes: Uint8Array): Run {
    const run: Run = { namespace: "", clientId: "", ackedUpTo: 0, commands: [] };
    serveFrame(
      {
        begin(namespace) {
          run.namespace = namespace;
          return true;
        },
        serve({ clientId, ackedUpTo, epoch, requestSeq, at, end }) {
          Object.assign(run, { clientId, ackedUpTo });
          run.commands.push({ epoch, requestSeq, request: bytes.slice(at, end) });
          return noSequence;
        },
        end: () => true,
      },
      bytes,
    );
    return run;
  },
};

const shards = [0, 1, 2, 3].map((id) => ({ id, epoch: 7, slots: { lo: id, hi: id } }));

/** The results of an invalidation of four shards. The message omits their number. */
export const invalidationResultsFormat = {
  encode(results: readonly PartResult[]): Uint8Array {
    const parts = results.map((one) =>
      typeof one === "string" ? { error: { outcome: one } } : one,
    );
    return Uint8Array.from(encodeResults(parts as never, mapVersion(400), false));
  },
  decode: (bytes: Uint8Array): PartResult[] =>
    decodeResults(bytes, shards as never, mapVersion(400)).results,
};
