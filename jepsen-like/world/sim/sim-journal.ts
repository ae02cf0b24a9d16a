// The write-ahead log files of a simulated disk. Appended bytes survive a process, and synced ones
// a power cut, which may tear the rest or fill it with zeros. The disk may be slow, full or
// failing.

import { crc32 } from "node:zlib";
import { concatBytes } from "../../../src/base/bytes.js";
import type { Random } from "../../../src/base/random.js";
import type { JournalFiles } from "../../../src/ports/journal-files.js";
import type { Scheduler } from "./scheduler.js";

type File = {
  parts: Uint8Array[];
  length: number;
  synced: number;
  syncMarker: number;
  isListed: boolean;
};

/** With `lost`, no unsynced data survives. With `random`, a prefix of each file's tail does. */
export type PowerCut = "lost" | "random";

export class SimJournal {
  /**
   * `full` fails appends (possibly midway), `failing` fails syncs, and `unreadable` fails reads.
   */
  fault: "full" | "failing" | "unreadable" | undefined;
  /** Milliseconds that a sync or a read takes, at most. */
  delayMsMax = 4;
  /** The size at which appends fail. */
  capacity = Number.POSITIVE_INFINITY;
  /** No sync ends before this true time. */
  hangsUntil = 0;
  /** The contents of the files that were set aside, by folder and number. */
  readonly setAside = new Map<string, Uint8Array>();
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #files = new Map<number, File>();
  #boots = 0;

  constructor(scheduler: Scheduler, random: Random) {
    this.#scheduler = scheduler;
    this.#random = random;
  }

  /** The size of all files. */
  get bytes(): number {
    return [...this.#files.values()].reduce((sum, { length }) => sum + length, 0);
  }

  get fileCount(): number {
    return this.#files.size;
  }

  /** The port for one process. @param run runs a callback in it, unless it has ended */
  open(run: (work: () => void) => void): JournalFiles {
    const defer = (work: () => void, notBefore = 0): void => {
      const delay = this.#random.float() * this.delayMsMax;
      const at = Math.max(this.#scheduler.now, notBefore) + delay;
      this.#scheduler.at(at, () => run(work));
    };
    // Only open files record their synced length: the others may end in a torn write.
    const opened = new Set<number>();
    let newest = Math.max(0, ...this.#files.keys());
    return {
      bootId: `boot ${this.#boots}`,
      checksum: (bytes) => crc32(bytes),
      list: () => [...this.#files.keys()],
      create: () => {
        if (this.fault === "full") throw new Error("no space left on device");
        this.#files.set(++newest, {
          parts: [],
          length: 0,
          synced: 0,
          syncMarker: 0,
          isListed: false,
        });
        opened.add(newest);
        return newest;
      },
      append: (number, bytes) => this.#append(number, bytes),
      sync: (number, done) => {
        const file = this.#files.get(number);
        const length = file?.length ?? 0;
        const isOpen = opened.has(number);
        const end = (): void => {
          if (this.#scheduler.now < this.hangsUntil) defer(end, this.hangsUntil);
          else if (this.fault === "failing" || file === undefined) done({ message: "I/O error" });
          else {
            Object.assign(file, { synced: Math.max(file.synced, length), isListed: true });
            if (isOpen) file.syncMarker = file.synced;
            done(undefined);
          }
        };
        defer(end);
      },
      close: (number) => void opened.delete(number),
      read: (number, { at, length }, done) => {
        defer(() => {
          const file = this.#files.get(number);
          if (this.fault === "unreadable") done({ message: "permission denied" });
          else done(file ? contentsOf(file).slice(at, at + length) : { message: "no such file" });
        });
      },
      remove: (number) => void this.#files.delete(number),
      syncedBytes: (number, done) => defer(() => done(this.#files.get(number)?.syncMarker ?? 0)),
      setAside: (numbers, name, done) => {
        defer(() => {
          for (const [number, file] of this.#files) {
            if (numbers.includes(number)) this.setAside.set(`${name}/${number}`, contentsOf(file));
          }
          done(undefined);
        });
      },
      listSetAside: () => [...this.setAside].map(([path, { length }]) => ({ path, bytes: length })),
      freeBytes: () => this.#freeBytes(),
      pathOf: (number) => `${number}.journal`,
    };
  }

  /** The machine restarts. Call it when its process has ended. */
  cutPower(cut: PowerCut): void {
    this.#boots++;
    this.hangsUntil = 0;
    const random = this.#random;
    for (const [number, file] of this.#files) {
      const survived = cut === "lost" ? file.synced : random.between(file.synced, file.length);
      const zeros = cut === "random" && random.chance(0.3) ? file.length - survived : 0;
      const bytes = concatBytes([contentsOf(file).subarray(0, survived), new Uint8Array(zeros)]);
      const { length } = bytes;
      if (!file.isListed && (cut === "lost" || random.chance(0.3))) this.#files.delete(number);
      else
        this.#files.set(number, {
          ...file,
          parts: [bytes],
          length,
          synced: length,
          isListed: true,
        });
    }
  }

  /**
   * Flips a bit. Returns false if there is no data.
   * @param back how far before the end of the newest file; default: anywhere
   */
  flipBit(back?: number): boolean {
    const files = [...this.#files.values()].filter(({ length }) => length > (back ?? 0));
    const file = back === undefined && files.length > 0 ? this.#random.pick(files) : files.at(-1);
    if (file === undefined) return false;
    const bytes = contentsOf(file);
    const at = back === undefined ? this.#random.between(0, bytes.length - 1) : bytes.length - back;
    bytes[at] = (bytes[at] ?? 0) ^ (1 << this.#random.between(0, 7));
    return true;
  }

  /** Cuts the newest file down to this fraction of its length. */
  truncate(fraction: number): void {
    const file = [...this.#files.values()].at(-1);
    if (file === undefined) return;
    const length = Math.floor(file.length * fraction);
    Object.assign(file, { parts: [contentsOf(file).slice(0, length)], length, synced: length });
  }

  /** The contents of all files. */
  contents(): Uint8Array[] {
    return [...this.#files.values()].map((file) => contentsOf(file).slice());
  }

  /** Takes a backup, and returns the function that puts it back. */
  backUp(): () => void {
    const saved = structuredClone(this.#files);
    return () => {
      this.#files.clear();
      for (const [number, file] of saved) this.#files.set(number, file);
    };
  }

  /** Deletes all files. */
  wipe(): void {
    this.#files.clear();
  }

  #freeBytes(): number {
    return Number.isFinite(this.capacity) ? this.capacity - this.bytes : this.capacity;
  }

  #append(number: number, bytes: Uint8Array): void {
    const file = this.#files.get(number);
    if (file === undefined) throw new Error("no such file");
    if (bytes.length > this.#freeBytes()) throw new Error("no space left on device");
    const length = this.fault === "full" ? this.#random.between(0, bytes.length - 1) : bytes.length;
    file.parts.push(bytes.slice(0, length));
    file.length += length;
    if (length < bytes.length) throw new Error("no space left on device");
  }
}

function contentsOf(file: File): Uint8Array {
  const merged = (file.parts.length === 1 && file.parts[0]) || concatBytes(file.parts);
  file.parts = [merged];
  return merged;
}
