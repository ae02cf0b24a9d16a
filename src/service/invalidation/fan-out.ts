// Fans an invalidation out to many shards, with one request per node, since one per shard would
// cost more than the work itself. Invalidations are idempotent, so failed parts are retried.

import {
  bits8,
  bytes,
  counter,
  flag,
  list,
  message,
  sentAs,
  struct,
  text,
  type ValueOf,
  word,
} from "../../base/shape.js";
import { after, earlier, type Instant } from "../../base/time.js";
import type { CallOutcome } from "../../driver/peer-calls.js";
import type { Executed } from "../../driver/shard/shard-call.js";
import { type InvalidateShardRequest, slotRange } from "../../model/data-request.js";
import type { Epoch, NodeId } from "../../model/ids.js";
import type { CacheService } from "../cache-service.js";
import type { DataNode } from "../data-node.js";
import { DirectCall } from "../direct-call.js";
import { type ForwardAnswer, forwardAnswer, forwardAnswerShape } from "../forward.js";
import type { ExecuteOptions } from "../request-context.js";
import { hasFailed, resendTimer } from "../resends.js";
import type { ReachObserver } from "./reach.js";

/** One shard's part, with the epoch in the sender's map. */
type Part = { readonly epoch: Epoch; readonly request: InvalidateShardRequest };

/** Called with the result of each part. */
type Heard = (request: InvalidateShardRequest, executed: Executed, isDelivered: boolean) => void;

type Observer = Pick<ReachObserver, "concernsOthers" | "isDelivered">;

const anyEpoch = 0 as Epoch;

/** Milliseconds that a node has for its parts. Those that it fails are tried one by one. */
const answerMs = 1000;
/** The share of the asker's time that the node may use: a stuck shard must not hide others. */
const servedShare = 0.9;

/** The fields that all parts share are sent only once. */
const sentParts = struct({
  namespace: text(),
  tags: list(text()),
  /** Bit 0 = soft. Bit 1 = local, from cluster version 4. Bit 2 = gap, from version 5. */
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
      return {
        namespace,
        tags,
        flags: (soft ? 1 : 0) | (local ? 2 : 0) | (local === "gap" ? 4 : 0),
        wait,
        parts: own,
      };
    },
    from({ parts, flags, namespace, tags, wait }) {
      const soft = (flags & 1) !== 0;
      const local = flags & 4 ? "gap" : true;
      return parts.map(({ epoch, slots }) => {
        const request = { kind: "invalidate", namespace, slots, tags, wait, soft } as const;
        return { epoch, request: flags & 2 ? { local, ...request } : request };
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

/** `isDelivered`: every replica has applied the part, and no near cache or link needs it. */
const partResult = struct({ answer: forwardAnswerShape, isDelivered: flag });
type PartResult = ValueOf<typeof partResult>;

const deliverySince = 4;
const currentFormat = {
  method: "invalidate-4",
  ...message(list(partResult), undefined, deliverySince),
} as const;
const earlierFormat = {
  method: "invalidate",
  encode: (results: readonly PartResult[]) =>
    invalidateAnswer.encode(results.map(({ answer }) => answer)),
  decode: (payload: Uint8Array): readonly PartResult[] =>
    invalidateAnswer.decode(payload).map((answer) => ({ answer, isDelivered: false })),
} as const;

export class FanOut {
  readonly #node: DataNode;
  readonly #cache: Pick<CacheService, "execute">;
  readonly #observer: Observer;
  #isStopped = false;

  constructor(node: DataNode, cache: Pick<CacheService, "execute">, observer: Observer) {
    this.#node = node;
    this.#cache = cache;
    this.#observer = observer;
    for (const { method, encode } of [earlierFormat, currentFormat]) {
      node.calls.serve(method, ({ payload, remaining, reply }) => {
        const deadline = after(node.clock.now(), remaining * servedShare);
        const parts = invalidateQuestion.decode(payload);
        this.#serve(parts, deadline, (results) => reply(encode(results)));
      });
    }
    node.onStop(() => {
      this.#isStopped = true;
    });
  }

  /** Carries out the parts of one invalidation. Calls `heard` once for each. */
  execute(requests: readonly InvalidateShardRequest[], deadline: Instant, heard: Heard): void {
    const map = this.#node.map();
    const byNode = new Map<NodeId, Part[]>();
    const here: Part[] = [];
    for (const request of requests) {
      const shard = map.shards[map.slotTable[request.slots.lo] ?? -1];
      const to = shard?.primary?.node;
      const isHere = shard === undefined || to === undefined || to === this.#node.self;
      // Nobody waits for a region out of reach: the cache refuses these parts at once.
      if (isHere || this.#node.isCutOffFrom(to)) here.push({ epoch: anyEpoch, request });
      else {
        const parts = byNode.get(to) ?? [];
        parts.push({ epoch: shard.epoch, request });
        byNode.set(to, parts);
      }
    }
    for (const [to, parts] of byNode) this.#ask(to, parts, deadline, heard);
    this.#run(here, { deadline, mayForward: true }, heard);
  }

  #ask(to: NodeId, parts: readonly Part[], deadline: Instant, heard: Heard): void {
    const { clock, calls, state } = this.#node;
    const serveBy = earlier(deadline, after(clock.now(), answerMs));
    const payload = invalidateQuestion.encode(parts);
    const { method, decode } = state.clusterVersion < deliverySince ? earlierFormat : currentFormat;
    const map = this.#node.map();
    const timer = resendTimer(this.#node, deadline);
    const isOverdue = (now: Instant): boolean =>
      timer.isOverdue?.(now) === true ||
      parts.some(({ request }) => {
        const shard = map.shards[map.slotTable[request.slots.lo] ?? -1];
        return shard !== undefined && hasFailed(this.#node, shard);
      });
    let isConcluded = false;
    const conclude = (outcome: CallOutcome<readonly PartResult[]>): void => {
      if (isConcluded) return;
      isConcluded = true;
      const results = outcome.kind === "answered" ? outcome.answer : [];
      parts.forEach(({ request }, at) => {
        const { answer, isDelivered = false } = results[at] ?? {};
        if (answer?.ok === true) heard(request, answer, isDelivered);
        else {
          const isUnclear = answer?.error.outcome === "indeterminate";
          const isRepeated = isUnclear || outcome.kind === "timed-out";
          const options = { deadline, isRepeated, mayForward: true, epoch: anyEpoch };
          this.#cache.execute(request, options, (executed) => heard(request, executed, false));
        }
      });
    };
    const onResend = (): void => conclude({ kind: "timed-out" });
    calls.call({ to, method, payload, deadline, decode, serveBy, isOverdue, onResend }, conclude);
  }

  #serve(
    parts: readonly Part[],
    deadline: Instant,
    done: (results: readonly PartResult[]) => void,
  ): void {
    const results = new Array<PartResult>(parts.length);
    let open = parts.length;
    this.#run(parts, { deadline, mayForward: false }, (_request, executed, isDelivered, at) => {
      const answer = executed.ok ? executed : { ...executed, shard: undefined };
      results[at] = { answer, isDelivered };
      if (--open === 0) done(results);
    });
  }

  /** Starts parts on local primaries. Only those that fail there need the cache's routing state. */
  #run(
    parts: readonly Part[],
    { deadline, mayForward }: Pick<ExecuteOptions, "deadline" | "mayForward">,
    done: (...result: [...Parameters<Heard>, at: number]) => void,
  ): void {
    const [first] = parts;
    if (first === undefined) return;
    const now = this.#node.clock.now();
    const mayStart = now < deadline && !this.#isStopped;
    const concernsOthers = this.#observer.concernsOthers(first.request, now);
    parts.forEach(({ epoch, request }, at) => {
      const route = (started?: DirectCall): void => {
        const options = { deadline, mayForward, epoch, started };
        this.#cache.execute(request, options, (executed) => done(request, executed, false, at));
      };
      const call = new DirectCall(now, deadline);
      if (!mayStart || !call.start(this.#node, request, epoch)) {
        route();
        return;
      }
      call.listen((executed) => {
        if (!executed.ok) return route(call);
        const isDelivered = !concernsOthers && this.#observer.isDelivered(executed.reply, now);
        done(request, executed, isDelivered, at);
      });
    });
  }
}
