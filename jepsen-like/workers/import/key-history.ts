// The requests for one key of the migration scenario, and the states that they allow in the source
// server. The source may lag, but it never goes back, and never shows what nobody wrote.

import type { KeyState } from "./key-shapes.js";

/** A request that is not acknowledged may take effect at any later time. */
type Request = { readonly isDelete: boolean; isAcknowledged: boolean };

export class KeyHistory {
  /** The source has this request or a later one. */
  floor = 0;
  /** The authoritative side has this request or a later one. */
  due = 0;
  /** Request 0 has created the key in the source. */
  readonly #requests: Request[] = [{ isDelete: false, isAcknowledged: true }];

  /** Returns the request's number. */
  begin(isDelete: boolean): number {
    return this.#requests.push({ isDelete, isAcknowledged: false }) - 1;
  }

  /** @param isInSource whether the source was authoritative throughout the request */
  acknowledge(n: number, isInSource: boolean): void {
    const request = this.#requests[n];
    if (request !== undefined) request.isAcknowledged = true;
    this.due = n;
    if (isInSource) this.floor = n;
  }

  /** The first request from `least` on that results in this state, or any unacknowledged one. */
  explain(state: KeyState, least: number): number | undefined {
    const matching = this.#requests.flatMap(({ isDelete, isAcknowledged }, n) => {
      const isMatch = isDelete ? state === null : state === n;
      return isMatch && (n >= least || !isAcknowledged) ? n : [];
    });
    return matching[0];
  }

  /**
   * Records what a read of the source returned. Returns why that is not allowed, if it is not.
   * @param floor the floor when the read began
   */
  observe(state: KeyState, floor: number): string | undefined {
    const n = this.explain(state, floor);
    if (n === undefined) return `it is ${state ?? "absent"}, although it had request ${floor}`;
    // A failover may still undo a request that was not acknowledged.
    if (this.#requests[n]?.isAcknowledged) this.floor = Math.max(this.floor, n);
    return undefined;
  }
}
