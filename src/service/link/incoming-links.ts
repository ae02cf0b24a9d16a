// Tracks the links over which this cluster receives invalidations from other regions, and their lag
// (PROTOCOL §20). A worker's heartbeat registers its link in the control state, and tells every
// node when it was last caught up. That time stays in memory, and is relative to a reading of the
// node's own clock, so a delayed heartbeat cannot understate the lag.

import { double, list, message, pair, struct, text, type ValueOf } from "../../base/schema.js";
import { after, earlier, type Instant } from "../../base/time.js";
import { linkedNamespaces } from "../../driver/shard/link-records.js";
import type { AllowedNamespaces } from "../../model/access.js";
import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import type { Heartbeat, HeartbeatReply } from "../../model/links.js";
import {
  coversNamespace,
  type IncomingLink,
  incomingLinkName,
  type LinkHealth,
  linkCoverageVersion,
} from "../../model/links.js";
import { cdcNamespaces } from "../../model/worker-jobs.js";
import type { AdminService } from "../admin/admin-service.js";
import { queryNodes } from "../admin/query-nodes.js";
import type { DataNode } from "../data-node.js";

type Sender = {
  readonly by: string | undefined;
  /** The namespaces that the sender may invalidate; undefined means all. */
  readonly writable: AllowedNamespaces | undefined;
  readonly deadline: Instant;
};

export type IncomingStatus = Omit<IncomingLink, "namespaces" | "forwarded"> & {
  readonly isConnected: boolean;
  readonly lagMs: number;
  /** By namespace, an upper bound on the time since the link was caught up. */
  readonly caughtUpMs: Readonly<Record<string, number>>;
};

type Progressed = Omit<HeartbeatReply, "followed">;

type Progress = {
  /** When this node began to expect heartbeats. */
  readonly since: Instant;
  lastContactAt: Instant | undefined;
  /** By namespace. */
  readonly caughtUpAt: Map<string, number>;
  /** When a heartbeat first found each namespace linked. */
  readonly linkedAt: Map<string, Instant>;
};

/** A process's boot id, and a time on its clock. */
const clockReading = pair(text(), double());
const progressUpdate = struct({
  clusterId: text(),
  namespaces: list(text()),
  caughtUp: list(clockReading),
});
const progressMessage = message(progressUpdate);
const readingMessage = message(clockReading);

/** Workers send a heartbeat every second. After this long, one is considered disconnected. */
const workerTimeoutMs = 5000;
/** How long a heartbeat waits for the other nodes. */
const broadcastTimeoutMs = 500;

export class IncomingLinks {
  readonly #node: DataNode;
  readonly #admin: Pick<AdminService, "change">;
  /** By the source's cluster id. */
  #progress = new Map<string, Progress>();
  #lastLinks: readonly IncomingLink[] = [];

  constructor(node: DataNode, admin: Pick<AdminService, "change">) {
    this.#node = node;
    this.#admin = admin;
    node.calls.serve("link-heartbeat", ({ payload, reply }) => {
      reply(readingMessage.encode(this.#record(progressMessage.decode(payload))));
    });
    node.onTick(() => void this.#syncLinks());
  }

  /** Whether a user who may invalidate these namespaces can be a link's worker. */
  isAuthorized(writable: Sender["writable"]): boolean {
    return !writable || [...this.#node.state.namespaces.keys()].some((name) => writable.has(name));
  }

  heartbeat(
    beat: Heartbeat,
    sender: Sender,
    done: (reply: HeartbeatReply | CacheError) => void,
  ): void {
    const { writable, by, deadline } = sender;
    const respond = (reply: Progressed | CacheError): void => {
      const { clusterId = "", appliedIndex: index, settings } = this.#node.state;
      const names = cdcNamespaces(settings).filter((name) => writable?.has(name) ?? true);
      const followed = { clusterId, index, names };
      done(reply instanceof CacheError ? reply : { followed, ...reply });
    };
    const namespaces = this.#linkedNamespaces().filter((name) => writable?.has(name) ?? true);
    const scope = writable === undefined ? ["*"] : namespaces;
    const plan = this.#plan(beat, scope, this.#forwardedBy(beat, sender));
    if (plan === "known") this.#broadcast(beat, namespaces, deadline, respond);
    else if (plan instanceof CacheError) respond(plan);
    else if (plan.isGap && !beat.flushed && namespaces.length > 0) {
      respond({ clocks: {}, missed: namespaces });
    } else {
      const command = {
        kind: "put-incoming-link",
        link: plan.link,
        replaces: plan.replaces,
      } as const;
      this.#admin.change(command, { requestId: "", basisIndex: 0, deadline, by }, (changed) => {
        if (changed.ok) this.#broadcast(beat, namespaces, deadline, respond);
        else respond(changed.error);
      });
    }
  }

  /** See {@link LinkLag}. Infinite until a heartbeat reports the link caught up. */
  lagMs(namespace: string): number {
    const links = this.#syncLinks();
    if (links.length === 0) return 0;
    const { state, clock } = this.#node;
    if ((state.namespaces.get(namespace)?.config.link ?? "none") === "none") return 0;
    let lagMs = 0;
    for (const link of links) {
      if (!coversNamespace(link, namespace)) continue;
      const at = this.#progress.get(link.clusterId)?.caughtUpAt.get(namespace);
      // ⚑ link-unknown-lag-is-infinite
      if (at === undefined) return Number.POSITIVE_INFINITY;
      lagMs = Math.max(lagMs, clock.now() - at);
    }
    return lagMs;
  }

  list(): IncomingStatus[] {
    const now = this.#node.clock.now();
    return this.#syncLinks().map((link) => {
      const { clusterId, address } = link;
      const progress = this.#progress.get(clusterId);
      const lastContactAt = progress?.lastContactAt ?? progress?.since ?? now;
      const times = this.#linkedNamespaces()
        .filter((name) => coversNamespace(link, name))
        .map(
          (name) => progress?.caughtUpAt.get(name) ?? progress?.linkedAt.get(name) ?? lastContactAt,
        );
      const ages = [...(progress?.caughtUpAt ?? [])].map(([name, at]) => [
        name,
        Math.ceil(now - at),
      ]);
      return {
        name: incomingLinkName(link),
        clusterId,
        address,
        isConnected: this.#isConnected(link),
        lagMs: Math.ceil(now - Math.min(lastContactAt, ...times)),
        caughtUpMs: Object.fromEntries(ages),
      };
    });
  }

  health(): LinkHealth[] {
    return this.list().map(({ name, address, isConnected, lagMs }) => {
      const error = isConnected ? "" : `no heartbeat from the link worker of ${address}`;
      return { name, isIncoming: true, lagMs, error };
    });
  }

  /** A sender speaks only for the namespaces that it has a role on. */
  #forwardedBy(
    { clusterId, forwarded }: Heartbeat,
    { writable }: Sender,
  ): IncomingLink["forwarded"] {
    const known = this.#syncLinks().find((one) => one.clusterId === clusterId)?.forwarded;
    if (!forwarded || this.#node.state.clusterVersion < linkCoverageVersion) return known;
    const mayWrite = (name: string): boolean => writable?.has(name) ?? true;
    const others = known?.filter((name) => !mayWrite(name)) ?? [];
    return [...new Set([...others, ...forwarded.filter(mayWrite)])]
      .slice(0, limits.namespacesMax)
      .sort();
  }

  /** The control state changes needed to register the sender of a heartbeat. */
  #plan(
    { clusterId, name, address, replaces }: Heartbeat,
    namespaces: readonly string[],
    forwarded: IncomingLink["forwarded"],
  ) {
    const links = this.#syncLinks();
    const known = links.find((one) => one.clusterId === clusterId);
    const link = {
      clusterId,
      // Two workers of one source may disagree, and must not keep renaming it.
      name: known?.name || name,
      address,
      namespaces: [...new Set([...(known?.namespaces ?? []), ...namespaces])],
      ...(forwarded && { forwarded }),
    };
    const isSame = known?.name === link.name && known.forwarded?.join() === forwarded?.join();
    if (isSame && namespaces.every((one) => coversNamespace(known, one))) return "known";
    const others = links.filter((one) => one !== known);
    const hasSameName = (one: IncomingLink): boolean => name !== "" && one.name === name;
    if (
      others.some((one) => hasSameName(one) && one.clusterId !== replaces && this.#isConnected(one))
    ) {
      return new CacheError("CONFLICT", `another cluster is linked to the target as ${name}`);
    }
    const replaced = others.filter((one) => hasSameName(one) || one.clusterId === replaces);
    // Without a name, a rebuilt region cannot be distinguished from a new one.
    const maybeRebuilt = others.some(
      (one) => (one.name === "" || name === "") && this.#silenceMs(one) >= workerTimeoutMs,
    );
    // ⚑ link-rebuilt-source-is-gap
    const isGap = replaced.length > 0 || (known === undefined && maybeRebuilt);
    // A sender cannot end the link of namespaces that it has no role on.
    const removable = replaced.filter((one) =>
      one.namespaces.every((name) => coversNamespace({ namespaces }, name)),
    );
    return { link, isGap, replaces: removable.map((one) => one.clusterId) };
  }

  #broadcast(
    { clusterId, clocks, caughtUpAfterMs, rejected }: Heartbeat,
    writable: readonly string[],
    deadline: Instant,
    respond: (reply: Progressed) => void,
  ): void {
    const { calls, clock, self, state } = this.#node;
    const afterMs = caughtUpAfterMs - (Math.abs(caughtUpAfterMs) * state.settings.driftPct) / 100;
    const caughtUp = Object.entries(clocks).map(([id, at]) => [id, at + afterMs] as const);
    // ⚑ link-rejected-is-behind
    const namespaces = writable.filter((name) => !rejected.includes(name));
    const sent = { clusterId, namespaces, caughtUp };
    const readings = [this.#record(sent)];
    const others = [...state.nodes.values()].filter((one) => {
      return one.id !== self && one.state !== "GONE" && one.state !== "FENCED";
    });
    const request = {
      method: "link-heartbeat",
      payload: progressMessage.encode(sent),
      deadline: earlier(deadline, after(clock.now(), broadcastTimeoutMs)),
      decode: readingMessage.decode,
    } as const;
    queryNodes(
      calls,
      others.map(({ id }) => id),
      request,
      {
        onResponse: (_from, reading) => readings.push(reading),
        done: () => respond({ clocks: Object.fromEntries(readings), missed: [] }),
      },
    );
  }

  #record({
    clusterId,
    namespaces,
    caughtUp,
  }: ValueOf<typeof progressUpdate>): ValueOf<typeof clockReading> {
    const { bootId, clock } = this.#node;
    const now = clock.now();
    this.#syncLinks();
    const progress = this.#progress.get(clusterId);
    if (progress === undefined) return [bootId, now];
    const { caughtUpAt, linkedAt } = progress;
    progress.lastContactAt = now;
    const linked = new Set(this.#linkedNamespaces());
    for (const name of linked) if (!linkedAt.has(name)) linkedAt.set(name, now);
    const [, at] = caughtUp.find(([id]) => id === bootId) ?? [];
    if (at !== undefined && at <= now) {
      for (const name of namespaces) caughtUpAt.set(name, Math.max(at, caughtUpAt.get(name) ?? at));
    }
    for (const times of [caughtUpAt, linkedAt]) {
      for (const name of times.keys()) if (!linked.has(name)) times.delete(name);
    }
    return [bootId, now];
  }

  #isConnected(link: IncomingLink): boolean {
    const hasHeartbeat = this.#progress.get(link.clusterId)?.lastContactAt !== undefined;
    return hasHeartbeat && this.#silenceMs(link) < workerTimeoutMs;
  }

  #silenceMs({ clusterId }: IncomingLink): number {
    const progress = this.#progress.get(clusterId);
    return progress ? this.#node.clock.now() - (progress.lastContactAt ?? progress.since) : 0;
  }

  #linkedNamespaces(): string[] {
    return Array.from(linkedNamespaces(this.#node.state.namespaces).values(), ({ name }) => name);
  }

  /** The registered links. Afterwards, exactly these have a progress entry. */
  #syncLinks(): readonly IncomingLink[] {
    const links = this.#node.state.settings.incomingLinks;
    if (links === this.#lastLinks) return links;
    const before = this.#progress;
    this.#lastLinks = links;
    this.#progress = new Map();
    for (const { clusterId } of links) {
      const since = this.#node.clock.now();
      const initial = {
        since,
        lastContactAt: undefined,
        caughtUpAt: new Map(),
        linkedAt: new Map(),
      };
      this.#progress.set(clusterId, before.get(clusterId) ?? initial);
    }
    return links;
  }
}
