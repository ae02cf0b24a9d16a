// One logical replication connection for change data capture (CDC), from opening its slot until it
// ends.

import type { Duplex } from "node:stream";
import type { Client, ClientConfig } from "pg";
import type { LogicalReplicationService, Pgoutput } from "pg-logical-replication";
import { ChangeFeed } from "../../../core/changes/change-feed.js";
import { type LogPosition, parseLsn } from "../../../core/changes/log-position.js";
import type { Catalogue } from "../../../core/changes/schema-snapshot.js";
import type { Targets } from "../../../core/changes/targets.js";
import type { CacheClient } from "../../../sdk/cache-client.js";
import { connectionConfig, type Database } from "../../postgres/database.js";
import { loadPg, loadReplication, type Replication } from "../../postgres/packages.js";
import { probeEveryMs, probePrimary } from "../../postgres/primary-probe.js";
import type { ServerRole } from "../../postgres/server-role.js";
import { inspectSession, sessionSettingsSql } from "../../postgres/session-settings.js";
import { readCatalogue } from "../catalogue.js";
import type { OriginSettings } from "../origin-options.js";
import { preserveBom } from "./exact-text.js";
import { FeedDriver } from "./feed-driver.js";
import { type LoggedTables, loggedTables, notifyFeed, skippedRows } from "./log-messages.js";
import { QueryInvalidator } from "./query-invalidator.js";
import { replayPositionOf } from "./replicas.js";
import { type OpenSlot, openSlot, slotError, sweepSlots } from "./slot.js";
import { handOverSlot } from "./slot-handover.js";
import { statusMessages } from "./standby-status.js";
import { type Gap, SlotRenamed, TableWatcher } from "./table-watcher.js";

export type LogStreamDeps = {
  readonly settings: OriginSettings;
  /** The URL of the primary database. */
  readonly url: string;
  readonly database: Database;
  readonly role: ServerRole;
  readonly replicas: readonly Database[];
  /** The cache cluster's id. */
  readonly cacheId: string;
  readonly client: CacheClient;
  /** The WAL position that this worker reached on earlier connections. */
  readonly resumePosition: LogPosition;
  readonly invalidate: (targets: Targets, signal: AbortSignal) => Promise<void>;
  /** Counts tags that were invalidated without `invalidate`. */
  readonly onInvalidated: (tags: number) => void;
  /** Counts the cached items of a namespace. */
  readonly countItems: (namespace: string) => Promise<number>;
  /** Invalidates items that may be stale because changes were missed. */
  readonly clear: (suspect: Targets, signal: AbortSignal) => Promise<void>;
  readonly signal: AbortSignal;
  /**
   * Called repeatedly while all earlier changes are invalidated and new ones are streaming. `gap`
   * describes changes that the stream omits.
   */
  readonly onFollowing: (feed: ChangeFeed, gap: Gap | undefined) => void;
  /** Called once a slot exists. All later commits will be invalidated, though possibly late. */
  readonly onSlot: () => void;
  /** Whether to preserve the WAL position for the next worker. Called at shutdown. */
  readonly keepsPosition: () => boolean;
  /** Reports why a task is blocked. An undefined reason clears the report. */
  readonly onWaiting: (subject: string, reason: string | undefined) => void;
  /** Receives changed rows in mapped tables. */
  readonly onChanges: (rows: number) => void;
};

/** A method that the types of `pg` lack. */
type CopyConnection = { readonly sendCopyFromChunk: (bytes: Buffer) => void };

/** A placeholder, because the library requires a result for every message. */
const placeholder: Pgoutput.Message = { tag: "origin", originLsn: null, originName: "" };
/**
 * The idle timeout after which the database closes the connection, so that another worker can take
 * over a dead host's slot.
 */
const senderTimeoutMs = 6000;
/** The timeout for a graceful close. */
const closeMs = 1000;
/** How often to look for unused slots. */
const sweepMs = 10 * 60_000;

/**
 * Streams the WAL until the signal is aborted.
 * @throws {SlotInUse} when another worker holds the slot
 * @throws any connection error
 */
export async function followLog(deps: LogStreamDeps): Promise<void> {
  const library = await loadReplication();
  const config = connectionConfig(deps.url) as ClientConfig;
  const acknowledge = { auto: false, timeoutSeconds: 0 };
  using queries = await QueryInvalidator.open(deps);
  for (let previous: LogStream | undefined; ; ) {
    const service = new library.LogicalReplicationService(config, { acknowledge });
    const stream: LogStream = new LogStream({ ...deps, queries }, service, previous);
    try {
      await stream.run(library);
      return;
    } catch (error) {
      if (!(error instanceof SlotRenamed)) throw error;
      previous = stream;
    }
  }
}

class LogStream {
  readonly #deps: LogStreamDeps & { readonly queries: QueryInvalidator | undefined };
  readonly #service: LogicalReplicationService;
  /** The previous stream, whose slot has been renamed. */
  readonly #previous: LogStream | undefined;
  #tables: LoggedTables = new Map();
  #slot: OpenSlot | undefined;
  #watcher: TableWatcher | undefined;
  #feed: ChangeFeed | undefined;
  #driver: FeedDriver | undefined;
  #client: Client | undefined;
  #socket: Duplex | undefined;
  /** The end of the log, as the database last reported. */
  #received: LogPosition = 0n;
  #sweepTimer: NodeJS.Timeout | undefined;
  #unusedSlots: ReadonlySet<string> = new Set();
  /** Called with the driver's promise once it has started. */
  #onStarted = (_working: Promise<void>): void => undefined;
  /** Called when another server has become the primary. */
  #onMoved = (): void => undefined;

  constructor(
    deps: LogStreamDeps & { readonly queries: QueryInvalidator | undefined },
    service: LogicalReplicationService,
    previous: LogStream | undefined,
  ) {
    this.#deps = deps;
    this.#service = service;
    this.#previous = previous;
    service.on("error", (error) => this.#driver?.fail(error));
    service.on("heartbeat", (end, _time, wantsResponse) => {
      this.#received = parseLsn(end);
      this.#feed?.advanceTo(this.#received);
      if (wantsResponse) this.#sendStatus(undefined, false);
      this.#driver?.schedule();
    });
  }

  /** The last log position received. */
  get lastPosition(): LogPosition | undefined {
    return this.#feed?.readPosition;
  }

  get slotName(): string | undefined {
    return this.#slot?.name;
  }

  /** The schema snapshot used to decode the log. */
  get catalogue(): Catalogue | undefined {
    return this.#watcher?.catalogue;
  }

  /** The slot's new name. */
  get nextSlot(): string | undefined {
    return this.catalogue && this.#slot?.nameFor(this.catalogue.text);
  }

  async run({ PgoutputPlugin }: Replication): Promise<void> {
    const { settings, signal, url, role } = this.#deps;
    const read = (bytes: Buffer, decode: () => Pgoutput.Message) => this.#read(bytes, decode);
    const finished = new AbortController();
    const open = (client: Client) => this.#open(client, finished.signal);
    /** Handles each message synchronously, to preserve its order relative to position updates. */
    class Follower extends PgoutputPlugin {
      override parse(bytes: Buffer): Pgoutput.Message {
        return read(bytes, () => super.parse(bytes));
      }
      override async start(client: Client): Promise<unknown> {
        const slot = client.escapeIdentifier(await open(client));
        // PostgreSQL 13 supports no other options.
        const options = `proto_version '1', publication_names '${settings.publication}'`;
        return client.query(`START_REPLICATION SLOT ${slot} LOGICAL 0/0 (${options})`);
      }
    }
    const follower = new Follower({ protoVersion: 1, publicationNames: [settings.publication] });
    preserveBom(follower);
    // A failure to connect, as at the connection limit, is no reason to end a working stream.
    const probe = () => void probePrimary(url, role).catch(() => undefined);
    const probeTimer = setInterval(probe, probeEveryMs);
    try {
      await new Promise<void>((resolve, reject) => {
        this.#onStarted = (working) => void working.then(resolve, reject);
        const stop = (): void => (this.#driver === undefined ? resolve() : this.#driver.stop());
        signal.addEventListener("abort", stop, { signal: finished.signal });
        this.#onMoved = () => reject(new Error("the database's address leads to a new primary"));
        const onClosed = (): void =>
          reject(new Error("the database closed the replication stream"));
        this.#service.subscribe(follower, "").then(onClosed, reject);
      });
    } catch (error) {
      throw slotError(error);
    } finally {
      clearInterval(probeTimer);
      finished.abort();
      await this.#close();
    }
  }

  /** Opens the slot, prepares for streaming and returns the slot's name. */
  async #open(client: Client, finished: AbortSignal): Promise<string> {
    const { database, settings, replicas, signal, invalidate, countItems, queries } = this.#deps;
    const { stream } = client.connection;
    this.#socket = stream;
    this.#client = client;
    // This fails if a pooler has put a shared session in place of the replication connection.
    await client.query("IDENTIFY_SYSTEM");
    this.#deps.role.admitStream(await inspectSession(client), this.#onMoved, finished);
    await client.query(sessionSettingsSql(`wal_sender_timeout = ${senderTimeoutMs}`));
    const resumePosition = this.#previous?.lastPosition ?? this.#deps.resumePosition;
    const onWaiting = (reason: string) => this.#deps.onWaiting("transactions", reason);
    const renamed = this.#previous?.nextSlot;
    const slot = await openSlot({ ...this.#deps, client, resumePosition, renamed, onWaiting });
    this.#deps.onSlot();
    const catalogue = await readCatalogue(database, settings);
    this.#useSchema(catalogue);
    signal.throwIfAborted();
    const hasSuccessors = slot.nameFor(catalogue.text) !== undefined;
    const feed = new ChangeFeed({ from: slot.from, replicas: replicas.length, hasSuccessors });
    this.#feed = feed;
    queries?.board.setFeed(feed);
    this.#slot = slot;
    const driver = new FeedDriver(feed, {
      snapshot: () => database.snapshot(),
      replicas: replicas.length,
      replayed: (replica) => this.#replayedBy(replica),
      invalidate:
        queries === undefined ? invalidate : (batch, end) => queries.send(batch, feed.barrier, end),
      countItems,
      confirm: (position) => this.#confirm(position),
      ping: () => this.#sendStatus(undefined, true),
      isServed: () => database.isServing(slot.name, client),
      onAdvance: () => queries?.onAdvance(feed),
      pause: (isPaused) => void (isPaused ? stream.pause() : stream.resume()),
    });
    this.#driver = driver;
    this.#onStarted(driver.run());
    this.#service.once("start", () => void this.#watch(slot, catalogue, feed, driver));
    return slot.name;
  }

  /** Watches the tables for as long as the stream continues. */
  async #watch(
    slot: OpenSlot,
    catalogue: Catalogue,
    feed: ChangeFeed,
    driver: FeedDriver,
  ): Promise<void> {
    const { database, settings, replicas, clear, onFollowing, onWaiting } = this.#deps;
    const { signal } = driver;
    const previous = this.#previous?.slotName;
    // The previous slot is superseded, and would retain WAL needlessly.
    if (previous !== undefined) await database.dropSlot(previous).catch(() => undefined);
    this.#sweepTimer = setInterval(() => void this.#sweep(slot.name), sweepMs).unref();
    this.#watcher = new TableWatcher({
      ...{ database, settings, slot, catalogue, signal },
      previous: this.#previous?.catalogue,
      useSchema: (current) => this.#useSchema(current),
      isReplayed: async (position) => {
        const positions = await Promise.all(replicas.map((_one, at) => this.#replayedBy(at)));
        return positions.every((one) => one !== undefined && one >= position);
      },
      clear: (suspect) => {
        const send = (targets: typeof suspect): Promise<void> => clear(targets, signal);
        return this.#deps.queries?.clear(suspect, send) ?? send(suspect);
      },
      queryTagsOf: (table) => this.#deps.queries?.board.tagsOf(table) ?? [],
      onFollowing: (gap) => onFollowing(feed, gap),
      onSettled: (current) => void this.#deps.queries?.board.refresh(current),
      onWaiting: (reason) => onWaiting("transactions", reason),
    });
    await this.#watcher.run().catch((error: unknown) => driver.fail(error));
  }

  /** Decodes the log with a new schema snapshot from now on. */
  #useSchema(catalogue: Catalogue): void {
    const { settings, queries } = this.#deps;
    queries?.board.setSchema(catalogue);
    this.#tables = loggedTables(settings.tables, catalogue.tables, queries?.board.queriedRowsOf);
  }

  #replayedBy(at: number): Promise<LogPosition | undefined> {
    const [replica] = this.#deps.replicas.slice(at, at + 1);
    if (replica === undefined) return Promise.resolve(undefined);
    return replayPositionOf(replica, (reason) => this.#deps.onWaiting(`replica ${at}`, reason));
  }

  #read(bytes: Buffer, decode: () => Pgoutput.Message): Pgoutput.Message {
    const feed = this.#feed;
    try {
      const rows = feed && skippedRows(feed, this.#tables, bytes);
      if (rows !== undefined) {
        this.#deps.onChanges(rows);
        this.#driver?.schedule();
        return placeholder;
      }
      const message = decode();
      if (feed !== undefined) this.#deps.onChanges(notifyFeed(feed, this.#tables, message));
      this.#driver?.schedule();
      return message;
    } catch (error) {
      this.#driver?.fail(error);
      return placeholder;
    }
  }

  /** Confirms that the WAL has been processed up to the position. */
  #confirm(position: LogPosition): void {
    if (position > 0n && this.#watcher?.mayDiscardWal) this.#sendStatus(position, false);
  }

  #sendStatus(confirmed: LogPosition | undefined, wantsResponse: boolean): void {
    if (this.#service.isStop()) return;
    const connection = this.#client?.connection as unknown as CopyConnection | undefined;
    const status = { received: this.#received, confirmed, wantsResponse };
    for (const message of statusMessages(status)) connection?.sendCopyFromChunk(message);
  }

  async #sweep(current: string): Promise<void> {
    const unused = await sweepSlots(this.#deps, current, this.#unusedSlots).catch(() => undefined);
    if (unused !== undefined) this.#unusedSlots = unused;
  }

  /** Copies a temporary slot, so that the next worker can resume from it. */
  async #handOverPosition(): Promise<void> {
    const [slot, feed, watcher] = [this.#slot, this.#feed, this.#watcher];
    if (slot === undefined || feed === undefined || !watcher?.mayHandOver) return;
    const { text } = watcher.catalogue;
    const isPersistent = !slot.isTemporary || slot.nameFor(text) !== undefined;
    // The next worker could not tell if this one had confirmed WAL without waiting for the
    // replicas.
    if (isPersistent || feed.confirmed < feed.discardable) return;
    const renaming = { name: slot.name, as: slot.handoverName(text) };
    await handOverSlot(await loadPg(), this.#deps.url, renaming);
  }

  async #close(): Promise<void> {
    clearInterval(this.#sweepTimer);
    this.#driver?.stop();
    if (this.#deps.signal.aborted && this.#deps.keepsPosition()) await this.#handOverPosition();
    this.#socket?.resume();
    const timeout = setTimeout(() => this.#socket?.destroy(), closeMs);
    await this.#service.stop().catch(() => undefined);
    clearTimeout(timeout);
  }
}
