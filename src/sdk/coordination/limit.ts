// The client side of sliding-window rate limits. One request to the key's primary either counts an
// event or returns how long to wait.

import { invalid } from "../../model/cache-error.js";
import type { IdentitySource } from "../../model/identity-source.js";
import { limits } from "../../model/limits.js";
import { RareOperation } from "../call/operation.js";
import type { CallOptions } from "../call-options.js";
import { checkedInteger, durationOf, type Key, keyBytes, slotOfKey } from "../item-fields.js";
import { callOptionNames, type OptionNames } from "../option-names.js";
import { checkOptions } from "../unknown-options.js";
import type { RequestSender } from "./request-sender.js";

/** Options of `limit`. */
export type LimitOptions = CallOptions & {
  /** The maximum number of events in any window of length `per`. */
  readonly max: number;
  /** The window length: milliseconds, or a string such as "1m". */
  readonly per: number | string;
  /** How many events this call counts as; 0 only reads the state. Default: 1. */
  readonly cost?: number | undefined;
};

/** The result of `limit`. */
export type LimitResult = {
  /** Whether the event is within the limit and was counted. */
  readonly allowed: boolean;
  /** How many more events would be allowed now. */
  readonly remaining: number;
  /** Milliseconds until this event would be allowed; 0 if it was. */
  readonly retryAfterMs: number;
  /** Milliseconds until the full quota of `max` is available again. */
  readonly resetMs: number;
};

const optionNames: OptionNames<LimitOptions> = {
  ...callOptionNames,
  max: true,
  per: true,
  cost: true,
};

export function consumeRateLimit(
  sender: RequestSender,
  identities: IdentitySource,
  key: Key,
  options: LimitOptions,
): Promise<LimitResult> {
  if (typeof options !== "object" || options === null) {
    return Promise.reject(invalid(`limit requires options such as { max: 5, per: "1m" }`));
  }
  return sender.run(options, () => {
    checkOptions("limit", options, optionNames);
    const max = checkedInteger("max", options.max, 1, limits.limitMax);
    const request = {
      namespace: sender.namespace,
      key: keyBytes(key),
      max,
      periodMs: durationOf("per", options.per, 1, limits.ttlMsMax),
      cost: checkedInteger("cost", options.cost ?? 1, 0, max),
      clientId: identities.clientId,
      // Last, since a number that an invalid call had taken would never be completed.
      requestSeq: identities.nextSeq(),
    };
    return new RareOperation("limit", slotOfKey(key), request, (reply) => {
      const { allowed, remaining, retryAfterMs, resetMs } = reply;
      return { allowed, remaining, retryAfterMs, resetMs };
    });
  });
}
