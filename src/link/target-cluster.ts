// The connection to the remote cluster to which `holdfast link` forwards invalidations. It connects
// on first use, because a worker must start and collect invalidations while a target is
// unreachable.

import type { Names } from "../changes/link/name-set.js";
import { CacheError } from "../model/cache-error.js";
import { selfLink } from "../model/settings.js";
import { CacheClient } from "../sdk/cache-client.js";
import type { TargetSettings } from "./link-options.js";

/** Long enough for a failover in the target. */
const timeoutMs = 5000;

export class TargetCluster {
  readonly #settings: TargetSettings;
  readonly #source: CacheClient;
  readonly #client: CacheClient;
  #started: Promise<void> | undefined;

  /** @throws {CacheError} INVALID_ARGUMENT when the credentials are unusable */
  constructor(settings: TargetSettings, source: CacheClient) {
    this.#settings = settings;
    this.#source = source;
    const isSelf = settings.name === selfLink;
    this.#client = isSelf ? source : new CacheClient({ ...settings.client, timeoutMs });
    if (isSelf) this.#started = Promise.resolve();
  }

  /** Resolves once the shard map is known. After a failure, the next call tries again. */
  connect(): Promise<void> {
    this.#started ??= this.#client.start({ retry: false }).catch((error: unknown) => {
      this.#started = undefined;
      throw error;
    });
    return this.#started;
  }

  /** @throws {CacheError} unless the target has confirmed, or has no such namespace */
  async invalidate(names: Names): Promise<void> {
    await this.connect();
    this.#check(names.namespace);
    try {
      await this.#send(names);
    } catch (error) {
      const code = error instanceof CacheError ? error.code : undefined;
      if (code === "UNKNOWN_NAMESPACE") return;
      // A name that the target rejects would otherwise block all confirmations.
      if (code !== "INVALID_ARGUMENT" || names.kind === "whole") throw error;
      await this.#send({ ...names, kind: "whole" });
    }
  }

  async close(): Promise<void> {
    if (this.#client !== this.#source) await this.#client.close();
  }

  #check(namespace: string): void {
    const { map } = this.#client;
    if (this.#client !== this.#source && map.clusterId === this.#source.map.clusterId) {
      throw new CacheError("CONFLICT", "the target is the source cluster; correct its address");
    }
    if (map.rules.get(namespace)?.droppable !== false) return;
    const text = `the target's namespace ${namespace} has eviction=none or write_behind`;
    throw new CacheError(
      "CONFLICT",
      `${text}, so invalidations from another cluster could destroy data`,
    );
  }

  #send({ namespace, kind, names, soft }: Names): Promise<unknown> {
    const items = this.#client.namespace(namespace);
    const options = { soft, local: true, wait: this.#settings.wait, timeoutMs };
    if (kind === "whole") return items.invalidateAll(options);
    if (kind === "tags") return items.invalidateTags(names, options);
    const keys = names.map((name) => Buffer.from(name, "latin1"));
    return items.invalidateKeys(keys, options);
  }
}
