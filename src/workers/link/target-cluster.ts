// The connection to the remote cluster to which `holdfast link` forwards invalidations. It connects
// on first use, because a worker must start and collect invalidations while a target is
// unreachable.

import type { Names } from "../../core/changes/link/name-set.js";
import { CacheError } from "../../model/cache-error.js";
import { introducedIn } from "../../model/feature-versions.js";
import type { Heartbeat, HeartbeatReply } from "../../model/links.js";
import { selfLink } from "../../model/settings.js";
import { CacheClient } from "../../sdk/cache-client.js";
import { type LinkInvalidateOptions, linkFields } from "../../sdk/invalidator.js";
import { reloadableClient } from "../../sdk/reloadable-client.js";
import type { Delivery } from "./link.js";
import type { TargetSettings } from "./link-options.js";
import { unfollowedNamespaces } from "./origin-coverage.js";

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

  /** @throws {CacheError} unless the target has accepted it, or is too old to support heartbeats */
  async heartbeat(beat: Heartbeat): Promise<HeartbeatReply> {
    await this.connect();
    this.#checkIdentity();
    try {
      return await this.#client.admin.linkHeartbeat(beat, { timeoutMs });
    } catch (error) {
      if (!(error instanceof CacheError) || error.code !== "UNIMPLEMENTED") throw error;
      return { clocks: {}, missed: [] };
    }
  }

  /** See {@link unfollowedNamespaces}. @throws {CacheError} if a cluster does not respond */
  async unfollowed(): Promise<string[]> {
    if (this.#client === this.#source) return [];
    await this.connect();
    return unfollowedNamespaces(this.#source, this.#client);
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

  /** Earlier cluster versions would flush the items that a volatile policy cannot evict. */
  async #checkGap(namespace: string): Promise<Delivery> {
    const { admin } = this.#client;
    const { eviction } = (await admin.namespace(namespace)).config;
    if (!String(eviction).startsWith("volatile")) return "complete";
    if ((await admin.cluster()).version >= introducedIn.linkState) return "sparing";
    const text = `invalidations of ${namespace} were missed, but it has eviction=${eviction}`;
    throw new CacheError("CONFLICT", `${text} in the target; upgrade that cluster`);
  }

  /** An older source can only fail all of its current waits. */
  async #skipped(): Promise<Delivery> {
    const source = await this.#source.admin.cluster({ timeoutMs }).catch(() => undefined);
    return (source?.version ?? 0) < introducedIn.missedFlushes ? "sparing" : "skipped";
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
    const ofWrite = write === "repeat";
    const repeat = ofWrite || this.#client === this.#source;
    const options: LinkInvalidateOptions = {
      soft,
      local: true,
      wait: this.#settings.wait,
      timeoutMs,
      [linkFields]: { fromLink: true, gap, repeat, ofWrite },
    };
    const delivery = gap ? await this.#checkGap(namespace) : "complete";
    if (gap || kind === "whole") {
      const { isSkipped } = await items.invalidateAll(options);
      if (isSkipped) return gap ? "sparing" : this.#skipped();
    } else if (kind === "tags") await items.invalidateTags(names, options);
    else {
      const keys = names.map((name) => Buffer.from(name, "latin1"));
      await items.invalidateKeys(keys, options);
    }
    return delivery;
  }
}
