// The live migration of one Redis database during one importer's term (PROTOCOL §19). Exactly one
// side is authoritative at any time, and a copier keeps the other in sync. Requests are held during
// cutover and rollback.

import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../model/cache-error.js";
import type { ImportPhase } from "../model/namespace-config.js";
import type { NamespaceView } from "../sdk/admin/admin-view.js";
import type { Board, ImportStatus, Wish } from "./board.js";
import { type Cluster, clusterSide, settleNodes } from "./cluster-side.js";
import { isEqual, type Sides } from "./comparison.js";
import { bytesOf, messageOf, shownKey, textOf } from "./connection.js";
import { Copier } from "./copier.js";
import { evictionsOf } from "./databases.js";
import { oldClientsOf } from "./old-clients.js";
import type { RedisServer } from "./redis-server.js";
import { Relay } from "./relay.js";

export type DatabaseImportParts = {
  readonly cluster: Cluster;
  readonly board: Board;
  readonly old: RedisServer;
  readonly source: string;
  readonly term: number;
  /** Ends the term. */
  readonly signal: AbortSignal;
};

export type Progress = Omit<ImportStatus, "namespace" | "importer" | "source" | "answer">;

/** A turn that has changed nothing. After any other error the term has to end. */
export class Refusal extends Error {
  override readonly name = "Refusal";
}

/** Milliseconds for which requests are held at most. They wait for five seconds. */
const holdMsMax = 3000;
/** The share of the old server's keys that the cluster may lack at the switch. */
const lackingMax = 0.02;
const comparedAtOnce = 10;
const examplesMax = 5;
const forced = "; use --force to continue anyway";

export class DatabaseImport {
  readonly relay: Relay;
  readonly #parts: DatabaseImportParts;
  readonly #own: RedisServer;
  #namespace: NamespaceView;
  #copier: Copier;
  /** The key that is being compared, until it changes. */
  #comparing: string | undefined;
  /** Of the namespace, when the old server last had no key that the cluster lacked. */
  #evictions: number | undefined;
  readonly #facts = {
    keys: 0,
    compared: 0,
    different: 0,
    differentKeys: [] as string[],
    oldClients: null as readonly string[] | null,
    switchedAt: null as string | null,
  };

  constructor(parts: DatabaseImportParts, namespace: NamespaceView) {
    this.#parts = parts;
    this.#namespace = namespace;
    this.#own = clusterSide(parts.cluster, this.#opening());
    this.#copier = this.#copierFor(namespace.config.import);
    this.relay = new Relay({
      old: parts.old,
      onWritten: (key) => (key === undefined ? this.#copier.doubt() : this.#copier.changed(key)),
      heard: () => this.#copier.heard(),
      lives: () => this.#namespace.config,
    });
  }

  #isSwitched(): boolean {
    return this.#namespace.config.import !== "following";
  }

  /** Takes over. Nothing is known of the copies that an earlier importer has made. */
  async begin(): Promise<void> {
    const { board, cluster } = this.#parts;
    // The old server has answered nothing since the way back began, and may lack the last changes.
    if (this.#namespace.config.import === "returning") await this.#enter("switched");
    this.#openRelay();
    this.#facts.switchedAt = (await board.record(this.#namespace.name))?.switchedAt ?? null;
    // A node that does not answer now has to before the next turn.
    await settleNodes(cluster, this.#opening()).catch(() => undefined);
    await this.#copier.listen();
    this.#copier.start(false);
  }

  async close(): Promise<void> {
    this.relay.close("the importer has stopped");
    const stopped = this.#copier.stop();
    this.#own.close();
    await stopped;
  }

  progress(): Progress {
    const { isComplete, scanned, pending, skipped, trouble, deafness } = this.#copier;
    const skippedKeys = [...skipped].slice(0, examplesMax).map(([name, reason]) => {
      return `${shownKey(Buffer.from(name, "latin1"))}: ${reason}`;
    });
    return {
      ...this.#facts,
      ...{ isComplete, scanned, pending, skipped: skipped.size, skippedKeys },
      oldClients: this.#facts.oldClients?.slice(0, examplesMax) ?? null,
      phase: this.#namespace.config.import,
      relayed: this.relay.relayed,
      deafness: deafness ?? null,
      trouble: trouble ?? null,
    };
  }

  /** Reads the namespace's settings again. Returns false if somebody else has changed its phase. */
  async isCurrent(): Promise<boolean> {
    const present = await this.#parts.cluster.cache.admin.namespace(this.#namespace.name);
    if (present.configVersion <= this.#namespace.configVersion) return true;
    if (present.config.import !== this.#namespace.config.import) return false;
    this.#namespace = present;
    this.#openRelay();
    return true;
  }

  /** Counts keys and clients, and compares a few keys. */
  async inspect(): Promise<void> {
    const sides = this.#sides(this.#namespace.config.import);
    const facts = this.#facts;
    facts.oldClients = await oldClientsOf(this.#parts.old);
    // The cluster's own count would read small namespaces whole.
    facts.keys = this.#isSwitched() ? await this.#itemCount() : await sides.from.count();
    const copier = this.#copier;
    for (let turn = 0; turn < comparedAtOnce; turn++) {
      if (!copier.isComplete || copier.deafness !== undefined) return;
      const keys = (await sides.from.everywhere("RANDOMKEY")).filter((one) => one !== null);
      if (keys.length === 0) return;
      const key = bytesOf(keys[turn % keys.length]);
      this.#comparing = textOf(key);
      const verdict = await isEqual(sides, key, copier, () => this.#comparing === undefined);
      if (verdict !== undefined) facts.compared++;
      if (verdict !== false) continue;
      facts.different++;
      facts.differentKeys = [...facts.differentKeys, shownKey(key)].slice(-examplesMax);
      copier.changed(key);
    }
  }

  /** @throws {Refusal} when everything has stayed as it was */
  async turn({ turn, isForced }: Wish, isWanted: () => boolean): Promise<void> {
    if (this.#isSwitched() === (turn === "switch")) return;
    const wanted = (): void => {
      this.#parts.signal.throwIfAborted();
      if (!isWanted()) throw new Refusal("the operator's request was cancelled or expired");
    };
    await refusing(async () => {
      if (turn === "switch") await this.#prepareSwitch(isForced, wanted);
      else if (!isForced) await this.#prepareReturn(wanted);
      await settleNodes(this.#parts.cluster, this.#opening());
      wanted();
    });
    try {
      await (turn === "switch" ? this.#switch() : this.#return(isForced));
      this.#openRelay();
    } catch (error) {
      // Otherwise nobody knows which side decides: requests wait for the next term.
      if (error instanceof Refusal) this.#openRelay();
      throw error;
    }
    const { name } = this.#namespace;
    const { board, source } = this.#parts;
    const switchedAt = turn === "switch" ? new Date().toISOString() : null;
    this.#facts.switchedAt = switchedAt;
    await board.setRecord(name, { source, switchedAt }).catch(() => undefined);
  }

  async #prepareSwitch(isForced: boolean, wanted: () => void): Promise<void> {
    const { old } = this.#parts;
    const clients = isForced ? [] : ((await oldClientsOf(old)) ?? []);
    if (clients.length > 0) {
      const named = clients.slice(0, examplesMax).join(", ");
      throw new Refusal(`clients are still using the source server directly: ${named}${forced}`);
    }
    const lacking = async () => {
      const keys = await old.count();
      const missing = keys - (await this.#itemCount()) - this.#copier.pending;
      return missing > Math.max(lackingMax * keys, 50) ? `${missing} of ${keys} keys` : undefined;
    };
    await this.#complete(wanted);
    // Only a pass finds what a deaf server's clients wrote, and what the cluster has lost.
    if (this.#copier.deafness !== undefined || (!isForced && (await lacking()))) {
      this.#copier.doubt();
      await this.#complete(wanted);
    }
    if (isForced) return;
    const { skipped, skippedKeys } = this.progress();
    if (skipped > 0) {
      throw new Refusal(`${skipped} keys cannot be copied, for example ${skippedKeys[0]}${forced}`);
    }
    const missing = await lacking();
    if (missing === undefined) return;
    throw new Refusal(
      `the namespace is missing ${missing}; its max_bytes may be too small${forced}`,
    );
  }

  async #prepareReturn(wanted: () => void): Promise<void> {
    if (!this.#namespace.config.nearAllowed) {
      throw new Refusal(
        `changes to the namespace cannot be tracked with near_allowed=false${forced}`,
      );
    }
    await this.#complete(wanted);
    // Removing a field of an evicted hash is no change here, but would be one there.
    const evictions = await evictionsOf(this.#parts.cluster.cache, this.#namespace.name);
    if (this.#copier.mayKeepDeleted || evictions !== this.#evictions) await this.#copier.prune();
    this.#evictions = evictions;
  }

  /** Waits for the pass, and leaves little for the time in which requests are held. */
  async #complete(wanted: () => void): Promise<void> {
    do {
      wanted();
      await delay(50);
    } while (!this.#copier.isComplete);
    await this.#copier.drain();
  }

  async #switch(): Promise<void> {
    const { cache } = this.#parts.cluster;
    const evictions = await refusing(() => evictionsOf(cache, this.#namespace.name));
    await refusing(() => inTime(this.relay.hold().then(() => this.#copier.drain())));
    // A late copy, as of a key that expires now, would replace what clients write from here on.
    await this.#copier.stop();
    const next = this.#copierFor("switched");
    try {
      await next.listen();
      await this.#enter("switched");
    } catch (error) {
      await next.stop();
      throw error;
    }
    this.#evictions = evictions;
    this.#copier = next;
    next.start(true);
  }

  async #return(isForced: boolean): Promise<void> {
    await this.relay.hold();
    await this.#enter("returning");
    try {
      await inTime(settleNodes(this.#parts.cluster, this.#opening()));
      await inTime(this.#copier.drain()).catch((error: unknown) => {
        if (!isForced) throw error;
      });
    } catch (error) {
      await this.#enter("switched");
      throw new Refusal(messageOf(error));
    }
    // A late copy would replace what the old server's clients write from now on.
    await this.#copier.stop();
    await this.#enter("following");
    this.#copier = this.#copierFor("following");
    await this.#copier.listen();
    this.#copier.start(false);
  }

  async #enter(phase: ImportPhase): Promise<void> {
    const { admin } = this.#parts.cluster.cache;
    const { name, configVersion: expectVersion, config } = this.#namespace;
    this.#parts.signal.throwIfAborted();
    const { index } = await admin.setNamespace(name, { import: phase }, { expectVersion });
    const changed = { configVersion: index, config: { ...config, import: phase } };
    this.#namespace = { ...this.#namespace, ...changed };
  }

  #openRelay(): void {
    const { configVersion } = this.#namespace;
    this.relay.open(this.#isSwitched() ? { kind: "switched", configVersion } : "old");
  }

  #opening() {
    const { name: namespace, configVersion } = this.#namespace;
    return { namespace, configVersion, term: this.#parts.term };
  }

  #sides(phase: ImportPhase): Sides {
    const { old } = this.#parts;
    return phase === "following" ? { from: old, to: this.#own } : { from: this.#own, to: old };
  }

  #copierFor(phase: ImportPhase): Copier {
    const onChange = (key: Uint8Array | undefined): void => {
      if (key === undefined || textOf(key) === this.#comparing) this.#comparing = undefined;
      if (phase === "following") this.relay.items.changed(key);
    };
    // If the cluster loses its items, the old server keeps them until an operator goes back.
    return new Copier({ ...this.#sides(phase), isForward: phase === "following", onChange });
  }

  async #itemCount(): Promise<number> {
    const { admin } = this.#parts.cluster.cache;
    return (await admin.namespaceStats({ name: this.#namespace.name })).stats[0]?.items ?? 0;
  }
}

/** Runs work that changes no roles. @throws {Refusal} instead of its errors */
async function refusing<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof Refusal ? error : new Refusal(messageOf(error));
  }
}

/** @throws {CacheError} DEADLINE_EXCEEDED when requests could not wait for the work any longer */
async function inTime(work: Promise<void>): Promise<void> {
  const ended = new AbortController();
  const late = delay(holdMsMax, undefined, { signal: ended.signal }).then(() => {
    const cause = "a large key may be changing constantly, or a server is slow";
    throw new CacheError("DEADLINE_EXCEEDED", `copying the final changes took over 3 s: ${cause}`);
  });
  try {
    await Promise.race([work, late]);
  } finally {
    ended.abort();
  }
}
