// The Raft leader's side of the cluster-wide limit on loads from a backing database (PROTOCOL §C5).
// It grants each node a number of permits with each renewal of the node's lease.

import { after, type Duration, distantPast, type Instant, later } from "../../../base/time.js";
import type { NamespaceId } from "../../../model/ids.js";
import type { NamespaceConfig } from "../../../model/namespace-config.js";
import { maxLeaseDuration, type Settings, withClockDrift } from "../../../model/settings.js";
import { type Member, memberText } from "../../../model/shard-map.js";
import type { Heartbeat, OriginGrant } from "../lease/message.js";
import type { ControlState } from "../state/control-state.js";
import { isEligible } from "../state/registry.js";
import { PermitLedger } from "./permit-ledger.js";
import { permitsOf } from "./shares.js";

type NamespacePermits = {
  readonly ledger: PermitLedger;
  /** The longest load timeout under the current or an earlier setting. */
  longestMs: Duration;
};

/** Grants permits during one leader term. */
export class PermitGrantor {
  readonly #namespaces = new Map<NamespaceId, NamespacePermits>();
  readonly #members = new Map<string, Member>();
  readonly #nodesAtElection: ControlState["nodes"];

  constructor(state: ControlState, electedAt: Instant) {
    this.#nodesAtElection = state.nodes;
    for (const { id, config } of state.namespaces.values()) {
      // Loads that began under the leases of earlier leaders.
      const latestStart = after(electedAt, maxLeaseDuration(state.settings));
      const until = after(latestStart, loadMsMax(config.originTimeoutMs, state.settings));
      this.#open(id, config, until);
    }
  }

  onHeartbeat(heartbeat: Heartbeat, state: ControlState, now: Instant): void {
    const { node, incarnation, heardSeq, origins = [] } = heartbeat;
    const member = { node, incarnation };
    if (origins.length === 0 || !isEligible(state.nodes, member)) return;
    const name = memberText(member);
    this.#members.set(name, member);
    let nodes = 0;
    for (const one of state.nodes.values()) if (one.state !== "GONE") nodes++;
    const { settings } = state;
    const wasDown = !isEligible(this.#nodesAtElection, member);
    for (const { namespace, lost: permits, lostMs, ...report } of origins) {
      const existing = this.#namespaces.get(namespace);
      if (existing === undefined) continue;
      // Cap the time, since each process that relayed it has added a margin.
      const max = maxLeaseDuration(settings) + loadMsMax(existing.longestMs, settings);
      const until = after(now, Math.min(withClockDrift(lostMs, settings), max));
      const lost = { permits, until };
      existing.ledger.onReport(name, { report, heardSeq, lost, wasDown }, nodes);
    }
  }

  /** @param leaseEnd when a process is certain to have stopped serving */
  onApplied(
    before: ControlState,
    state: ControlState,
    now: Instant,
    leaseEnd: (member: Member) => Instant,
  ): void {
    if (state.namespaces !== before.namespaces) this.#reconfigure(state);
    if (state.nodes === before.nodes) return;
    for (const [name, member] of this.#members) {
      if (isEligible(state.nodes, member)) continue;
      this.#members.delete(name);
      const latestStart = later(now, leaseEnd(member));
      for (const { ledger, longestMs } of this.#namespaces.values()) {
        ledger.markDead(name, after(latestStart, loadMsMax(longestMs, state.settings)));
      }
    }
  }

  /** The permits that go with the confirmation of a heartbeat. */
  grants({ node, incarnation, heartbeatSeq }: Heartbeat, now: Instant): readonly OriginGrant[] {
    const name = memberText({ node, incarnation });
    const grants: OriginGrant[] = [];
    for (const [namespace, { ledger }] of this.#namespaces) {
      const grant = ledger.grant(name, heartbeatSeq, now);
      if (grant === undefined) continue;
      const { permits, lost } = grant;
      const lostMs = lost.permits === 0 ? 0 : Math.ceil(lost.until - now);
      grants.push({ namespace, permits, lost: lost.permits, lostMs });
    }
    return grants;
  }

  #reconfigure({ namespaces }: ControlState): void {
    const namespaceIds = new Set<NamespaceId>();
    for (const { id, config } of namespaces.values()) {
      const existing = this.#namespaces.get(id);
      // A new budget has no outstanding permits.
      if (existing === undefined) this.#open(id, config, distantPast);
      else {
        existing.ledger.total = permitsOf(config);
        existing.longestMs = Math.max(existing.longestMs, config.originTimeoutMs);
      }
      if (permitsOf(config) > 0) namespaceIds.add(id);
    }
    for (const id of this.#namespaces.keys())
      if (!namespaceIds.has(id)) this.#namespaces.delete(id);
  }

  #open(id: NamespaceId, config: NamespaceConfig, unknownUntil: Instant): void {
    const total = permitsOf(config);
    if (total === 0) return;
    const ledger = new PermitLedger(total, unknownUntil);
    this.#namespaces.set(id, { ledger, longestMs: config.originTimeoutMs });
  }
}

/** The longest time for which a load may run by the leader's clock, once it was allowed. */
export function loadMsMax(timeoutMs: Duration, settings: Settings): Duration {
  return withClockDrift(timeoutMs, settings) + settings.slackMs;
}
