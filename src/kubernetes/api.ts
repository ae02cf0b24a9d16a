// A minimal Kubernetes API client for the controller: reads a StatefulSet's replica count, and
// reads and updates Secrets, within one namespace.

import { readFile } from "node:fs/promises";

export type ApiOptions = {
  /** As `https://kubernetes.default.svc`. */
  readonly url: string;
  readonly namespace: string;
  /** Read for every call, since Kubernetes replaces the token every hour. */
  readonly tokenFile: string;
};

/** The files of a secret by name, as text. */
export type SecretFiles = Readonly<Record<string, string>>;

export type Secret = {
  readonly name: string;
  readonly files: SecretFiles;
  /** Replaces the files. @throws {Error} when the secret has changed since it was read */
  replace(files: SecretFiles): Promise<void>;
};

const answerMsMax = 10_000;

/** Every method throws an Error that names the object and Kubernetes' reason. */
export class KubernetesApi {
  readonly #options: ApiOptions;

  constructor(options: ApiOptions) {
    this.#options = options;
  }

  /** How many pods a StatefulSet is to have. */
  async replicas(name: string): Promise<number> {
    const path = `/apis/apps/v1/namespaces/${this.#options.namespace}/statefulsets/${name}`;
    const { spec } = (await this.#call(path)) as { spec?: { replicas?: unknown } };
    if (typeof spec?.replicas === "number") return spec.replicas;
    throw new Error(`GET ${path}: the response has no spec.replicas`);
  }

  async secret(name: string): Promise<Secret> {
    const path = `/api/v1/namespaces/${this.#options.namespace}/secrets/${name}`;
    const secret = (await this.#call(path)) as { data?: SecretFiles | null };
    return {
      name,
      files: recoded(secret.data ?? {}, { from: "base64", to: "utf8" }),
      // The object goes back with its resourceVersion, so a second controller overwrites nothing.
      replace: async (files) => {
        await this.#call(path, { ...secret, data: recoded(files, { from: "utf8", to: "base64" }) });
      },
    };
  }

  async #call(path: string, replacement?: object): Promise<unknown> {
    const { url, tokenFile } = this.#options;
    const method = replacement === undefined ? "GET" : "PUT";
    const token = (await readFile(tokenFile, "utf8")).trim();
    const answer = await fetch(`${url}${path}`, {
      method,
      headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
      body: replacement === undefined ? null : JSON.stringify(replacement),
      signal: AbortSignal.timeout(answerMsMax),
    }).catch((error: Error) => {
      throw new Error(`${method} ${url}${path}: ${String(error.cause ?? error)}`);
    });
    if (answer.ok) return await answer.json();
    throw new Error(`${method} ${path}: ${answer.status} ${(await answer.text()).slice(0, 400)}`);
  }
}

function recoded(
  files: SecretFiles,
  { from, to }: { readonly from: BufferEncoding; readonly to: BufferEncoding },
): SecretFiles {
  return Object.fromEntries(
    Object.entries(files).map(([name, text]) => [name, Buffer.from(text, from).toString(to)]),
  );
}
