// Splits a request or response that exceeds the peer message size limit into a series of small
// calls. Only a few are in flight, so replication and other requests are not
// blocked. If one fails, the whole message counts as lost.

import { emptyBytes } from "../base/bytes.js";
import { bytes, counter, enumOf, intRange, message, struct } from "../base/schema.js";
import { after, type Instant } from "../base/time.js";
import type { NodeId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { Clock } from "../ports/clock.js";

type Kind = "call" | "answer";

/** Larger payloads must be split into parts. */
export const unsplitBytesMax = limits.messageBytesMax - 1024;
const partBytes = 256 * 1024;
const partsInFlight = 8;
const partTimeoutMs = 5000;
/** The limit on the total size of buffered messages in each direction. */
const bufferedBytesMax = 256 * 1024 * 1024;

const part = message(
  struct({
    id: counter(),
    kind: enumOf<Kind>(["call", "answer"]),
    offset: counter(),
    total: intRange(0, bufferedBytesMax),
    bytes,
  }),
);

export type LargeMessagesOptions = {
  readonly clock: Clock;
  /** Sends a part, and reports whether the peer has responded. */
  readonly call: (
    part: { readonly to: NodeId; readonly payload: Uint8Array; readonly deadline: Instant },
    done: (isAcked: boolean) => void,
  ) => void;
  readonly deliver: (from: NodeId, kind: Kind, payload: Uint8Array) => void;
};

type Incoming = { readonly data: Uint8Array; received: number; until: Instant };

export class LargeMessages {
  readonly #options: LargeMessagesOptions;
  /** Keyed by sender and message id. */
  readonly #incoming = new Map<string, Incoming>();
  #outgoingBytes = 0;

  constructor(options: LargeMessagesOptions) {
    this.#options = options;
  }

  /**
   * Returns false if too many bytes are in flight.
   * @param id unique among this node's messages
   * @param onLoss called once if the message may not arrive, possibly synchronously
   */
  send(to: NodeId, id: number, kind: Kind, data: Uint8Array, onLoss: () => void): boolean {
    const { clock, call } = this.#options;
    const total = data.length;
    if (this.#outgoingBytes + total > bufferedBytesMax) return false;
    this.#outgoingBytes += total;
    let [offset, lanes] = [0, partsInFlight];
    let isLost = false;
    const next = (isAcked: boolean): void => {
      if (!isAcked && !isLost) {
        isLost = true;
        onLoss();
      }
      if (isLost || offset >= total) {
        if (--lanes === 0) this.#outgoingBytes -= total;
        return;
      }
      const chunk = data.subarray(offset, offset + partBytes);
      const payload = part.encode({ id, kind, offset, total, bytes: chunk }, chunk.length + 64);
      offset += chunk.length;
      call({ to, payload, deadline: after(clock.now(), partTimeoutMs) }, next);
    };
    for (let lane = 0; lane < partsInFlight; lane++) next(true);
    return true;
  }

  /** @throws {DecodeError} when the part or the whole message is malformed */
  receive(from: NodeId, payload: Uint8Array, reply: (payload: Uint8Array) => void): void {
    const { id, kind, offset, total, bytes: chunk } = part.decode(payload);
    const name = `${id} ${from}`;
    const incoming =
      this.#incoming.get(name) ?? (offset === 0 ? this.#begin(name, total) : undefined);
    if (incoming?.received !== offset || offset + chunk.length > incoming.data.length) return;
    incoming.data.set(chunk, offset);
    incoming.received += chunk.length;
    incoming.until = after(this.#options.clock.now(), partTimeoutMs);
    reply(emptyBytes);
    if (incoming.received < incoming.data.length) return;
    this.#incoming.delete(name);
    this.#options.deliver(from, kind, incoming.data);
  }

  /** Drops incomplete messages that have timed out. */
  tick(now: Instant): void {
    for (const [name, { until }] of this.#incoming) if (until <= now) this.#incoming.delete(name);
  }

  #begin(name: string, total: number): Incoming | undefined {
    let buffered = total;
    for (const { data } of this.#incoming.values()) buffered += data.length;
    if (buffered > bufferedBytesMax) return undefined;
    const until = after(this.#options.clock.now(), partTimeoutMs);
    const incoming = { data: new Uint8Array(total), received: 0, until };
    this.#incoming.set(name, incoming);
    return incoming;
  }
}
