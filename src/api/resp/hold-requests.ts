// Takes, renews and releases the key holds of a transaction with one message per node, and serves
// those messages (PROTOCOL §16). Nothing waits here: a key that is not free is only reported.

import { setTimeout as delay } from "node:timers/promises";
import { appendTo } from "../../base/maps.js";
import { bytes, counter, enumOf, list, message, struct, text } from "../../base/schema.js";
import { after, distantPast, type Instant } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import type { NodeId, ShardId } from "../../model/ids.js";
import { type KeyHold, transactionHoldsSince } from "../../model/key-hold.js";
import { limits } from "../../model/limits.js";
import { slotOf } from "../../model/slot.js";
import type { Clock } from "../../ports/clock.js";
import { allOf, andThen, type MaybeAsync } from "./maybe-async.js";

/** `key` is the stored key. */
export type HeldKey = { readonly namespace: string; readonly key: Uint8Array };

export type TakeResult = {
  /** The number of leading keys that are held. Later ones may be held too. */
  readonly taken: number;
  /** False if a request had no response, and so may still take keys. */
  readonly isFinal: boolean;
};

const method = "key-holds";
const actions = ["take", "renew", "drop", "release"] as const;
type Action = (typeof actions)[number];
type Request = {
  readonly action: Action;
  readonly owner: string;
  readonly keys: readonly HeldKey[];
};
const requestFormat = message<Request>(
  struct({
    action: enumOf(actions),
    owner: text(),
    keys: list(struct({ namespace: text(), key: bytes })),
  }),
);
/** The number of leading keys for which the action has succeeded. */
const responseFormat = message(counter());

/** A later response would find its holds close to their expiry. */
const responseMs = 2000;
const retryMs = 100;
const releasedMax = 65_536;
const holdsNothing: KeyHold = { owner: "", action: "transact" };

export class HoldRequests {
  readonly #node: NodeDriver;
  readonly #clock: Clock;
  /** Two generations of the owners whose release has succeeded, in case the response was lost. */
  #released = [new Set<string>(), new Set<string>()] as const;
  #rotateAt: Instant = distantPast;

  constructor(node: NodeDriver, clock: Clock) {
    this.#node = node;
    this.#clock = clock;
    node.calls.serve(method, ({ payload, remaining, reply }) => {
      const count = this.#serve(requestFormat.decode(payload));
      if (remaining > 0) reply(responseFormat.encode(count));
    });
  }

  /** Whether all nodes understand the holds of transactions. */
  get isEnabled(): boolean {
    return this.#node.state.clusterVersion >= transactionHoldsSince;
  }

  /** Makes a read wait for the holds on its keys, for a transaction that takes none itself. */
  get awaitsOthers(): KeyHold | undefined {
    return this.isEnabled ? holdsNothing : undefined;
  }

  take(owner: string, keys: readonly HeldKey[]): MaybeAsync<TakeResult> {
    const groups = [...this.#byNode(keys)];
    const counts = groups.map(([to, own]) => this.#send(to, { action: "take", owner, keys: own }));
    return andThen(allOf(counts), (all) => {
      const refused = groups.flatMap(([, own], at) => own[all[at] ?? 0] ?? []);
      const taken = Math.min(keys.length, ...refused.map((key) => keys.indexOf(key)));
      return { taken, isFinal: !all.includes(undefined) };
    });
  }

  /** Sends a request that needs no response: if it is lost, the holds expire. */
  notify(action: "renew" | "drop", owner: string, keys: readonly HeldKey[]): void {
    const { self, calls } = this.#node;
    for (const [to, own] of this.#byNode(keys)) {
      const request = { action, owner, keys: own };
      if (to === self) this.#apply(request);
      else if (to !== undefined) calls.notify(to, method, requestFormat.encodePooled(request));
    }
  }

  /** Returns whether all keys are known to have been held without a gap since they were taken. */
  release(owner: string, keys: readonly HeldKey[]): MaybeAsync<boolean> {
    const deadline = after(this.#clock.now(), limits.defaultDeadlineMs);
    const release = (to: NodeId | undefined, own: readonly HeldKey[]): MaybeAsync<boolean> =>
      andThen(this.#send(to, { action: "release", owner, keys: own }), (count) => {
        if (count !== undefined) return count === own.length;
        const mayRetry = this.#clock.now() < deadline && this.#byNode(own).has(to);
        return mayRetry && delay(retryMs).then(() => release(to, own));
      });
    const outcomes = [...this.#byNode(keys)].map(([to, own]) => release(to, own));
    return andThen(allOf(outcomes), (all) => !all.includes(false));
  }

  /** Groups keys by their primary's node; undefined if they have none. */
  #byNode(keys: readonly HeldKey[]): Map<NodeId | undefined, HeldKey[]> {
    const { shards, slotTable } = this.#node.map();
    const groups = new Map<NodeId | undefined, HeldKey[]>();
    for (const one of keys) {
      appendTo(groups, shards[slotTable[slotOf(one.key)] ?? -1]?.primary?.node, one);
    }
    return groups;
  }

  /** Returns the response; undefined if none has arrived. */
  #send(to: NodeId | undefined, request: Request): MaybeAsync<number | undefined> {
    const node = this.#node;
    if (to === node.self) return this.#apply(request);
    if (to === undefined || node.isCutOffFrom(to)) return 0;
    return new Promise((resolve) => {
      const call = {
        to,
        method,
        payload: requestFormat.encodePooled(request),
        deadline: after(this.#clock.now(), responseMs),
        decode: responseFormat.decode,
        onResend: () => resolve(undefined),
      } as const;
      node.calls.call(call, (end) => resolve(end.kind === "answered" ? end.answer : undefined));
    });
  }

  #serve(request: Request): number {
    const { action, owner, keys } = request;
    if (action !== "release") return this.#apply(request);
    // ⚑ repeated-release-succeeds
    if (this.#released.some((owners) => owners.has(owner))) return keys.length;
    const now = this.#clock.now();
    if (now >= this.#rotateAt || this.#released[0].size >= releasedMax) {
      this.#released = [new Set(), this.#released[0]];
      this.#rotateAt = after(now, limits.defaultDeadlineMs);
    }
    const count = this.#apply(request);
    if (count === keys.length) this.#released[0].add(owner);
    return count;
  }

  #apply({ action, owner, keys }: Request): number {
    const now = this.#clock.now();
    const table = this.#node.leasedShards(now, 0);
    if (table === undefined) return 0;
    const { slotTable } = this.#node.map();
    let count = keys.length;
    for (const [at, one] of keys.entries()) {
      const primary = table.get(slotTable[slotOf(one.key)] as ShardId);
      const change = action === "drop" ? "release" : action;
      if (primary !== undefined && table.holds[change](primary, one, owner, now)) continue;
      count = Math.min(count, at);
      if (action === "take") break;
    }
    return count;
  }
}
