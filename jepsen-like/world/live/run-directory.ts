// The directory of a test against real processes: data of all nodes, a copy of the compiled tree
// that they run, and a note of every process started there. The next run stops the processes that a
// killed run left behind.

import { spawnSync } from "node:child_process";
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const home = fileURLToPath(new URL("../../../", import.meta.url));
const prefix = "holdfast-live-";
const ownerFile = "owner";
const processesFile = "processes";
const keptUntilFile = "kept-until";
/** The jobs of a nightly run follow each other, and must not remove the evidence of a failure. */
const keepMs = 24 * 60 * 60 * 1000;
const endingSignals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

export class RunDirectory implements Disposable {
  readonly path: string;
  /** The nodes' data. */
  readonly data: string;
  readonly #onExit = (): void => this.#clear();
  /** By default Node would exit without cleaning up. */
  readonly #onSignal = (): never => process.exit(130);
  #kept = false;

  private constructor(path: string) {
    this.path = path;
    this.data = join(path, "data");
    process.once("exit", this.#onExit);
    for (const signal of endingSignals) process.once(signal, this.#onSignal);
  }

  /** Creates a directory, after removing those of runs that did not clean up. */
  static make(): RunDirectory {
    build();
    sweep();
    const path = mkdtempSync(join(tmpdir(), prefix));
    writeFileSync(join(path, ownerFile), String(process.pid));
    const directory = new RunDirectory(path);
    mkdirSync(directory.data);
    // A copy, so that a build meanwhile does not affect a running cluster.
    cpSync(join(home, "dist"), join(path, "dist"), { recursive: true });
    cpSync(join(home, "package.json"), join(path, "package.json"));
    symlinkSync(join(home, "node_modules"), join(path, "node_modules"));
    return directory;
  }

  /** Notes a process that must not outlive the run. */
  noteProcess(pid: number | undefined): void {
    if (pid !== undefined) appendFileSync(join(this.path, processesFile), `${pid}\n`);
  }

  /** Keeps the data for inspection for at least a day. */
  keep(): void {
    this.#kept = true;
    writeFileSync(join(this.path, keptUntilFile), String(Date.now() + keepMs));
  }

  [Symbol.dispose](): void {
    process.off("exit", this.#onExit);
    for (const signal of endingSignals) process.off(signal, this.#onSignal);
    this.#clear();
  }

  #clear(): void {
    endProcesses(this.path);
    if (!this.#kept) remove(this.path);
  }
}

/** Brings dist/ up to date: the live world runs the same program as `npm start`. */
function build(): void {
  const run = spawnSync(process.execPath, ["scripts/prepare.mjs"], { cwd: home, encoding: "utf8" });
  if (run.status !== 0) throw new Error(`dist/ does not build:\n${run.stdout}${run.stderr}`);
}

/** Cleans up after runs whose own process is gone. */
function sweep(): void {
  for (const name of readdirSync(tmpdir())) {
    if (!name.startsWith(prefix)) continue;
    const path = join(tmpdir(), name);
    const owner = Number(textOf(join(path, ownerFile)));
    if (owner === 0 || isAlive(owner)) continue;
    endProcesses(path);
    if (Date.now() > Number(textOf(join(path, keptUntilFile)))) remove(path);
  }
}

/** Kills the run's processes by pid, but only if the pid still belongs to such a process. */
function endProcesses(path: string): void {
  for (const line of textOf(join(path, processesFile)).split("\n")) {
    const pid = Number(line);
    if (pid > 0 && textOf(`/proc/${pid}/cmdline`).includes(path)) send(pid, "SIGKILL");
  }
}

function isAlive(pid: number): boolean {
  return send(pid, 0);
}

function send(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    process.kill(pid, signal);
    return true;
  } catch (error) {
    // The process exists, but belongs to another user.
    return (error as { code?: unknown }).code === "EPERM";
  }
}

function remove(path: string): void {
  rmSync(path, { recursive: true, force: true, maxRetries: 3 });
}

function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
