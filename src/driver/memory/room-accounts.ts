// The primary's side of memory grants (PROTOCOL §C2). A primary may store only what the nodes of
// its replicas have memory for. This file keeps an account for each such node, reports the usage to
// it, and applies the allowance that it returns.

import { distantPast, type Instant } from "../../base/time.js";
import type { NodeId, ShardId } from "../../model/ids.js";
import { MemoryAccount } from "../../model/memory/room.js";
import { type Member, replicasOf, type Shard, sameMember } from "../../model/shard-map.js";
import type { ShardStore } from "../../model/shard-store.js";
import { type Grant, type Report, resendMs, unresponsiveMs } from "./messages.js";

/** Milliseconds between reports to a full node while nothing is written, since items cool down. */
const refreshMs = 5000;
/** A change by this fraction of a node's memory, or a quarter of the grant, is reported at once. */
const reportThreshold = 1 / 256;

export type LocalReplica = {
  readonly record: Shard | undefined;
  readonly store: Pick<ShardStore, "shard" | "usage" | "setMemoryAccounts">;
};

class PeerAccount {
  readonly member: Member;
  readonly account = new MemoryAccount();
  stores: LocalReplica["store"][] = [];
  /** Grants for earlier reports refer to the counters of an earlier account. */
  readonly firstReport: number;
  /** The first report that lists the current shards. */
  listedFrom = 0;
  grant: Grant | undefined = undefined;
  /** The oldest report still awaiting a response, and its send time. */
  pendingNumber = 0;
  unansweredSince: Instant | undefined = undefined;
  sent = { at: distantPast, grown: 0, evicted: 0, wanted: 0, room: 0 };
  due: "report" | "confirmation" | undefined = "report";

  constructor(member: Member, firstReport: number) {
    this.member = member;
    this.firstReport = firstReport;
  }
}

export class RoomAccounts {
  readonly #self: Member;
  readonly #send: (to: NodeId, report: Report) => void;
  #links = new Map<NodeId, PeerAccount>();
  /** For each local primary, the accounts of the nodes that replicate it. */
  #linksByStore = new Map<LocalReplica["store"], readonly PeerAccount[]>();
  #reports = 0;

  constructor(self: Member, send: (to: NodeId, report: Report) => void) {
    this.#self = self;
    this.#send = send;
  }

  /** Whether a grant is exceeded, so that items must be evicted. */
  get hasDebt(): boolean {
    for (const { account } of this.#links.values()) if (account.bytesToEvict > 0) return true;
    return false;
  }

  /** Whether a shard's catch-up to a node is paused for lack of memory. */
  isPaused(node: NodeId, shard: ShardId): boolean {
    const link = this.#links.get(node);
    if (link === undefined) return false;
    const { report = 0, paused = [] } = link.grant ?? {};
    return paused.includes(shard) || (report < link.listedFrom && !link.account.isUnresponsive);
  }

  /** The shards whose catch-up to this node is paused. */
  pausedOn(node: NodeId): readonly ShardId[] {
    const link = this.#links.get(node);
    if (link === undefined) return [];
    const { report = 0, paused = [] } = link.grant ?? {};
    return report < link.listedFrom ? link.stores.map(({ shard }) => shard) : paused;
  }

  /** Applies a change of the local replicas or their shard records. */
  configure(replicas: Iterable<LocalReplica>): void {
    const links = new Map<NodeId, PeerAccount>();
    const before = new Map([...this.#links.values()].map((link) => [link, shardsOf(link)]));
    for (const link of this.#links.values()) link.stores = [];
    this.#linksByStore = new Map();
    for (const { record, store } of replicas) {
      const isPrimary = record !== undefined && sameMember(record.primary, this.#self);
      // This node comes last, since evictions for the others free memory here too.
      const own = (isPrimary ? replicasOf(record).toReversed() : []).map((member) => {
        const known = links.get(member.node) ?? this.#links.get(member.node);
        const isSame = known !== undefined && sameMember(known.member, member);
        const link = isSame ? known : new PeerAccount(member, this.#reports + 1);
        links.set(member.node, link);
        link.stores.push(store);
        return link;
      });
      this.#linksByStore.set(store, own);
      this.#charge(store);
    }
    this.#links = links;
    for (const link of links.values()) {
      if (before.get(link) === shardsOf(link)) continue;
      link.due = "report";
      link.listedFrom = this.#reports + 1;
    }
  }

  /** Triggers a report from every account, since the evictable amount may have changed. */
  reportAll(): void {
    for (const link of this.#links.values()) link.due = "report";
  }

  /** Call this when no write is waiting, or all are about to be retried. */
  clearRequests(): void {
    for (const { account } of this.#links.values()) account.waitingBytes = 0;
  }

  /** Returns whether a waiting write may fit now. */
  receive(from: NodeId, grant: Grant): boolean {
    const link = this.#links.get(from);
    if (link?.member.incarnation !== grant.from || grant.report < link.firstReport) return false;
    if (grant.number <= (link.grant?.number ?? 0)) return false;
    const { account } = link;
    const before = account.grant;
    const hasOtherShards = grant.rejected.join() !== (link.grant?.rejected.join() ?? "");
    link.grant = grant;
    if (hasOtherShards) for (const store of link.stores) this.#charge(store);
    account.grant = grant.terms;
    account.isUnresponsive = false;
    account.isStuck = false;
    link.sent.room = account.headroom;
    if (grant.report >= link.pendingNumber) link.unansweredSince = undefined;
    if (grant.wantsAnswer) link.due ??= "confirmation";
    const { limit, isFull, evictsFrom, evictsFixed, defersToPeer } = grant.terms;
    const hasNewLimits =
      (account.waitingBytes >= evictsFrom && account.waitingBytes < before.evictsFrom) ||
      isFull !== before.isFull ||
      evictsFixed !== before.evictsFixed ||
      defersToPeer !== before.defersToPeer;
    return limit > before.limit || hasNewLimits || hasOtherShards;
  }

  /** Whether writes must evict to stay within the grant of some node. */
  isAnyFull(): boolean {
    for (const { account } of this.#links.values()) if (account.grant.isFull) return true;
    return false;
  }

  tick(now: Instant): void {
    for (const link of this.#links.values()) {
      const { account, sent, unansweredSince } = link;
      account.isStuck = false;
      account.isUnresponsive =
        unansweredSince !== undefined && now - unansweredSince >= unresponsiveMs;
      const { isFull, capacity } = account.grant;
      const isNearlyFull =
        isFull || Math.min(account.headroom, account.pinnedHeadroom) < capacity / 16;
      const hasChanged = account.grown !== sent.grown || account.evicted !== sent.evicted;
      const isDue =
        unansweredSince !== undefined || account.waitingBytes > 0 || (isNearlyFull && hasChanged);
      if (
        now - sent.at >=
        (isDue ? resendMs : isNearlyFull ? refreshMs : Number.POSITIVE_INFINITY)
      ) {
        link.due = "report";
      }
    }
  }

  /** Sends the reports that are due. Call this at the end of a turn. */
  settle(now: Instant): void {
    for (const link of this.#links.values()) {
      const hasUpdates = link.unansweredSince === undefined && isWorthReporting(link);
      if (hasUpdates || link.due !== undefined)
        this.#report(link, hasUpdates || link.due === "report", now);
    }
  }

  #charge(store: LocalReplica["store"]): void {
    const links = this.#linksByStore.get(store) ?? [];
    // ⚑ rejected-replica-limits-nothing
    const limiting = links.filter(({ grant }) => !grant?.rejected.includes(store.shard));
    store.setMemoryAccounts(limiting.map(({ account }) => account));
  }

  #report(link: PeerAccount, wantsAnswer: boolean, now: Instant): void {
    const { account, member, sent } = link;
    const { grown, pinned, waitingBytes, evicted, headroom } = account;
    const number = ++this.#reports;
    link.due = undefined;
    link.sent = { at: now, grown, evicted, wanted: waitingBytes, room: headroom };
    if (wantsAnswer && link.unansweredSince === undefined) {
      link.pendingNumber = number;
      link.unansweredSince = now;
    }
    this.#send(member.node, {
      kind: "report",
      from: this.#self.incarnation,
      to: member.incarnation,
      number,
      grant: link.grant?.number ?? 0,
      wantsAnswer,
      grown,
      pinned,
      wanted: waitingBytes,
      isEvicting: evicted > sent.evicted,
      shards: link.stores.map((store) => ({ shard: store.shard, usage: store.usage() })),
    });
  }
}

function shardsOf({ stores }: PeerAccount): string {
  return stores.map(({ shard }) => shard).join();
}

function isWorthReporting({ account, sent }: PeerAccount): boolean {
  const min = account.grant.capacity * reportThreshold;
  if (account.waitingBytes > sent.wanted || (sent.room < 0 && account.headroom >= 0)) return true;
  // Attempts by a waiting write also count, although they have evicted nothing.
  if (account.waitingBytes === 0 && account.evicted - sent.evicted > min) return true;
  return Math.abs(account.grown - sent.grown) > Math.max(min, Math.min(8 * min, sent.room / 4));
}
