// The objects that Helm renders from ops/helm, and the pre-rendered ones in ops/kubernetes.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { ObjectMeta } from "kubernetes-types/meta/v1.js";
import { parseAllDocuments } from "yaml";
import { repoRoot } from "../tooling/scratch.js";

export type KubernetesObject = { kind: string; apiVersion: string; metadata?: ObjectMeta };

export type Installation = {
  readonly release?: string;
  readonly namespace?: string;
  /** Values in the syntax of `--set`. */
  readonly set?: readonly string[];
  readonly flags?: readonly string[];
};

export const helmProgram = process.env["HELM_BIN"] ?? "helm";
export const hasHelm = spawnSync(helmProgram, ["version"]).status === 0;
export const plainManifest = join(repoRoot, "ops/kubernetes/holdfast.yaml");

/** Enables every feature of the chart. */
export const allFeatures: Installation = {
  set: [
    "oneSlot=true",
    "redis=true,storageClass=fast,priorityClassName=high,extraArgs={--client-rate=20000}",
    "prometheus.podMonitor=true,prometheus.tokenSecret=scraper,prometheus.labels.release=stack",
    "networkPolicy.enabled=true,networkPolicy.monitoring[0].namespaceSelector.matchLabels.a=b",
    "podLabels.team=shop,podAnnotations.owner=ana,nodeSelector.pool=cache",
    "policy.namespaces.orders.max_bytes=16mb,kubernetesApi=https://127.0.0.1:6443",
    "link.targets.us.cache=us.example:7401,link.targets.us.secret=us,link.envSecret=database",
    "tolerations[0].operator=Exists,imagePullSecrets[0].name=registry",
  ],
  flags: ["--set-file", "prometheus.alerts=ops/prometheus/alerts.yml"],
};

/** Runs Helm in the checkout, and returns what it prints. @throws {Error} with its error output */
export function helm(args: readonly string[]): string {
  const run = spawnSync(helmProgram, args, { cwd: repoRoot, encoding: "utf8" });
  if (run.status !== 0) throw new Error(`${run.stderr}${run.stdout}`);
  return run.stdout;
}

export function chartText(installation: Installation = {}): string {
  const { release = "cache", namespace = "holdfast", set = [], flags = [] } = installation;
  const values = set.flatMap((assignments) => ["--set", assignments]);
  return helm(["template", release, "ops/helm", "--namespace", namespace, ...values, ...flags]);
}

export function chartObjects(installation?: Installation): KubernetesObject[] {
  return parseObjects(chartText(installation));
}

export function plainObjects(): KubernetesObject[] {
  return parseObjects(readFileSync(plainManifest, "utf8"));
}

/** @throws {Error} when there is no such object */
export function findObject<T>(
  objects: readonly KubernetesObject[],
  kind: string,
  name?: string,
): T {
  const candidates = objects.filter((one) => one.kind === kind);
  const object = candidates.find(({ metadata }) => name === undefined || metadata?.name === name);
  if (object === undefined) throw new Error(`there is no ${kind} ${name ?? ""}`);
  return object as T;
}

/** Reads YAML as Kubernetes does. */
function parseObjects(text: string): KubernetesObject[] {
  return parseAllDocuments(text, { version: "1.1" }).flatMap((each) => each.toJS() ?? []);
}
