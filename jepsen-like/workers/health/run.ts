// `npm run acceptance -- health`: every fault of a worker or an operation raises a warning in time,
// and a healthy cluster raises none. `--only` selects parts, and `--minutes` the time of restarts.

import { chosenParts, readFlags, runMain } from "../../../test/support/command-line.js";
import { workerKinds } from "./kinds.js";
import { Observer } from "./observer.js";
import { runOperationMatrix } from "./operation-matrix.js";
import { runRestarts } from "./rolling-restarts.js";
import { Site } from "./site.js";
import { runWorkerMatrix } from "./worker-matrix.js";

const flags = readFlags({ only: "", minutes: 30 });
const observer = new Observer((line) => void process.stdout.write(`${line}\n`));

async function onSite(run: (site: Site) => Promise<void>): Promise<void> {
  await using site = await Site.start();
  for (const kind of workerKinds) {
    await site.startWorker(kind);
    await site.untilReady(kind);
  }
  site.startLoad();
  await observer.expectNoWarning(site.cluster, "all, started");
  const before = observer.failures.length;
  await run(site);
  if (observer.failures.length > before) observer.log(`logs: ${site.cluster.keepData()}`);
}

const parts: Readonly<Record<string, () => Promise<void>>> = {
  workers: () => onSite((site) => runWorkerMatrix(site, observer)),
  operations: () => runOperationMatrix(observer),
  restarts: () => onSite((site) => runRestarts(site, observer, flags.minutes)),
};

runMain("health", async () => {
  const chosen = chosenParts(flags.only, Object.keys(parts));
  for (const [name, run] of Object.entries(parts)) if (chosen?.has(name) ?? true) await run();
  const { failures } = observer;
  observer.log(failures.length === 0 ? "passed" : `failed: ${failures.join("; ")}`);
  process.exitCode = failures.length === 0 ? 0 : 1;
});
