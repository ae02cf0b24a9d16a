// `holdfast dev` on a running cluster asks its launcher to start the missing nodes, so that they
// end with the others. As for a stop, the request and its reply are files in the data directory.

import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../../model/cache-error.js";
import { printFailure } from "../config/failure.js";
import { displayPath } from "./shell-commands.js";
import { ownerOf } from "./stop-request.js";

export type StartReply = {
  readonly started: readonly string[];
  readonly failures: readonly string[];
};

const pollMs = 250;
/** A process that takes no request in this time has merely inherited the launcher's ID. */
const acceptMsMax = 10_000;
const replyMsMax = 300_000;

/** Serves the requests one at a time, so that no node starts twice. */
export function acceptStartRequests(data: string, start: () => Promise<StartReply>): void {
  let queue = Promise.resolve();
  const serve = async (request: string): Promise<void> => {
    const reply = await start().catch((error) => ({ started: [], failures: [String(error)] }));
    writeFileSync(`${request}.new`, JSON.stringify(reply));
    renameSync(`${request}.new`, `${request}.reply`);
  };
  setInterval(() => {
    for (const name of existsSync(data) ? readdirSync(data) : []) {
      if (!/^dev\.start-\d+$/.test(name)) continue;
      rmSync(join(data, name), { force: true });
      queue = queue
        .then(() => serve(join(data, name)))
        .catch((error) => void printFailure(String(error)));
    }
  }, pollMs).unref();
}

/** Returns undefined if no launcher runs in `data`. @throws {CacheError} DEADLINE_EXCEEDED */
export async function requestStart(data: string): Promise<StartReply | undefined> {
  const launcher = ownerOf(data);
  // In a container, every launcher may get the same ID.
  if (launcher === undefined || launcher === process.pid) return undefined;
  const request = join(data, `dev.start-${process.pid}`);
  const reply = `${request}.reply`;
  rmSync(reply, { force: true });
  writeFileSync(request, "");
  const startedAt = performance.now();
  try {
    while (!existsSync(reply)) {
      const waitedMs = performance.now() - startedAt;
      if (ownerOf(data) !== launcher) return undefined;
      if (waitedMs > acceptMsMax && existsSync(request)) return undefined;
      if (waitedMs > replyMsMax) {
        throw new CacheError("DEADLINE_EXCEEDED", `the launcher in ${data} does not respond`);
      }
      await delay(pollMs);
    }
    return JSON.parse(readFileSync(reply, "utf8"));
  } finally {
    for (const path of [request, reply]) rmSync(path, { force: true });
  }
}

/** Prints the reply, and returns the exit code. */
export function reportStart(data: string, { started, failures }: StartReply): number {
  const running = `cluster in ${displayPath(data)} is already running`;
  if (started.length > 0) process.stdout.write(`The ${running}. Started ${started.join(", ")}.\n`);
  else if (failures.length === 0) {
    printFailure(`the ${running}, and no node is missing; to change its options, --stop it first`);
  }
  for (const failure of failures) printFailure(failure);
  return started.length > 0 && failures.length === 0 ? 0 : 1;
}
