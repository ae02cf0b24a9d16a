// Returns the permit of a load whose shard has changed hands meanwhile (PROTOCOL §C5): the caller
// reports the end to the new primary, but the permit is at the node that gave the lease.

import { emptyBytes } from "../base/bytes.js";
import { counter, message, struct, text, type ValueOf, word } from "../base/shape.js";
import { after } from "../base/time.js";
import type { Origins } from "../control/origin/origins.js";
import type { NamespaceId, NodeId } from "../model/ids.js";
import type { Clock } from "../ports/clock.js";
import type { CallServer, PeerCalls } from "./peer-calls.js";

const endedLoadShape = struct({
  namespace: counter<NamespaceId>(),
  load: text(),
  how: word(["worked", "failed", "unused"]),
});
const endedLoad = message(endedLoadShape);
export type EndedLoad = ValueOf<typeof endedLoadShape>;

/** Milliseconds for the call. It is not repeated: a permit also returns when its time is up. */
const callMs = 1000;

export type LoadEndsOptions = {
  readonly calls: PeerCalls;
  readonly clock: Clock;
  readonly origins: Origins;
  readonly wake: () => void;
};

export class LoadEnds {
  readonly #options: LoadEndsOptions;

  constructor(options: LoadEndsOptions) {
    this.#options = options;
  }

  /** Frees a load's permit here, or else at the node that led its shard before. */
  report(ended: EndedLoad, former: NodeId | undefined): void {
    const { calls, clock } = this.#options;
    if (this.#free(ended) !== false || former === undefined) return;
    const payload = endedLoad.encode(ended);
    const deadline = after(clock.now(), callMs);
    const decode = (): undefined => undefined;
    // ⚑ permit-returns-after-hand-over
    calls.call({ to: former, method: "end-load", payload, deadline, decode }, () => undefined);
  }

  /** Serves the call of a later primary. */
  readonly told: CallServer = ({ payload, reply }) => {
    if (this.#free(endedLoad.decode(payload))) this.#options.wake();
    reply(emptyBytes);
  };

  /** Whether this node had the permit; undefined if the origin has no budget. */
  #free({ namespace, load, how }: EndedLoad): boolean | undefined {
    const { origins, clock } = this.#options;
    return origins.of(namespace)?.end(load, how, clock.now());
  }
}
