// Extra demand on a link of known bandwidth, for the load faults.

import type { Call } from "../call.js";
import type { Demand } from "../checkers/recovery.js";
import type { Target } from "../ports.js";
import { nth, type Round } from "../round.js";
import { sized } from "../values.js";

export type DemandOptions = Pick<Target, "protocol" | "node"> & {
  readonly command: "GET" | "SET";
  readonly bytesPerSecond: number;
  /** The steady demand, as a multiple of the link's capacity. */
  readonly load: number;
  /** How many seconds of the link's work arrive at once at the start. */
  readonly burstSeconds: number;
  readonly seconds: number;
};

const namespace = "pages";
const valueBytes = 10_000;
const keyCount = 64;
/** Goodput is measured over this time at the end. */
const measuredSeconds = 4;

/** Stores the items. Returns a function that starts the load and returns its growing history. */
export async function prepareDemand(round: Round, options: DemandOptions): Promise<() => Demand> {
  const { protocol, node, command, bytesPerSecond, load, burstSeconds, seconds } = options;
  const keys = Array.from({ length: keyCount }, () => round.key("demand"));
  const value = sized("demand", valueBytes);
  await round.reliably(namespace, "MSET", ...keys.flatMap((key) => [key, value]));
  // A delete waits for the backups, so the items have passed the link before it is throttled.
  await round.reliably(namespace, "DEL", round.key("absent"));
  return () => {
    const capacityPerSecond = bytesPerSecond / valueBytes;
    const offeredPerSecond = load * capacityPerSecond;
    const end = round.clock.now() + seconds * 1000;
    const calls: Call[] = [];
    const request = async (_: unknown, turn: number): Promise<void> => {
      const args = [command, nth(keys, turn), ...(command === "SET" ? [value] : [])];
      const call = await round.pooled({ protocol, node, namespace }, (one) => one.call(...args));
      if (call.endedAt > end - measuredSeconds * 1000 && call.endedAt <= end) calls.push(call);
    };
    round.atRate(Number.POSITIVE_INFINITY, request, burstSeconds * capacityPerSecond);
    round.atRate(offeredPerSecond, request, seconds * offeredPerSecond);
    return { calls, seconds: measuredSeconds, offeredPerSecond, capacityPerSecond };
  };
}
