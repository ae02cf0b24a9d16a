// The Helm chart, in situations that broke other projects' charts. The plain manifest is generated
// from it: UPDATE_DOCS=1 npx vitest run test/deployment/chart.test.ts
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { StatefulSet } from "kubernetes-types/apps/v1.js";
import type { Job } from "kubernetes-types/batch/v1.js";
import type { ConfigMap } from "kubernetes-types/core/v1.js";
import type { NetworkPolicy } from "kubernetes-types/networking/v1.js";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { parseFlags } from "../../src/server/config/flags.js";
import { type NodeConfig, nodeFlags, readNodeConfig } from "../../src/server/config/node-config.js";
import { linkSettings } from "../../src/workers/link/link-options.js";
import { repoRoot } from "../tooling/scratch.js";
import {
  allFeatures,
  chartObjects,
  chartText,
  findObject,
  hasHelm,
  helm,
  type Installation,
  plainManifest,
  plainObjects,
} from "./chart.js";

function statefulSet(installation?: Installation): StatefulSet["spec"] {
  return findObject<StatefulSet>(chartObjects(installation), "StatefulSet").spec;
}

/** The configuration that the last of ten pods derives from its flags. */
function configOf(installation: Installation): NodeConfig {
  const spec = statefulSet(installation);
  const args = (spec?.template.spec?.containers[0]?.args ?? [])
    .filter((arg) => !arg.startsWith("--config"))
    .map((arg) => arg.replace("$(POD_NAME)", `${spec?.serviceName}-9`))
    .map((arg) => arg.replace("$(NODE_NAME)", "ip-10-0-1-7.eu-west-1.compute.internal"));
  return readNodeConfig(parseFlags(args, nodeFlags), "/");
}

it("keeps the StatefulSet's immutable fields stable in the plain manifest", () => {
  expect(findObject(plainObjects(), "StatefulSet", "cache")).toMatchObject({
    metadata: { namespace: "holdfast" },
    spec: {
      serviceName: "cache",
      podManagementPolicy: "Parallel",
      selector: { matchLabels: { app: "cache" } },
      volumeClaimTemplates: [
        { metadata: { name: "data" }, spec: { resources: { requests: { storage: "4Gi" } } } },
      ],
    },
  });
});

describe.skipIf(!hasHelm)("the chart (needs helm in PATH or HELM_BIN)", () => {
  it("passes Helm's lint, and has the package's version", () => {
    expect(helm(["lint", "--strict", "ops/helm"])).toContain("0 chart(s) failed");
    const { version } = JSON.parse(readFileSync(join(repoRoot, "package.json"), "utf8"));
    expect(parse(helm(["show", "chart", "ops/helm"]))).toMatchObject({ appVersion: version });
  });

  it("gives the link worker a valid file, with each target's own credentials", () => {
    const set = ["link.targets.us.cache=us.example:7401,link.targets.us.secret=us,link.delay=2s"];
    const objects = chartObjects({ set });
    const isLink = (kind: string) => (one: (typeof objects)[number]) =>
      one.kind === kind && one.metadata?.name?.endsWith("-link");
    const file = (objects.find(isLink("ConfigMap")) as ConfigMap).data?.["link.yaml"];
    const { http: _http, ...options } = parse(file ?? "");
    const { token_file: tokenFile, ...us } = options.targets.us;
    expect(tokenFile).toBe("/run/holdfast/target-0/token");
    expect(linkSettings({ ...options, targets: { us } }).targets.map(({ name }) => name)).toEqual([
      "us",
      "self",
    ]);
    expect(JSON.stringify(objects.find(isLink("StatefulSet")))).toContain('"secretName":"us"');
  });

  it("is the source of the plain manifest", () => {
    const installation = { flags: ["--values", "ops/kubernetes/values.yaml"] };
    if (process.env["UPDATE_DOCS"] !== undefined) {
      const head =
        "# Made from ops/helm and values.yaml; docs/operations/kubernetes.md says how to use it.\n";
      writeFileSync(plainManifest, head + chartText(installation).replace(/^# Source.*\n/gm, ""));
    }
    expect(plainObjects()).toEqual(chartObjects(installation));
  });

  it("changes one number for more replicas, so that no pod restarts", () => {
    const [three, six] = [3, 6].map((count) => chartText({ set: [`replicas=${count}`] }));
    expect(six?.replace(/(?<=replicas: "?)6/g, "3")).toBe(three);
  });

  it("renders the same for an upgrade, and nothing secret or random", () => {
    expect(chartText({ flags: ["--is-upgrade"] })).toBe(chartText());
    const secrets = chartObjects().filter(({ kind }) => kind === "Secret");
    expect(secrets).toEqual([]);
  });

  it("keeps immutable fields independent of all other values", () => {
    const set = ["image=other:2,cpu=2,podLabels.version=v2,redis=true,tls.enabled=false"];
    const [before, after] = [statefulSet(), statefulSet({ set })];
    expect({ ...after, template: undefined }).toEqual({ ...before, template: undefined });
  });

  it("installs three pods if `replicas` is null", () => {
    expect(statefulSet({ set: ["replicas=null"] })?.replicas).toBe(3);
  });

  it.each([
    ["memoryMb=16384", "86Gi", 325],
    ["memoryMb=16384,storage=1Ti,stopSeconds=90", "1Ti", 90],
    ["memoryMb=64,extraArgs={--stop-timeout=30s}", "4Gi", 30],
  ])("gives %s a volume of %s and %d s to stop", (values, storage, seconds) => {
    const spec = statefulSet({ set: [values] });
    expect(spec?.volumeClaimTemplates?.[0]?.spec?.resources?.requests).toEqual({ storage });
    expect(configOf({ set: [values] }).stopMsMax).toBe(seconds * 1000);
    expect(spec?.template.spec?.terminationGracePeriodSeconds).toBeGreaterThan(620 + seconds);
  });

  it.each(["--set-json", "--set-literal"])("passes a policy from %s to cachectl apply", (flag) => {
    const policy = {
      namespaces: { no: { max_items: 25_000_000 }, plain: {} },
      users: { shop: { writer: ["*"] } },
    };
    const prunes = flag === "--set-json";
    const objects = chartObjects({
      flags: [flag, `policy=${JSON.stringify(policy)}`],
      set: [`prunePolicy=${prunes}`],
    });
    const text =
      findObject<ConfigMap>(objects, "ConfigMap", "cache-policy").data?.["policy.yaml"] ?? "";
    expect(parse(text)).toEqual(policy);
    expect(text).toContain("25000000");
    const command = findObject<Job>(objects, "Job").spec?.template.spec?.containers[0]?.command;
    expect(command?.at(-1)).toMatch(prunes ? /apply -f \S+ --prune$/ : /apply -f \S+$/);
  });

  it.each([
    [{ release: "a".repeat(53) }, /at most 52/],
    [{ release: "shop.cache" }, /set name to/],
    [{ release: "1st" }, /starting with a letter/],
    [{ set: ["replicas=1"] }, /3 or more/],
    [{ set: ["replicaCount=6"] }, /replicaCount/],
    [{ set: ["memoryMb=1gb"] }, /memoryMb/],
    [{ set: ["podLabels.app=shop"] }, /must not contain `app`/],
    [{ set: ["tls.nodesSecret=own"] }, /tls.adminSecret/],
    [{ set: ["prometheus.podMonitor=true"] }, /prometheus.tokenSecret/],
    [{ set: ["prometheus.alerts=alerts.yml"] }, /--set-file/],
  ])("refuses %j, and says why", (installation, message) => {
    expect(() => chartText(installation)).toThrow(message);
  });

  it.each([
    [52, false],
    [47, true],
  ])("gives a name of %i characters valid, unique objects (link: %s)", (length, isLinked) => {
    const release = "a".repeat(length);
    const set = (allFeatures.set ?? []).filter((one) => isLinked || !one.startsWith("link."));
    const names = ["one", "two"].flatMap((namespace) =>
      chartObjects({ ...allFeatures, set, release, namespace }).map(({ kind, metadata }) => {
        if (!kind.startsWith("Cluster")) expect(metadata?.name?.length).toBeLessThanOrEqual(63);
        return `${kind} ${metadata?.namespace} ${metadata?.name}`;
      }),
    );
    expect(new Set(names).size).toBe(names.length);
    expect(configOf({ release }).id).toBe(`${release}-9`);
  });

  it("quotes names that YAML would not parse as strings", () => {
    const objects = chartObjects({ ...allFeatures, release: "no", namespace: "2024" });
    expect(JSON.stringify(objects)).not.toMatch(/"(?:name|namespace|app)":(?:false|2024)/);
  });

  it("gives nodes flags that they accept: large numbers, IPv6, no TLS, no labels", () => {
    const flags = ["--set-json", 'memoryMb=2000000,listenHost="[::]"'];
    const set = ["tls.enabled=false,zonesFromLabels=false,redis=true"];
    expect(configOf({ flags, set })).toMatchObject({
      memoryBytes: 2_000_000 * 1024 ** 2,
      listen: "[::]:7401",
      redisProxy: "[::]:6379",
      zone: "ip-10-0-1-7.eu-west-1.compute.internal",
      rejoins: true,
    });
    expect(chartText({ set })).not.toMatch(/ClusterRole|Secret|HTTPS/);
  });

  it("admits only its own pods and Prometheus in its network policy", () => {
    const flags = [...(allFeatures.flags ?? []), "--set-json", "networkPolicy.clients=[]"];
    const objects = chartObjects({ ...allFeatures, flags });
    const ownPods = {
      key: "app",
      operator: "In",
      values: ["cache", "cache-controller", "cache-link", "cache-policy"],
    };
    expect(findObject<NetworkPolicy>(objects, "NetworkPolicy").spec?.ingress).toEqual([
      { from: [{ podSelector: { matchExpressions: [ownPods] } }] },
      { from: [{ namespaceSelector: { matchLabels: { a: "b" } } }], ports: [{ port: 7501 }] },
    ]);
  });

  it("passes the alerts to Prometheus unchanged, with its selector labels", () => {
    const objects = chartObjects(allFeatures);
    const spec = parse(readFileSync(join(repoRoot, "ops/prometheus/alerts.yml"), "utf8"));
    const metadata = { labels: { release: "stack" } };
    expect(findObject(objects, "PrometheusRule")).toMatchObject({ metadata, spec });
    expect(findObject(objects, "PodMonitor")).toMatchObject({ metadata });
  });

  it("labels the targets of each release with its own cluster", () => {
    const text = chartText({ ...allFeatures, release: "cache", namespace: "staging" });
    expect(text).toMatch(/targetLabel: holdfast_cluster\s+replacement: "staging\/cache"/);
  });

  it("declares every Service port as opaque TCP, for service meshes", () => {
    const services = chartObjects({ set: ["redis=true"] }).filter(({ kind }) => kind === "Service");
    const tcp = { appProtocol: "tcp" };
    expect(services).toMatchObject([{ spec: { ports: [tcp, tcp] } }, { spec: { ports: [tcp] } }]);
  });
});
