// Retains a used-up checkpoint until its shards are known to have survived, and sets it aside for
// an operator if one has not (PROTOCOL §12). It lacks later deletes, so it is never loaded.

import { currentRecord } from "../../../core/control/state/registry.js";
import type { NodeDriver } from "../../../driver/node.js";
import { checkpointSummary } from "../../../driver/restart.js";
import type { Member } from "../../../model/shard-map.js";
import { openCheckpoints } from "../../../platform/checkpoint-file.js";
import { freeBytesIn } from "../../../platform/journal-directory.js";
import { requireUnlocked } from "../../../platform/level-log-store.js";
import type { Checkpoints } from "../../../ports/checkpoints.js";
import { OldCheckpoints } from "./old-checkpoints.js";
import { dependsOnCheckpoints, hasLostData, holderOf, mayHaveLostData } from "./verdict.js";

type RetentionOptions = {
  readonly files: OldCheckpoints;
  readonly current: Checkpoints;
  /** A function, because the driver is created with this object's port. */
  readonly node: () => NodeDriver;
  readonly onSetAside: () => void;
};

/** Twice what the journals leave to the Raft log, so that neither notices a shortage. */
const reserveBytes = 16 * 1024 * 1024;
const pollMs = 250;
/** A primary that had crashed before this node started is fenced well within this many leases. */
const proofLeases = 16;

/** Frees the space that opening the Raft log needs, and returns a report for each deleted file. */
export async function makeRoomForStart(data: string): Promise<string[]> {
  if (freeBytesIn(data) >= reserveBytes) return [];
  await requireUnlocked(data);
  const files = new OldCheckpoints(data);
  for (const folder of files.folders()) await files.inventoryOf(folder);
  return files.makeRoom({ essential: reserveBytes, wanted: reserveBytes });
}

export class CheckpointRetention {
  readonly #files: OldCheckpoints;
  readonly #current: Checkpoints;
  readonly #node: () => NodeDriver;
  readonly #onSetAside: () => void;
  /** Since when other nodes have served all shards of a retired file. */
  readonly #servedSince = new Map<string, number>();
  /** Whether the previous process's checkpoint is still in its place. */
  #isInPlace: boolean;
  #reads = 0;
  #isReviewing = false;
  #lastError: string | undefined;

  constructor({ files, current, node, onSetAside }: RetentionOptions) {
    this.#onSetAside = onSetAside;
    this.#files = files;
    this.#current = current;
    this.#node = node;
    this.#isInPlace = current.summary !== undefined;
  }

  /** The port for the driver, which retires the old file instead of deleting it. */
  get checkpoints(): Checkpoints {
    const current = this.#current;
    return {
      ...current,
      read: (onPart, done, schedule) => {
        this.#reads++;
        const onEnd: typeof done = (error) => {
          this.#reads--;
          done(error);
        };
        current.read(onPart, onEnd, schedule);
      },
      discard: () => this.#retire(),
      write: (contents, done) => {
        this.#retire();
        void this.#makeRoom(contents.essentialBytes, this.#node().options.engine.bytesUsed()).then(
          () => current.write(contents, done),
        );
      },
    };
  }

  /** @param reports from {@link makeRoomForStart} */
  start(reports: readonly string[]): void {
    this.#report(reports);
    const timer = setInterval(() => this.#poll(timer).catch(this.#onError), pollMs).unref();
    this.#node().onStop(() => clearInterval(timer));
  }

  async #poll(timer: NodeJS.Timeout): Promise<void> {
    if (!this.#isInPlace && this.#files.folders().length === 0) clearInterval(timer);
    // A review may take long to read a file, which a full disk cannot wait for.
    if (!this.#isReviewing) await this.#reviewAll().catch(this.#onError);
    await this.#makeRoom();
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
      this.#report(await this.#files.trim());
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
      const path = this.#files.setAside(folder);
      this.#onSetAside();
      options.ports.logger.warn("checkpoint set aside: it may have data that the cluster lacks", {
        path,
      });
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

  #retire(): void {
    if (!this.#isInPlace) return;
    this.#isInPlace = false;
    try {
      if (this.#mayBeNeeded()) this.#files.retire();
      else this.#current.discard?.();
    } catch (error) {
      this.#onError(error);
    }
  }

  /** False after most restarts, whose journals may need the space at once. */
  #mayBeNeeded(): boolean {
    const { state, member } = this.#node();
    const { copies, clusterId } = checkpointSummary.decode(this.#current.summary as Uint8Array);
    if (clusterId !== state.clusterId || member === undefined) return true;
    if (!dependsOnCheckpoints(state)) return false;
    return mayHaveLostData(copies, state) || holderOf(copies, state, member) !== "self";
  }

  /** The arguments are the sizes of a new checkpoint, without and with its evictable items. */
  async #makeRoom(essentialBytes = 0, allBytes = 0): Promise<void> {
    const reserved = reserveBytes + this.#node().journalReserveBytes;
    const wanted = reserved + Math.max(essentialBytes, allBytes);
    await this.#files
      .makeRoom({ essential: reserved + essentialBytes, wanted })
      .then((reports) => this.#report(reports), this.#onError);
  }

  #report(reports: readonly string[]): void {
    const { warnings, options } = this.#node();
    const now = options.ports.clock.now();
    for (const text of reports) warnings.raise({ kind: "checkpoint_deleted", text }, now);
  }

  readonly #onError = (error: unknown): void => {
    const reason = error instanceof Error ? error.message : String(error);
    if (reason === this.#lastError) return;
    this.#lastError = reason;
    this.#node().options.ports.logger.error("cannot retain an old checkpoint", { reason });
  };
}
