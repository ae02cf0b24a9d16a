// The environment that every benchmark reports with its results: machine, versions and storage
// location.

import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, statfsSync } from "node:fs";
import { cpus, loadavg, release, tmpdir, totalmem, type } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

/** The checkout that the benchmark runs in. */
export const repoRoot = resolve(dirname(), "../..");

/** The machine a benchmark ran on. */
export type Machine = {
  readonly cores: number;
  readonly cpu: string;
  readonly memoryGb: number;
  readonly os: string;
  readonly node: string;
  /** The one-minute load average at the start. Above the core count, timings are unreliable. */
  readonly loadBefore: number;
  /** Where the data directories are, and on what kind of file system. */
  readonly disk: string;
};

/** Describes the current machine. */
export function machineInfo(): Machine {
  const cores = cpus();
  return {
    cores: cores.length,
    cpu: cores[0]?.model.trim() ?? "unknown",
    memoryGb: Math.round(totalmem() / 2 ** 30),
    os: `${type()} ${release()}`,
    node: process.version,
    loadBefore: Math.round((loadavg()[0] ?? 0) * 100) / 100,
    disk: `${tmpdir()} on ${fileSystemOf(tmpdir())}`,
  };
}

/** A process's resident memory in bytes. */
export function residentBytes(pid: number): number {
  return statusBytes(pid, "VmRSS");
}

/** The most resident memory that a process has had, in bytes. */
export function peakResidentBytes(pid: number): number {
  return statusBytes(pid, "VmHWM");
}

function statusBytes(pid: number, field: string): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(status.match(`${field}:\\s+(\\d+) kB`)?.[1]) * 1024;
}

/** The total CPU time of a process's threads, in microseconds. */
export function processCpuUs(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`);
  return threads.reduce((sum, thread) => sum + threadCpuUs(pid, Number(thread)), 0);
}

/** The CPU time of one thread, by default the main one, in microseconds. */
export function threadCpuUs(pid: number, thread = pid): number {
  const schedule = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "latin1");
  return Number(schedule.split(" ")[0]) / 1000;
}

/** Version and revision of this checkout. */
export function holdfastVersion(): string {
  const { version } = JSON.parse(readFileSync(join(repoRoot, "package.json"), "utf8")) as {
    version: string;
  };
  const revision = firstLineOf("git", ["-C", repoRoot, "rev-parse", "--short", "HEAD"]);
  return revision === undefined ? version : `${version} (${revision})`;
}

/** The first line that a program prints, or undefined when it is not installed or fails. */
export function firstLineOf(program: string, args: readonly string[]): string | undefined {
  try {
    const stdio: ["ignore", "pipe", "ignore"] = ["ignore", "pipe", "ignore"];
    return execFileSync(program, args, { encoding: "utf8", stdio }).split("\n")[0];
  } catch {
    return undefined;
  }
}

/** Describes the machine for the heading of a table. */
export function machineText(machine: Machine): string {
  const { cores, cpu, memoryGb, os, node, loadBefore, disk } = machine;
  const hardware = `${cores} cores (${cpu}), ${memoryGb} GiB, ${os}, Node ${node}`;
  return `${hardware}, data in ${disk}, load ${loadBefore} before`;
}

/** Magic numbers of statfs(2) for the usual file systems. */
const fileSystems: ReadonlyMap<number, string> = new Map([
  [0xef53, "ext4"],
  [0x01021994, "tmpfs: syncs cost nothing here"],
  [0x58465342, "xfs"],
  [0x9123683e, "btrfs"],
  [0x794c7630, "overlayfs"],
]);

function fileSystemOf(path: string): string {
  const { type: magic } = statfsSync(path);
  return fileSystems.get(magic) ?? `file system 0x${magic.toString(16)}`;
}

function dirname(): string {
  return fileURLToPath(new URL(".", import.meta.url));
}
