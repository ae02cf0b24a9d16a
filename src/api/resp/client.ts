// Types for Redis commands that the client's own node runs: the connection state that they see, the
// services that they share, and their table format.

import type { Action } from "../../model/access.js";
import type { NodeId, Slot } from "../../model/ids.js";
import type { KeyHold } from "../../model/key-hold.js";
import type { ReadMode } from "../../model/namespace-config.js";
import type { ErrorReply, Reply } from "../../protocol/resp/reply.js";
import type { RespVersion } from "../../protocol/resp/reply-writer.js";
import {
  type CommandInfo,
  helpOf,
  type ItemCommand,
  isHelp,
} from "../../redis/commands/command.js";
import type { Watched } from "../../redis/steps.js";
import type { Args } from "../../redis/types/args.js";
import type { FastPath } from "../../service/fast-path.js";
import type { ReadYourWrites } from "../../service/read-your-writes.js";
import type { ConnectionQueue } from "../../service/request-context.js";
import type { ConnectedClients } from "../admission/connected-clients.js";
import type { Caller } from "../admission/guard.js";
import type { BlockingState } from "./blocking.js";
import type { ClusterView } from "./cluster-view.js";
import type { CommandDispatcher } from "./command-dispatch.js";
import type { CommandStats } from "./command-stats.js";
import type { Completion } from "./completion.js";
import type { Database, Databases } from "./databases.js";
import type { Keyspace } from "./keyspace.js";
import type { NodeInfo } from "./node-info.js";
import type { PubSub, Subscriber } from "./push/pubsub.js";
import type { Tracker, Tracking } from "./push/tracking.js";
import type { Readiness } from "./readiness.js";
import type { ScriptStore } from "./script-store.js";
import type { Settings } from "./settings.js";
import type { WrittenShards } from "./written-shards.js";

/** Commands queued for EXEC. `failed` means that one was rejected, so EXEC will abort. */
export type Transaction = {
  readonly queued: QueuedCommand[];
  /** The database that is selected after the queued commands. */
  selected: Database;
  failed: boolean;
  /** The size of the queued requests. */
  bytes: number;
};

/** A command of a transaction, with the database that is selected when it runs. */
export type QueuedCommand = Database & { readonly command: Command; readonly args: Args };

/** A watched key, with the namespace that was selected at the time. */
export type WatchedKey = Watched & {
  readonly namespace: string;
  /** The error if the WATCH failed, in which case the key is not protected. */
  readonly failure?: string;
};

/** The services shared by all clients of a node. */
export type Services = {
  readonly dispatcher: CommandDispatcher;
  readonly fastPath: FastPath;
  readonly completion: Completion;
  readonly databases: Databases;
  readonly keyspace: Keyspace;
  readonly pubsub: PubSub;
  readonly scripts: ScriptStore;
  readonly cluster: ClusterView;
  readonly readiness: Readiness;
  readonly info: NodeInfo;
  readonly settings: Settings;
  readonly stats: CommandStats;
  readonly tracking: Tracking;
  readonly commands: readonly Command[];
  /** The connected clients, by id. */
  readonly clients: ReadonlyMap<number, Client>;
  /** The clients of the other protocols. */
  readonly otherClients: ConnectedClients;
};

export type Client = Subscriber & {
  /** A peer to which the client has sent requests while the link was saturated. */
  saturatedPeer?: NodeId | undefined;
  readonly id: number;
  readonly kind: "cluster" | "proxy";
  /** The client's and the listener's addresses, as "host:port". */
  readonly address: string;
  readonly localAddress: string;
  /** Unix time in milliseconds. */
  readonly since: number;
  readonly services: Services;
  /** Whether the client is an importer; see {@link TunneledClient.isImporter}. */
  readonly isImporter: boolean;
  readonly copiesKeys: boolean;
  /** Whether its commands must take effect in order. */
  readonly isOrdered: boolean;
  readonly isSubscriber: boolean;
  name: string;
  readonly library: { name: string; version: string };
  version: RespVersion;
  /** The selected database and its namespace. */
  database: number;
  namespace: string;
  /** Undefined until the client authenticates. */
  caller: Caller | undefined;
  /** Whether this node's replicas may serve the client's reads. */
  readsReplicas: boolean;
  /** Whether CLIENT NO-TOUCH is on, so that its reads are not uses for eviction. */
  isNoTouch: boolean;
  /** The client's read mode. If undefined, the namespace's mode applies, which may use replicas. */
  readonly readMode: ReadMode | undefined;
  transaction: Transaction | undefined;
  /** Whether the client's transaction is executing. */
  isExecuting: boolean;
  /** Set while that transaction holds its keys. */
  hold: KeyHold | undefined;
  /** The queue of the steps that its current command starts; see script-pipeline.ts. */
  readonly queue: ConnectionQueue | undefined;
  watched: WatchedKey[];
  /** Client-side caching state; undefined if the client has not enabled tracking. */
  tracker: Tracker | undefined;
  /** The client's write positions, for read-your-writes on replicas. */
  readonly readYourWrites: ReadYourWrites;
  readonly written: WrittenShards;
  /** The client's blocked requests. */
  readonly waits: BlockingState;
  /** The CLIENT REPLY mode. Push messages are delivered regardless. */
  replyMode: "yes" | "no" | "not the next";
  /**
   * The slot map generation at connection time or at the client's last query; see {@link
   * ClusterView.generation}.
   */
  slotsGeneration: number;
  /** The last command, for CLIENT LIST. */
  lastCommand: string;
  requests: number;
  /** Records a completed write, for WAIT and read-your-writes. @param map the map's version */
  recordWrite(namespace: string, slot: Slot, shard: number, sequence: number, map: number): void;
  /** Authenticates the client. Returns the error, if any. */
  signIn(user: string | undefined, token: string): ErrorReply | undefined;
  /** Restores the permissions that the client had before authenticating. */
  signOut(): void;
  /**
   * Why the client may not perform an action on a namespace or, if none is given, on the cluster.
   */
  denial(action: Action, namespace?: string): ErrorReply | undefined;
  /** Whether the action is allowed. Cheaper than {@link denial} when denials are common. */
  may(action: Action, namespace?: string): boolean;
  /** Called with a result's size as soon as it arrives, even before it can be sent. */
  received(bytes: number): void;
  /** Closes the connection once all replies have been sent. */
  end(): void;
  /** Sends a push message. An invalidation may be sent twice. */
  push(message: Reply, kind?: "invalidation"): void;
  /** Delays all further output, and all commands except subscriptions, until a promise resolves. */
  holdOutput(until: Promise<unknown>): void;
};

export type Confirmations = {
  readonly replies: readonly Reply[];
  /** Resolves when they may be sent. */
  readonly ready?: Promise<unknown> | undefined;
};

/** A command that the client's node runs itself. */
export type ClientCommand = CommandInfo & {
  readonly serve: (client: Client, args: Args) => Reply | undefined | Promise<Reply>;
  /** For commands that reply with push messages: the messages in parts, which `serve` sends. */
  readonly pushes?: ((client: Client, args: Args) => Iterable<Confirmations>) | undefined;
  /** Whether the command is allowed while a RESP2 client is subscribed. */
  readonly allowsSubscribers?: boolean | undefined;
  /** Whether later requests may start while this command's reply is pending. */
  readonly isPipelined?: boolean | undefined;
  /** Whether it is pipelined like a data command, and so waits only for those on its key's slot. */
  readonly isOrderedBySlot?: boolean | undefined;
  /** Whether the command runs immediately, even inside a transaction. */
  readonly isImmediate?: boolean | undefined;
};

export type Command = ItemCommand | ClientCommand;

export function isClientCommand(command: Command): command is ClientCommand {
  return "serve" in command;
}

type Row = Pick<ClientCommand, "serve"> & Partial<ClientCommand>;

/** The commands of one family, by name. */
export function clientCommands(
  group: CommandInfo["group"],
  rows: Readonly<Record<string, readonly [arity: number, summary: string, row: Row]>>,
): ClientCommand[] {
  return Object.entries(rows).map(([name, [arity, summary, row]]) => {
    const { keys, writes, parts, precheck, pushes, allowsSubscribers, isPipelined, isImmediate } =
      row;
    const help = parts && helpOf(name, parts);
    const serve: ClientCommand["serve"] =
      help === undefined
        ? row.serve
        : (client, args) => (isHelp(args) ? help : row.serve(client, args));
    // Every command has every field, so that V8 sees one object layout.
    return {
      name,
      arity,
      group: row.group ?? group,
      summary,
      keys,
      writes,
      parts,
      precheck,
      operation: row.operation,
      serve,
      pushes,
      allowsSubscribers,
      isPipelined,
      isOrderedBySlot: row.isOrderedBySlot,
      isImmediate,
    };
  });
}

/**
 * The bytes that a client retains on the node: names, channels, watched keys and queued commands.
 */
export function retainedBytes(client: Client): number {
  const { name, library, transaction, watched } = client;
  const names = name.length + library.name.length + library.version.length;
  const keys = watched.reduce((sum, { key }) => sum + key.length, 0);
  return names + (transaction?.bytes ?? 0) + keys + client.subscribedBytes;
}

export const noAuthError = "NOAUTH Authentication required.";
