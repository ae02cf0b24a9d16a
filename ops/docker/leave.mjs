// The Kubernetes preStop hook: `leave.mjs NAMESPACE STATEFULSET SECONDS`. If this pod is being
// scaled away, it waits up to SECONDS while the controller drains and removes the node, which then
// exits. For any other termination it returns immediately.
import { spawnSync } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";
import { fetchObject } from "./kubernetes.js";

const [namespace, name, seconds] = process.argv.slice(2);
const ordinal = Number(process.env.POD_NAME.slice(name.length + 1));
/** Fewer replicas than this mean a full stop, and the controller removes no nodes. */
const founders = 3;
/** A node that has been unready this long is not going to drain. */
const notReadyMsMax = 20_000;

/** undefined = the API is unavailable; the controller then removes the node after it exits. */
async function replicas() {
  const path = `/apis/apps/v1/namespaces/${namespace}/statefulsets/${name}`;
  for (let attempt = 0; attempt < 3; attempt++) {
    try {
      const answer = await fetchObject(path, 3000);
      if (answer.status === 404) return undefined;
      if (answer.ok) return (await answer.json()).spec.replicas;
      process.stderr.write(`${path}: ${answer.status}\n`);
    } catch (error) {
      process.stderr.write(`${path}: ${error.cause ?? error}\n`);
    }
    await delay(500);
  }
  return undefined;
}

function isReady() {
  const script = new URL("ready.mjs", import.meta.url).pathname;
  return spawnSync(process.execPath, [script], { timeout: 10_000 }).status === 0;
}

const wanted = await replicas();
if (wanted >= founders && ordinal >= wanted) {
  const deadline = performance.now() + Number(seconds) * 1000;
  let readyAt = performance.now();
  while (performance.now() < Math.min(deadline, readyAt + notReadyMsMax)) {
    await delay(4000);
    if (isReady()) readyAt = performance.now();
  }
}
