// A real Kubernetes control plane on loopback: etcd, kube-apiserver and kube-controller-manager
// from the directory in KUBERNETES_BIN. It has no scheduler and no kubelet. Every program gets an
// explicit kubeconfig and an empty environment, so none can reach the developer's own cluster.
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import type { Pod, Secret } from "kubernetes-types/core/v1.js";
import { freePort } from "../support/port-block.js";
import { repoRoot } from "../tooling/scratch.js";
import { hasHelm, helmProgram } from "./chart.js";
import { untilUnblocked } from "./wait.js";

const bin = process.env["KUBERNETES_BIN"] ?? "";
export const hasKubernetes = bin !== "" && hasHelm;

export class ControlPlane implements AsyncDisposable {
  readonly folder = mkdtempSync(join(tmpdir(), "holdfast-kubernetes-"));
  readonly url: string;
  readonly #ca = join(this.folder, "apiserver.crt");
  readonly #kubeconfig = join(this.folder, "kubeconfig");
  readonly #env = { HOME: this.folder, PATH: process.env["PATH"] };
  readonly #token = randomUUID();
  readonly #servers = new Set<ChildProcess>();
  #failure: Error | undefined;

  private constructor(port: number) {
    this.url = `https://127.0.0.1:${port}`;
    process.once("exit", this.#kill);
  }

  static async start(): Promise<ControlPlane> {
    const plane = new ControlPlane(await freePort());
    try {
      await plane.#start();
      return plane;
    } catch (error) {
      await plane[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #start(): Promise<void> {
    const etcd = `http://127.0.0.1:${await freePort()}`;
    const peer = `http://127.0.0.1:${await freePort()}`;
    this.#writeCredentials();
    this.#serve("etcd", {
      "data-dir": "etcd",
      "listen-client-urls": etcd,
      "advertise-client-urls": etcd,
      "listen-peer-urls": peer,
      "initial-advertise-peer-urls": peer,
      "initial-cluster": `default=${peer}`,
      "unsafe-no-fsync": "true",
    });
    this.#serve("kube-apiserver", {
      "etcd-servers": etcd,
      "bind-address": "127.0.0.1",
      "advertise-address": "127.0.0.1",
      "secure-port": new URL(this.url).port,
      "endpoint-reconciler-type": "none",
      "cert-dir": this.folder,
      "authorization-mode": "RBAC",
      "token-auth-file": "tokens",
      "service-account-issuer": this.url,
      "service-account-key-file": "accounts.key",
      "service-account-signing-key-file": "accounts.key",
      "service-cluster-ip-range": "10.96.0.0/24",
      "disable-admission-plugins": "ServiceAccount",
      "enable-priority-and-fairness": "false",
    });
    await untilUnblocked("kube-apiserver is not ready", () => {
      if (this.#failure !== undefined) throw this.#failure;
      return this.call("GET", "/readyz").then(() => undefined, String);
    });
    this.#serve("kube-controller-manager", {
      kubeconfig: this.#kubeconfig,
      controllers: "statefulset,deployment,replicaset,job,pvc-protection",
      "leader-elect": "false",
      "secure-port": "0",
    });
    for (const zone of [0, 1, 2]) {
      const labels = { "topology.kubernetes.io/zone": `zone-${zone}` };
      await this.call("POST", "/api/v1/nodes", { metadata: { name: `host-${zone}`, labels } });
    }
  }

  #writeCredentials(): void {
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    writeFileSync(
      join(this.folder, "accounts.key"),
      privateKey.export({ type: "sec1", format: "pem" }),
    );
    writeFileSync(join(this.folder, "tokens"), `${this.#token},test,test,system:masters\n`);
    const config = {
      clusters: [
        { name: "test", cluster: { server: this.url, "certificate-authority": this.#ca } },
      ],
      users: [{ name: "test", user: { token: this.#token } }],
      contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
      "current-context": "test",
    };
    writeFileSync(this.#kubeconfig, JSON.stringify(config), { mode: 0o600 });
  }

  #serve(program: string, flags: Readonly<Record<string, string>>): void {
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    const child = spawn(join(bin, program), args, {
      cwd: this.folder,
      env: this.#env,
      stdio: ["ignore", "ignore", "pipe"],
    });
    let log = "";
    child.stderr.on("data", (part) => {
      log = `${log}${part}`.slice(-3000);
    });
    this.#servers.add(child);
    child.once("close", () => {
      this.#servers.delete(child);
      this.#failure ??= new Error(`${program} exited: ${log}`);
    });
  }

  /** Sends a request as the cluster's administrator. PATCH takes a JSON merge patch. */
  async call<Result>(method: string, path: string, body?: object): Promise<Result> {
    if (this.#failure !== undefined) throw this.#failure;
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const headers = { authorization: `Bearer ${this.#token}`, "content-type": type };
    const sent = request(this.url + path, { method, headers, ca: readFileSync(this.#ca) });
    const [response] = (await once(sent.end(JSON.stringify(body)), "response")) as [
      IncomingMessage,
    ];
    const content = await text(response);
    if ((response.statusCode ?? 500) >= 300) throw new Error(`${method} ${path}: ${content}`);
    return (content.startsWith("{") ? JSON.parse(content) : content) as Result;
  }

  /** Runs Helm or kubectl in the checkout, and returns its output. */
  async run(program: "helm" | "kubectl", args: readonly string[]): Promise<string> {
    const path = program === "helm" ? helmProgram : join(bin, program);
    const all = [`--kubeconfig=${this.#kubeconfig}`, ...args];
    return (await promisify(execFile)(path, all, { cwd: repoRoot, env: this.#env })).stdout;
  }

  /** The same for a shell script that passes its last arguments to kubectl. */
  async runScript(path: string, args: readonly string[]): Promise<string> {
    const env = { ...this.#env, PATH: `${bin}:${this.#env.PATH}` };
    const all = [path, ...args, `--kubeconfig=${this.#kubeconfig}`];
    return (await promisify(execFile)("sh", all, { cwd: repoRoot, env })).stdout;
  }

  /** Returns a directory with a service account's token and ca.crt, as pods mount it. */
  async account(namespace: string, name: string): Promise<string> {
    const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`;
    const { status } = await this.call<{ status: { token: string } }>("POST", path, {});
    const folder = mkdtempSync(join(this.folder, "account-"));
    writeFileSync(join(folder, "token"), status.token);
    cpSync(this.#ca, join(folder, "ca.crt"));
    return folder;
  }

  readonly #kill = (): void => {
    for (const server of this.#servers) server.kill("SIGKILL");
  };

  async [Symbol.asyncDispose](): Promise<void> {
    process.off("exit", this.#kill);
    this.#kill();
    await Promise.all([...this.#servers].map((server) => once(server, "close")));
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** An installation called `cache`, in a namespace of its own. */
export class Release {
  readonly plane: ControlPlane;
  readonly namespace: string;
  /** The API path of the namespace's core objects. */
  readonly path: string;

  constructor(plane: ControlPlane, namespace: string) {
    this.plane = plane;
    this.namespace = namespace;
    this.path = `/api/v1/namespaces/${namespace}`;
  }

  /** Installs or upgrades the chart, and returns its notes. */
  upgrade(...flags: string[]): Promise<string> {
    return this.helm(
      "upgrade",
      "--install",
      "--create-namespace",
      "--reuse-values",
      "cache",
      "ops/helm",
      ...flags,
    );
  }

  helm(...args: string[]): Promise<string> {
    return this.plane.run("helm", ["--namespace", this.namespace, ...args]);
  }

  kubectl(...args: string[]): Promise<string> {
    return this.plane.run("kubectl", ["--namespace", this.namespace, ...args]);
  }

  waitForUpdate(seconds: number): Promise<string> {
    const args = ["cache", `${seconds}`, "--namespace", this.namespace];
    return this.plane.runScript("ops/kubernetes/wait-for-update.sh", args);
  }

  async scale(replicas: number): Promise<void> {
    await this.kubectl("scale", "statefulset/cache", `--replicas=${replicas}`);
  }

  async pods(selector = "app=cache"): Promise<Pod[]> {
    const path = `${this.path}/pods?labelSelector=${encodeURIComponent(selector)}`;
    return (await this.plane.call<{ items: Pod[] }>("GET", path)).items;
  }

  /** The files of each secret, except Helm's own. */
  async secrets(): Promise<Record<string, Record<string, string>>> {
    const path = `${this.path}/secrets?fieldSelector=type%3DOpaque`;
    const { items } = await this.plane.call<{ items: Secret[] }>("GET", path);
    const filesOf = ({ data = {} }: Secret) =>
      Object.fromEntries(Object.entries(data).map(([file, content]) => [file, atob(content)]));
    return Object.fromEntries(items.map((secret) => [secret.metadata?.name, filesOf(secret)]));
  }

  /** Reports the state of a pod's container, as its kubelet would. */
  async report(
    pod: string,
    state: "stopped" | "unready" | "ready",
    container = "node",
  ): Promise<void> {
    const ready = state === "ready";
    const running = state === "stopped" ? { waiting: {} } : { running: {} };
    const status = {
      phase: "Running",
      conditions: [{ type: "Ready", status: ready ? "True" : "False" }],
      containerStatuses: [{ name: container, ready, state: running }],
    };
    await this.plane.call("PATCH", `${this.path}/pods/${pod}/status`, { status });
  }
}
