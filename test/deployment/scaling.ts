// The life of a cluster that Helm installed. While an application works, nothing changes but the
// number of replicas; `cachectl` only looks.
import type { ClusterStatus } from "../../src/sdk/index.js";
import type { ApiServer } from "./api-server.js";
import type { Kubelet } from "./kubernetes.js";
import { untilNothing } from "./wait.js";

type Scene = {
  readonly api: ApiServer;
  readonly kubelet: Kubelet;
  readonly application: () => Promise<{ stop(isFirst: boolean): Promise<void> }>;
  readonly say: (text: string) => void;
};

const copies = 128;

export async function scale(scene: Scene): Promise<void> {
  const { api, kubelet, say } = scene;
  // The pods come first, and wait for the certificates that the controller issues.
  await Promise.all([resize(scene, { from: 0, to: 3 }), kubelet.startController()]);
  const first = await scene.application();
  await resize(scene, { from: 3, to: 6 });
  await resize(scene, { from: 6, to: 3 });
  const losses = JSON.parse(await kubelet.exec(["cachectl", "losses", "--json"]));
  if (JSON.stringify(losses).includes('"shard"')) throw new Error(JSON.stringify(losses));
  await first.stop(true);

  const second = await scene.application();
  say("  a pod returns with the volume of a removed node");
  await resize(scene, { from: 3, to: 4 });
  await second.stop(false);
  say("  it crashes, is scaled away while no controller runs, and returns with its volume");
  await kubelet.stopController();
  await kubelet.crash(3);
  setReplicas(api, 3);
  await kubelet.startController();
  await resize(scene, { from: 3, to: 3 });
  await resize(scene, { from: 3, to: 4 });
  say("  no replicas");
  await resize(scene, { from: 4, to: 0 });
  await resize(scene, { from: 0, to: 4 });
  await (await scene.application()).stop(false);
  if (api.refused.length > 0) throw new Error(`the roles refuse ${api.refused.join(", ")}`);
}

function setReplicas({ statefulSet: { spec } }: ApiServer, replicas: number): void {
  if (spec !== undefined) spec.replicas = replicas;
}

/** Does what the StatefulSet does, all pods at once, and waits for an even and healthy cluster. */
async function resize(scene: Scene, { from, to }: { from: number; to: number }): Promise<void> {
  const { api, kubelet, say } = scene;
  const begun = performance.now();
  const pods = Array.from({ length: Math.max(from, to) }, (_, pod) => pod);
  setReplicas(api, to);
  await Promise.all(pods.slice(from).map((pod) => kubelet.start(pod)));
  await Promise.all(pods.slice(to).map((pod) => kubelet.stop(pod)));
  if (to === 0) return;
  await Promise.all(pods.slice(0, to).map((pod) => kubelet.untilReady(pod)));
  let summary = "";
  await untilNothing(`the cluster does not get to ${to} nodes`, async () => {
    const said = await kubelet.exec(["cachectl", "status", "--json"]).catch(String);
    if (!said.startsWith("{")) return said;
    const nodes = (JSON.parse(said) as ClusterStatus).nodes.filter(({ state }) => state !== "GONE");
    const held = nodes.map(({ primaries, backups }) => primaries + backups);
    const voters = nodes.filter(({ raftRole }) => raftRole === "follower" || raftRole === "leader");
    summary = `copies ${held.join(" ")}, ${voters.length} voters`;
    const isEven = Math.min(...held) >= (0.75 * copies) / to;
    const isDone = nodes.length === to && isEven && voters.length === (to < 5 ? 3 : 5);
    return isDone ? undefined : `${summary}\n${kubelet.controllerLog}`;
  });
  const seconds = Math.round((performance.now() - begun) / 1000);
  say(`  ${from} to ${to} replicas in ${seconds} s: ${summary}`);
}
