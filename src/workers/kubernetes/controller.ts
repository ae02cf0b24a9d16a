// The Kubernetes controller's reconciliation loop: issues certificates, removes nodes after a
// scale-down, and rolls out updates. It can be restarted at any time, and the cluster keeps serving
// without it.

import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type AdminClient, CacheClient } from "../../sdk/index.js";
import type { KubernetesApi } from "./api.js";
import type { CertificateSecrets } from "./certificate-secrets.js";
import type { RollingUpdate } from "./rolling-update.js";
import type { ScaleDown } from "./scale-down.js";

export type ControllerOptions = {
  readonly api: Pick<KubernetesApi, "statefulSet">;
  /** The StatefulSet's name. */
  readonly name: string;
  readonly endpoints: readonly string[];
  /** A folder with ca.pem, client-admin.pem and client-admin.key; undefined means no TLS. */
  readonly credentials: string | undefined;
  /** Undefined means certificates are issued externally. */
  readonly certificates: CertificateSecrets | undefined;
  readonly scaleDown: ScaleDown;
  readonly rollingUpdate: RollingUpdate;
  /** Called when a task begins to fail, fails for another reason, or works again (no reason). */
  readonly onProblem: (task: string, reason: string | undefined) => void;
};

const intervalMs = 2000;
/** Certificates are checked when the number of replicas changes, and otherwise this often. */
const certificatesEveryMs = 60_000;

export class Controller {
  readonly #options: ControllerOptions;
  readonly #problems = new Map<string, string | undefined>();
  #client: CacheClient | undefined;
  #lastIssued = { replicas: -1, at: 0 };

  constructor(options: ControllerOptions) {
    this.#options = options;
  }

  /** Runs until the process ends. */
  async run(): Promise<never> {
    const { api, name, scaleDown, rollingUpdate } = this.#options;
    for (;;) {
      await this.#attempt("read the StatefulSet", async () => {
        const { replicas } = await api.statefulSet(name);
        await this.#attempt("issue certificates", () => this.#issueCertificates(replicas));
        await this.#attempt("look for nodes to remove", async () =>
          scaleDown.step(this.#admin(), replicas),
        );
        // Read again: the tasks above may have waited for an unavailable cluster.
        await this.#attempt("update pods", async () =>
          rollingUpdate.step(await api.statefulSet(name), () => this.#admin().status()),
        );
      });
      await delay(intervalMs);
    }
  }

  async #issueCertificates(replicas: number): Promise<void> {
    const at = performance.now();
    const last = this.#lastIssued;
    if (replicas === last.replicas && at < last.at + certificatesEveryMs) return;
    await this.#options.certificates?.step(replicas);
    this.#lastIssued = { replicas, at };
  }

  /** @throws {CacheError} until the credentials have reached this pod */
  #admin(): AdminClient {
    const { endpoints, credentials: folder } = this.#options;
    const tls = folder !== undefined && {
      ca: join(folder, "ca.pem"),
      cert: join(folder, "client-admin.pem"),
      key: join(folder, "client-admin.key"),
    };
    this.#client ??= new CacheClient({ endpoints, tls });
    return this.#client.admin;
  }

  async #attempt(task: string, work: () => Promise<void>): Promise<void> {
    const reason = await work().then(
      () => undefined,
      (error: unknown) => (error instanceof Error ? error.message : String(error)),
    );
    if (reason !== this.#problems.get(task)) this.#options.onProblem(task, reason);
    this.#problems.set(task, reason);
  }
}
