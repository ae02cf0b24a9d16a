// The importer's client for one database of a Redis server or Redis Cluster. It routes commands to
// the node that owns their key, follows redirections and opens connections on demand.

import { hostOf } from "../../model/failure-domains.js";
import { slotCount, slotOf } from "../../model/slot.js";
import {
  errorTextOf,
  type ParsedReply,
  ServerError,
  splitArrayReply,
} from "../../protocol/resp/reply-parser.js";
import { isUnfinishedCopy } from "../../redis/rdb/unfinished-copy.js";
import {
  bytesOf,
  type Command,
  type Connection,
  listOf,
  textOf,
  Unreachable,
  unwrapReply,
} from "./connection.js";
import { isClusterNode, isReplicaNode } from "./source-identity.js";

export type ProtocolVersion = 2 | 3;

/** Opens a connection that is ready for commands. @throws {Unreachable} @throws {ServerError} */
export type Dial = (address: string, version: ProtocolVersion) => Promise<Connection>;

export type RunOptions = {
  /** Whether the commands are one transaction. */
  readonly isAtomic?: boolean;
  /** Default: 2. */
  readonly version?: ProtocolVersion;
};

/** The authoritative server, and the one that is kept in sync with it. */
export type ServerPair = { readonly from: RedisServer; readonly to: RedisServer };

export type KeyPage = { readonly cursor: bigint; readonly keys: readonly Uint8Array[] };

/** Runs the request for the page at a cursor. It may retry or observe that request. */
export type PageFetcher = (cursor: bigint, fetch: () => Promise<KeyPage>) => Promise<KeyPage>;

/** For a Redis Cluster, the cursor also encodes the node. */
const nodesMax = 1024n;
const pageSize = 128;
const redirectionsMax = 5;
/** The error codes with which a server refuses writes because of its own state. */
const refusalCodes = /^(?:READONLY|OOM|MISCONF|NOREPLICAS) /;
/** Shorter than the wait before a health warning, so that a single refusal raises none. */
const refusalMs = 12_000;

export class RedisServer {
  readonly #address: string;
  readonly #dial: Dial;
  readonly #connections = new Map<string, Promise<Connection>>();
  /** The primary of each slot; undefined for a standalone server. */
  #owners: string[] | undefined;
  #isClosed = false;
  #refusal: { readonly error: string; readonly at: number } | undefined;
  /** The number of lost connections. Each may indicate a server restart. */
  disconnects = 0;
  /** Commands that the server does not support or allow. */
  readonly unsupported = new Set<string>();

  constructor(address: string, dial: Dial) {
    this.#address = address;
    this.#dial = dial;
  }

  /** Returns a client of the same server that runs `setUp` on each connection before using it. */
  withSetup(setUp: (connection: Connection, address: string) => Promise<void>): RedisServer {
    const server = new RedisServer(this.#address, async (address, version) => {
      const connection = await this.#dial(address, version);
      await setUp(connection, address).catch((error: unknown) => {
        connection.close();
        throw error;
      });
      return connection;
    });
    server.#owners = this.#owners?.slice();
    return server;
  }

  /**
   * Detects Redis Cluster and fetches its slot map.
   * @throws {Unreachable} @throws {ServerError} if it may be a cluster, but withholds that map
   */
  async discover(): Promise<void> {
    let failure: unknown;
    for (const address of new Set([this.#address, ...this.primaries])) {
      try {
        const connection = await this.#connection(address, 2);
        const reply = await connection.send(["CLUSTER", "SLOTS"]);
        const error = errorTextOf(reply);
        if (error === undefined) {
          this.#owners = parseSlotOwners(unwrapReply(reply), address);
          return;
        }
        // ⚑ denied-slots-are-not-standalone
        if (this.isCluster || (await isClusterNode(connection)) !== false)
          throw unlistedNodesError(error, address);
        return;
      } catch (error) {
        failure ??= error;
      }
    }
    throw failure;
  }

  /** Returns undefined if the node does not reveal its role. @throws {Unreachable} */
  async isReplica(address: string): Promise<boolean | undefined> {
    return isReplicaNode(await this.#connection(address, 2));
  }

  /** Set while the server refuses writes, such as after its demotion to a replica. */
  get refusal(): string | undefined {
    const { error, at = Number.NEGATIVE_INFINITY } = this.#refusal ?? {};
    return performance.now() - at < refusalMs ? `the server refuses writes: ${error}` : undefined;
  }

  get isCluster(): boolean {
    return this.#owners !== undefined;
  }

  /** A value that changes whenever a slot moves to another node. */
  get layout(): string {
    return (this.#owners ?? [])
      .flatMap((owner, slot, all) => (owner === all[slot - 1] ? [] : `${slot} ${owner}`))
      .join();
  }

  /** The primaries, in a stable order. */
  get primaries(): readonly string[] {
    return this.#owners === undefined ? [this.#address] : [...new Set(this.#owners)].sort();
  }

  /**
   * Runs commands on the keys of one slot. Returns a reply for each, as bytes. If the server
   * refuses a transaction, each reply is that error.
   * @throws {Unreachable}
   */
  async run(
    key: Uint8Array,
    commands: readonly Command[],
    { isAtomic = false, version = 2 }: RunOptions = {},
  ): Promise<readonly Uint8Array[]> {
    let address = this.ownerOf(key);
    let isAsking = false;
    for (let redirections = 0; ; redirections++) {
      const connection = await this.#connection(address, version);
      const replies: readonly Uint8Array[] =
        (await sendAll(connection, commands, { isAtomic, isAsking })) ?? [];
      const errors = replies.flatMap((reply) => errorTextOf(reply) ?? []);
      const error = errors.find((one) => refusalCodes.test(one));
      if (error !== undefined) this.#refusal = { error, at: performance.now() };
      const [, kind, to] =
        errors.map((one) => /^(MOVED|ASK) \d+ (\S+)$/.exec(one)).find(Boolean) ?? [];
      if (to === undefined || !this.isCluster || redirections === redirectionsMax) return replies;
      address = to.startsWith(":") ? `${hostOf(address)}${to}` : to;
      isAsking = kind === "ASK";
      if (!isAsking && this.#owners !== undefined) this.#owners[slotOf(key)] = address;
    }
  }

  /** The content of one command's reply. @throws {ServerError} @throws {Unreachable} */
  async call(key: Uint8Array, ...command: Command): Promise<ParsedReply> {
    const [reply = new Uint8Array()] = await this.run(key, [command]);
    return unwrapReply(reply);
  }

  /** The replies of all primaries. @throws {ServerError} @throws {Unreachable} */
  callAll(...command: Command): Promise<ParsedReply[]> {
    return Promise.all(this.primaries.map((address) => this.callAt(address, ...command)));
  }

  /** The reply of one node. @throws {ServerError} @throws {Unreachable} */
  async callAt(address: string, ...command: Command): Promise<ParsedReply> {
    return (await this.#connection(address, 2)).call(...command);
  }

  /** Returns the key count, which may include expired keys. */
  async count(): Promise<number> {
    return (await this.callAll("DBSIZE")).reduce<number>((sum, one) => sum + Number(one), 0);
  }

  /** Returns a page of keys. A scan starts and ends with cursor 0. */
  async scan(cursor: bigint, ...options: Command): Promise<KeyPage> {
    const { primaries } = this;
    const nodes = this.isCluster ? nodesMax : 1n;
    const node = cursor % nodes;
    const address = this.scannedNode(cursor);
    const reply = await this.callAt(address, "SCAN", `${cursor / nodes}`, ...options);
    const [nodeCursor, keys] = listOf(reply);
    const next = BigInt(textOf(nodeCursor)) * nodes;
    const nextCursor = next !== 0n ? next + node : (node + 1n) % BigInt(primaries.length);
    return { cursor: nextCursor, keys: listOf(keys).map(bytesOf) };
  }

  /** The node that a cursor of {@link scan} refers to. */
  scannedNode(cursor: bigint): string {
    return this.primaries[this.isCluster ? Number(cursor % nodesMax) : 0] ?? this.#address;
  }

  /** Scans all keys but the temporary ones of imports. */
  async *keyPages(
    fetchPage: PageFetcher = (_cursor, fetch) => fetch(),
  ): AsyncIterable<readonly Uint8Array[]> {
    let cursor = 0n;
    do {
      const page = await fetchPage(cursor, () => this.scan(cursor, "COUNT", pageSize));
      yield page.keys.filter((key) => !isUnfinishedCopy(key));
      cursor = page.cursor;
    } while (cursor !== 0n);
  }

  ownerOf(key: Uint8Array): string {
    return this.#owners?.[slotOf(key)] ?? this.#address;
  }

  /** Opens a dedicated connection, which the caller must close. */
  dial(address: string, version: ProtocolVersion): Promise<Connection> {
    return this.#dial(address, version);
  }

  close(): void {
    this.#isClosed = true;
    this.disconnect();
  }

  /** Closes the shared connections. The next command opens new ones. */
  disconnect(): void {
    for (const opening of this.#connections.values()) {
      opening.then((connection) => connection.close()).catch(() => undefined);
    }
  }

  #connection(address: string, version: ProtocolVersion): Promise<Connection> {
    const name = `${version} ${address}`;
    const existing = this.#connections.get(name);
    if (existing !== undefined) return existing;
    if (this.#isClosed) return Promise.reject(new Unreachable("the importer has stopped", false));
    const opening = this.#dial(address, version);
    const forget = (): void => void this.#connections.delete(name);
    this.#connections.set(name, opening);
    opening.then((connection) => {
      connection.onClose = () => {
        this.disconnects++;
        forget();
      };
      if (connection.isClosed) forget();
      if (this.#isClosed) connection.close();
    }, forget);
    return opening;
  }
}

/**
 * Sends commands together. Returns undefined if a watched key has changed. @throws {Unreachable}
 */
export async function sendAll(
  connection: Connection,
  commands: readonly Command[],
  { isAtomic, isAsking = false }: { readonly isAtomic: boolean; readonly isAsking?: boolean },
): Promise<readonly Uint8Array[] | undefined> {
  const sendOne = (command: Command): Promise<Uint8Array> => {
    if (isAsking) connection.send(["ASKING"]).catch(() => undefined);
    return connection.send(command);
  };
  const replies = await Promise.all(
    isAtomic
      ? [sendOne(["MULTI"]), ...[...commands, ["EXEC"]].map((one) => connection.send(one))]
      : commands.map(sendOne),
  );
  // Reconnect: after a failover, the same host name resolves to the new primary.
  const results = isAtomic ? splitArrayReply(replies.at(-1) ?? new Uint8Array()) : [];
  if (replies.some(isReadOnly) || results?.some(isReadOnly))
    connection.close("the server is a read-only replica");
  if (!isAtomic) return replies;
  const refusal = replies.find((reply) => errorTextOf(reply) !== undefined);
  if (refusal !== undefined) return commands.map(() => refusal);
  return results;
}

/** It begins with the server's own code, which tells whether a retry may succeed. */
function unlistedNodesError(error: string, address: string): ServerError {
  const problem = "the nodes of a Redis Cluster cannot be listed without CLUSTER SLOTS";
  return new ServerError(`${error} (${address}); ${problem}, so grant its user +cluster|slots`);
}

function isReadOnly(reply: Uint8Array): boolean {
  return errorTextOf(reply)?.startsWith("READONLY") === true;
}

function parseSlotOwners(ranges: ParsedReply, requested: string): string[] {
  const owners = new Array<string>(slotCount).fill(requested);
  for (const range of listOf(ranges)) {
    const [lo, hi, primary] = listOf(range);
    const [host, port] = listOf(primary);
    // If a node reports no host name, use the address at which it was queried.
    const name = textOf(host).replace(/^\?$/, "") || hostOf(requested);
    owners.fill(`${name}:${Number(port)}`, Number(lo), Number(hi) + 1);
  }
  return owners;
}
