// Reads the CPU time of process trees from /proc, and takes CPU profiles of Node.js processes.

import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { until } from "./job.js";

/** Microseconds of all threads, and of the main threads alone. */
export type CpuTime = { readonly all: number; readonly main: number };

const usPerClockTick = 10_000;
/** The last reading of each thread, which still counts after the thread has ended. */
const readings = new Map<number, Map<number, number>>();

/** A process or thread may end at any time. */
function unlessEnded<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

const procText = (path: string) => unlessEnded(() => readFileSync(`/proc/${path}`, "utf8")) ?? "";
const threadsOf = (pid: number) =>
  unlessEnded(() => readdirSync(`/proc/${pid}/task`).map(Number)) ?? [];
/** The fields of /proc/PID/stat from the third on. */
const statOf = (pid: number) => procText(`${pid}/stat`).split(") ")[1]?.split(" ") ?? [];

export function hasEnded(pid: number): boolean {
  return (statOf(pid)[0] ?? "Z") === "Z";
}

/** The process and its descendants. */
export function familyOf(pid: number): number[] {
  const children = threadsOf(pid).flatMap((thread) =>
    procText(`${pid}/task/${thread}/children`).split(" ").filter(Boolean).map(Number),
  );
  return [pid, ...children.flatMap(familyOf)];
}

/** Includes the children that have ended. */
export function cpuTimeOf(pids: readonly number[]): CpuTime {
  let [all, main] = [0, 0];
  for (const pid of pids) {
    const threads = readings.get(pid) ?? new Map<number, number>();
    readings.set(pid, threads);
    for (const thread of threadsOf(pid)) {
      const ns = Number(procText(`${pid}/task/${thread}/schedstat`).split(" ")[0]);
      if (ns > 0) threads.set(thread, ns / 1000);
    }
    for (const us of threads.values()) all += us;
    for (const ticks of statOf(pid).slice(13, 15)) all += usPerClockTick * Number(ticks);
    main += threads.get(pid) ?? 0;
  }
  return { all, main };
}

let profileDirectory = "";

/** SIGURG starts a profile, and the next one writes it. */
const profiler = () => `data:text/javascript,
  import { Session } from "node:inspector";
  import { renameSync, writeFileSync } from "node:fs";
  const [session, file] = [new Session(), ${JSON.stringify(profileDirectory)} + "/" + process.pid];
  let runs = false;
  process.on("SIGURG", () => {
    runs = !runs;
    if (runs) {
      session.connect();
      session.post("Profiler.enable");
      return session.post("Profiler.start");
    }
    session.post("Profiler.stop", (_, { profile }) => {
      writeFileSync(file + ".part", JSON.stringify(profile));
      renameSync(file + ".part", file);
      session.disconnect();
    });
  });`;

/** Prepares this process, and the Node.js programs that it starts later, for `profile`. */
export async function enableProfiles(directory: string): Promise<void> {
  profileDirectory = resolve(directory);
  mkdirSync(profileDirectory, { recursive: true });
  await import(profiler());
}

export function profilerOptions(): string[] {
  return profileDirectory === "" ? [] : ["--import", profiler()];
}

/** Writes NAME-client.cpuprofile, and NAME-PID.cpuprofile for each node and worker. */
export async function profile(name: string, roots: number[], work: () => Promise<void>) {
  const isServer = (pid: number) => procText(`${pid}/cmdline`).includes("--config");
  const pids = [process.pid, ...roots.flatMap(familyOf).filter(isServer)];
  const toggle = (): Promise<void> => {
    for (const pid of pids) process.kill(pid, "SIGURG");
    return delay(1000);
  };
  await toggle();
  await work();
  await toggle();
  for (const pid of pids) {
    const [file, role] = [join(profileDirectory, `${pid}`), pid === process.pid ? "client" : pid];
    await until("a profile", () => existsSync(file));
    renameSync(file, join(profileDirectory, `${name}-${role}.cpuprofile`));
  }
}
