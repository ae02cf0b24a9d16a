// Puts every kind of worker into every faulty state, and lets it recover. The kinds have separate
// namespaces, so all go through a state at the same time.

import { setTimeout as delay } from "node:timers/promises";
import { json } from "../../../src/sdk/index.js";
import type { LinkShape } from "../../world/live/link-proxy.js";
import { type WorkerKind, workerKinds } from "./kinds.js";
import type { Cell, Observer } from "./observer.js";
import type { Site } from "./site.js";

type Step = (site: Site, kind: WorkerKind) => unknown;

type WorkerState = {
  readonly expects: "absent" | "failing";
  readonly begin: Step;
  readonly end: Step;
  /** How the loader of an application with an origin limit behaves meanwhile. */
  readonly loader?: () => Promise<never>;
};

function serverFault(shape: LinkShape, loader: () => Promise<never>): WorkerState {
  return {
    expects: "failing",
    begin: (site, kind) => site.setServerLink(kind, shape),
    end: (site, kind) => site.setServerLink(kind, { kind: "open" }),
    loader,
  };
}

const fail = (): Promise<never> => Promise.reject(new Error("the database is down"));

const states: Readonly<Record<string, WorkerState>> = {
  absent: {
    expects: "absent",
    begin: (site, kind) => site.worker(kind).kill(),
    end: (site, kind) => site.startWorker(kind),
  },
  frozen: {
    expects: "absent",
    begin: (site, kind) => site.worker(kind).pause(),
    end: (site, kind) => site.worker(kind).resume(),
  },
  failing: serverFault({ kind: "cut" }, fail),
  stalled: serverFault({ kind: "blackhole" }, () => delay(2000).then(fail)),
};

const breaker: Cell = { name: "breaker", warning: /^the circuit breaker of namespace limited / };

export async function runWorkerMatrix(site: Site, observer: Observer): Promise<void> {
  const { cluster } = site;
  await using loads = await limitedLoads(site);
  for (const [name, { expects, begin, end, loader }] of Object.entries(states)) {
    await Promise.all(workerKinds.map((kind) => begin(site, kind)));
    loads.loader = loader;
    const cells = workerKinds.map((kind) => ({ name: kind.name, warning: kind[expects] }));
    await observer.expectWarnings(cluster, name, loader ? [...cells, breaker] : cells);
    await observer.expectHealthy(cluster, name);
    // A link worker's readiness is that of its own region.
    for (const kind of workerKinds.filter(({ server }) => server !== "region")) {
      if (expects === "absent") break;
      observer.check(`${kind.name}, ${name}`, !(await site.isReady(kind)), "is not ready");
    }
    await Promise.all(workerKinds.map((kind) => end(site, kind)));
    loads.loader = undefined;
    await observer.expectNoWarning(cluster, `all, recovered from ${name}`);
    await Promise.all(workerKinds.map((kind) => site.untilReady(kind)));
  }
  await rejectRow(site, observer);
  await retireWorkers(site, observer);
}

/** Loads keys of a namespace with a circuit breaker. */
async function limitedLoads({ cluster, clients }: Site) {
  const settings = { max_bytes: "8mb", origin_concurrency: "30", origin_timeout: "1s" };
  await cluster.operator.createNamespace("limited", settings);
  const items = clients.cache.namespace("limited", { codec: json<number>() });
  let key = 0;
  const timer = setInterval(() => {
    items.getOrLoad(`${key++}`, loads.loader ?? (() => 1)).catch(() => undefined);
  }, 40);
  const loads = {
    loader: undefined as WorkerState["loader"],
    [Symbol.asyncDispose]: async (): Promise<void> => clearInterval(timer),
  };
  return loads;
}

async function rejectRow({ cluster, clients }: Site, observer: Observer): Promise<void> {
  await clients.cache.namespace("behind", { codec: json<number>() }).set("99", -1);
  const warning = /rejected .*`cachectl origin failed behind`/;
  // A rejection is reported once it has lasted for a minute.
  await delay(60_000);
  await observer.expectWarnings(cluster, "rejected", [{ name: "behind", warning }]);
  await cluster.operator.cachectl("origin", "drop", "behind", "--all");
  await observer.expectNoWarning(cluster, "behind, recovered from rejected");
}

/** Runs the commands that the warnings name. */
async function retireWorkers(site: Site, observer: Observer): Promise<void> {
  const kinds = workerKinds.filter(({ absent }) => absent.source.includes("worker forget"));
  await Promise.all(kinds.map((kind) => site.worker(kind).terminate()));
  const cells = kinds.map(({ name, absent }) => ({ name, warning: absent }));
  await observer.expectWarnings(site.cluster, "retired", cells);
  const { output } = await site.cluster.operator.cachectl("health");
  for (const [, command = ""] of output.matchAll(/`cachectl (worker forget [^`]*)`/g)) {
    const words = command.match(/'[^']*'|\S+/g) ?? [];
    await site.cluster.operator.cachectl(...words.map((word) => word.replaceAll("'", "")));
  }
  await observer.expectNoWarning(site.cluster, "all, forgotten");
}
