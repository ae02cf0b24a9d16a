// Keeps a shutdown checkpoint after a restart until its shards are known to have survived, and sets
// it aside for an operator if one has not (PROTOCOL §12). It lacks later deletes, so it is never
// loaded again.

import { dirname } from "node:path";
import { currentRecord } from "../../../core/control/state/registry.js";
import { checkpointSummary } from "../../../driver/checkpoint-summary.js";
import type { NodeDriver } from "../../../driver/node.js";
import type { Member } from "../../../model/shard-map.js";
import { openCheckpoints, whenPossible } from "../../../platform/checkpoint-file.js";
import type { CheckpointContents, Checkpoints } from "../../../ports/checkpoints.js";
import type { CurrentCheckpoint } from "./current-checkpoint.js";
import { reportDeletion } from "./deletion-reports.js";
import type { OldCheckpoints } from "./old-checkpoints.js";
import { awaitRoomForStop, reserveBytes, shortageMsMin } from "./room.js";
import {
  awaitsRecovery,
  dependsOnCheckpoints,
  hasLostData,
  holderOf,
  mayHaveLostData,
} from "./verdict.js";

type RetentionOptions = {
  readonly files: OldCheckpoints;
  readonly current: CurrentCheckpoint;
  /** A function, because the driver is created with this object's port. */
  readonly node: () => NodeDriver;
  readonly onSetAside: () => void;
};

const pollMs = 250;
/** A primary that had crashed before this node started is fenced well within this many leases. */
const proofLeases = 16;

export class CheckpointRetention {
  readonly #files: OldCheckpoints;
  readonly #current: CurrentCheckpoint;
  readonly #node: () => NodeDriver;
  readonly #onSetAside: () => void;
  /** Since when other nodes have served all shards of a retired file. */
  readonly #servedSince = new Map<string, number>();
  /** Whether the previous process's checkpoint has been moved or deleted. */
  #isRetired = false;
  readonly #warned = new Set<string>();
  #shortSince: number | undefined;
  #timer: NodeJS.Timeout | undefined;
  #reads = 0;
  #isReviewing = false;
  #lastError: string | undefined;

  constructor({ files, current, node, onSetAside }: RetentionOptions) {
    this.#onSetAside = onSetAside;
    this.#files = files;
    files.onUnreadable = (error) => this.#warnOnce(String(error));
    this.#current = current;
    this.#node = node;
  }

  #isInPlace(): boolean {
    const { summary, damage } = this.#current.file;
    return !this.#isRetired && (summary !== undefined || damage !== undefined);
  }

  /** The port for the driver, which retires the old file instead of deleting it. */
  get checkpoints(): Checkpoints {
    const current = this.#current;
    return {
      get summary() {
        return current.file.summary;
      },
      get damage() {
        return current.file.damage;
      },
      get pending() {
        return current.pending;
      },
      read: (onPart, done, schedule) => {
        this.#reads++;
        const onEnd: typeof done = (error) => {
          this.#reads--;
          done(error);
        };
        current.file.read(onPart, onEnd, schedule);
      },
      discard: () => this.#retire(),
      setAside: (contents) => this.#setAsideReplicas(contents),
      write: (contents, done) => {
        this.#replace(contents).then(
          () => current.file.write(contents, done),
          (error: unknown) => done({ message: `cannot move the unread checkpoint away: ${error}` }),
        );
      },
    };
  }

  /** Clears the way for a new checkpoint. */
  async #replace(contents: CheckpointContents): Promise<void> {
    const { state, options } = this.#node();
    // The activation may not have committed, and the new file may fail.
    await whenPossible(contents, () => this.#move(dependsOnCheckpoints(state))).catch(
      this.#onError,
    );
    if (this.#isInPlace()) this.#setAsideInstead();
    await awaitRoomForStop(this.#files, contents);
    const { essentialBytes = 0 } = contents;
    await this.#makeRoom(
      essentialBytes && essentialBytes + reserveBytes,
      options.engine.bytesUsed(),
    );
  }

  #setAsideReplicas(contents: CheckpointContents): void {
    try {
      this.#reportSetAside(this.#files.write(contents));
      this.#startPolling();
    } catch (error) {
      const { logger } = this.#node().options.ports;
      logger.error("cannot set aside the items of a reset shard", { reason: String(error) });
    }
  }

  /** The last resort for a file that could not be retired. One that was read may be overwritten. */
  #setAsideInstead(): void {
    try {
      this.#reportSetAside(this.#files.setAsideUnread());
    } catch (error) {
      if (this.#current.file.refusal !== undefined) throw error;
    }
    this.#isRetired = true;
  }

  /** @param reports from {@link makeRoomForStart} */
  start(reports: readonly string[]): void {
    this.#report(reports);
    const { pending: reason } = this.#current;
    const { logger } = this.#node().options.ports;
    if (reason !== undefined)
      logger.error("cannot read the shutdown checkpoint; retrying", { reason });
    this.#startPolling();
    this.#node().onStop(() => clearInterval(this.#timer));
  }

  #startPolling(): void {
    clearInterval(this.#timer);
    this.#timer = setInterval(() => this.#poll().catch(this.#onError), pollMs).unref();
  }

  async #poll(): Promise<void> {
    if (this.#current.pending !== undefined) this.#current.retry(this.#node());
    const fileCount = this.#files.folders().length + this.#files.markers().length;
    if (!this.#isInPlace() && fileCount === 0) clearInterval(this.#timer);
    // A review may take long to read a file, which a full disk cannot wait for.
    if (!this.#isReviewing) await this.#reviewAll().catch(this.#onError);
    const { options, journalReserveBytes } = this.#node();
    const now = options.ports.clock.now();
    const isShort = this.#files.freeBytes() < reserveBytes + journalReserveBytes;
    this.#shortSince = isShort ? (this.#shortSince ?? now) : undefined;
    // ⚑ brief-shortage-deletes-nothing
    if (now - (this.#shortSince ?? now) < shortageMsMin) return;
    // Only a journal saves unevictable items while the node runs.
    await this.#makeRoom(journalReserveBytes && journalReserveBytes + reserveBytes, 0);
  }

  async #reviewAll(): Promise<void> {
    const { member, state } = this.#node();
    const record = member && currentRecord(state.nodes, member);
    // Until its activation, a checkpoint may still be loaded.
    if (!member || !record || record.checkpoint !== undefined || this.#reads > 0) return;
    if (record.state === "GONE") return;
    this.#retire();
    this.#isReviewing = true;
    try {
      for (const folder of this.#files.folders("retired")) await this.#review(folder, member);
      for (const folder of this.#files.folders("set-aside")) await this.#files.inventoryOf(folder);
      for (const marker of this.#files.markers()) {
        if (await reportDeletion(marker, this.#node())) await this.#files.delete(dirname(marker));
      }
    } finally {
      this.#isReviewing = false;
    }
  }

  async #review(folder: string, self: Member): Promise<void> {
    const { state, leader, options } = this.#node();
    const { summary } = await openCheckpoints(folder);
    const { copies, clusterId } = summary ? checkpointSummary.decode(summary) : {};
    const isLost =
      copies === undefined ||
      clusterId !== state.clusterId ||
      (mayHaveLostData(copies, state) &&
        hasLostData(copies, await this.#files.inventoryOf(folder), state));
    if (isLost) {
      this.#reportSetAside(this.#files.setAside(folder));
      return;
    }
    const holder = holderOf(copies, state, self);
    const now = options.ports.clock.now();
    const isServed = holder === "primaries" && leader !== undefined;
    const since = isServed ? (this.#servedSince.get(folder) ?? now) : now;
    this.#servedSince.set(folder, since);
    if (holder === "self" || now - since > proofLeases * state.settings.leaseMs) {
      await this.#files.delete(folder);
    } else if (holder === "unknown") {
      // Its rank matters if space runs short during the wait.
      await this.#files.inventoryOf(folder);
    }
  }

  /** After a failure, the next poll tries again. */
  #retire(): void {
    try {
      this.#move(false);
    } catch (error) {
      this.#onError(error);
    }
  }

  #move(isNeeded: boolean): void {
    if (!this.#isInPlace()) return;
    const { file } = this.#current;
    // Without its summary, the file may still have intact parts.
    if (file.summary === undefined) this.#reportSetAside(this.#files.setAsideUnread());
    else if (isNeeded || this.#mayBeNeeded()) this.#files.retire();
    else file.discard?.();
    this.#isRetired = true;
  }

  #reportSetAside(path: string): void {
    this.#onSetAside();
    const { logger } = this.#node().options.ports;
    logger.warn("checkpoint set aside: it may have data that the cluster lacks", { path });
  }

  /** False after most restarts, whose journals may need the space at once. */
  #mayBeNeeded(): boolean {
    const { state, member } = this.#node();
    const { copies, clusterId } = checkpointSummary.decode(
      this.#current.file.summary as Uint8Array,
    );
    if (clusterId !== state.clusterId || member === undefined) return true;
    if (!dependsOnCheckpoints(state) && !awaitsRecovery(copies, state)) return false;
    return mayHaveLostData(copies, state) || holderOf(copies, state, member) !== "self";
  }

  /** @param allBytes the size of a new checkpoint with its evictable items */
  async #makeRoom(essential: number, allBytes: number): Promise<void> {
    const wanted = Math.max(essential, reserveBytes + this.#node().journalReserveBytes + allBytes);
    await this.#files
      .makeRoom({ essential, wanted })
      .then((reports) => this.#report(reports), this.#onError);
  }

  #report(reports: readonly string[]): void {
    const { warnings, options } = this.#node();
    const now = options.ports.clock.now();
    for (const text of reports) warnings.raise({ kind: "checkpoint_deleted", text }, now);
  }

  #warnOnce(reason: string): void {
    if (this.#warned.has(reason)) return;
    this.#warned.add(reason);
    this.#node().options.ports.logger.warn("cannot list the old checkpoints", { reason });
  }

  readonly #onError = (error: unknown): void => {
    const reason = error instanceof Error ? error.message : String(error);
    if (reason === this.#lastError) return;
    this.#lastError = reason;
    this.#node().options.ports.logger.error("cannot retain an old checkpoint", { reason });
  };
}
