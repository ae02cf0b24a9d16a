// Frees a permit of the database load limit when a shard's primary changed during the load
// (PROTOCOL §C5). The caller reports completion to the new primary, but the former primary holds
// the permit.

import { emptyBytes } from "../../base/bytes.js";
import { counter, enumOf, message, struct, text, type ValueOf } from "../../base/schema.js";
import { after, type Instant } from "../../base/time.js";
import type { Origins } from "../../core/control/origin/origins.js";
import type { NamespaceId, NodeId, Slot } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { Shard } from "../../model/shard-map.js";
import type { Clock } from "../../ports/clock.js";
import type { CallHandler, PeerCalls } from "../peer-calls.js";
import { FormerPrimaries } from "./former-primaries.js";

const endedLoadShape = struct({
  namespace: counter<NamespaceId>(),
  load: text(),
  how: enumOf(["worked", "failed", "unused"]),
});
const endedLoad = message(endedLoadShape);
export type EndedLoad = ValueOf<typeof endedLoadShape>;

/** The call's timeout. It is not retried, since a permit also expires on its own. */
const callTimeoutMs = 1000;

const ignore = (): void => undefined;

export type PermitReleaseOptions = {
  readonly self: NodeId;
  readonly calls: PeerCalls;
  readonly clock: Clock;
  readonly origins: Origins;
  readonly wake: () => void;
};

export class PermitRelease {
  readonly #options: PermitReleaseOptions;
  readonly #formerPrimaries = new FormerPrimaries();

  constructor(options: PermitReleaseOptions) {
    this.#options = options;
  }

  /** Remembers each slot's former primaries for as long as a load may run with their permits. */
  reconfigure(next: readonly Shard[], before: readonly Shard[], now: Instant): void {
    this.#formerPrimaries.reconfigure(next, before, after(now, 2 * limits.loadLeaseMsMax));
  }

  /** Frees a load's permit locally, or else at the recent primaries of its key's slot. */
  report(completion: EndedLoad, slot: Slot): void {
    if (this.#freePermit(completion)) return;
    const { self, calls, clock } = this.#options;
    const now = clock.now();
    const request = {
      method: "end-load",
      deadline: after(now, callTimeoutMs),
      decode: ignore,
    } as const;
    for (const to of this.#formerPrimaries.nodesFor(slot, now)) {
      if (to === self) continue;
      // ⚑ permit-returns-after-hand-over
      calls.call({ to, payload: endedLoad.encode(completion), ...request }, ignore);
    }
  }

  /** Handles a later primary's report that a load has ended. */
  readonly onLoadEnded: CallHandler = ({ payload, reply }) => {
    if (this.#freePermit(endedLoad.decode(payload))) this.#options.wake();
    reply(emptyBytes);
  };

  /** Frees the load's permit. Returns whether this node held it. */
  #freePermit({ namespace, load, how }: EndedLoad): boolean {
    const { origins, clock } = this.#options;
    return origins.get(namespace)?.end(load, how, clock.now()) ?? false;
  }
}
