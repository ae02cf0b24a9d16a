// A stock gRPC client with the guide's service config sees no error while nodes restart.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Client, credentials, type MethodDefinition, status } from "@grpc/grpc-js";
import { expect, it } from "vitest";
import { cache } from "../../src/gen/messages.js";
import { cacheServiceDefinition as methods } from "../../src/gen/services.js";
import { eventually } from "../eventually.js";
import { sharedCluster } from "../support/real-cluster.js";
import { repoRoot } from "../tooling/scratch.js";

/** Each round restarts every node once. */
const rounds = Array.from({ length: process.env["THOROUGH"] === "1" ? 10 : 1 }, (_, at) => at + 1);
const running = sharedCluster();
const config = join(repoRoot, "docs/examples/get-or-load/service-config.json");

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

it.each(rounds)("serves reads, writes and waiting loads through rolling restart %i", async () => {
  const cluster = running();
  const client = new Client(`ipv4:${cluster.endpoints.join(",")}`, credentials.createInsecure(), {
    "grpc.service_config": readFileSync(config, "utf8"),
    "grpc.max_reconnect_backoff_ms": 1000,
  });
  const errors: string[] = [];
  const counts = new Map<string, number>();
  let isDone = false;
  const call = <Request, Response>(
    { path, requestSerialize, responseDeserialize }: MethodDefinition<Request, Response>,
    request: Request,
  ): Promise<void> =>
    new Promise((resolve) => {
      client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error) => {
        if (error) errors.push(`${path} ${status[error.code]} ${error.details}`);
        counts.set(path, (counts.get(path) ?? 0) + 1);
        resolve();
      });
    });
  const repeat = async (work: (at: number) => Promise<void>): Promise<void> => {
    for (let at = 0; !isDone; at++) await Promise.all([work(at), delay(10)]);
  };
  const item = (key: string) => ({ namespace: "default", key: Buffer.from(key) });
  // Nobody fills these keys, so all callers but one wait for longer than the grace period.
  const load = { lease: cache.v1.GetRequest.LeaseMode.IF_MISS, waitMs: 3000, leaseMs: 60_000 };
  const callers = [0, 1, 2, 3].flatMap((caller) => [
    repeat((at) => call(methods.get, item(`k${at % 50}`) as never)),
    repeat((at) => call(methods.set, { ...item(`k${at % 50}`), value: Buffer.from("v") } as never)),
    repeat(() => call(methods.get, { ...item(`load${caller % 2}`), ...load } as never)),
    repeat(() => call(methods.get, { ...item(`load${caller + 2}`), ...load } as never)),
  ]);
  try {
    for (const node of ["n1", "n2", "n3"]) {
      const pid = cluster.pidOf(node);
      await delay(500);
      cluster.signal(node, "SIGTERM");
      await eventually(() => expect(isRunning(pid)).toBe(false));
      cluster.restart(node);
      await cluster.untilHealthy();
    }
  } finally {
    isDone = true;
    await Promise.all(callers);
    client.close();
  }
  expect(errors).toEqual([]);
  expect(Math.min(...counts.values())).toBeGreaterThan(100);
});
