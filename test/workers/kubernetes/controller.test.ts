// The controller's decisions, on secrets, pods and nodes in memory.
// test/deployment/releases.test.ts runs it against a real Kubernetes API.
import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { CacheError } from "../../../src/model/cache-error.js";
import { formatStore } from "../../../src/platform/level-log-store.js";
import type { NodeView } from "../../../src/sdk/index.js";
import { issue, makeAuthority } from "../../../src/server/certificates/authority.js";
import { discardIfRemoved, markRemoved } from "../../../src/server/node/rejoin.js";
import type { Pod, SecretFiles } from "../../../src/workers/kubernetes/api.js";
import { CertificateSecrets } from "../../../src/workers/kubernetes/certificate-secrets.js";
import { RollingUpdate } from "../../../src/workers/kubernetes/rolling-update.js";
import { ScaleDown, type ScaleDownAdmin } from "../../../src/workers/kubernetes/scale-down.js";

const dayMs = 86_400_000;

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-controller-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

function kubernetes() {
  const secrets = new Map<string, SecretFiles>();
  const server = {
    filesOf: (name: string) => secrets.get(name) ?? {},
    createSecret: (name: string, files: SecretFiles) => void secrets.set(name, files),
  };
  const api = {
    secret: async (name: string) => ({
      name,
      files: server.filesOf(name),
      replace: async (files: SecretFiles) => server.createSecret(name, files),
    }),
  };
  const clock = { aheadMs: 0 };
  const written: string[] = [];
  const controller = (domain = "corp.example") =>
    new CertificateSecrets({
      api,
      name: "cache",
      namespace: "holdfast",
      domain,
      makeAuthority: () => makeAuthority(3650),
      issue: (authority, subject) => issue(authority, subject, 365),
      now: () => Date.now() + clock.aheadMs,
      onWritten: (secret) => written.push(secret),
    });
  const pod = (ordinal: number) => server.filesOf("cache-tls")[`node-cache-${ordinal}.pem`] ?? "";
  return { server, clock, written, controller, pod };
}

describe("certificates", () => {
  it("are issued before their pods exist, for the names that clients dial", async () => {
    const { server, controller, pod } = kubernetes();
    await controller().step(3);
    const names = new X509Certificate(pod(10)).subjectAltName?.split(", ");
    expect(names).toContain("URI:holdfast://node/cache-10");
    expect(names).toContain("DNS:cache-10.cache.holdfast.svc.corp.example");
    expect(names).toContain("DNS:cache.holdfast.svc");
    expect(Object.keys(server.filesOf("cache-tls"))).not.toContain("ca.key");
  });

  it("are unchanged by a new controller or by scaling", async () => {
    const { controller, pod, written } = kubernetes();
    await controller().step(3);
    const first = pod(0);
    written.length = 0;
    for (const replicas of [3, 6, 0]) await controller().step(replicas);
    expect(written).toEqual(["cache-tls"]);
    expect([pod(0), pod(13).length > 0]).toEqual([first, true]);
  });

  it("are renewed in the last third of their life, and when damaged", async () => {
    const { server, controller, pod, clock } = kubernetes();
    await controller().step(3);
    const first = pod(0);
    server.createSecret("cache-tls", { ...server.filesOf("cache-tls"), "node-cache-1.pem": "?" });
    clock.aheadMs = 240 * dayMs;
    await controller().step(3);
    expect([pod(0), pod(1).slice(0, 10)]).toEqual([first, "-----BEGIN"]);
    clock.aheadMs = 250 * dayMs;
    await controller().step(3);
    expect(pod(0)).not.toBe(first);
  });

  it("switch to a new CA only after all pods have had time to trust it", async () => {
    const { server, controller, pod, clock } = kubernetes();
    const running = controller();
    await running.step(3);
    const [first, next] = [pod(0), await makeAuthority(3650)];
    const bundle = next.cert + server.filesOf("cache-authority")["ca.pem"];
    server.createSecret("cache-authority", { "ca.pem": bundle, "ca.key": next.key });
    await running.step(3);
    await running.step(3);
    expect([pod(0), server.filesOf("cache-tls")["ca.pem"]]).toEqual([first, bundle]);
    clock.aheadMs = 301_000;
    await running.step(3);
    expect(new X509Certificate(pod(0)).verify(new X509Certificate(next.cert).publicKey)).toBe(true);
  });

  it("never replace an unreadable CA", async () => {
    const { server, controller } = kubernetes();
    server.createSecret("cache-authority", { "tls.crt": "of another tool" });
    await expect(controller().step(3)).rejects.toThrow(
      "must be empty, or contain ca.pem and ca.key",
    );
  });

  it("are renewed by the same CA when the cluster domain changes", async () => {
    const { controller, pod, written } = kubernetes();
    await controller().step(3);
    written.length = 0;
    for (let run = 0; run < 2; run++) await controller("new.example").step(3);
    expect(written).toEqual(["cache-tls"]);
    expect(new X509Certificate(pod(0)).checkHost("cache.holdfast.svc.new.example")).toBeDefined();
  });
});

describe("a rolling update", () => {
  const shards = { total: 4, serving: 4, underReplicated: 0 };
  const healthy = { leader: "c-1", silentVoters: [], lostVotes: [], shards };

  it.each([
    ["ready ready ready", {}, "deleted c-2"],
    ["ready ready ready:new", {}, "deleted c-1"],
    ["unready ready ready", { silentVoters: ["c-0"] }, "deleted c-0"],
    ["stopped:new stopped unready", { leader: null }, "deleted c-1"],
    ["unready unready ready", {}, "waiting for c-1"],
    ["stopped:new ready ready", {}, "waiting for c-0"],
    ["absent ready ready", {}, "waiting for c-0"],
    ["ready ready terminating", {}, "waiting for c-2"],
    ["ready ready ready terminating", {}, "scale-down"],
    ["ready ready ready", { leader: null }, "Raft leader"],
    ["ready ready ready", { silentVoters: ["c-0"] }, "voters c-0"],
    ["ready ready ready", { shards: { ...shards, underReplicated: 1 } }, "fully replicated"],
  ])("with pods %s and %j: %s", async (states, problem, expected) => {
    const events: string[] = [];
    const pods = states.split(" ");
    const pod = async (name: string) => {
      const [state, revision] = pods[Number(name.at(-1))]?.split(":") ?? [];
      const remove = async () => void events.push(`deleted ${name}`);
      return state === "absent" ? undefined : ({ name, state, revision, delete: remove } as Pod);
    };
    await new RollingUpdate({ api: { pod }, name: "c", onReplace: () => undefined })
      .step({ replicas: 3, podCount: pods.length, pendingRevision: "new" }, async () => ({
        ...healthy,
        ...problem,
      }))
      .catch((error: Error) => events.push(error.message));
    expect(events).toEqual([expect.stringContaining(expected)]);
  });
});

/** Active nodes with replicas. Requests are recorded, and change the nodes as in a real cluster. */
function cluster(ids: readonly string[], version = 11) {
  const nodes = new Map(ids.map((id) => [id, { id, state: "ACTIVE", primaries: 1, backups: 1 }]));
  const drains = new Map<string, string | undefined>();
  const requests: string[] = [];
  const put = (id: string, change: Partial<NodeView>) => Object.assign(nodes.get(id) ?? {}, change);
  const admin = {
    nodes: async () => structuredClone([...nodes.values()]),
    operations: async () => [...drains].map(([node, reason]) => ({ kind: "drain", node, reason })),
    cluster: async () => ({ version }),
    setNodeState: async ({
      node,
      state,
      reason,
    }: Parameters<ScaleDownAdmin["setNodeState"]>[0]) => {
      if (node === "cache-9") throw new Error("too few nodes remain");
      if (node === "cache-8") throw new CacheError("LOSS_NOT_ACCEPTED", "it has sessions");
      requests.push(`${node} ${state}`);
      put(node, { state });
      if (state === "DRAINING") drains.set(node, reason);
    },
  } as unknown as ScaleDownAdmin;
  const empty = (id: string): void => {
    drains.delete(id);
    put(id, { primaries: 0, backups: 0 });
  };
  return { admin, requests, put, empty };
}

describe("scaling down", () => {
  const pods = ["cache-0", "cache-1", "cache-2", "cache-3", "cache-4"];
  const scaleDown = (onLoss: (...report: string[]) => void = () => expect.unreachable()) =>
    new ScaleDown({ name: "cache", onStep: () => undefined, onLoss });

  it.each([
    [11, "cache-8"],
    [10, "cache-4"],
  ])("at version %i, leaves a node whose removal may lose data", async (version, id) => {
    const { admin, requests, put } = cluster([...pods.slice(0, 4), id], version);
    put(id, { state: "FENCED", removalWarning: "it has sessions" });
    await expect(scaleDown().step(admin, 4)).rejects.toThrow(
      `sessions. Scale up again, or accept the loss with \`cachectl node remove ${id} --yes\``,
    );
    expect(requests).toEqual([]);
  });

  it("warns when it removes a dead node with the last replica of a pure cache", async () => {
    const { admin, requests, put } = cluster(pods);
    put("cache-4", { state: "FENCED", removalWarning: "has shard 1" });
    await scaleDown((...report) => requests.push(report.join(" "))).step(admin, 4);
    expect(requests).toEqual(["cache-4 GONE", "cache-4 has shard 1"]);
  });

  it("removes only its own nodes, once they are empty or dead", async () => {
    const { admin, requests, put, empty } = cluster([...pods, "cache-us-7", "cache-07", "witness"]);
    put("cache-4", { state: "FENCED" });
    put("cache-1", { state: "FENCED" });
    for (let pass = 0; pass < 2; pass++) await scaleDown().step(admin, 3);
    expect(requests).toEqual(["cache-3 DRAINING", "cache-4 GONE"]);
    empty("cache-3");
    await scaleDown().step(admin, 3);
    expect(requests.slice(2)).toEqual(["cache-3 GONE"]);
  });

  it("removes no node if too few would remain", async () => {
    const { admin, requests } = cluster(pods);
    for (const replicas of [0, 1, 2]) await scaleDown().step(admin, replicas);
    expect(requests).toEqual([]);
  });

  it("completes even after scaling up again, unlike an operator's drain", async () => {
    const { admin, requests, empty } = cluster(pods);
    await scaleDown().step(admin, 4);
    await admin.setNodeState({ node: "cache-1", state: "DRAINING", reason: "a new disk" });
    const restarted = scaleDown();
    await restarted.step(admin, 5);
    for (const id of ["cache-1", "cache-4"]) empty(id);
    await restarted.step(admin, 5);
    expect(requests.slice(2)).toEqual(["cache-4 GONE"]);
  });

  it("continues with other nodes when the cluster refuses one", async () => {
    const { admin, requests } = cluster(["cache-9", ...pods]);
    await expect(scaleDown().step(admin, 4)).rejects.toThrow("too few nodes remain");
    expect(requests).toEqual(["cache-4 DRAINING"]);
  });
});

it("--rejoin discards the store of a removed node, and nothing else", async () => {
  const data = scratch();
  const store = await formatStore(data);
  mkdirSync(join(data, "lost+found"));
  expect(await discardIfRemoved(data)).toBe(false);
  expect(existsSync(join(data, "raft"))).toBe(true);
  markRemoved(data, "removed");
  expect(await discardIfRemoved(data)).toBe(true);
  expect(readdirSync(data)).toEqual(["lost+found"]);
  expect(await formatStore(data)).not.toBe(store);
});

it("--rejoin keeps the store of a replaced cluster in a subdirectory", async () => {
  const data = scratch();
  const store = await formatStore(data);
  markRemoved(data, "replaced");
  expect(await discardIfRemoved(data)).toBe(true);
  const names = readdirSync(data);
  expect(names).toEqual([expect.stringMatching(/^replaced-/)]);
  expect(await formatStore(join(data, ...names))).toBe(store);
  expect(await formatStore(data)).not.toBe(store);
});
