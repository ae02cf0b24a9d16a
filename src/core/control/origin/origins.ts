// Manages a node's load permits for all backing databases (origins) that have a limit: reports
// demand to the Raft leader, receives permits, and resumes the loads that waited for them.

import type { Random } from "../../../base/random.js";
import { after, distantPast, type Instant } from "../../../base/time.js";
import type { NamespaceId } from "../../../model/ids.js";
import { type Settings, withClockDrift } from "../../../model/settings.js";
import type { OriginGrant, OriginReport } from "../lease/message.js";
import type { ControlState } from "../state/control-state.js";
import type { KeyAddress } from "./key-address.js";
import { Origin } from "./origin.js";
import type { LostPermits } from "./permit-ledger.js";
import { permitsOf } from "./shares.js";

type OriginState = {
  readonly origin: Origin;
  /** The leader's newest count of lost permits; the next leader must learn of them. */
  lost: LostPermits;
  /** The newest report sent to the leader. */
  reported: Origin["report"];
};

const noneLost: LostPermits = { permits: 0, until: distantPast };

const noKeys: readonly KeyAddress[] = [];

export class Origins {
  readonly #random: Random;
  readonly #states = new Map<NamespaceId, OriginState>();
  /** The newest heartbeat whose grant has been applied. */
  #grantedSeq = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** A namespace's origin; undefined if it has no budget. */
  get(namespace: NamespaceId): Origin | undefined {
    return this.#states.get(namespace)?.origin;
  }

  /** Whether any origin has a budget. */
  get hasLimits(): boolean {
    return this.#states.size > 0;
  }

  /** The origins with a budget, with their namespaces. */
  all(): readonly (readonly [NamespaceId, Origin])[] {
    return [...this.#states].map(([id, { origin }]) => [id, origin]);
  }

  reconfigure({ namespaces }: ControlState, now: Instant): void {
    const gone = new Set(this.#states.keys());
    for (const { id, config } of namespaces.values()) {
      if (permitsOf(config) === 0) continue;
      gone.delete(id);
      const existing = this.#states.get(id);
      if (existing !== undefined) {
        existing.origin.reconfigure(config, now);
        continue;
      }
      const origin = new Origin(config, this.#random);
      this.#states.set(id, { origin, lost: noneLost, reported: origin.report });
    }
    for (const id of gone) this.#states.delete(id);
  }

  /** Returns the origin reports for a heartbeat. */
  report(now: Instant): readonly OriginReport[] {
    return [...this.#states].map(([namespace, entry]) => {
      const { lost, origin } = entry;
      entry.reported = origin.report;
      const isOver = lost.until <= now || lost.permits === 0;
      const lostFields = isOver
        ? { lost: 0, lostMs: 0 }
        : { lost: lost.permits, lostMs: Math.ceil(lost.until - now) };
      return { namespace, ...entry.reported, ...lostFields };
    });
  }

  /** The permits of a confirmation replace all earlier ones. */
  applyGrants(
    heartbeatSeq: number,
    grants: readonly OriginGrant[],
    { settings, now }: { readonly settings: Settings; readonly now: Instant },
  ): void {
    // ⚑ newest-permits-count
    if (heartbeatSeq <= this.#grantedSeq) return;
    this.#grantedSeq = heartbeatSeq;
    const byNamespace = new Map(grants.map((grant) => [grant.namespace, grant]));
    for (const [id, entry] of this.#states) {
      const grant = byNamespace.get(id);
      entry.origin.setPermits(grant?.permits ?? 0, now);
      if (grant === undefined) continue;
      entry.lost = {
        permits: grant.lost,
        until: after(now, withClockDrift(grant.lostMs, settings)),
      };
    }
  }

  /** Whether to report to the leader at once: permits are unused or lacking. */
  hasUpdates(): boolean {
    for (const { origin, reported } of this.#states.values()) {
      const { held, wanted } = origin.report;
      if (held < reported.held || (wanted > held && reported.wanted <= reported.held)) return true;
    }
    return false;
  }

  tick(now: Instant): void {
    for (const { origin } of this.#states.values()) origin.tick(now);
  }

  /** Returns the keys admitted to load. */
  admit(now: Instant): readonly KeyAddress[] {
    if (this.#states.size === 0) return noKeys;
    return [...this.#states.values()].flatMap(({ origin }) => [...origin.admit(now)]);
  }
}
