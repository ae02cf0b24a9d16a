// One real node process, started from the compiled tree as in production. It can be killed, paused,
// resumed and restarted; its disk can be filled, damaged, removed and restored.

import { spawnSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import type { NodeProgram } from "../../../test/support/node-program.js";
import { readFiles } from "./journal-files.js";
import type { RunDirectory } from "./run-directory.js";

/** Milliseconds within which a process that was killed must be gone. */
const goneMsMax = 20_000;

/** Files of a node's disk, without its config and output. */
const isStored = (name: string): boolean => name !== "config.json" && !name.startsWith("node.");

/** An unexpected process exit. */
export type UnexpectedExit = { readonly node: string; readonly how: string };

/** How a node's disk misbehaves; see faulty-disk.mjs. */
export type DiskFault = {
  /** How long every sync takes. */
  readonly syncMs?: number;
  /** The free space that the volume reports. */
  readonly freeBytes?: number;
};

export class LiveNode {
  readonly id: string;
  /** Set for the node on which a soak test looks for leaks. */
  isNeverRestarted = false;
  readonly #program: NodeProgram;
  readonly #directory: RunDirectory;
  #mayExit = false;
  #stopped = false;

  constructor(
    program: NodeProgram,
    directory: RunDirectory,
    unexpected: (end: UnexpectedExit) => void,
  ) {
    this.id = program.id;
    this.#program = program;
    this.#directory = directory;
    program.execArgv = ["--import", new URL("./faulty-disk.mjs", import.meta.url).href];
    program.onExit = (how) => {
      if (!this.#mayExit) unexpected({ node: this.id, how });
    };
  }

  /** gRPC address, "host:port", without a proxy. */
  get address(): string {
    return this.#program.planned.address;
  }

  /** HTTP address, "host:port". */
  get httpAddress(): string {
    return this.#program.planned.httpAddress;
  }

  get dataDirectory(): string {
    return this.#program.planned.directory;
  }

  /** The pid of the current process, if any. */
  get pid(): number | undefined {
    return this.#program.pid;
  }

  /** Whether its process is paused. */
  get stopped(): boolean {
    return this.#stopped;
  }

  /** Starts the process, which must not be running. */
  start(): void {
    this.#program.start();
    this.#directory.noteProcess(this.pid);
    this.#mayExit = false;
    this.#stopped = false;
  }

  /** Kills it; resolves when it is gone. */
  async kill(): Promise<void> {
    this.allowExit();
    this.#program.kill();
    await this.ended(goneMsMax);
  }

  /** Starts a graceful shutdown without waiting for it. */
  terminate(): void {
    this.allowExit();
    this.#program.terminate();
  }

  /** Allows the process to exit, because it need not survive the injected fault. */
  allowExit(): void {
    this.#mayExit = true;
  }

  pause(): void {
    this.#stopped = this.#program.signal("SIGSTOP");
  }

  resume(): void {
    this.#stopped = false;
    this.#program.signal("SIGCONT");
  }

  /** Resolves to true once its process is gone, or to false after this many milliseconds. */
  async ended(msMax: number): Promise<boolean> {
    try {
      await this.#program.ended(msMax);
      return true;
    } catch {
      return false;
    }
  }

  /** Starts its process if none runs, and resumes a paused one. */
  revive(): void {
    if (this.pid === undefined) this.start();
    else if (this.#stopped) this.resume();
  }

  /**
   * Limits the size of its process's files; undefined removes the limit. Returns false if the
   * system does not support it.
   */
  limitFiles(bytes: number | undefined): boolean {
    const { pid } = this;
    if (pid === undefined) return false;
    const soft = bytes === undefined ? "unlimited" : String(bytes);
    const args = ["--pid", String(pid), `--fsize=${soft}:`];
    const run = spawnSync("prlimit", args, { encoding: "utf8", timeout: 5000 });
    return run.status === 0;
  }

  /** Applies at once, and outlasts restarts. */
  setDiskFault(fault: DiskFault): void {
    const path = join(this.dataDirectory, "node.disk");
    writeFileSync(`${path}.new`, JSON.stringify(fault));
    renameSync(`${path}.new`, path);
  }

  diskBytes(): number {
    const paths = readdirSync(this.dataDirectory, { recursive: true, encoding: "utf8" });
    const sizes = paths
      .filter(isStored)
      .map((path) => statSync(join(this.dataDirectory, path)).size);
    return sizes.reduce((sum, size) => sum + size, 0);
  }

  /** Whether a file of its disk contains the text; the returned function caches the files. */
  searchDisk(): (text: string) => boolean {
    const files = [...readFiles(this.dataDirectory)].filter(([path]) => isStored(basename(path)));
    return (text) => files.some(([, bytes]) => bytes.includes(text));
  }

  /** Sets the disk of an ended process aside: the next one starts with an empty one. */
  takeDisk(): void {
    const { directory } = this.#program.planned;
    rmSync(`${directory}.aside`, { recursive: true, force: true });
    moveStored(directory, `${directory}.aside`);
  }

  /** Deletes the disk of an ended process; one that was set aside stays. */
  emptyDisk(): void {
    const { directory } = this.#program.planned;
    moveStored(directory, `${directory}.dropped`);
    rmSync(`${directory}.dropped`, { recursive: true, force: true });
  }

  /** Replaces the current disk by the one that was set aside. */
  restoreDisk(): void {
    const { directory } = this.#program.planned;
    this.emptyDisk();
    moveStored(`${directory}.aside`, directory);
  }

  /** Stores a copy of the disk, to be put back later. */
  copyDisk(): void {
    const { directory } = this.#program.planned;
    rmSync(`${directory}.aside`, { recursive: true, force: true });
    const filter = (from: string): boolean =>
      from === directory || isStored(from.slice(directory.length + 1));
    cpSync(directory, `${directory}.aside`, { recursive: true, filter });
  }

  /**
   * Damages the last written non-empty file of its store; the process must have ended. Returns a
   * description, and how many bytes are missing now.
   */
  damageStore(change: (bytes: Buffer) => Buffer): { readonly what: string; readonly cut: number } {
    const folder = join(this.#program.planned.directory, "raft");
    const files = readdirSync(folder).filter((name) => /^\d+\.(?:log|ldb)$/.test(name));
    // A process that started and wrote nothing since has an empty log; its tables hold the data.
    const filled = files.filter((name) => statSync(join(folder, name)).size > 0);
    const path = join(folder, filled.sort().at(-1) ?? "");
    const before = readFileSync(path);
    const after = change(before);
    writeFileSync(path, after);
    const at = before.findIndex((byte, index) => byte !== after[index]);
    const what = `${basename(path)} of ${before.length} bytes from byte ${at}`;
    return { what, cut: before.length - after.length };
  }

  /** The last lines of its output. */
  lastOutput(lines: number): string[] {
    const texts = ["node.out", "node.log"].flatMap((name) => {
      try {
        const path = join(this.#program.planned.directory, name);
        return readFileSync(path, "utf8").trimEnd().split("\n").slice(-lines);
      } catch {
        return [];
      }
    });
    return texts.filter((line) => line !== "").map((line) => `${this.id} ${line}`);
  }
}

function moveStored(from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  for (const name of readdirSync(from)) {
    if (isStored(name)) renameSync(join(from, name), join(to, name));
  }
}
