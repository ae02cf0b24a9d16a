// Kubernetes' part with the objects of ops/: it fills in the templates of the StatefulSet and the
// controller, runs init containers, containers and hooks, asks the probes, and keeps secrets fresh.
import { chmodSync, chownSync, cpSync, mkdirSync, renameSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { basename, join } from "node:path";
import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { ConfigMap, Container, HTTPGetAction, PodSpec } from "kubernetes-types/core/v1.js";
import type { ApiServer } from "./api-server.js";
import { objectOf } from "./chart.js";
import { type Lan, type Machine, user } from "./machine.js";
import { Program } from "./program.js";
import { untilNothing } from "./wait.js";

export type KubeletOptions = {
  /** The file of the authority that signed the API's certificate. */
  readonly apiAuthority: string;
  /** Flags of nodes beside those of the manifest. */
  readonly flags: readonly string[];
};

type Pod = {
  readonly name: string;
  readonly spec: PodSpec;
  readonly machine: Machine;
  /** What `fieldRef` may name. */
  readonly fields: Readonly<Record<string, string>>;
  program?: Program;
};

const accountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";
/** Stands for the controller among the ordinals of pods. */
const controller = -1;

function need<T>(value: T | undefined, what: string): T {
  if (value === undefined) throw new Error(`there is no ${what}`);
  return value;
}

export class Kubelet {
  readonly #lan: Lan;
  readonly #api: ApiServer;
  readonly #options: KubeletOptions;
  readonly #pods = new Map<number, Pod>();

  constructor(lan: Lan, api: ApiServer, options: KubeletOptions) {
    this.#lan = lan;
    this.#api = api;
    this.#options = options;
    api.onSecret = (name) => this.folderOfSecret(name);
  }

  nameOf(pod: number): string {
    return `${this.#api.statefulSet.metadata?.name}-${pod}`;
  }

  hostOf(pod: number): string {
    return `${this.nameOf(pod)}.${this.#service}`;
  }

  get #service(): string {
    const { metadata, spec } = this.#api.statefulSet;
    return `${spec?.serviceName}.${metadata?.namespace}.svc`;
  }

  /** The folder with the present files of a secret, which pods mount. */
  folderOfSecret(name: string): string {
    return this.#filled(`secret-${name}`, this.#api.filesOf(name));
  }

  /** Starts a pod under a new address. Its machine is named after it. */
  async start(ordinal: number): Promise<void> {
    const spec = need(this.#api.statefulSet.spec?.template.spec, "template");
    const pod = await this.#schedule(ordinal, this.nameOf(ordinal), spec);
    // The service's name has all pods' addresses; here, that of the first.
    if (ordinal === 0) this.#lan.name(this.#service, pod.machine.address);
    for (const container of spec.initContainers ?? []) await this.#run(pod, container).end();
    this.#startContainer(pod);
  }

  async startController(): Promise<void> {
    const { metadata, spec } = objectOf<Deployment>(this.#api.objects, "Deployment");
    const template = need(spec?.template.spec, "template");
    this.#startContainer(await this.#schedule(controller, metadata?.name ?? "", template));
  }

  /** What the controller has logged. */
  get controllerLog(): string {
    return this.#pods.get(controller)?.program?.said ?? "";
  }

  /** As `kubectl exec` in the controller's pod. */
  exec(command: readonly string[]): Promise<string> {
    return this.#exec(need(this.#pods.get(controller), "controller"), command).end();
  }

  /** Waits until the pod counts as ready. A container that ends meanwhile is started again. */
  async untilReady(ordinal: number): Promise<void> {
    const pod = need(this.#pods.get(ordinal), `pod ${ordinal}`);
    const { startupProbe, readinessProbe } = containerOf(pod);
    let restarts = 0;
    for (const probe of [startupProbe, readinessProbe]) {
      await untilNothing(`${pod.name} is not ready`, async () => {
        const { isOver, said } = need(pod.program, "container");
        // Only a node that learns of its removal has a reason to end, and only once.
        if (isOver && (!said.includes("was removed") || restarts++ > 0)) throw new Error(said);
        if (isOver) this.#startContainer(pod);
        const obstacle = await ask(pod, need(probe?.httpGet, "probe"));
        return obstacle && `${obstacle}\n${said.slice(-3000)}`;
      });
    }
  }

  /** Ends a pod: first its preStop, then SIGTERM. */
  async stop(ordinal: number): Promise<void> {
    const pod = need(this.#pods.get(ordinal), `pod ${ordinal}`);
    const program = need(pod.program, "container");
    const begun = performance.now();
    const preStop = containerOf(pod).lifecycle?.preStop?.exec?.command;
    // Kubernetes goes on when the hook fails, and ends it with its container.
    const hook = preStop && this.#exec(pod, preStop);
    await Promise.race([hook?.end(), program.end()]).catch(() => undefined);
    await hook?.kill();
    const grace = (pod.spec.terminationGracePeriodSeconds ?? 30) * 1000;
    await program.stop(grace - (performance.now() - begun)).catch((error: unknown) => {
      if (!program.said.includes("was removed")) throw error;
    });
    pod.machine.stop();
    this.#pods.delete(ordinal);
  }

  /** The pod's machine loses its power. */
  async crash(ordinal: number): Promise<void> {
    const pod = need(this.#pods.get(ordinal), `pod ${ordinal}`);
    await pod.program?.kill();
    pod.machine.stop();
    this.#pods.delete(ordinal);
  }

  stopController(): Promise<void> {
    return this.stop(controller);
  }

  async stopAll(): Promise<void> {
    await Promise.all([...this.#pods.keys()].map((ordinal) => this.stop(ordinal)));
  }

  async #schedule(ordinal: number, name: string, spec: PodSpec): Promise<Pod> {
    const account = this.#filled(`account-${name}`, { token: `${spec.serviceAccountName}\n` });
    cpSync(this.#options.apiAuthority, join(account, "ca.crt"));
    const folders: Record<string, string> = { [accountFolder]: account };
    const containers = [...spec.containers, ...(spec.initContainers ?? [])];
    const begun = Date.now();
    for (const mount of containers.flatMap(({ volumeMounts = [] }) => volumeMounts)) {
      const volume = spec.volumes?.find((one) => one.name === mount.name);
      // Volumes of a claim stay, and others are as old as the pod.
      const own = `${name}-${mount.name}-${volume === undefined ? "claim" : begun}`;
      const map = volume?.configMap?.name;
      const files = map ? objectOf<ConfigMap>(this.#api.objects, "ConfigMap", map).data : {};
      const secret = volume?.secret?.secretName;
      folders[mount.mountPath] = secret ? this.folderOfSecret(secret) : this.#filled(own, files);
    }
    const host = ordinal === controller ? name : this.hostOf(ordinal);
    const fields = { "metadata.name": name, "spec.nodeName": `machine-${ordinal}` };
    const pod = { name, spec, fields, machine: await this.#lan.start(host, folders) };
    this.#pods.set(ordinal, pod);
    return pod;
  }

  #filled(name: string, files: Readonly<Record<string, string>> = {}): string {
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

  #startContainer(pod: Pod): void {
    const container = containerOf(pod);
    const flags = container.name === "node" ? this.#options.flags : [];
    // The image's entry point is `holdfast`.
    pod.program = this.#run(pod, { ...container, command: ["holdfast", ...flags] });
  }

  #exec(pod: Pod, command: readonly string[]): Program {
    return this.#run(pod, { ...containerOf(pod), command: [...command], args: [] });
  }

  #run({ machine, fields }: Pod, { command = [], args = [], env = [] }: Container): Program {
    const values = env.map(({ name, value, valueFrom }): [string, string] => {
      const path = valueFrom?.fieldRef?.fieldPath;
      return [name, value ?? need(fields[path ?? ""], `value for ${name}`)];
    });
    const filled = Object.fromEntries(values);
    const words = [...command, ...args].map((word) =>
      word.replace(/\$\((\w+)\)/g, (_all, name) => need(filled[name], `variable ${name}`)),
    );
    return new Program(machine, words, filled);
  }
}

function containerOf({ spec }: Pod): Container {
  return need(spec.containers[0], "container");
}

/** Asks a page, as a probe does. Returns what is wrong, or undefined. */
function ask(pod: Pod, { path = "/", port, scheme }: HTTPGetAction): Promise<string | undefined> {
  if (scheme !== "HTTPS") throw new Error("the probes of a secure node need HTTPS");
  const number = containerOf(pod).ports?.find(({ name }) => name === port)?.containerPort;
  const target = { host: pod.machine.address, port: need(number, `port ${port}`), path };
  return new Promise((resolve) => {
    const asked = request({ ...target, rejectUnauthorized: false, timeout: 5000 }, (answer) => {
      let text = "";
      answer.on("data", (part) => {
        text += part;
      });
      answer.on("end", () => resolve(answer.statusCode === 200 ? undefined : text));
    });
    asked.on("timeout", () => asked.destroy(new Error("no answer in time")));
    asked.on("error", (error) => resolve(error.message));
    asked.end();
  });
}

/** A volume with these files, as the user of the pods may read them. */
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
