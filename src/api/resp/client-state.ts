// The per-connection state of a Redis client. client.ts documents the fields.

import type { Slot } from "../../model/ids.js";
import type { RespVersion } from "../../resp/reply-writer.js";
import { ReadYourWrites } from "../../service/read-your-writes.js";
import type { RequestQueue } from "../../service/request-context.js";
import type { Client, Transaction, WatchedKey } from "./client.js";
import { type Followed, nothingFollowed } from "./push/pubsub.js";
import type { Tracker } from "./push/tracking.js";
import { WrittenShards } from "./written-shards.js";

export class ClientState {
  readonly library = { name: "", version: "" };
  name = "";
  version: RespVersion = 2;
  readsReplicas = false;
  transaction: Transaction | undefined;
  isExecuting = false;
  queue: RequestQueue | undefined;
  watched: WatchedKey[] = [];
  tracker: Tracker | undefined;
  readonly readYourWrites = new ReadYourWrites();
  readonly written = new WrittenShards();
  lastCommand = "";
  wantsReplies: Client["wantsReplies"] = "yes";
  followedBytes = 0;
  #followed: Followed | undefined;

  noteWrite(namespace: string, slot: Slot, shard: number, sequence: number, map: number): void {
    this.readYourWrites.note(slot, sequence);
    this.written.note(namespace, shard, sequence, map);
  }

  get followed(): Followed {
    this.#followed ??= nothingFollowed();
    return this.#followed;
  }

  /** Whether the client is subscribed to any channel. */
  get isSubscriber(): boolean {
    if (this.#followed === undefined) return false;
    const { channel, pattern, shard } = this.#followed;
    return channel.size + pattern.size + shard.size > 0;
  }
}
