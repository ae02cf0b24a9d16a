// Connects the memory management of a process to its replicas and its peers (PROTOCOL §C2).

import type { Instant } from "../../base/time.js";
import type { ControlState } from "../../control/state/control-state.js";
import type { NodeId, ShardId } from "../../model/ids.js";
import type { Member } from "../../model/shard-map.js";
import type { CacheEngine } from "../../model/shard-store.js";
import type { PeerTransport } from "../../ports/peer-transport.js";
import type { ShardDriver } from "../shard/shard-driver.js";
import { type MemoryMessage, memoryMessage, memoryMessagesSince } from "./messages.js";
import { ReadSharing } from "./read-sharing.js";

export type MemoryDriverOptions = {
  readonly self: Member;
  readonly engine: CacheEngine;
  readonly transport: Pick<PeerTransport, "send">;
};

export class MemoryDriver {
  readonly #options: MemoryDriverOptions;
  readonly #drivers: ReadonlyMap<ShardId, ShardDriver>;
  readonly #reads: ReadSharing;

  constructor(options: MemoryDriverOptions, drivers: ReadonlyMap<ShardId, ShardDriver>) {
    this.#options = options;
    this.#drivers = drivers;
    this.#reads = new ReadSharing({
      self: options.self.node,
      engine: options.engine,
      recordOf: (shard) => drivers.get(shard)?.record,
      send: (to, message) => this.#send(to, message),
    });
  }

  tick(now: Instant, { clusterVersion }: ControlState): void {
    if (clusterVersion >= memoryMessagesSince) this.#reads.tick(now);
  }

  /** Handles a "memory" message. @throws {DecodeError} when it is malformed */
  receive(_from: NodeId, payload: Uint8Array, _now: Instant): void {
    const { shards } = memoryMessage.decode(payload);
    for (const { shard, hashes } of shards) this.#drivers.get(shard)?.store.noteReads(hashes);
  }

  #send(to: NodeId, message: MemoryMessage): void {
    const payload = memoryMessage.encode(message);
    this.#options.transport.send(to, "control", { kind: "memory", payload });
  }
}
