// Sheds large writes that a saturated link cannot forward in time, for protocols whose senders
// cannot be slowed. This layer precedes origins and imports, so a refused write has had no effect.

import { bytesEqual } from "../base/bytes.js";
import { getOrCreate } from "../base/maps.js";
import { after } from "../base/time.js";
import type { Respond } from "../driver/shard/shard-call.js";
import { type DataRequest, isRead, valueBytesOf } from "../model/data-request.js";
import type { NodeId, Slot } from "../model/ids.js";
import { limits } from "../model/limits.js";
import { slotOf } from "../model/slot.js";
import type { Clock } from "../ports/clock.js";
import type { ClientCache } from "./client-cache.js";
import { type ForwardPacer, saturatedError } from "./forward-pacer.js";
import type { OneSlots } from "./one-slots.js";
import type { ExecuteOptions } from "./request-context.js";

type Deps = { readonly pacer: ForwardPacer; readonly slots: OneSlots; readonly clock: Clock };
type KeyRequest = Extract<DataRequest, { key: Uint8Array }>;
type Write = {
  readonly request: KeyRequest;
  readonly options: ExecuteOptions;
  readonly respond: Respond;
};

/** The rest of the timeout is for the refusal to reach the client. */
const stalledWaitShare = 0.9;

export class PacedCache implements ClientCache {
  readonly #cache: ClientCache;
  readonly #deps: Deps;
  readonly #waiting = new Map<Slot, Set<Write>>();
  readonly #waitingBytes = new Map<NodeId, number>();

  constructor(cache: ClientCache, deps: Deps) {
    this.#cache = cache;
    this.#deps = deps;
  }

  execute(request: DataRequest, options: ExecuteOptions, respond: Respond): void {
    const { pacer, slots } = this.#deps;
    const isWrite = isItemWrite(request);
    const peer = isWrite ? pacer.peerOf(slots.slotsOf(request.namespace)(request.key)) : undefined;
    if (!isWrite || peer === undefined) this.#cache.execute(request, options, respond);
    else if (pacer.admit(peer, valueBytesOf(request))) {
      if (this.#waiting.size > 0) this.#startEarlier(request);
      this.#start({ request, options, respond });
    } else this.#wait(peer, { request, options, respond });
  }

  #start({ request, options, respond }: Write): void {
    this.#cache.execute(request, options, (executed) => {
      this.#deps.pacer.poll();
      respond(executed);
    });
  }

  /** Callers often do not await a set, and a delete that overtook it would be undone. */
  #startEarlier({ namespace, key }: KeyRequest): void {
    const writes = this.#waiting.get(slotOf(key));
    for (const write of writes ?? []) {
      if (write.request.namespace !== namespace || !bytesEqual(write.request.key, key)) continue;
      writes?.delete(write);
      this.#start(write);
    }
  }

  #wait(peer: NodeId, write: Write): void {
    const { pacer, clock } = this.#deps;
    const { request, options, respond } = write;
    const bytes = valueBytesOf(request);
    const refuse = (): void => respond({ ok: false, error: saturatedError(peer) });
    const total = (this.#waitingBytes.get(peer) ?? 0) + bytes;
    if (total > limits.peerQueueBytesMax) {
      refuse();
      return;
    }
    const slot = slotOf(request.key);
    const writes = getOrCreate(this.#waiting, slot, () => new Set()).add(write);
    this.#waitingBytes.set(peer, total);
    const resume = (isLate: boolean): void => {
      this.#waitingBytes.set(peer, (this.#waitingBytes.get(peer) ?? 0) - bytes);
      const hasStarted = !writes.delete(write);
      if (this.#waiting.get(slot)?.size === 0) this.#waiting.delete(slot);
      if (hasStarted) return;
      if (isLate) refuse();
      else this.#start(write);
    };
    const now = clock.now();
    // The other half is for the round trip, since a write that times out is indeterminate.
    const deadline = after(now, (options.deadline - now) / 2);
    const stalledDeadline = after(now, (options.deadline - now) * stalledWaitShare);
    pacer.wait(peer, options.readYourWrites ?? this, { bytes, deadline, stalledDeadline, resume });
  }
}

/** The steps of these protocols are locks and rate limits. */
function isItemWrite(request: DataRequest): request is KeyRequest {
  return request.kind !== "step" && request.kind !== "invalidate" && !isRead(request);
}
