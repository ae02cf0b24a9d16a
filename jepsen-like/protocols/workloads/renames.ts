// Clients rename one list between slots while another appends to it: to two different names, or in
// opposite directions.

import { countCheck } from "../../../src/drill/checkers/violation.js";
import { type Call, errorOf, succeeded, wasRejected } from "../call.js";
import { type Finding, finding } from "../checkers/finding.js";
import { type Command, type Namespace, sleep } from "../ports.js";
import { nth, type Round, type Workload } from "../round.js";

type Race = {
  readonly namespace: Namespace;
  readonly keys: string[];
  readonly isOpposite: boolean;
  readonly calls: Call[];
};

/** Longer than it takes an abandoned hold to expire. */
const stuckMs = 4000;

export const renames: Workload = async (round) => {
  const races: Race[] = [];
  round.atRate(4, async (random, turn) => {
    // Where writes are asynchronous, only the first element is known to be replicated.
    const namespace = nth<Namespace>(["default", "pages"], turn);
    const send = (...commands: Command[]): Promise<Call[]> => {
      const target = {
        protocol: "proxy",
        namespace,
        node: random.pick(round.network.nodes),
      } as const;
      return round.pooled(target, (client) => client.pipeline(commands));
    };
    const keys = [0, 1, 2].map((at) => round.key("renamed", nth(round.tags, turn + at)));
    const [source = "", first = "", second = ""] = keys;
    const setup = await send(["RPUSH", source, "old"], ["WAIT", 1, 500]);
    if (!setup.every(({ reply }) => reply === 1)) return;
    const isOpposite = turn % 4 < 2;
    const racers = [
      ["RENAME", source, first],
      isOpposite ? ["RENAME", first, source] : ["RENAMENX", source, second],
      ["RPUSHX", source, "new"],
    ];
    const spreadMs = random.pick([0, 8]);
    const calls = racers.map(async (command) => {
      await sleep(round.clock, spreadMs * random.float());
      return nth(await send(command), 0);
    });
    races.push({ namespace, keys, isOpposite, calls: await Promise.all(calls) });
  });
  return async ({ losesMemory, errorsForMs }) =>
    losesMemory
      ? []
      : (await Promise.all(races.map((race) => check(round, race, errorsForMs === 0)))).flat();
};

async function check(
  round: Round,
  { namespace, keys, isOpposite, calls }: Race,
  isHarmless: boolean,
): Promise<Finding[]> {
  countCheck("order");
  const reads = await Promise.all(
    keys.map((key) => round.reliably(namespace, "LRANGE", key, 0, -1)),
  );
  const fail = (text: string): Finding[] => [finding("order/rename", text, [...calls, ...reads])];
  const isStuck = (call: Call): boolean =>
    call.endedAt - call.sentAt > stuckMs &&
    !succeeded(call) &&
    errorOf(call.reply) !== "ERR no such key";
  if (isHarmless && calls.some(isStuck)) return fail("the renames waited for each other");
  const expected = namespace === "default" && nth(calls, 2).reply === 2 ? "old,new" : "old";
  const holders = [0, 1, 2].filter((at) => String(nth(reads, at).reply) !== "");
  const has = (at: number): boolean => String(nth(reads, at).reply).startsWith(expected);
  const isCertain = calls
    .slice(0, 2)
    .every(
      (call) => succeeded(call) || wasRejected(call) || errorOf(call.reply) === "ERR no such key",
    );
  if (isCertain && holders.length > 1) return fail("the list is in several keys");
  const winners = [1, 2].filter((at) => succeeded(nth(calls, at - 1)));
  if (isOpposite) {
    // After an incomplete rename, the opposite one may overwrite the source with the older value.
    if (!isCertain) return holders.length > 0 ? [] : fail("both keys are lost");
    return has(winners.length % 2) ? [] : fail(`${expected} is not where the renames left it`);
  }
  if (winners.length > 1) return fail("two renames of one key succeeded");
  if (!(winners.length === 0 ? holders : winners).some(has)) return fail(`${expected} is lost`);
  return winners.length > 0 && holders.includes(0) ? fail("the source remains") : [];
}
