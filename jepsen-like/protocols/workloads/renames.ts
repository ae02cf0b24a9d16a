// Two clients rename one list to different slots, while a third appends to it.

import { countCheck } from "../../invariants/violation.js";
import { type Call, succeeded } from "../call.js";
import { type Finding, finding } from "../checkers/finding.js";
import { type Command, type Namespace, sleep } from "../ports.js";
import { nth, type Round, type Workload } from "../round.js";

type Race = { readonly namespace: Namespace; readonly keys: string[]; readonly calls: Call[] };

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
    const racers = [
      ["RENAME", source, first],
      ["RENAMENX", source, second],
      ["RPUSHX", source, "new"],
    ];
    const calls = racers.map(async (command) => {
      await sleep(round.clock, 8 * random.float());
      return nth(await send(command), 0);
    });
    races.push({ namespace, keys, calls: await Promise.all(calls) });
  });
  return async ({ losesMemory }) =>
    losesMemory ? [] : (await Promise.all(races.map((race) => check(round, race)))).flat();
};

async function check(round: Round, { namespace, keys, calls }: Race): Promise<Finding[]> {
  countCheck("order");
  const reads = await Promise.all(
    keys.map((key) => round.reliably(namespace, "LRANGE", key, 0, -1)),
  );
  const fail = (text: string): Finding[] => [finding("order/rename", text, [...calls, ...reads])];
  const winners = [1, 2].filter((at) => succeeded(nth(calls, at - 1)));
  if (winners.length > 1) return fail("two renames of one key succeeded");
  const expected = namespace === "default" && nth(calls, 2).reply === 2 ? "old,new" : "old";
  const holders = reads.filter((_, at) => winners.length === 0 || winners.includes(at));
  if (!holders.some(({ reply }) => String(reply).startsWith(expected)))
    return fail(`${expected} is lost`);
  return winners.length > 0 && String(nth(reads, 0).reply) !== "" ? fail("the source remains") : [];
}
