// The checkpoint files that no process will load any more. Each has a folder, first below `retired`
// and, if the cluster has lost its data, below `set-aside`.

import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
} from "node:fs";
import { rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { writeCheckpointBlocking } from "../../../platform/checkpoint-file.js";
import { freeBytesIn, lacksInodes } from "../../../platform/free-space.js";
import { renameDurably, syncPathBlocking } from "../../../platform/sync-path.js";
import type { CheckpointContents } from "../../../ports/checkpoints.js";
import { writeMarker } from "./deletion-reports.js";
import { type Inventory, readInventory } from "./inventory.js";

type Stage = "retired" | "set-aside";
type Disk = {
  readonly freeBytes: typeof freeBytesIn;
  readonly readInventory: typeof readInventory;
};

/**
 * The free bytes that are needed. Data that may exist nowhere else yields only to `essential`,
 * without which the node cannot start or save its unevictable items.
 */
export type SpaceNeed = { readonly essential: number; readonly wanted: number };

const fileName = "copies";
const markerName = "deleted";
const stages: readonly Stage[] = ["retired", "set-aside"];
const ranks = { evictable: 0, unevictable: 1, unflushed: 2 };

export class OldCheckpoints {
  readonly #data: string;
  readonly #disk: Disk;
  /** By folder name, which is the same in both stages. */
  readonly #inventories = new Map<string, Inventory | undefined>();

  /** Called with the error whenever a stage's folder cannot be listed. */
  onUnreadable: (error: unknown) => void = () => undefined;

  constructor(data: string, disk: Disk = { freeBytes: freeBytesIn, readInventory }) {
    this.#data = data;
    this.#disk = disk;
  }

  freeBytes(): number {
    return this.#disk.freeBytes(this.#data);
  }

  lacksInodes(): Promise<boolean> {
    return lacksInodes(this.#data);
  }

  /** Includes the folders of `--rejoin`. */
  folders(stage?: Stage): string[] {
    return (stage === undefined ? stages : [stage]).flatMap((one) => this.#having(one, fileName));
  }

  /** The files that stand for deleted checkpoints whose loss is yet to be recorded. */
  markers(): string[] {
    const folders = stages.flatMap((stage) => this.#having(stage, markerName));
    return folders.map((folder) => join(folder, markerName));
  }

  #having(stage: Stage, file: string): string[] {
    const root = join(this.#data, stage);
    try {
      const folders = existsSync(root) ? readdirSync(root).map((name) => join(root, name)) : [];
      return folders.filter((folder) => existsSync(join(folder, file)));
    } catch (error) {
      this.onUnreadable(error);
      return [];
    }
  }

  /** Moves the data directory's checkpoint out of the way of the next one. */
  retire(): void {
    if (!existsSync(join(this.#data, fileName))) return;
    this.#moveCurrent(
      join(this.#data, "retired", `checkpoint-${Math.floor(writtenAt(this.#data))}`),
    );
  }

  /** Sets the data directory's checkpoint aside without a look at it, and returns its folder. */
  setAsideUnread(): string {
    const name = `checkpoint-${Date.now()}`;
    try {
      return this.#moveCurrent(join(this.#data, "set-aside", name));
    } catch {
      // That folder may belong to another user, which must not cost the next checkpoint.
      return this.#moveCurrent(join(this.#data, name));
    }
  }

  #moveCurrent(folder: string): string {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    renameDurably(join(this.#data, fileName), join(folder, fileName));
    for (const parent of [dirname(folder), this.#data]) syncPathBlocking(parent);
    return folder;
  }

  /** Returns the new path of a retired folder. */
  setAside(folder: string): string {
    const target = join(this.#data, "set-aside", basename(folder));
    mkdirSync(target, { recursive: true, mode: 0o700 });
    renameDurably(join(folder, fileName), join(target, fileName));
    for (const parent of [dirname(target), this.#data]) syncPathBlocking(parent);
    rmdirSync(folder);
    return target;
  }

  /** Writes a checkpoint directly below `set-aside`, and returns its folder. */
  write(contents: CheckpointContents): string {
    const root = join(this.#data, "set-aside");
    mkdirSync(root, { recursive: true, mode: 0o700 });
    const folder = mkdtempSync(join(root, `checkpoint-${Date.now()}-`));
    try {
      writeCheckpointBlocking(folder, contents);
    } catch (error) {
      rmSync(folder, { recursive: true, force: true });
      throw error;
    }
    for (const parent of [root, this.#data]) syncPathBlocking(parent);
    return folder;
  }

  /** Deletes a folder's checkpoint, or its marker. */
  async delete(folder: string): Promise<void> {
    for (const name of [fileName, markerName]) await rm(join(folder, name), { force: true });
    // The folder of a removed node also has its journal, which only an operator deletes.
    if (basename(folder).startsWith("checkpoint-"))
      rmSync(folder, { recursive: true, force: true });
  }

  async inventoryOf(folder: string): Promise<Inventory | undefined> {
    const name = basename(folder);
    if (!this.#inventories.has(name)) {
      this.#inventories.set(name, await this.#disk.readInventory(folder));
    }
    return this.#inventories.get(name);
  }

  /** Deletes files until there is room, and returns a report for each loss. Reads none of them. */
  async makeRoom({ essential, wanted }: SpaceNeed): Promise<string[]> {
    const reports: string[] = [];
    // The cluster is not known to lack the data of a retired file.
    for (const stage of stages) {
      for (const folder of this.#leastValuableFirst(this.folders(stage))) {
        const isNeeded = stage === "set-aside" || this.#rankOf(folder) !== ranks.evictable;
        // ⚑ set-aside-yields-last
        if (this.freeBytes() >= (isNeeded ? essential : wanted)) continue;
        if (isNeeded) reports.push(this.#sacrifice(folder));
        else await this.delete(folder);
      }
    }
    return reports;
  }

  #sacrifice(folder: string): string {
    const mayBeUnflushed = this.#rankOf(folder) === ranks.unflushed;
    const what = mayBeUnflushed ? "unflushed database writes" : "some items";
    // A new file might not fit.
    renameSync(join(folder, fileName), join(folder, markerName));
    writeMarker(join(folder, markerName), this.#inventories.get(basename(folder)));
    const loss = `it may have had the only copy of ${what}`;
    return `deleted the old checkpoint in ${folder}, since the node needs its disk space: ${loss}`;
  }

  #leastValuableFirst(folders: readonly string[]): string[] {
    return folders.toSorted(
      (a, b) => this.#rankOf(a) - this.#rankOf(b) || writtenAt(a) - writtenAt(b),
    );
  }

  #rankOf(folder: string): number {
    const inventory = this.#inventories.get(basename(folder));
    if (inventory === undefined) return ranks.unflushed;
    const replicas = [...inventory.values()];
    if (replicas.some(({ hasUnflushed }) => hasUnflushed)) return ranks.unflushed;
    const hasItems = replicas.some(({ namespaces }) => namespaces.size > 0);
    return hasItems ? ranks.unevictable : ranks.evictable;
  }
}

function writtenAt(folder: string): number {
  return statSync(join(folder, fileName), { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
