// Fans an invalidation out to many shards, with one request per node, since one per shard would
// cost more than the work itself. Invalidations are idempotent, so failed parts are retried.

import {
  bits8,
  bytes,
  counter,
  list,
  message,
  sentAs,
  struct,
  text,
  type ValueOf,
  word,
} from "../../base/shape.js";
import { after, earlier, type Instant } from "../../base/time.js";
import type { Executed } from "../../driver/shard/shard-call.js";
import { type InvalidateShardRequest, slotRange } from "../../model/data-request.js";
import type { Epoch, NodeId } from "../../model/ids.js";
import type { CacheService } from "../cache-service.js";
import type { DataNode } from "../data-node.js";
import { type ForwardAnswer, forwardAnswer } from "../forward.js";

/** One shard's part, with the epoch in the sender's map. */
type Part = { readonly epoch: Epoch; readonly request: InvalidateShardRequest };

/** Called with the result of each part. */
type Heard = (request: InvalidateShardRequest, executed: Executed) => void;

/** Milliseconds after which the shards of a silent node are tried one by one. */
const answerMs = 1000;
/** The share of the asker's time that the node may use: a stuck shard must not hide others. */
const servedShare = 0.9;

/** The fields that all parts share are sent only once. */
const sentParts = struct({
  namespace: text(),
  tags: list(text()),
  /** Bit 0 = soft. Bit 1 = local, which is set only from cluster version 4. */
  flags: bits8,
  wait: word(["PRIMARY", "IN_SYNC"]),
  parts: list(struct({ epoch: counter<Epoch>(), slots: slotRange })),
});

export const invalidateQuestion = message(
  sentAs<readonly Part[], ValueOf<typeof sentParts>>(sentParts, {
    to(parts) {
      const {
        namespace = "",
        tags = [],
        soft = false,
        wait = "PRIMARY",
        local,
      } = parts[0]?.request ?? {};
      const own = parts.map(({ epoch, request }) => ({ epoch, slots: request.slots }));
      return { namespace, tags, flags: (soft ? 1 : 0) | (local ? 2 : 0), wait, parts: own };
    },
    from({ parts, flags, ...fields }) {
      const shared = { ...fields, soft: (flags & 1) !== 0, ...(flags & 2 ? { local: true } : {}) };
      return parts.map(({ epoch, slots }) => {
        return { epoch, request: { kind: "invalidate", ...shared, slots } };
      });
    },
  }),
);

/** The results of the parts, in the order of the request. */
export const invalidateAnswer = message(
  list(
    sentAs<ForwardAnswer, Uint8Array>(bytes, {
      to: forwardAnswer.encode,
      from: forwardAnswer.decode,
    }),
  ),
);

export class FanOut {
  readonly #node: DataNode;
  readonly #cache: Pick<CacheService, "execute">;

  constructor(node: DataNode, cache: Pick<CacheService, "execute">) {
    this.#node = node;
    this.#cache = cache;
    node.calls.serve("invalidate", ({ payload, remaining, reply }) => {
      const deadline = after(node.clock.now(), remaining * servedShare);
      this.#serve(invalidateQuestion.decode(payload), deadline, (answers) =>
        reply(invalidateAnswer.encode(answers)),
      );
    });
  }

  /** Carries out the parts of one invalidation. Calls `heard` once for each. */
  execute(requests: readonly InvalidateShardRequest[], deadline: Instant, heard: Heard): void {
    const map = this.#node.map();
    const byNode = new Map<NodeId, Part[]>();
    const here: InvalidateShardRequest[] = [];
    for (const request of requests) {
      const shard = map.shards[map.slotTable[request.slots.lo] ?? -1];
      const to = shard?.primary?.node;
      const isHere = shard === undefined || to === undefined || to === this.#node.self;
      // Nobody waits for a region out of reach: the cache refuses these parts at once.
      if (isHere || this.#node.isCutOffFrom(to)) here.push(request);
      else {
        const parts = byNode.get(to) ?? [];
        parts.push({ epoch: shard.epoch, request });
        byNode.set(to, parts);
      }
    }
    for (const [to, parts] of byNode) this.#ask(to, parts, deadline, heard);
    for (const request of here) this.#alone(request, { deadline, isRepeated: false }, heard);
  }

  #alone(
    request: InvalidateShardRequest,
    how: { readonly deadline: Instant; readonly isRepeated: boolean },
    heard: Heard,
  ): void {
    const options = { ...how, mayForward: true, epoch: 0 };
    this.#cache.execute(request, options, (executed) => heard(request, executed));
  }

  #ask(to: NodeId, parts: readonly Part[], deadline: Instant, heard: Heard): void {
    const until = earlier(deadline, after(this.#node.clock.now(), answerMs));
    const payload = invalidateQuestion.encode(parts);
    const question = { to, method: "invalidate", payload, deadline: until } as const;
    this.#node.calls.call({ ...question, decode: invalidateAnswer.decode }, (outcome) => {
      const answers = outcome.kind === "answered" ? outcome.answer : [];
      parts.forEach(({ request }, at) => {
        const answer = answers[at];
        if (answer?.ok === true) heard(request, answer);
        else {
          const isUnclear = answer?.error.outcome === "indeterminate";
          const isRepeated = isUnclear || outcome.kind === "timed-out";
          this.#alone(request, { deadline, isRepeated }, heard);
        }
      });
    });
  }

  #serve(
    parts: readonly Part[],
    deadline: Instant,
    done: (answers: readonly ForwardAnswer[]) => void,
  ): void {
    const answers = new Array<ForwardAnswer>(parts.length);
    let open = parts.length;
    parts.forEach(({ epoch: asked, request }, at) => {
      const options = { deadline, mayForward: false, epoch: asked };
      this.#cache.execute(request, options, (executed) => {
        answers[at] = executed.ok ? executed : { ...executed, shard: undefined };
        if (--open === 0) done(answers);
      });
    });
  }
}
