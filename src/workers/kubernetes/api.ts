// A minimal Kubernetes API client for the controller: StatefulSets, Pods and Secrets of one
// namespace, always by name, so that its role can be limited to these names.

import { readFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { join } from "node:path";
import { text as readText } from "node:stream/consumers";

export type ApiOptions = {
  /** Such as `https://kubernetes.default.svc`. */
  readonly url: string;
  readonly namespace: string;
  /** Contains `token` and `ca.crt`. They are read for every call, since Kubernetes rotates them. */
  readonly accountDir: string;
};

export type StatefulSet = {
  /** The desired number of pods. */
  readonly replicas: number;
  /** The number of existing pods, including those that are being scaled away. */
  readonly podCount: number;
  /** The revision that the controller has to roll out, if any. */
  readonly pendingRevision: string | undefined;
};

export type Pod = {
  readonly name: string;
  readonly revision: string | undefined;
  /** `stopped` means that the node's container is not running. */
  readonly state: "stopped" | "unready" | "ready" | "terminating";
  /** @throws {Error} if the pod has changed since it was read */
  delete(): Promise<void>;
};

type StatefulSetObject = {
  metadata: { generation: number };
  spec: { replicas: number; updateStrategy: { type: string } };
  status: {
    replicas: number;
    observedGeneration?: number;
    updatedReplicas?: number;
    updateRevision?: string;
  };
};

type PodObject = {
  metadata: {
    resourceVersion: string;
    deletionTimestamp?: string;
    labels?: Record<string, string>;
  };
  status: {
    conditions?: { type: string; status: string }[];
    containerStatuses?: { name: string; state?: { running?: object } }[];
  };
};

class NotFoundError extends Error {}

/** The files of a secret by name, as text. */
export type SecretFiles = Readonly<Record<string, string>>;

export type Secret = {
  readonly name: string;
  readonly files: SecretFiles;
  /** Replaces the files. @throws {Error} when the secret has changed since it was read */
  replace(files: SecretFiles): Promise<void>;
};

const requestTimeoutMs = 10_000;

/** Every method throws an Error that names the object and Kubernetes' reason. */
export class KubernetesApi {
  readonly #options: ApiOptions;

  constructor(options: ApiOptions) {
    this.#options = options;
  }

  async statefulSet(name: string): Promise<StatefulSet> {
    const path = `/apis/apps/v1/namespaces/${this.#options.namespace}/statefulsets/${name}`;
    const { metadata, spec, status } = await this.#call<StatefulSetObject>("GET", path);
    const isPending =
      spec.updateStrategy.type === "OnDelete" &&
      status.observedGeneration === metadata.generation &&
      (status.updatedReplicas ?? 0) < status.replicas;
    const pendingRevision = isPending ? status.updateRevision : undefined;
    return { replicas: spec.replicas, podCount: status.replicas, pendingRevision };
  }

  /** Returns undefined if the pod does not exist. */
  async pod(name: string): Promise<Pod | undefined> {
    const path = `/api/v1/namespaces/${this.#options.namespace}/pods/${name}`;
    const pod = await this.#call<PodObject>("GET", path).catch(ignoreNotFound);
    if (pod === undefined) return undefined;
    const { labels, resourceVersion } = pod.metadata;
    return {
      name,
      revision: labels?.["controller-revision-hash"],
      state: stateOf(pod),
      delete: () => this.#call("DELETE", path, { preconditions: { resourceVersion } }),
    };
  }

  /** Reads a secret, or creates an empty one if it does not exist. */
  async secret(name: string): Promise<Secret> {
    const path = `/api/v1/namespaces/${this.#options.namespace}/secrets/${name}`;
    type SecretObject = { data?: SecretFiles | null };
    const labels = { "app.kubernetes.io/name": "holdfast" };
    const empty = { apiVersion: "v1", kind: "Secret", metadata: { name, labels } };
    // Unlike POST, server-side apply can be authorized for single names.
    const secret =
      (await this.#call<SecretObject>("GET", path).catch(ignoreNotFound)) ??
      (await this.#call<SecretObject>("PATCH", `${path}?fieldManager=holdfast`, empty));
    return {
      name,
      files: transcode(secret.data ?? {}, { from: "base64", to: "utf8" }),
      // The object is written back with its resourceVersion, so a concurrent update is not
      // overwritten.
      replace: async (files) => {
        await this.#call("PUT", path, {
          ...secret,
          data: transcode(files, { from: "utf8", to: "base64" }),
        });
      },
    };
  }

  async #call<Result>(method: string, path: string, content?: object): Promise<Result> {
    const { url, accountDir } = this.#options;
    const token = (await readFile(join(accountDir, "token"), "utf8")).trim();
    const ca = await readFile(join(accountDir, "ca.crt"));
    const body = content === undefined ? "" : JSON.stringify(content);
    const headers = {
      authorization: `Bearer ${token}`,
      "content-type": method === "PATCH" ? "application/apply-patch+yaml" : "application/json",
      "content-length": Buffer.byteLength(body),
    };
    const target = `${url.replace(/\/$/, "")}${path}`;
    const signal = AbortSignal.timeout(requestTimeoutMs);
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(target, { method, headers, ca, signal }, resolve).on("error", reject).end(body);
    }).catch((error: Error) => {
      throw new Error(`${method} ${path}: ${String(error.cause ?? error)}`);
    });
    const { statusCode = 500 } = response;
    const text = await readText(response);
    if (statusCode < 300) return JSON.parse(text) as Result;
    const message = `${method} ${path}: ${statusCode} ${text.slice(0, 400)}`;
    throw statusCode === 404 ? new NotFoundError(message) : new Error(message);
  }
}

function ignoreNotFound(error: unknown): undefined {
  if (error instanceof NotFoundError) return undefined;
  throw error;
}

function stateOf({ metadata, status }: PodObject): Pod["state"] {
  if (metadata.deletionTimestamp !== undefined) return "terminating";
  if (status.conditions?.find(({ type }) => type === "Ready")?.status === "True") return "ready";
  const node = status.containerStatuses?.find(({ name }) => name === "node");
  return node?.state?.running === undefined ? "stopped" : "unready";
}

function transcode(
  files: SecretFiles,
  { from, to }: { readonly from: BufferEncoding; readonly to: BufferEncoding },
): SecretFiles {
  return Object.fromEntries(
    Object.entries(files).map(([name, text]) => [name, Buffer.from(text, from).toString(to)]),
  );
}
