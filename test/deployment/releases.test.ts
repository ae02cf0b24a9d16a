// Helm releases on a real Kubernetes control plane. The controller's tasks run here with its
// service account, and the test reports pod states. `npm run acceptance -- deployment` also runs
// the pods.
import { execFile, execFileSync, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { StatefulSet } from "kubernetes-types/apps/v1.js";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { issue, makeAuthority } from "../../src/server/certificates/authority.js";
import { KubernetesApi } from "../../src/workers/kubernetes/api.js";
import { CertificateSecrets } from "../../src/workers/kubernetes/certificate-secrets.js";
import { RollingUpdate } from "../../src/workers/kubernetes/rolling-update.js";
import { eventually } from "../eventually.js";
import { repoRoot } from "../tooling/scratch.js";
import { ControlPlane, hasKubernetes, Release } from "./control-plane.js";

const shards = { total: 4, serving: 4, underReplicated: 0 };
const healthy = { leader: "cache-1", silentVoters: [], lostVotes: [], shards };
/** The commits of the previous release's chart, and of one that owns the CA's secret. */
const [previousChart, unsupportedChart] = ["3e3019aa5", "eb621196"];
const hasHistory =
  spawnSync("git", ["cat-file", "-e", unsupportedChart], { cwd: repoRoot }).status === 0;
const forceReplace = ["--force-replace", "--server-side=false"];

async function apiOf(
  { plane, namespace }: Release,
  account = "cache-controller",
): Promise<KubernetesApi> {
  const api = new KubernetesApi({
    url: plane.url,
    namespace,
    accountDir: await plane.account(namespace, account),
  });
  // New roles take effect asynchronously.
  await eventually(() => api.statefulSet("cache"), 100);
  return api;
}

async function issueCertificates(release: Release): Promise<void> {
  const certificates = new CertificateSecrets({
    api: await apiOf(release),
    name: "cache",
    namespace: release.namespace,
    domain: "cluster.local",
    makeAuthority: () => makeAuthority(3650),
    issue: (authority, subject) => issue(authority, subject, 365),
    now: Date.now,
    onWritten: () => undefined,
  });
  await certificates.step(3);
}

async function specOf({ plane, namespace }: Release): Promise<StatefulSet["spec"]> {
  const path = `/apis/apps/v1/namespaces/${namespace}/statefulsets/cache`;
  return (await plane.call<StatefulSet>("GET", path)).spec;
}

function chartOf({ plane }: Release, commit: string): string {
  const chart = join(plane.folder, `${commit}.tgz`);
  execFileSync("git", ["archive", "--prefix=holdfast/", "-o", chart, `${commit}:ops/helm`], {
    cwd: repoRoot,
  });
  return chart;
}

describe.skipIf(!hasKubernetes)("a release (needs Helm 4 and KUBERNETES_BIN)", () => {
  let plane: ControlPlane;
  beforeAll(async () => {
    plane = await ControlPlane.start();
  });
  afterAll(() => plane?.[Symbol.asyncDispose]());

  it("replaces no healthy pod while another is down, and then one at a time", async () => {
    const release = new Release(plane, "update");
    const untilImages = (...images: string[]) =>
      eventually(async () => {
        expect((await release.pods()).map(({ spec }) => spec?.containers[0]?.image)).toEqual(
          images,
        );
      }, 100);
    await release.upgrade("--set=image=old");
    await untilImages("old", "old", "old");
    for (const pod of ["cache-1", "cache-2"]) await release.report(pod, "ready");
    await release.upgrade("--set=image=new");
    const api = await apiOf(release);
    await eventually(
      async () => expect((await api.statefulSet("cache")).pendingRevision).toBeDefined(),
      100,
    );
    const update = new RollingUpdate({ api, name: "cache", onReplace: () => undefined });
    const step = async () => update.step(await api.statefulSet("cache"), async () => healthy);
    await step();
    await untilImages("new", "old", "old");
    await expect(step()).rejects.toThrow("waiting for cache-0");
    await release.report("cache-0", "ready");
    const stale = await api.pod("cache-2");
    await step();
    await untilImages("new", "old", "new");
    await expect(stale?.delete()).rejects.toThrow("409");
    await release.report("cache-2", "unready");
    await expect(step()).rejects.toThrow("waiting for cache-2");
    await release.report("cache-2", "ready");
    await step();
    await untilImages("new", "new", "new");
    await expect(release.waitForUpdate(0)).rejects.toThrow("timed out");
    const waiting = release.waitForUpdate(300);
    await release.report("cache-1", "ready");
    expect(await waiting).toContain("3 of 3 pods updated, 3 of 3 ready");
    // All pods are ready, but outdated.
    await release.upgrade("--set=image=newer");
    await expect(release.waitForUpdate(1)).rejects.toThrow("timed out");
  });

  it("keeps a manual scale until `replicas` changes, and keeps its volume size", async () => {
    const release = new Release(plane, "scale");
    expect(await release.upgrade("--set=replicas=4")).not.toContain("WARNING");
    await release.scale(6);
    const notes = await release.upgrade("--set=memoryMb=16384");
    expect(notes).toMatch(/keeps its 6 replicas.*WARNING: 8Gi .* 86Gi/s);
    expect((await specOf(release))?.replicas).toBe(6);
    await release.upgrade("--set=replicas=5", "--force-conflicts");
    expect((await specOf(release))?.replicas).toBe(5);
    await release.helm("upgrade", "cache", "ops/helm", "--set=replicas=null");
    expect((await specOf(release))?.replicas).toBe(5);
  });

  it("keeps its certificates through a forced replacement and a rollback", async () => {
    const release = new Release(plane, "secrets");
    await release.upgrade();
    await issueCertificates(release);
    const secrets = await release.secrets();
    expect(Object.keys(secrets["cache-authority"] ?? {})).toEqual(["ca.key", "ca.pem"]);
    await release.upgrade(...forceReplace);
    await release.helm("rollback", "cache", "1", ...forceReplace);
    expect(await release.secrets()).toEqual(secrets);
  });

  it.skipIf(!hasHistory).each([true, false])(
    "upgrades an older chart only through the previous one (server-side: %s)",
    async (isServerSide) => {
      const release = new Release(plane, `released-${isServerSide}`);
      const flags = ["--create-namespace", `--server-side=${isServerSide}`];
      await release.helm("install", "cache", chartOf(release, unsupportedChart), ...flags);
      await issueCertificates(release);
      await release.scale(5);
      const secrets = await release.secrets();
      const step = "upgrade through the 1.0.0-rc.3 chart";
      await expect(release.upgrade()).rejects.toThrow(step);
      await expect(release.upgrade("--set=tls.nodesSecret=own")).rejects.toThrow(step);
      expect(await release.secrets()).toEqual(secrets);

      await release.helm("upgrade", "cache", chartOf(release, previousChart));
      await release.upgrade();
      expect(await specOf(release)).toMatchObject({
        replicas: 5,
        updateStrategy: { type: "OnDelete" },
      });
      await release.upgrade(...forceReplace);
      expect(await release.secrets()).toEqual(secrets);
    },
  );

  it.skipIf(!hasHistory)(
    "protects the secrets of an older chart without its StatefulSet",
    async () => {
      const release = new Release(plane, "orphaned");
      await release.helm(
        "install",
        "cache",
        chartOf(release, unsupportedChart),
        "--create-namespace",
      );
      await plane.call("DELETE", "/apis/apps/v1/namespaces/orphaned/statefulsets/cache");
      await expect(release.upgrade()).rejects.toThrow("the secret cache-authority is from an");
    },
  );

  it("gives the controller and the hooks the access that they need, and no more", async () => {
    const release = new Release(plane, "access");
    await release.upgrade();
    const [controller, node] = [await apiOf(release), await apiOf(release, "cache")];
    const stale = await controller.secret("cache-authority");
    await stale.replace({ first: "writer" });
    await expect(stale.replace({ second: "writer" })).rejects.toThrow("409");
    await expect(controller.secret("database")).rejects.toThrow("403");
    await expect(controller.pod("database-0")).rejects.toThrow("403");
    await expect(node.secret("cache-authority")).rejects.toThrow("403");
    const account = await plane.account("access", "cache");
    const env = {
      KUBERNETES_API_URL: plane.url,
      KUBERNETES_ACCOUNT_DIR: account,
      NODE_EXTRA_CA_CERTS: join(account, "ca.crt"),
      NODE_NAME: "host-2",
      POD_NAME: "cache-0",
    };
    const hook = (...args: string[]) =>
      promisify(execFile)(process.execPath, args, { env, cwd: join(repoRoot, "ops/docker") });
    const file = join(account, "node.json");
    await eventually(() => hook("zone.mjs", file), 500);
    expect(JSON.parse(readFileSync(file, "utf8"))).toEqual({ zone: "zone-2" });
    await eventually(
      async () => expect((await hook("leave.mjs", "access", "cache", "1")).stderr).toBe(""),
      500,
    );
  });
});
