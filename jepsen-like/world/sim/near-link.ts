// Streams of invalidations between simulated clients and nodes: the node's own handler at one end,
// the SDK's near cache at the other, and a connection that can be delayed, stall or break.

import { EventEmitter } from "node:events";
import { openGuard } from "../../../src/api/admission/guard.js";
import { guardHandlers } from "../../../src/api/grpc/guarded.js";
import {
  invalidationServiceWithFrames,
  SubscribeStreams,
} from "../../../src/api/grpc/subscribe-streams.js";
import type { Random } from "../../../src/base/random.js";
import { cache } from "../../../src/gen/messages.js";
import { type NodeId, nodeId } from "../../../src/model/ids.js";
import type { NearConnect } from "../../../src/protocol/near/invalidation-follower.js";
import type { EventCounts } from "./facts.js";
import type { Scheduler } from "./scheduler.js";
import type { SimListener } from "./sim-listener.js";
import type { RunningNode, SimNode } from "./sim-node.js";

export type NearLinkOptions = {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly listener: SimListener;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly facts: EventCounts;
  /** Whether the client receives nothing from a node for now. Its own messages arrive. */
  readonly isBlocked: (node: NodeId) => boolean;
  /** Observes the frames of both directions. */
  readonly onFrame?: (frame: Uint8Array) => void;
};

/** The streams of one process; created once, as in a server. */
const streams = new WeakMap<RunningNode, SubscribeStreams>();

function streamsOf(node: RunningNode): SubscribeStreams {
  let existing = streams.get(node);
  if (existing === undefined) {
    const { logger } = node.driver.options.ports;
    const context = { clock: node.clock, errors: node.driver.errors, logger, guard: openGuard };
    existing = new SubscribeStreams(context, node.invalidation.subscriptions);
    streams.set(node, existing);
  }
  return existing;
}

/** How often a stopped connection is checked, and after how long it may break. */
const pollMs = 20;
const breakMsMin = 200;
const breakMsMax = 4000;
/** The least time between two messages. */
const backlogMs = 0.3;
/** The number of messages in flight at which the server sees backpressure. */
const bufferedMax = 4;

/** Connects a client to nodes by their simulated addresses. */
export function nearLink(options: NearLinkOptions): NearConnect {
  const { scheduler, random, listener, nodes, facts } = options;
  return (address, { message, ended }) => {
    const id = nodeId(address.split(":")[0] ?? "");
    const node = nodes.get(id)?.running;
    let isClosed = node === undefined;
    const end = (): void => {
      if (isClosed) return;
      isClosed = true;
      node?.process.run("client", () => call.emit("cancelled"));
      ended();
    };
    if (node === undefined) scheduler.after(random.float() * pollMs, ended);
    const isCut = (): boolean => listener.isCut(id);
    const stallMs = breakMsMin + random.float() * (breakMsMax - breakMsMin);
    const isAlive = (): boolean => !isClosed && node?.process.alive === true;
    const link = { scheduler, random, isCut, isAlive, end, stallMs };
    const up = new Channel(link, (frame) => {
      options.onFrame?.(frame);
      node?.process.run("client", () => call.emit("data", Buffer.from(frame)));
    });
    const isHeld = (): boolean => isCut() || options.isBlocked(id);
    const down = new Channel({ ...link, isCut: isHeld }, (frame) => {
      options.onFrame?.(frame);
      const response = cache.v1.SubscribeResponse.decode(frame);
      for (const { events, gap } of response.shards) {
        facts.nearEvents += events.length;
        if (gap) facts.nearGaps++;
      }
      message(response);
      if (down.length === 0) node?.process.run("client", () => call.emit("drain"));
    });
    const call = Object.assign(new EventEmitter(), {
      write: (frame: Uint8Array): boolean => {
        down.send(frame);
        return down.length < bufferedMax;
      },
      end: () => undefined,
      getPath: () => "Subscribe",
    });
    if (node !== undefined) {
      const { accept } = streamsOf(node);
      const handlers = guardHandlers(openGuard, invalidationServiceWithFrames, {
        subscribe: accept,
      });
      const subscribe = handlers["subscribe"] as unknown as (call: unknown) => void;
      node.process.run("client", () => subscribe(call));
    }
    return {
      send: (request) => up.send(cache.v1.SubscribeRequest.encode(request).finish()),
      close: end,
    };
  };
}

type LinkOptions = {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly isCut: () => boolean;
  readonly isAlive: () => boolean;
  readonly end: () => void;
  /** How long the connection may stall before it breaks. */
  readonly stallMs: number;
};

/** One direction of a connection: ordered, delayed, and held back while the link is cut. */
class Channel {
  readonly #link: LinkOptions;
  readonly #deliver: (frame: Uint8Array) => void;
  readonly #queue: { readonly frame: Uint8Array; at: number }[] = [];
  #isWaiting = false;
  #stalledSince: number | undefined;

  constructor(link: LinkOptions, deliver: (frame: Uint8Array) => void) {
    this.#link = link;
    this.#deliver = deliver;
  }

  get length(): number {
    return this.#queue.length;
  }

  send(frame: Uint8Array): void {
    const { scheduler, random } = this.#link;
    const delay = random.chance(0.05) ? random.float() * 100 : 0.05 + random.float() * 0.5;
    this.#queue.push({ frame, at: scheduler.now + delay });
    this.#schedule();
  }

  #schedule(): void {
    const next = this.#queue[0];
    if (next === undefined || this.#isWaiting) return;
    this.#isWaiting = true;
    const { scheduler, isCut } = this.#link;
    const at = isCut() ? scheduler.now + pollMs : Math.max(next.at, scheduler.now);
    scheduler.at(at, () => {
      this.#isWaiting = false;
      this.#deliverNext();
      this.#schedule();
    });
  }

  #deliverNext(): void {
    const { scheduler, isCut, isAlive, end, stallMs } = this.#link;
    if (isCut()) {
      this.#stalledSince ??= scheduler.now;
      if (scheduler.now - this.#stalledSince < stallMs) return;
    } else this.#stalledSince = undefined;
    if (!isAlive() || this.#stalledSince !== undefined) {
      this.#queue.length = 0;
      end();
      return;
    }
    if ((this.#queue[0]?.at ?? Number.POSITIVE_INFINITY) > scheduler.now) return;
    const next = this.#queue.shift();
    if (next === undefined) return;
    // Queued messages arrive one by one, so other processes run in between.
    const following = this.#queue[0];
    if (following !== undefined) following.at = Math.max(following.at, scheduler.now + backlogMs);
    this.#deliver(next.frame);
  }
}
