// Counts and logs requests that Holdfast rejects although Redis would have served them, such as
// cross-slot commands (model/redis-rejections.ts).

import { getOrCreate } from "../../base/maps.js";
import type { ErrorCode } from "../../model/cache-error.js";
import type { RejectionReason } from "../../model/redis-rejections.js";
import { rejectionRemedies } from "../../model/redis-rejections.js";
import type { Clock } from "../../ports/clock.js";
import type { Logger } from "../../ports/logger.js";
import type { Metrics } from "../../ports/metrics.js";
import type { ErrorReply } from "../../protocol/resp/reply.js";

export type RejectionsOptions = {
  readonly clock: Pick<Clock, "now">;
  readonly logger: Pick<Logger, "warn">;
  readonly metrics: Pick<Metrics, "count">;
};

/** The known details of a rejected request. */
type RejectedRequest = {
  readonly command?: string | undefined;
  readonly namespace?: string | undefined;
};

type ByNamespace = Map<string, number>;

const minuteMs = 60_000;
const minutesRetained = 60;

export class Rejections {
  readonly #options: RejectionsOptions;
  /** Counts by reason, minute and namespace, oldest first. */
  readonly #counts = new Map<RejectionReason, Map<number, ByNamespace>>();

  constructor(options: RejectionsOptions) {
    this.#options = options;
  }

  /** Ignores errors that Redis also returns. Logs the first of each reason and minute. */
  record(error: ErrorReply, request: RejectedRequest): void {
    const reason = reasonOf(error);
    if (reason === undefined) return;
    const { logger, metrics } = this.#options;
    metrics.count("holdfast_redis_rejections_total", 1, { reason });
    const minutes = getOrCreate(this.#counts, reason, () => new Map<number, ByNamespace>());
    const [minute, { namespace = "" }] = [this.#minute(), request];
    const isFirst = !minutes.has(minute);
    const counts = getOrCreate(minutes, minute, (): ByNamespace => new Map());
    counts.set(namespace, (counts.get(namespace) ?? 0) + 1);
    if (!isFirst) return;
    for (const old of minutes.keys()) if (old <= minute - minutesRetained) minutes.delete(old);
    logger.warn("rejected a request that Redis might have accepted", {
      reason,
      command: request.command ?? "",
      namespace,
      // Arguments may be secret.
      error: error.text.split(", with args", 1)[0]?.slice(0, 256) ?? "",
      remedy: rejectionRemedies[reason],
    });
  }

  /** The non-zero counts of the last hour. @param namespaces default: all */
  recent(namespaces?: readonly string[]): [RejectionReason, number][] {
    const from = this.#minute() - minutesRetained;
    return [...this.#counts].flatMap(([reason, minutes]): [RejectionReason, number][] => {
      let sum = 0;
      for (const [minute, counts] of minutes) {
        if (minute <= from) continue;
        for (const name of namespaces ?? counts.keys()) sum += counts.get(name) ?? 0;
      }
      return sum === 0 ? [] : [[reason, sum]];
    });
  }

  #minute(): number {
    return Math.floor(this.#options.clock.now() / minuteMs);
  }
}

/** Errors of the listener itself have no code. */
function reasonOf({
  text,
  code,
}: ErrorReply & { readonly code?: ErrorCode }): RejectionReason | undefined {
  if (text.startsWith("CROSSSLOT")) return "cross_slot";
  if (code === "ITEM_TOO_LARGE" || code === "KEY_TOO_LARGE") return "limit";
  if (code === "OVERLOADED") return text.includes("long operation") ? "timeout" : undefined;
  if (code === "INVALID_ARGUMENT") {
    if (text.includes("one_slot=true")) return "cross_slot";
    return /exceed|more than|up to/.test(text) ? "limit" : "unsupported";
  }
  if (code !== undefined) return undefined;
  // StackExchange.Redis probes with it when connecting, and Redis rejects it too.
  if (/^ERR unknown command 'sentinel'/i.test(text)) return undefined;
  if (/^ERR the \w+ (?:exceeds|would exceed) /.test(text)) return "limit";
  return /^ERR (?:unknown command |\S+ is not supported by Holdfast)/.test(text)
    ? "unsupported"
    : undefined;
}
