// The per-connection state of a Redis client. client.ts documents the fields.

import type { Slot } from "../../model/ids.js";
import type { RespVersion } from "../../protocol/resp/reply-writer.js";
import { ReadYourWrites } from "../../service/read-your-writes.js";
import type { ConnectionQueue } from "../../service/request-context.js";
import type { Client, Transaction, WatchedKey } from "./client.js";
import { type Followed, noSubscriptions } from "./push/pubsub.js";
import type { Tracker } from "./push/tracking.js";
import { WrittenShards } from "./written-shards.js";

export class ClientState {
  readonly library = { name: "", version: "" };
  name = "";
  version: RespVersion = 2;
  readsReplicas = false;
  isNoTouch = false;
  transaction: Transaction | undefined;
  isExecuting = false;
  hold: Client["hold"] = undefined;
  queue: ConnectionQueue | undefined;
  watched: WatchedKey[] = [];
  tracker: Tracker | undefined;
  readonly readYourWrites = new ReadYourWrites();
  readonly written = new WrittenShards();
  lastCommand = "";
  requests = 0;
  replyMode: Client["replyMode"] = "yes";
  subscribedBytes = 0;
  #subscribed: Followed | undefined;

  recordWrite(namespace: string, slot: Slot, shard: number, sequence: number, map: number): void {
    this.readYourWrites.note(slot, sequence);
    this.written.record(namespace, shard, sequence, map);
  }

  get subscribed(): Followed {
    this.#subscribed ??= noSubscriptions();
    return this.#subscribed;
  }

  /** Whether the client is subscribed to any channel. */
  get isSubscriber(): boolean {
    if (this.#subscribed === undefined) return false;
    const { channel, pattern, shard } = this.#subscribed;
    return channel.size + pattern.size + shard.size > 0;
  }
}
