// The connection to the remote cluster to which `holdfast link` forwards invalidations. It connects
// on first use, because a worker must start and collect invalidations while a target is
// unreachable.

import type { Names } from "../../core/changes/link/name-set.js";
import { CacheError } from "../../model/cache-error.js";
import type { Heartbeat, HeartbeatReply } from "../../model/links.js";
import { selfLink } from "../../model/links.js";
import { CacheClient } from "../../sdk/cache-client.js";
import { type LinkInvalidateOptions, linkFields } from "../../sdk/invalidator.js";
import { reloadableClient } from "../../sdk/reloadable-client.js";
import { requireSupportedCluster } from "../../sdk/worker-cluster.js";
import type { Delivery } from "./link.js";
import type { TargetSettings } from "./link-options.js";

/** Long enough for a failover in the target. */
const timeoutMs = 5000;

export class TargetCluster {
  readonly #settings: TargetSettings;
  readonly #source: CacheClient;
  readonly #client: CacheClient;
  #started: Promise<void> | undefined;
  #isSupported: boolean;

  /** @throws {CacheError} INVALID_ARGUMENT when the credentials are unusable */
  constructor(settings: TargetSettings, source: CacheClient) {
    this.#settings = settings;
    this.#source = source;
    const isSelf = settings.name === selfLink;
    this.#client = isSelf ? source : new CacheClient({ ...settings.client, timeoutMs });
    if (isSelf) this.#started = Promise.resolve();
    this.#isSupported = isSelf;
  }

  /** Resolves once the target is usable. After a failure, the next call tries again. */
  async connect(): Promise<void> {
    this.#started ??= this.#client.start({ retry: false }).catch((error: unknown) => {
      this.#started = undefined;
      throw error;
    });
    await this.#started;
    if (this.#isSupported) return;
    await requireSupportedCluster(this.#client, "the target");
    this.#isSupported = true;
  }

  /** @throws {CacheError} unless the target has confirmed, or has no such namespace */
  async invalidate(names: Names): Promise<Delivery> {
    await this.connect();
    this.#check(names.namespace);
    try {
      return await this.#send(names);
    } catch (error) {
      const code = error instanceof CacheError ? error.code : undefined;
      if (code === "UNKNOWN_NAMESPACE") return "complete";
      // A name that the target rejects would otherwise block all confirmations.
      if (code !== "INVALID_ARGUMENT" || names.names.length === 0) throw error;
      return this.#send({ ...names, kind: "gap" });
    }
  }

  /** @throws {CacheError} unless the target has accepted it */
  async heartbeat(beat: Heartbeat): Promise<HeartbeatReply> {
    await this.connect();
    this.#checkIdentity();
    return this.#client.admin.linkHeartbeat(beat, { timeoutMs });
  }

  async close(): Promise<void> {
    if (this.#client !== this.#source) await this.#client.close();
  }

  #checkIdentity(): void {
    const { map } = this.#client;
    if (this.#client !== this.#source && map.clusterId === this.#source.map.clusterId) {
      throw new CacheError("CONFLICT", "the target is the source cluster; correct its address");
    }
  }

  /** A gap spares the items that a volatile policy cannot evict. */
  async #gapDelivery(namespace: string): Promise<Delivery> {
    const { eviction } = (await this.#client.admin.namespace(namespace)).config;
    return String(eviction).startsWith("volatile") ? "sparing" : "complete";
  }

  #check(namespace: string): void {
    this.#checkIdentity();
    if (this.#client.map.rules.get(namespace)?.droppable !== false) return;
    const text = `the target's namespace ${namespace} has eviction=none or write_behind`;
    throw new CacheError(
      "CONFLICT",
      `${text}, so invalidations from another cluster could destroy data`,
    );
  }

  async #send({ namespace, kind, names, soft, write }: Names): Promise<Delivery> {
    const items = reloadableClient(this.#client.namespace(namespace));
    const gap = kind === "gap";
    const repeat = write === "repeat";
    const options: LinkInvalidateOptions = {
      soft,
      local: true,
      wait: this.#settings.wait,
      timeoutMs,
      [linkFields]: { fromLink: true, gap, repeat, ofWrite: repeat },
    };
    const delivery = gap ? await this.#gapDelivery(namespace) : "complete";
    if (gap || kind === "whole") {
      const { isSkipped } = await items.invalidateAll(options);
      if (isSkipped) return gap ? "sparing" : "skipped";
    } else if (kind === "tags") await items.invalidateTags(names, options);
    else {
      const keys = names.map((name) => Buffer.from(name, "latin1"));
      await items.invalidateKeys(keys, options);
    }
    return delivery;
  }
}
