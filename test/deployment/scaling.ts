// The lifecycle of a cluster in Kubernetes while an application uses it. Only Helm and kubectl
// change anything; `cachectl` only observes.
import { setTimeout as delay } from "node:timers/promises";
import type { ClusterStatus } from "../../src/sdk/index.js";
import type { Release } from "./control-plane.js";
import type { Kubelet } from "./kubelet.js";
import { untilUnblocked } from "./wait.js";

export type Scene = {
  readonly release: Release;
  readonly kubelet: Kubelet;
  readonly application: () => Promise<{ stop(isFirst: boolean): Promise<void> }>;
  readonly say: (text: string) => void;
};

const copies = 128;
/** Several rounds of the controller. */
const observeMs = 15_000;

/** Changes the image while a pod is down, and then stops and starts the whole cluster. */
export async function update(scene: Scene): Promise<void> {
  const { release, kubelet, say } = scene;
  const images = async () => {
    const pods = (await release.pods()).filter(({ metadata }) => !metadata?.deletionTimestamp);
    return pods.map(({ spec }) => spec?.containers[0]?.image).join();
  };
  const untilImages = (expected: string) =>
    untilUnblocked(`the images are not ${expected}`, async () => {
      const actual = await images();
      return actual === expected ? undefined : `${actual}\n${kubelet.controllerLog}`;
    });
  await resize(scene, 3);
  const application = await scene.application();
  kubelet.unschedulable.add("cache-0");
  await release.kubectl("delete", "pod/cache-0");
  await release.kubectl("set", "image", "statefulset/cache", "node=new");
  await untilImages("new,holdfast,holdfast");
  await delay(observeMs);
  if ((await images()) !== "new,holdfast,holdfast") throw new Error("a healthy pod was replaced");
  say("  an update waits while cache-0 is down");
  kubelet.unschedulable.clear();
  await untilImages("new,new,new");
  await resize(scene, 3);
  say("  updated one by one, each with a new address");
  await application.stop(true);
  await resize(scene, 0);
  await resize(scene, 3);
  await (await scene.application()).stop(false);
}

export async function scale(scene: Scene): Promise<void> {
  const { release, kubelet, say } = scene;
  await resize(scene, 3);
  const first = await scene.application();
  await resize(scene, 6);
  await resize(scene, 3);
  const losses = JSON.parse(await kubelet.exec(["cachectl", "losses", "--json"]));
  if (JSON.stringify(losses).includes('"shard"')) throw new Error(JSON.stringify(losses));
  await first.stop(true);

  const second = await scene.application();
  say("  a pod returns with the volume of a removed node");
  await resize(scene, 4);
  await second.stop(false);
  say("  it crashes, is scaled away while no controller runs, and returns with its volume");
  await release.kubectl("scale", "deployment/cache-controller", "--replicas=0");
  await untilPods(release, 0, "app=cache-controller");
  await kubelet.crash("cache-3");
  await release.scale(3);
  await release.kubectl("scale", "deployment/cache-controller", "--replicas=1");
  for (const replicas of [3, 4, 0, 4]) await resize(scene, replicas);
  await (await scene.application()).stop(false);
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
async function resize({ release, kubelet, say }: Scene, to: number): Promise<void> {
  const startedAt = performance.now();
  await release.scale(to);
  await untilPods(release, to);
  if (to === 0) return say("  no replicas");
  let summary = "";
  await untilUnblocked(`the cluster does not get to ${to} nodes`, async () => {
    const output = await kubelet.exec(["cachectl", "status", "--json"]).catch(String);
    if (!output.startsWith("{")) return output;
    const nodes = (JSON.parse(output) as ClusterStatus).nodes.filter(
      ({ state }) => state !== "GONE",
    );
    const held = nodes.map(({ primaries, backups }) => primaries + backups);
    const voters = nodes.filter(({ raftRole }) => raftRole === "follower" || raftRole === "leader");
    summary = `copies ${held.join(" ")}, ${voters.length} voters`;
    const isEven = Math.min(...held) >= (0.75 * copies) / to;
    const isDone = nodes.length === to && isEven && voters.length === (to < 5 ? 3 : 5);
    return isDone ? undefined : `${summary}\n${kubelet.controllerLog}`;
  });
  const seconds = Math.round((performance.now() - startedAt) / 1000);
  say(`  ${to} replicas in ${seconds} s: ${summary}`);
}
