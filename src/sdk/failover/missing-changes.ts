// A bounded record of the changes that this client has made in other clusters, and that one cluster
// may lack. Entries are removed when a link has delivered them or the client has replayed them. No
// I/O.

/** The targets that a call has replaced or invalidated. Keys are latin1 strings. */
export type Change = {
  readonly namespace: string;
  /**
   * `fence` stands for changes that a link has delivered to the cluster's primaries. The client's
   * near cache and lagging replicas may not have them yet.
   */
  readonly kind: "keys" | "tags" | "whole" | "fence";
  readonly names: readonly string[];
  readonly soft: boolean;
  /** Whether it is an explicit delete or invalidation that every region should get. */
  readonly isGlobal?: boolean | undefined;
};

type Group = Omit<Change, "names"> & {
  /** The cluster whose link forwards these changes; undefined means no link does. */
  readonly source: number | undefined;
  /** The time of each name's last change, oldest first. */
  readonly names: Map<string, number>;
  bytes: number;
  /** The time of the newest change that was dropped at the memory limit. */
  droppedAt: number;
  /** Set after a failed replay, so that it delays no other namespace. */
  notBefore: number;
};

/** Changes that are being replayed as one invalidation. */
export type ChangeReplay = {
  readonly change: Change;
  readonly group: Group;
  readonly times: ReadonlyMap<string, number>;
  readonly sentAt: number;
  /** Whether the cluster withholds it from its links. */
  readonly isLocal: boolean;
};

/** A cluster skips a flush while it imports the namespace, and would skip it again. */
export type ReplayResult = "applied" | "failed" | "skipped";

const distantPast = Number.NEGATIVE_INFINITY;
/** The heap memory of a name besides its characters. */
const nameOverheadBytes = 64;
const replayBytesMax = 32 * 1024;
const replaysMax = 4;
/** A higher concurrency limit for replays that callers wait for, so that they do not queue. */
const urgentReplaysMax = 16;
const retryMs = 250;

export class MissingChanges {
  readonly #bytesMax: number;
  readonly #groups = new Map<string, Group[]>();
  readonly #replaying = new Set<ChangeReplay>();
  /** Keys that callers wait for. */
  readonly #urgent = new Map<Group, Set<string>>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get namespaces(): string[] {
    return [...this.#groups.keys()];
  }

  get isFilling(): boolean {
    return this.#bytes > this.#bytesMax / 4;
  }

  /** Whether a link's progress could reduce the backlog. */
  get awaitsLink(): boolean {
    return this.#allGroups().some(({ source, names, droppedAt }) => {
      return source !== undefined && (names.size > 0 || droppedAt > distantPast);
    });
  }

  add(change: Change, source: number | undefined, at: number): void {
    const group = this.#groupOf(change, source);
    const isNamed = change.kind === "keys" || change.kind === "tags";
    for (const name of isNamed ? change.names : [""]) this.#put(group, name, at);
    while (this.#bytes > this.#bytesMax) this.#dropOldest();
  }

  /** Records that the link from `source` has delivered a namespace's changes up to a time. */
  confirm(source: number, namespace: string, before: number): void {
    let hasDelivered = false;
    for (const group of this.#groups.get(namespace) ?? []) {
      // ⚑ failover-confirms-forwarded
      if (group.source !== source) continue;
      hasDelivered ||= group.droppedAt > distantPast && group.droppedAt < before;
      if (group.droppedAt < before) group.droppedAt = distantPast;
      for (const [name, at] of group.names) {
        // ⚑ failover-confirms-earlier
        if (at >= before) break;
        this.#remove(group, name);
        hasDelivered = true;
      }
    }
    if (hasDelivered)
      this.add({ namespace, kind: "fence", names: [], soft: false }, undefined, before);
  }

  /**
   * The time of the newest change that the cluster may lack and that was dropped from the backlog.
   */
  droppedAt(namespace: string): number {
    let at = distantPast;
    for (const group of this.#groups.get(namespace) ?? []) at = Math.max(at, group.droppedAt);
    return at;
  }

  /** Whether a call on these keys must wait for replays, which are then prioritized. */
  blocks(namespace: string, keys: () => readonly string[]): boolean {
    let isBlocked = false;
    for (const group of this.#groups.get(namespace) ?? []) {
      if (group.names.size === 0) continue;
      isBlocked ||= group.kind !== "keys";
      for (const key of group.kind === "keys" ? keys() : []) {
        if (!group.names.has(key)) continue;
        this.#urgent.set(group, (this.#urgent.get(group) ?? new Set<string>()).add(key));
        isBlocked = true;
      }
    }
    // ⚑ failover-awaits-repetition
    for (const { change, times } of this.#replaying) {
      if (change.namespace !== namespace) continue;
      isBlocked ||= change.kind !== "keys" || keys().some((key) => times.has(key));
    }
    return isBlocked;
  }

  /** The next invalidation to send, if any. Report its completion to {@link onReplayDone}. */
  take(now: number, isDown: (cluster: number) => boolean): ChangeReplay | undefined {
    const { size } = this.#replaying;
    if (this.#bytes === 0 || size >= urgentReplaysMax) return undefined;
    const due = this.#allGroups().filter(
      ({ names, notBefore }) => names.size > 0 && notBefore <= now,
    );
    const urgent = due.find((one) => one.kind !== "keys" || this.#urgent.has(one));
    const group = urgent ?? (size < replaysMax ? due[0] : undefined);
    if (group === undefined) return undefined;
    const times = new Map<string, number>();
    const bytesAfter = this.#bytes - replayBytesMax;
    for (const name of this.#urgent.get(group) ?? group.names.keys()) {
      if (this.#bytes <= bytesAfter) break;
      times.set(name, group.names.get(name) ?? now);
      this.#remove(group, name);
    }
    const { namespace, kind, soft, isGlobal } = group;
    const change = { namespace, kind, soft, isGlobal, names: [...times.keys()] };
    // A cluster that has logged the change and is still up delivers it to the other regions itself.
    const isStranded = group.source === undefined || isDown(group.source);
    // ⚑ replay-reaches-other-regions
    const isLocal = !(isGlobal && isStranded);
    const replay = { change, group, times, sentAt: now, isLocal };
    this.#replaying.add(replay);
    return replay;
  }

  onReplayDone(replay: ChangeReplay, result: ReplayResult, now: number): void {
    this.#replaying.delete(replay);
    // The cluster skips the link's delivery too, so the link's progress must not confirm it.
    if (result === "skipped") this.#groupOf(replay.change, undefined).droppedAt = now;
    // ⚑ failover-retries-repetition
    if (result !== "failed") return;
    replay.group.notBefore = now + retryMs;
    this.add(replay.change, replay.group.source, now);
  }

  /** Records that `source` has logged a replay for its links, so that it is not forwarded again. */
  onForwarded({ change, group, sentAt }: ChangeReplay, source: number, now: number): void {
    const own = this.#groupOf(change, group.source);
    const names = change.names.filter(
      (name) => (own.names.get(name) ?? Number.POSITIVE_INFINITY) <= sentAt,
    );
    for (const name of names) this.#remove(own, name);
    if (names.length > 0) this.add({ ...change, names, isGlobal: false }, source, now);
  }

  #allGroups(): Group[] {
    return [...this.#groups.values()].flat();
  }

  #groupOf({ namespace, kind, soft, isGlobal = false }: Change, source: number | undefined): Group {
    const groups = this.#groups.get(namespace) ?? [];
    let group = groups.find(
      (g) => g.kind === kind && g.soft === soft && g.isGlobal === isGlobal && g.source === source,
    );
    if (group !== undefined) return group;
    const times = { droppedAt: distantPast, notBefore: distantPast };
    group = { namespace, kind, soft, isGlobal, source, names: new Map(), bytes: 0, ...times };
    this.#groups.set(namespace, [...groups, group]);
    return group;
  }

  #put(group: Group, name: string, at: number): void {
    if (!group.names.delete(name)) this.#charge(group, name.length + nameOverheadBytes);
    group.names.set(name, at);
  }

  #charge(group: Group, bytes: number): void {
    group.bytes += bytes;
    this.#bytes += bytes;
  }

  #remove(group: Group, name: string): void {
    group.names.delete(name);
    this.#charge(group, -name.length - nameOverheadBytes);
    const urgent = this.#urgent.get(group);
    if (urgent?.delete(name) && urgent.size === 0) this.#urgent.delete(group);
  }

  /** Drops many at once, since finding the first entry of a Map scans all deleted ones. */
  #dropOldest(): void {
    const group = this.#allGroups().reduce((a, b) => (b.bytes > a.bytes ? b : a));
    const retained = Math.floor(group.names.size * 0.9);
    for (const [name, at] of group.names) {
      if (group.names.size <= retained) break;
      this.#remove(group, name);
      // ⚑ failover-notes-overflow
      group.droppedAt = Math.max(group.droppedAt, at);
    }
  }
}
