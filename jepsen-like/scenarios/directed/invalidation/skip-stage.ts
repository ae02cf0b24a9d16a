// A fixture for tag invalidations that skip a shard (PROTOCOL §C3). All its keys are in one slot,
// far from the namespace's home shard.

import type { SetRequest } from "../../../../src/model/data-request.js";
import { shardId } from "../../../../src/model/ids.js";
import { slotCount, slotOfText } from "../../../../src/model/slot.js";
import { tagLogSlotOf } from "../../../../src/model/tag-skips.js";
import type { Invalidation } from "../../../../src/service/invalidation/invalidation.js";
import type { ReceiptPart } from "../../../../src/service/invalidation/receipt-part.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { call, getRequest, setRequest, statusText } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { createDurable } from "../persistence/durable-parts.js";
import { beginInvalidation } from "./fan-outs.js";

function nameWhere(prefix: string, fits: (name: string) => boolean): string {
  for (let at = 0; ; at++) if (fits(`${prefix}${at}`)) return `${prefix}${at}`;
}

export const namespace = nameWhere("skips-", (name) => tagLogSlotOf(name) < 64);
const hashTag = nameWhere("slot-", (name) => slotOfText(name) >= slotCount - 32);

export function keyOf(name: string): string {
  return `{${hashTag}}${name}`;
}

export class SkipStage {
  readonly #stage: Stage;

  constructor(stage: Stage, settings: Record<string, string> | "durable" = {}) {
    this.#stage = stage;
    if (settings === "durable") createDurable(stage, namespace);
    else {
      const config = { write_concern: "insync", max_bytes: "1mb", ...settings };
      stage.admin(stage.leader(), namespace, (admin, options, done) => {
        admin.createNamespace({ name: namespace, config }, options, done);
      });
      stage.runFor(300);
    }
  }

  get shard(): number {
    return this.#stage.shardWhere(({ slots }) => slots.hi === slotCount - 1).id;
  }

  get primary(): SimNode {
    return this.#stage.primary(this.shard);
  }

  /** The shard's part of the receipt; undefined if it did not confirm. */
  invalidate(
    tag: string,
    more: Partial<Invalidation> = {},
    at = this.primary,
  ): ReceiptPart | undefined {
    const what = { namespace, tags: [tag], wholeNamespace: false, ...more };
    const results = beginInvalidation(this.#stage, at, 200, what);
    this.#stage.eventually("a receipt", () => results.length > 0);
    const part = results[0]?.ok ? results[0].receipt.parts.at(-1) : undefined;
    return part?.error === undefined ? part : undefined;
  }

  /** Invalidates a tag. Returns whether the shard confirmed that without a record. */
  skips(tag: string, more: Partial<Invalidation> = {}): boolean {
    const driver = this.#stage.running(this.primary).driver.shard(shardId(this.shard));
    const last = driver?.replica.last() ?? 0;
    const part = this.invalidate(tag, more, this.#stage.leader());
    return part !== undefined && part.sequence <= last;
  }

  skip(tag: string, more: Partial<Invalidation> = {}): void {
    this.#stage.demand(this.skips(tag, more), "I22", `the absent tag ${tag} is not skipped`);
  }

  /** Invalidates an absent tag until the shard has a filter. */
  buildFilter(): void {
    for (let tries = 0; tries < 40 && !this.skips("absent"); tries++) this.#stage.runFor(50);
    this.skip("absent");
  }

  /**
   * Returns whether the item was stored. Its only tag is its name, unless `more` says otherwise.
   */
  set(name: string, more: Partial<SetRequest> = {}): boolean {
    const request = setRequest(keyOf(name), name, { namespace, tags: [name], ...more });
    return statusText(call(this.#stage, this.primary, request)) === "STORED";
  }

  store(name: string, more: Partial<SetRequest> = {}): void {
    this.#stage.demand(this.set(name, more), "I22", `${name} is not stored`);
  }

  /** The stamp of a miss, at the primary or at this replica. */
  beginLoad(replica?: SimNode): number {
    const request = getRequest(keyOf("absent"), replica ? "any" : "linearizable", namespace);
    const miss = call(this.#stage, replica ?? this.primary, request);
    const stamp = miss.kind === "reply" && miss.reply.kind === "get" ? miss.reply.loadStamp : 0;
    this.#stage.assume(stamp > 0, `a miss, not ${statusText(miss)}`);
    return stamp;
  }

  endTooLate(name: string, loadStamp: number): void {
    this.set(name, { loadStamp });
    this.demandGone(name);
  }

  demandGone(name: string): void {
    const request = getRequest(keyOf(name), "linearizable", namespace);
    const status = statusText(call(this.#stage, this.primary, request));
    this.#stage.demand(status === "MISS", "I23", `${name} is a ${status} after its invalidation`);
  }
}
