// Clients race for a key's load lease with HOLDFAST.LOAD. While the winner loads, the key may be
// written or invalidated, and its HOLDFAST.FILL then arrives late, over any other connection.

import { countCheck } from "../../../src/drill/checkers/violation.js";
import { type Call, succeeded } from "../call.js";
import { type Finding, finding, type RoundFacts } from "../checkers/finding.js";
import { type Command, type Namespace, sleep } from "../ports.js";
import { nth, type Workload } from "../round.js";

/** Longer than a race, so that no lease expires. */
const leaseMs = 60_000;

type Race = {
  readonly namespace: Namespace;
  readonly key: string;
  readonly claims: readonly Call[];
  readonly change: Call | undefined;
  readonly fill: Call;
};

function tokenOf({ reply }: Call): string[] {
  return Array.isArray(reply) && typeof reply[2] === "string" ? [reply[2]] : [];
}

export const loads: Workload = async (round) => {
  const races: Race[] = [];
  round.atRate(2, async (random, turn) => {
    const namespace = random.pick<Namespace>(["default", "pages"]);
    const send = (...command: Command): Promise<Call> => {
      const protocol = random.pick(round.protocols(namespace, ["proxy", "cluster", "http"]));
      const target = { protocol, namespace, node: random.pick(round.network.nodes) };
      return round.pooled(target, (client) => client.call(...command));
    };
    const key = round.key("loaded", random.pick(round.tags));
    const claim = (waitMs: number) => send("HOLDFAST.LOAD", key, "LEASE", leaseMs, "WAIT", waitMs);
    const claims = await Promise.all([0, 0, 50].map(claim));
    const [token] = claims.flatMap(tokenOf);
    if (token === undefined) return;
    const changes = [["DEL", key], ["HOLDFAST.INVALIDATE", "TAG", key], ["SET", key, "new"], []];
    const command = nth(changes, turn);
    const change = command.length === 0 ? undefined : await send(...command);
    // A newer lease on the key must not admit the older fill.
    await claim(0);
    await sleep(round.clock, 500 * random.float());
    const fill = await send("HOLDFAST.FILL", key, token, "VALUE", "old", "TAGS", key);
    races.push({ namespace, key, claims, change, fill });
  });
  return async (facts) => {
    const findings: Finding[] = [];
    for (const race of races) {
      const read = await round.reliably(race.namespace, "GET", race.key);
      findings.push(...checkRace(race, read, facts));
    }
    return findings;
  };
};

export function checkRace(
  { namespace, claims, change, fill }: Race,
  read: Call,
  facts: RoundFacts,
): Finding[] {
  countCheck("convergence");
  const calls = [...claims, change ?? fill, fill, read];
  if (change !== undefined && succeeded(change) && (fill.reply === 1 || read.reply === "old")) {
    return [finding("convergence/late-fill", "an outdated load was stored", calls)];
  }
  // Each failover ends all leases, and so does a merge.
  const isBeforeEnd = claims.some(({ sentAt }) => sentAt <= facts.until);
  const loadersMax = facts.endsLoads === true && isBeforeEnd ? 2 : 1;
  if (facts.errorsForMs === 0 && claims.flatMap(tokenOf).length > loadersMax) {
    return [finding("order/stampede", "several callers were told to load one key", calls)];
  }
  const isDurable = namespace === "default" && !facts.losesMemory && !facts.damaged.has(namespace);
  if (isDurable && change === undefined && fill.reply === 1 && read.reply !== "old") {
    return [finding("loss/fill", "an accepted fill is missing", calls)];
  }
  return [];
}
