// `holdfast link`: forwards a cluster's invalidations to the clusters of other regions. Each target
// has its own subscriptions and delivery queue, so an unreachable region delays no other.

import * as z from "zod";
import { CacheError } from "../../model/cache-error.js";
import { selfLink } from "../../model/links.js";
import { type CacheClient, connect } from "../../sdk/cache-client.js";
import { feedSourceOf, runFeed } from "../../sdk/near/client-feed.js";
import { requireSupportedCluster } from "../../sdk/worker-cluster.js";
import { positionsSchema, StateFile } from "../../sdk/worker-state.js";
import { type DatabasePositions, openDatabasePositions } from "./database-positions.js";
import { Link, type LinkPorts, type LinkState, type SavedLink } from "./link.js";
import {
  type LinkSettings,
  type LinkWorkerOptions,
  linkSettings,
  type TargetSettings,
} from "./link-options.js";
import { TargetCluster } from "./target-cluster.js";

export type LinkLogger = {
  readonly onInfo: (message: string, fields: Readonly<Record<string, string>>) => void;
  readonly onWarning: (message: string, fields: Readonly<Record<string, string>>) => void;
};

export type LinkStatus = LinkState & {
  readonly name: string;
  /** Keys, tags and namespaces that the target has confirmed. */
  readonly delivered: number;
  /** How often a shard's invalidations were missed. */
  readonly gaps: number;
};

type WorkerState = {
  readonly clusterId: string;
  readonly links: Readonly<Record<string, SavedLink>>;
};

type RunningLink = {
  readonly link: Link;
  readonly counts: { delivered: number; gaps: number };
  readonly stop: () => void;
  isStalled: boolean;
};

const saveIntervalMs = 500;
/** A large backlog is saved less often, so that saving takes at most this share of the time. */
const savingShareMax = 0.05;
const savePauseMsMax = 10_000;

const namesSchema = z.object({
  namespace: z.string(),
  kind: z.enum(["keys", "tags", "whole", "gap"]),
  soft: z.boolean(),
  names: z.array(z.string()),
  write: z.enum(["first", "repeat"]).optional(),
});

const linkSchema = z.object({
  read: positionsSchema,
  backlog: z.array(namesSchema),
});

const stateSchema: z.ZodType<WorkerState> = z.object({
  clusterId: z.string(),
  links: z.record(z.string(), linkSchema),
});

export class LinkWorker implements AsyncDisposable {
  readonly #cache: CacheClient;
  readonly #logger: LinkLogger;
  readonly #stateFile: StateFile<WorkerState> | undefined;
  readonly #running: RunningLink[] = [];
  readonly #connections: (TargetCluster | DatabasePositions)[] = [];
  #timer: NodeJS.Timeout | undefined;
  #saveError: string | undefined;
  #saveNotBefore = 0;
  #registeredClusterId = "";
  #registerError: string | undefined;

  private constructor(cache: CacheClient, state: string | undefined, logger: LinkLogger) {
    this.#cache = cache;
    this.#logger = logger;
    this.#stateFile = state === undefined ? undefined : new StateFile(state, stateSchema);
  }

  /**
   * Connects to the source cluster and starts all links. The targets need not be reachable.
   * @throws {CacheError} INVALID_ARGUMENT when an option is malformed or the state is unwritable
   * @throws {CacheError} NO_PRIMARY when no node of the source can be reached
   * @throws {CacheError} CONFLICT when the source's cluster version is not supported
   */
  static async start(options: LinkWorkerOptions, logger: LinkLogger): Promise<LinkWorker> {
    const settings = linkSettings(options);
    const { client, targets, state } = settings;
    const worker = new LinkWorker(await connect(client), state, logger);
    try {
      await requireSupportedCluster(worker.#cache, "the source");
      const saved = await worker.#restore();
      await worker.#register(targets.map(({ name }) => name));
      for (const target of targets) await worker.#add(target, settings, saved);
    } catch (error) {
      await worker.#disconnect();
      throw error;
    }
    worker.#timer = setInterval(() => void worker.#tick(), saveIntervalMs);
    return worker;
  }

  status(): readonly LinkStatus[] {
    return this.#running.map(({ link, counts }) => ({ name: link.name, ...link.state, ...counts }));
  }

  /** Saves the unconfirmed invalidations for the next process. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    for (const { stop } of this.#running) stop();
    await this.#save();
    await this.#disconnect();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Loads the state file and verifies that it is writable. */
  async #restore(): Promise<WorkerState> {
    const state = this.#stateFile?.read() ?? { clusterId: this.#cache.map.clusterId, links: {} };
    await this.#stateFile
      ?.write(() => state)
      .catch((cause: Error) => {
        const text = `cannot write the state file: ${cause.message}`;
        throw new CacheError("INVALID_ARGUMENT", text, { cause });
      });
    return state;
  }

  /**
   * Registers the links, so that callers can wait for their delivery even while no worker runs.
   * This happens once per cluster, so that an operator's removal is not undone.
   */
  async #register(names: readonly string[]): Promise<void> {
    const { clusterId } = this.#cache.map;
    if (clusterId === this.#registeredClusterId) return;
    this.#registeredClusterId = clusterId;
    try {
      const { admin } = this.#cache;
      const { links: known = [] } = await admin.cluster();
      const missing = names.filter((name) => !known.includes(name));
      if (missing.length > 0) await admin.addLinks(missing);
      const links = known.filter((name) => !names.includes(name)).join(",");
      if (links === "") return;
      const fields = { links, fix: "start their worker, or run: cachectl link remove NAME" };
      this.#logger.onWarning("the cluster has links that this worker does not serve", fields);
    } catch (error) {
      this.#registeredClusterId = "";
      throw error;
    }
  }

  async #add(
    settings: TargetSettings,
    { database, source }: LinkSettings,
    state: WorkerState,
  ): Promise<void> {
    const { name } = settings;
    const target = new TargetCluster(settings, this.#cache);
    this.#connections.push(target);
    const positions = await openDatabasePositions(settings, database);
    this.#connections.push(positions);
    const counts = { delivered: 0, gaps: 0 };
    const replaces = state.clusterId === this.#cache.map.clusterId ? "" : state.clusterId;
    const { read = {}, backlog = [] } = state.links[name] ?? {};
    const saved = { read: replaces === "" ? read : {}, backlog };
    const options = {
      name,
      saved,
      source: { replaces, ...source },
      replicas: positions.replicas,
      isSelf: name === selfLink,
    };
    const link = new Link(options, {
      ...this.#sourcePorts(name, counts),
      invalidate: (names, done) => {
        target.invalidate(names).then(
          (delivery) => {
            counts.delivered += Math.max(1, names.names.length);
            done(delivery);
          },
          (error: unknown) => done(asError(error)),
        );
      },
      heartbeat: (beat, done) => void target.heartbeat(beat).catch(asError).then(done),
      position: (done) => void positions.position().catch(asError).then(done),
      replayed: (replica, done) => void positions.replayed(replica).catch(asError).then(done),
      setTimer: (ms, work) => {
        const timer = setTimeout(work, ms);
        return () => clearTimeout(timer);
      },
    });
    const stop = runFeed(this.#cache, link);
    this.#running.push({ link, counts, stop, isStalled: false });
  }

  #sourcePorts(link: string, counts: RunningLink["counts"]): Pick<LinkPorts, "source" | "onGap"> {
    const { onWarning } = this.#logger;
    return {
      source: feedSourceOf(this.#cache, (node, error) => {
        onWarning("cannot subscribe to invalidations", { link, node, reason: String(error) });
      }),
      onGap: (namespaces) => {
        counts.gaps++;
        const fields = { link, namespaces: namespaces.join(",") };
        onWarning("invalidations were missed; invalidating these namespaces in the target", fields);
      },
    };
  }

  async #tick(): Promise<void> {
    this.#register(this.#running.map(({ link }) => link.name)).catch((error: unknown) => {
      const reason = String(error);
      if (reason !== this.#registerError)
        this.#logger.onWarning("cannot register the links", { reason });
      this.#registerError = reason;
    });
    for (const running of this.#running) {
      const { name: link, state } = running.link;
      const { error: reason } = state;
      if ((reason !== undefined) === running.isStalled) continue;
      running.isStalled = reason !== undefined;
      if (reason === undefined) this.#logger.onInfo("link resumed", { link });
      else this.#logger.onWarning("link stalled", { link, reason });
    }
    const startedAt = performance.now();
    if (startedAt < this.#saveNotBefore) return;
    this.#saveNotBefore = Number.POSITIVE_INFINITY;
    await this.#save();
    this.#saveNotBefore =
      startedAt + Math.min(savePauseMsMax, (performance.now() - startedAt) / savingShareMax);
  }

  async #save(): Promise<void> {
    try {
      await this.#stateFile?.write(() => {
        const links = this.#running.map(({ link }) => [link.name, link.saved()] as const);
        return { clusterId: this.#cache.map.clusterId, links: Object.fromEntries(links) };
      });
      this.#saveError = undefined;
    } catch (error) {
      const reason = String(error);
      if (reason !== this.#saveError)
        this.#logger.onWarning("cannot write the state file", { reason });
      this.#saveError = reason;
    }
  }

  async #disconnect(): Promise<void> {
    for (const { stop } of this.#running) stop();
    await Promise.allSettled(this.#connections.map((one) => one.close()));
    await this.#cache.close();
  }
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
