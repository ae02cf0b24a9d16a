// The controller's two tasks, against an API on loopback and a cluster that is a list of nodes.
// `npm run check:deployment -- helm` runs it beside real ones.
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { KubernetesApi } from "../../src/kubernetes/api.js";
import { CertificateSecrets } from "../../src/kubernetes/certificate-secrets.js";
import { ScaleDown, type ScaleDownAdmin } from "../../src/kubernetes/scale-down.js";
import { formatStore } from "../../src/platform/level-log-store.js";
import type { NodeView } from "../../src/sdk/index.js";
import { issue, makeAuthority } from "../../src/server/certificates/authority.js";
import { discardIfRemoved, markRemoved } from "../../src/server/node/rejoin.js";
import { ApiServer } from "./api-server.js";
import { objectOf, plainObjects } from "./chart.js";

const dayMs = 86_400_000;

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-controller-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** The plain manifest's objects, and the chart's empty secrets with the right to fill them. */
async function kubernetes(account = "cache-controller") {
  const server = new ApiServer(plainObjects());
  const { rules } = objectOf<{ rules: object[] }>(server.objects, "Role", "cache-controller");
  rules.push({ apiGroups: [""], resources: ["secrets"], verbs: ["get", "update"] });
  for (const name of ["authority", "tls", "admin"]) server.createSecret(`cache-${name}`, {});
  const http = createServer(server.handle).listen(0, "127.0.0.1");
  onTestFinished(() => http.close().closeAllConnections());
  await once(http, "listening");
  const tokenFile = join(scratch(), "token");
  writeFileSync(tokenFile, `${account}\n`);
  const url = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
  const api = new KubernetesApi({ url, namespace: "holdfast", tokenFile });
  const clock = { aheadMs: 0 };
  const written: string[] = [];
  const controller = () =>
    new CertificateSecrets({
      api,
      name: "cache",
      namespace: "holdfast",
      domain: "corp.example",
      makeAuthority: () => makeAuthority(3650),
      issue: (authority, subject) => issue(authority, subject, 365),
      now: () => Date.now() + clock.aheadMs,
      onWritten: (secret) => written.push(secret),
    });
  const pod = (ordinal: number) => server.filesOf("cache-tls")[`node-cache-${ordinal}.pem`] ?? "";
  return { server, api, clock, written, controller, pod };
}

describe("certificates", () => {
  it("are there before their pods, with the names that clients dial", async () => {
    const { server, controller, pod } = await kubernetes();
    await controller().step(3);
    const names = new X509Certificate(pod(10)).subjectAltName?.split(", ");
    expect(names).toContain("URI:holdfast://node/cache-10");
    expect(names).toContain("DNS:cache-10.cache.holdfast.svc.corp.example");
    expect(names).toContain("DNS:cache.holdfast.svc");
    expect(Object.keys(server.filesOf("cache-tls"))).not.toContain("ca.key");
  });

  it("stay as they are for another controller and for more or fewer pods", async () => {
    const { controller, pod, written } = await kubernetes();
    await controller().step(3);
    const first = pod(0);
    written.length = 0;
    for (const replicas of [3, 6, 0]) await controller().step(replicas);
    expect(written).toEqual(["cache-tls"]);
    expect([pod(0), pod(13).length > 0]).toEqual([first, true]);
  });

  it("are renewed in the last third of their life, and when damaged", async () => {
    const { server, controller, pod, clock } = await kubernetes();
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

  it("follow a new authority only when all pods have had time to trust it", async () => {
    const { server, controller, pod, clock } = await kubernetes();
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

  it("never replace an authority that they cannot read, nor one written meanwhile", async () => {
    const { server, api, controller } = await kubernetes();
    const empty = await api.secret("cache-authority");
    server.createSecret("cache-authority", { "tls.crt": "of another tool" });
    await expect(empty.replace({})).rejects.toThrow("409");
    await expect(controller().step(3)).rejects.toThrow(
      "must be empty, or contain ca.pem and ca.key",
    );
  });

  it("are out of the reach of nodes, which may only read the number of replicas", async () => {
    const { api } = await kubernetes("cache");
    expect(await api.replicas("cache")).toBe(3);
    await expect(api.secret("cache-authority")).rejects.toThrow(/cache-authority: 403/);
  });
});

/** Active nodes with copies. Requests are noted, and change the nodes as a cluster would. */
function cluster(ids: readonly string[]) {
  const nodes = new Map(ids.map((id) => [id, { id, state: "ACTIVE", primaries: 1, backups: 1 }]));
  const drains = new Map<string, string | undefined>();
  const asked: string[] = [];
  const put = (id: string, change: Partial<NodeView>) => Object.assign(nodes.get(id) ?? {}, change);
  const admin = {
    nodes: async () => structuredClone([...nodes.values()]),
    operations: async () => [...drains].map(([node, reason]) => ({ kind: "drain", node, reason })),
    setNodeState: async ({
      node,
      state,
      reason,
    }: Parameters<ScaleDownAdmin["setNodeState"]>[0]) => {
      if (node === "cache-9") throw new Error("too few nodes remain");
      asked.push(`${node} ${state}`);
      put(node, { state });
      if (state === "DRAINING") drains.set(node, reason);
    },
  } as unknown as ScaleDownAdmin;
  const empty = (id: string): void => {
    drains.delete(id);
    put(id, { primaries: 0, backups: 0 });
  };
  return { admin, asked, put, empty };
}

describe("fewer replicas", () => {
  const pods = ["cache-0", "cache-1", "cache-2", "cache-3", "cache-4"];
  const scaleDown = () => new ScaleDown({ name: "cache", onStep: () => undefined });

  it("remove a node when it is empty or dead, and no node of anybody else", async () => {
    const { admin, asked, put, empty } = cluster([...pods, "cache-us-7", "cache-07", "witness"]);
    put("cache-4", { state: "FENCED" });
    put("cache-1", { state: "FENCED" });
    for (let look = 0; look < 2; look++) await scaleDown().step(admin, 3);
    expect(asked).toEqual(["cache-3 DRAINING", "cache-4 GONE"]);
    empty("cache-3");
    await scaleDown().step(admin, 3);
    expect(asked.slice(2)).toEqual(["cache-3 GONE"]);
  });

  it("remove nobody when too few are left to be a cluster", async () => {
    const { admin, asked } = cluster(pods);
    for (const replicas of [0, 1, 2]) await scaleDown().step(admin, replicas);
    expect(asked).toEqual([]);
  });

  it("are carried through when the number rises again, unlike an operator's drain", async () => {
    const { admin, asked, empty } = cluster(pods);
    await scaleDown().step(admin, 4);
    await admin.setNodeState({ node: "cache-1", state: "DRAINING", reason: "a new disk" });
    const restarted = scaleDown();
    await restarted.step(admin, 5);
    for (const id of ["cache-1", "cache-4"]) empty(id);
    await restarted.step(admin, 5);
    expect(asked.slice(2)).toEqual(["cache-4 GONE"]);
  });

  it("go on with the others when the cluster refuses one", async () => {
    const { admin, asked } = cluster(["cache-9", ...pods]);
    await expect(scaleDown().step(admin, 4)).rejects.toThrow("too few nodes remain");
    expect(asked).toEqual(["cache-4 DRAINING"]);
  });
});

it("--rejoin discards the store of a removed node, and nothing else", async () => {
  const data = scratch();
  const store = await formatStore(data);
  mkdirSync(join(data, "lost+found"));
  expect(await discardIfRemoved(data)).toBe(false);
  expect(existsSync(join(data, "raft"))).toBe(true);
  markRemoved(data);
  expect(await discardIfRemoved(data)).toBe(true);
  expect(readdirSync(data)).toEqual(["lost+found"]);
  expect(await formatStore(data)).not.toBe(store);
});
