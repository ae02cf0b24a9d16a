// Redis keyspace notifications: publishes the events selected by a namespace's `keyspace_events` to
// subscribers on all nodes. As in Redis, an event without a subscriber is lost.

import { concatBytes } from "../../../base/bytes.js";
import type { RemovalCause, RemovalListener } from "../../../model/shard-store.js";
import { isEventEnabled, type KeyEvent } from "../../../redis/key-events.js";
import { bytesOf, textOf } from "../../../redis/types/args.js";
import type { SingleSlotNamespaces } from "../../../service/single-slot-namespaces.js";
import type { Databases } from "../databases.js";
import type { PubSubMessage } from "../peers.js";
import type { ExpiryReports } from "./expiry-reports.js";
import type { PubSub } from "./pubsub.js";

export type NotificationsOptions = {
  readonly databases: Pick<Databases, "configOf" | "numberOf">;
  readonly slots: Pick<SingleSlotNamespaces, "clientKey">;
  readonly pubsub: Pick<PubSub, "remote" | "send">;
  readonly expiries: ExpiryReports;
};

const eventOfCause: Readonly<Record<RemovalCause, Omit<KeyEvent, "key">>> = {
  deleted: { letter: "g", name: "del" },
  expired: { letter: "x", name: "expired" },
  evicted: { letter: "e", name: "evicted" },
};

/** The maximum messages per batch, and the maximum bytes queued. */
const batchMax = 1024;
const waitingBytesMax = 16 * 1024 * 1024;
/** The approximate memory overhead of a queued message. */
const messageBytes = 256;

export class Notifications implements RemovalListener {
  readonly #options: NotificationsOptions;
  readonly #waiting: PubSubMessage[] = [];
  #bytes = 0;
  /** Messages dropped because the queue was full. */
  dropped = 0;

  constructor(options: NotificationsOptions) {
    this.#options = options;
  }

  isSubscribed(namespace: string): boolean {
    return this.#options.expiries.isWanted || this.#hasSubscribers(namespace);
  }

  #hasSubscribers(namespace: string): boolean {
    const { databases, pubsub } = this.#options;
    const isEnabled = databases.configOf(namespace).keyspaceEvents !== "none";
    return isEnabled && pubsub.remote.hasEventSubscribers();
  }

  onRemoved(namespace: string, stored: Uint8Array, cause: RemovalCause): void {
    const key = this.#options.slots.clientKey(namespace, stored).slice();
    if (cause === "expired" && this.#options.databases.numberOf(namespace) !== undefined) {
      this.#options.expiries.add({ namespace, key });
    }
    if (this.#hasSubscribers(namespace)) this.announce(namespace, { key, ...eventOfCause[cause] });
  }

  /**
   * Publishes an event after this turn, so that no subscriber is served in the middle of a change.
   */
  announce(namespace: string, { letter, name, key }: KeyEvent): void {
    const { databases } = this.#options;
    const { keyspaceEvents: flags, import: phase } = databases.configOf(namespace);
    // These changes only copy keys. The importer forwards the source server's events instead.
    if (phase === "following") return;
    const database = databases.numberOf(namespace);
    if (database === undefined || !isEventEnabled(flags, letter)) return;
    const add = (channel: Uint8Array, message: Uint8Array): void =>
      this.#add({ namespace, channel, message, isSharded: false });
    if (flags.includes("K")) {
      add(concatBytes([bytesOf(`__keyspace@${database}__:`), key]), bytesOf(name));
    }
    if (flags.includes("E")) add(bytesOf(`__keyevent@${database}__:${name}`), key);
  }

  #add(published: PubSubMessage): void {
    if (this.#bytes > waitingBytesMax) {
      this.dropped++;
      return;
    }
    this.#bytes += sizeOf(published);
    if (this.#waiting.push(published) === 1) setImmediate(() => this.#publish());
  }

  #publish(): void {
    const batch = this.#waiting.splice(0, batchMax);
    for (const one of batch) this.#bytes -= sizeOf(one);
    if (this.#waiting.length > 0) setImmediate(() => this.#publish());
    this.#options.pubsub.send(batch);
  }
}

function sizeOf({ channel, message }: PubSubMessage): number {
  return channel.length + message.length + messageBytes;
}

/** Returns a keyspace notification's key, or undefined for other messages. */
export function notificationKey({ channel, message }: PubSubMessage): Uint8Array | undefined {
  const [prefix, kind] = /^__key(space|event)@\d+__:/.exec(textOf(channel.subarray(0, 32))) ?? [];
  return kind === "event"
    ? message
    : kind === "space"
      ? channel.subarray(prefix?.length)
      : undefined;
}
