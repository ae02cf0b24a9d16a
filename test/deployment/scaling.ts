// The lifecycle of a cluster in Kubernetes while an application uses it. Only Helm and kubectl
// change anything; `cachectl` only observes.
import { setTimeout as delay } from "node:timers/promises";
import type { ClusterStatus } from "../../src/sdk/index.js";
import type { Release } from "./control-plane.js";
import type { Kubelet } from "./kubelet.js";
import { untilUnblocked } from "./wait.js";

export type DeploymentContext = {
  readonly release: Release;
  readonly kubelet: Kubelet;
  readonly application: () => Promise<{ stop(isFirst: boolean): Promise<void> }>;
  readonly print: (text: string) => void;
};

const shardReplicas = 128;
/** Several rounds of the controller. */
const observeMs = 15_000;

/** Changes the image while a pod is down, and then stops and starts the whole cluster. */
export async function update(context: DeploymentContext): Promise<void> {
  const { release, kubelet, print } = context;
  const images = async () => {
    const pods = (await release.pods()).filter(({ metadata }) => !metadata?.deletionTimestamp);
    return pods.map(({ spec }) => spec?.containers[0]?.image).join();
  };
  const untilImages = (expected: string) =>
    untilUnblocked(`the images are not ${expected}`, async () => {
      const actual = await images();
      return actual === expected ? undefined : `${actual}\n${kubelet.controllerLog}`;
    });
  await resize(context, 3);
  const application = await context.application();
  kubelet.unschedulable.add("cache-0");
  await release.kubectl("delete", "pod/cache-0");
  await release.kubectl("set", "image", "statefulset/cache", "node=new");
  await untilImages("new,holdfast,holdfast");
  await delay(observeMs);
  if ((await images()) !== "new,holdfast,holdfast") throw new Error("a healthy pod was replaced");
  print("  an update waits while cache-0 is down");
  kubelet.unschedulable.clear();
  await untilImages("new,new,new");
  await resize(context, 3);
  print("  updated one by one, each with a new address");
  await application.stop(true);
  await resize(context, 0);
  await resize(context, 3);
  await (await context.application()).stop(false);
}

export async function scale(context: DeploymentContext): Promise<void> {
  const { release, kubelet, print } = context;
  await resize(context, 3);
  const first = await context.application();
  await resize(context, 6);
  await resize(context, 3);
  const losses = JSON.parse(await kubelet.exec(["cachectl", "losses", "--json"]));
  if (JSON.stringify(losses).includes('"shard"')) throw new Error(JSON.stringify(losses));
  await first.stop(true);

  const second = await context.application();
  print("  a pod returns with the volume of a removed node");
  await resize(context, 4);
  await second.stop(false);
  print("  it crashes, is scaled away while no controller runs, and returns with its volume");
  await release.kubectl("scale", "deployment/cache-controller", "--replicas=0");
  await untilPods(release, 0, "app=cache-controller");
  await kubelet.crash("cache-3");
  await release.scale(3);
  await release.kubectl("scale", "deployment/cache-controller", "--replicas=1");
  for (const replicas of [3, 4, 0, 4]) await resize(context, replicas);
  await (await context.application()).stop(false);
}

/** Waits until exactly this many pods exist, and all are ready. */
function untilPods(release: Release, count: number, selector?: string): Promise<void> {
  return untilUnblocked(`there are not ${count} ready pods`, async () => {
    const pods = await release.pods(selector);
    const ready = pods.filter(({ status }) => status?.containerStatuses?.[0]?.ready).length;
    return pods.length === count && ready === count ? undefined : `${ready} of ${pods.length}`;
  });
}

/** Scales the StatefulSet, and waits for a balanced and healthy cluster. */
export async function resize(
  { release, kubelet, print }: DeploymentContext,
  to: number,
): Promise<void> {
  const startedAt = performance.now();
  await release.scale(to);
  await untilPods(release, to);
  if (to === 0) return print("  no replicas");
  let summary = "";
  await untilUnblocked(`the cluster does not get to ${to} nodes`, async () => {
    const output = await kubelet.exec(["cachectl", "status", "--json"]).catch(String);
    if (!output.startsWith("{")) return output;
    const nodes = (JSON.parse(output) as ClusterStatus).nodes.filter(
      ({ state }) => state !== "GONE",
    );
    const replicaCounts = nodes.map(({ primaries, backups }) => primaries + backups);
    const voters = nodes.filter(({ raftRole }) => raftRole === "follower" || raftRole === "leader");
    summary = `copies ${replicaCounts.join(" ")}, ${voters.length} voters`;
    const isEven = Math.min(...replicaCounts) >= (0.75 * shardReplicas) / to;
    const isDone = nodes.length === to && isEven && voters.length === (to < 5 ? 3 : 5);
    return isDone ? undefined : `${summary}\n${kubelet.controllerLog}`;
  });
  const seconds = Math.round((performance.now() - startedAt) / 1000);
  print(`  ${to} replicas in ${seconds} s: ${summary}`);
}
