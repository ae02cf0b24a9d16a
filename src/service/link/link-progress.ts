// Tracks the progress that `holdfast link` workers report: how far invalidations have reached each
// remote cluster, for callers that wait for them, and the lag, for status and metrics. Nothing here
// is replicated, since workers repeat their reports.

import { counter, flag, list, message, struct, text, type ValueOf } from "../../base/shape.js";
import type { Instant } from "../../base/time.js";
import type { ShardDriver } from "../../driver/shard/shard-driver.js";
import type { Sequence, ShardId } from "../../model/ids.js";
import { linksOf } from "../../model/settings.js";
import { askNodes } from "../admin/ask-nodes.js";
import type { DataNode } from "../data-node.js";
import { isInHistory, type LinkPosition } from "./link-news.js";

export type LinkReport = {
  /** The target has confirmed every invalidation up to these positions. */
  readonly delivered: readonly (LinkPosition & { readonly shard: ShardId })[];
  /** The namespaces for which `delivered` does not hold. */
  readonly rejected: readonly string[];
  /** The age of the oldest invalidation that the target has not confirmed. */
  readonly lagMs: number;
  readonly pending: number;
  /** Why the link is not making progress; empty = no known reason. */
  readonly error: string;
};

const linkStatus = struct({
  name: text(),
  isConnected: flag,
  lagMs: counter(),
  pending: counter(),
  error: text(),
});
export type LinkStatus = ValueOf<typeof linkStatus>;
const statusMessage = message(list(linkStatus));

type Link = {
  readonly delivered: Map<ShardId, LinkPosition & Pick<LinkReport, "rejected">>;
  report: LinkReport | undefined;
  /** The time of the last report, or when this node began to expect one. */
  heardAt: Instant;
};

/** Workers report five times a second. After this long, one counts as absent. */
const silenceMsMax = 2000;

export class LinkProgress {
  readonly #node: DataNode;
  readonly #links = new Map<string, Link>();
  #onReport = (): void => undefined;

  constructor(node: DataNode) {
    this.#node = node;
    node.calls.serve("links", ({ reply }) => reply(statusMessage.encode(this.local())));
    node.onTick(() => this.#follow());
  }

  /** Sets the listener for reports. */
  onReport(listener: () => void): void {
    this.#onReport = listener;
  }

  /** Reports for links that the cluster's settings do not list are ignored. */
  report(name: string, report: LinkReport): void {
    if (!this.#links.has(name)) this.#follow();
    const link = this.#links.get(name);
    if (link === undefined) return;
    link.report = report;
    link.heardAt = this.#node.clock.now();
    const { delivered, rejected } = report;
    for (const position of delivered) link.delivered.set(position.shard, { rejected, ...position });
    this.#onReport();
  }

  /** Whether the link's target has confirmed a namespace's invalidations up to a sequence. */
  hasDelivered(name: string, namespace: string, driver: ShardDriver, sequence: Sequence): boolean {
    const position = this.#links.get(name)?.delivered.get(driver.shard);
    // ⚑ link-absent-is-missing
    if (position === undefined) return false;
    // ⚑ link-rejected-is-missing
    if (position.rejected.includes(namespace)) return false;
    return position.sequence >= sequence && isInHistory(driver, position);
  }

  /** The links as this node sees them. Workers connect only to nodes with primaries. */
  local(): LinkStatus[] {
    this.#follow();
    const now = this.#node.clock.now();
    return [...this.#links].map(([name, { report, heardAt }]) => {
      const silentMs = Math.ceil(now - heardAt);
      const isConnected = report !== undefined && silentMs < silenceMsMax;
      const lagMs = (report?.lagMs ?? 0) + (isConnected ? 0 : silentMs);
      const error = isConnected
        ? report.error
        : `no link worker is connected to ${this.#node.self}`;
      return { name, isConnected, lagMs, pending: report?.pending ?? 0, error };
    });
  }

  /** The worst state of each link at any primary. */
  everywhere(deadline: Instant, done: (links: readonly LinkStatus[]) => void): void {
    const { calls, self, state } = this.#node;
    const seen = this.local();
    const primaries = new Set(this.#node.map().shards.flatMap((one) => one.primary?.node ?? []));
    primaries.delete(self);
    const { decode } = statusMessage;
    const question = { method: "links", payload: new Uint8Array(), deadline, decode } as const;
    const names = linksOf(state.settings);
    askNodes(calls, names.length === 0 ? [] : [...primaries], question, {
      take: (_from, links) => seen.push(...links),
      done: () => done(names.map((name) => worstOf(name, seen))),
    });
  }

  #follow(): void {
    const { self, state, clock } = this.#node;
    if (state.settings.links === "" && this.#links.size === 0) return;
    const isPrimary = this.#node.map().shards.some(({ primary }) => primary?.node === self);
    const names = isPrimary ? linksOf(state.settings) : [];
    for (const name of this.#links.keys()) if (!names.includes(name)) this.#links.delete(name);
    for (const name of names) {
      if (this.#links.has(name)) continue;
      this.#links.set(name, { delivered: new Map(), report: undefined, heardAt: clock.now() });
    }
  }
}

function worstOf(name: string, all: readonly LinkStatus[]): LinkStatus {
  const [worst] = all
    .filter((one) => one.name === name)
    .sort((a, b) => Number(a.isConnected) - Number(b.isConnected) || b.lagMs - a.lagMs);
  return worst ?? { name, isConnected: false, lagMs: 0, pending: 0, error: "no primary responded" };
}
