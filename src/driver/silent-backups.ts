// Finds the nodes that this process cannot reach, among those that should back up its primaries
// (PROTOCOL §6.8). It pings them, because a replica that sends no acks may only be slow or loading.
// It sends nothing while every shard has an in-sync backup.

import { after, type Instant } from "../base/time.js";
import type { SilentBackup } from "../core/control/lease/message.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { isEligible } from "../core/control/state/registry.js";
import type { NodeId } from "../model/ids.js";
import { type Member, type Shard, sameMember } from "../model/shard-map.js";
import type { PeerTransport } from "../ports/peer-transport.js";
import type { PeerCalls } from "./peer-calls.js";

export type SilentBackupsOptions = {
  readonly self: Member;
  readonly calls: Pick<PeerCalls, "call">;
  readonly transport: Pick<PeerTransport, "hasRecentTraffic">;
  readonly state: () => ControlState;
};

/** Unanswered pings to one node. */
type Silence = { readonly since: Instant; hasFailed: boolean };

const emptyPayload = new Uint8Array();

export class SilentBackups {
  readonly #options: SilentBackupsOptions;
  readonly #silences = new Map<NodeId, Silence>();
  #cached: { readonly shards: readonly Shard[]; readonly backups: readonly Member[] } | undefined;

  constructor(options: SilentBackupsOptions) {
    this.#options = options;
  }

  /** Sends the next pings, and returns the report for a heartbeat; undefined if it is empty. */
  poll(now: Instant): SilentBackup[] | undefined {
    const { shards, nodes, settings } = this.#options.state();
    const backups = this.#missingBackups(shards);
    if (backups.length + this.#silences.size === 0) return undefined;
    const watched = new Set(backups.flatMap((one) => (isEligible(nodes, one) ? one.node : [])));
    for (const node of this.#silences.keys()) if (!watched.has(node)) this.#silences.delete(node);
    // After a lease, the leader knows whether the node is dead, in which case other rules apply.
    const thresholdMs = Math.max(settings.leaseMs, settings.restoreAfterMs);
    const report: SilentBackup[] = [];
    for (const node of watched) {
      const { since, hasFailed } = this.#ping(node, now);
      const forMs = Math.floor(now - since);
      if (hasFailed && forMs >= thresholdMs) report.push({ node, forMs });
    }
    return report.length === 0 ? undefined : report;
  }

  /** The other replicas of the shards whose only in-sync replica is this process. */
  #missingBackups(shards: readonly Shard[]): readonly Member[] {
    if (this.#cached?.shards !== shards) {
      const { self } = this.#options;
      const backups = shards
        .filter(({ primary, inSync }) => inSync.length === 1 && sameMember(primary, self))
        .flatMap((shard) => [...shard.backups, ...shard.joining]);
      this.#cached = { shards, backups };
    }
    return this.#cached.backups;
  }

  #ping(to: NodeId, now: Instant): Silence {
    const { calls, transport, state } = this.#options;
    const { leaseMs } = state().settings;
    const silence = this.#silences.get(to) ?? { since: now, hasFailed: false };
    this.#silences.set(to, silence);
    const deadline = after(now, leaseMs);
    const ping = { to, method: "present", payload: emptyPayload, deadline } as const;
    calls.call({ decode: () => true, ...ping }, ({ kind }) => {
      // A rebuild would add to the traffic behind which the response waits.
      const isAlive = kind === "answered" || transport.hasRecentTraffic?.(to, leaseMs) === true;
      // ⚑ reachable-backup-is-not-silent
      if (isAlive) this.#silences.delete(to);
      else silence.hasFailed = true;
    });
    return silence;
  }
}
