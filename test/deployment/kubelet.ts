// Stands in for the scheduler and the kubelets of a real control plane. It runs the containers,
// probes and hooks of each pod, reports its status, and keeps mounted secrets current.
import { chmodSync, chownSync, cpSync, mkdirSync, renameSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { basename, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type {
  ConfigMap,
  Container,
  HTTPGetAction,
  PersistentVolumeClaim,
  PodSpec,
} from "kubernetes-types/core/v1.js";
import type { Release } from "./control-plane.js";
import { type Lan, type Machine, user } from "./machine.js";
import { Program } from "./program.js";
import { untilUnblocked } from "./wait.js";

type Pod = {
  readonly name: string;
  readonly spec: PodSpec;
  readonly machine: Machine;
  /** What `fieldRef` may name. */
  readonly fields: Readonly<Record<string, string>>;
  program?: Program;
  isDeleted?: boolean;
  hasCrashed?: boolean;
};

const accountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";
const removalPattern = /was removed/;
const syncMs = 1000;

function required<T>(value: T | undefined, what: string): T {
  if (value === undefined) throw new Error(`there is no ${what}`);
  return value;
}

export class Kubelet implements AsyncDisposable {
  /** Pods with these names stay pending. */
  readonly unschedulable = new Set<string>();
  readonly #lan: Lan;
  readonly #release: Release;
  readonly #nodeFlags: readonly string[];
  readonly #pods = new Map<string, Pod>();
  readonly #lifecycles: Promise<void>[] = [];
  readonly #syncing: Promise<void>;
  #isStopped = false;

  /** @param nodeFlags in addition to those of the manifest */
  constructor(lan: Lan, release: Release, nodeFlags: readonly string[]) {
    this.#lan = lan;
    this.#release = release;
    this.#nodeFlags = nodeFlags;
    this.#syncing = this.#sync();
  }

  /** The folder with the current files of a secret, which pods mount. */
  folderOfSecret(name: string): string {
    return this.#writeFolder(`secret-${name}`);
  }

  get controllerLog(): string {
    return this.#controller()?.program?.output ?? "";
  }

  /** As `kubectl exec` in the controller's pod. */
  async exec(command: readonly string[]): Promise<string> {
    return this.#exec(required(this.#controller(), "controller"), command).end();
  }

  /** As `kubectl exec -i` in the pod whose name starts with `prefix`. Returns standard output. */
  async pipe(prefix: string, command: readonly string[], input?: Buffer): Promise<Buffer> {
    const find = (): Pod | undefined =>
      [...this.#pods.values()].find(({ name, isDeleted }) => name.startsWith(prefix) && !isDeleted);
    await untilUnblocked(`there is no ${prefix}`, async () => (find() ? undefined : "pending"));
    return this.#exec(required(find(), prefix), command).pipe(input);
  }

  /** Simulates a power failure of the pod's machine. */
  async crash(name: string): Promise<void> {
    const pod = required(this.#pods.get(name), name);
    pod.hasCrashed = true;
    await pod.program?.kill();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#syncing;
    for (const pod of [...this.#pods.values()]) {
      pod.hasCrashed = true;
      pod.isDeleted = true;
      await pod.program?.kill();
    }
    await Promise.allSettled(this.#lifecycles);
  }

  #controller(): Pod | undefined {
    return [...this.#pods.values()].find(({ name }) => name.startsWith("cache-controller"));
  }

  async #sync(): Promise<void> {
    const mounted = new Map<string, string>();
    for (; !this.#isStopped; await delay(syncMs)) {
      for (const [name, files] of Object.entries(await this.#release.secrets())) {
        if (mounted.get(name) !== JSON.stringify(files)) this.#writeFolder(`secret-${name}`, files);
        mounted.set(name, JSON.stringify(files));
      }
      for (const { metadata = {}, spec } of (await this.#release.pods("app")).reverse()) {
        const { name = "", deletionTimestamp } = metadata;
        const pod = this.#pods.get(name);
        if (pod !== undefined && deletionTimestamp) pod.isDeleted = true;
        if (spec === undefined || spec.nodeName || this.unschedulable.has(name)) continue;
        // A pod that fails is an unhandled rejection, which ends the check.
        this.#lifecycles.push(this.#runPod(await this.#schedule(name, spec)));
      }
    }
  }

  /** Gives the pod a machine with a new address. */
  async #schedule(name: string, spec: PodSpec): Promise<Pod> {
    const { plane, path, namespace } = this.#release;
    const node = `host-${Number(name.at(-1)) % 3 || 0}`;
    await plane.call("POST", `${path}/pods/${name}/binding`, {
      metadata: { name },
      target: { name: node },
    });
    const folders: Record<string, string> = {};
    if (spec.serviceAccountName !== undefined) {
      const account = await plane.account(namespace, spec.serviceAccountName);
      const files = [join(account, "token"), join(account, "ca.crt")];
      folders[accountFolder] = secretFolder(join(this.#lan.folder, `account-${name}`), files);
    }
    const containers = [...(spec.initContainers ?? []), ...spec.containers];
    for (const mount of containers.flatMap(({ volumeMounts = [] }) => volumeMounts)) {
      const { persistentVolumeClaim, configMap, secret } = required(
        spec.volumes?.find((one) => one.name === mount.name),
        mount.name,
      );
      const claimPath = `${path}/persistentvolumeclaims/${persistentVolumeClaim?.claimName}`;
      const claim =
        persistentVolumeClaim && (await plane.call<PersistentVolumeClaim>("GET", claimPath));
      // A volume lives as long as its claim, or else as the pod.
      const volumeName = claim?.metadata?.uid ?? `${name}-${mount.name}-${Date.now()}`;
      const map =
        configMap && (await plane.call<ConfigMap>("GET", `${path}/configmaps/${configMap.name}`));
      folders[mount.mountPath] = this.#writeFolder(
        secret ? `secret-${secret.secretName}` : volumeName,
        map?.data,
      );
    }
    const service = `${spec.subdomain}.${namespace}.svc`;
    const machine = await this.#lan.start(spec.subdomain ? `${name}.${service}` : name, folders);
    // The service's name has all pods' addresses; here, that of the first.
    if (name === "cache-0") this.#lan.name(service, machine.address);
    const pod = { name, spec, machine, fields: { "metadata.name": name, "spec.nodeName": node } };
    this.#pods.set(name, pod);
    return pod;
  }

  async #runPod(pod: Pod): Promise<void> {
    const { plane, path } = this.#release;
    for (const container of pod.spec.initContainers ?? []) {
      pod.program = this.#run(pod, container);
      await pod.program.end();
    }
    const program = this.#startContainer(pod);
    const isJob = pod.spec.restartPolicy === "Never";
    if (isJob) await program.end();
    else await this.#probe(pod);
    if (!isJob && !pod.hasCrashed) await this.#terminate(pod);
    pod.machine.stop();
    this.#pods.delete(pod.name);
    const url = `${path}/pods/${pod.name}`;
    if (isJob) await plane.call("PATCH", `${url}/status`, { status: { phase: "Succeeded" } });
    else await plane.call("DELETE", `${url}?gracePeriodSeconds=0`);
  }

  /** Reports the pod's readiness until it is deleted. */
  async #probe(pod: Pod): Promise<void> {
    const { name, startupProbe, readinessProbe } = containerOf(pod);
    let probe = startupProbe;
    let wasReady: boolean | undefined;
    for (let restarts = 0; !pod.isDeleted; await delay(syncMs)) {
      const { hasExited, output } = required(pod.program, "container");
      if (hasExited && !pod.hasCrashed) {
        // A node may exit only when it learns of its removal, and only once.
        if (!removalPattern.test(output) || restarts++ > 0) throw new Error(output);
        this.#startContainer(pod);
      }
      const isReady = !probe?.httpGet || (await httpProbe(pod, probe.httpGet)) === undefined;
      if (isReady) probe = readinessProbe;
      if (isReady !== wasReady)
        await this.#release.report(pod.name, isReady ? "ready" : "unready", name);
      wasReady = isReady;
    }
  }

  /** Terminates a pod: first its preStop hook, then SIGTERM. */
  async #terminate(pod: Pod): Promise<void> {
    const program = required(pod.program, "container");
    const startedAt = performance.now();
    const preStop = containerOf(pod).lifecycle?.preStop?.exec?.command;
    // Kubernetes continues when the hook fails, and kills it with its container.
    const hook = preStop && this.#exec(pod, preStop);
    await Promise.race([hook?.end(), program.end()]).catch(() => undefined);
    await hook?.kill();
    const grace = (pod.spec.terminationGracePeriodSeconds ?? 30) * 1000;
    await program.stop(grace - (performance.now() - startedAt)).catch((error: unknown) => {
      if (!removalPattern.test(program.output)) throw error;
    });
  }

  #writeFolder(name: string, files: Readonly<Record<string, string>> = {}): string {
    const folder = join(this.#lan.folder, name);
    mkdirSync(folder, { recursive: true });
    chownSync(folder, user, user);
    // Keys first: in Kubernetes all files of a secret appear at once.
    for (const [file, content] of Object.entries(files).sort()) {
      writeFileSync(join(folder, ".new"), content);
      renameSync(join(folder, ".new"), join(folder, file));
    }
    return folder;
  }

  #startContainer(pod: Pod): Program {
    const container = containerOf(pod);
    const flags = container.name === "node" ? this.#nodeFlags : [];
    // The image's entry point is `holdfast`.
    pod.program = this.#run(pod, { command: ["holdfast", ...flags], ...container });
    return pod.program;
  }

  #exec(pod: Pod, command: readonly string[]): Program {
    return this.#run(pod, { ...containerOf(pod), command: [...command], args: [] });
  }

  #run({ machine, fields }: Pod, { command = [], args = [], env = [] }: Container): Program {
    const values = env.map(({ name, value, valueFrom }): [string, string] => {
      const path = valueFrom?.fieldRef?.fieldPath;
      return [name, value ?? required(fields[path ?? ""], `value for ${name}`)];
    });
    const variables = Object.fromEntries(values);
    const argv = [...command, ...args].map((arg) =>
      arg.replace(/\$\((\w+)\)/g, (_all, name) => required(variables[name], `variable ${name}`)),
    );
    return new Program(machine, argv, {
      KUBERNETES_API_URL: this.#release.plane.url,
      ...variables,
    });
  }
}

function containerOf({ spec }: Pod): Container {
  return required(spec.containers[0], "container");
}

/** Requests a path, as a probe does. Returns the problem, or undefined on success. */
function httpProbe(
  pod: Pod,
  { path = "/", port, scheme }: HTTPGetAction,
): Promise<string | undefined> {
  if (scheme !== "HTTPS") throw new Error("the probes of a secure node need HTTPS");
  const number = containerOf(pod).ports?.find(({ name }) => name === port)?.containerPort;
  const target = { host: pod.machine.address, port: required(number, `port ${port}`), path };
  return new Promise((resolve) => {
    const outgoing = request(
      { ...target, rejectUnauthorized: false, timeout: 5000 },
      (response) => {
        let text = "";
        response.on("data", (part) => {
          text += part;
        });
        response.on("end", () => resolve(response.statusCode === 200 ? undefined : text));
      },
    );
    outgoing.on("timeout", () => outgoing.destroy(new Error("no answer in time")));
    outgoing.on("error", (error) => resolve(error.message));
    outgoing.end();
  });
}

/** Creates a volume with these files, readable by the pods' user. */
export function secretFolder(folder: string, files: readonly string[]): string {
  mkdirSync(folder, { recursive: true });
  for (const file of files) {
    const copy = join(folder, basename(file));
    cpSync(file, copy);
    chownSync(copy, 0, user);
    chmodSync(copy, 0o440);
  }
  return folder;
}
