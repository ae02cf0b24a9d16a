// Clients of every protocol run random pipelines, transactions and scripts on keys of their own, so
// that every reply is predictable.

import type { Random } from "../../../src/base/random.js";
import { succeeded } from "../call.js";
import { checkSequence, type Step } from "../checkers/order.js";
import type { Client } from "../client.js";
import type { Command, Namespace, Protocol, Target } from "../ports.js";
import { nth, type Round, scripted, transaction, type Workload } from "../round.js";

type Form = "pipeline" | "one-by-one" | "transaction" | "scripts";

/** The commands that a client uses besides SET, and how it sends them. */
type Style = { readonly names: readonly string[]; readonly forms: readonly Form[] };

const mixed: Style = {
  names: ["GET", "GET", "DEL", "GETDEL", "GETSET", "INCR"],
  forms: ["pipeline", "pipeline", "one-by-one", "transaction", "scripts"],
};
/** Invalidates and refills its key, like most applications. */
const cacheAside: Style = { names: ["DEL"], forms: ["one-by-one", "one-by-one", "pipeline"] };
/** These clients use an evictable namespace, where a native delete may apply twice. */
const native: Style = { names: ["GET"], forms: ["one-by-one"] };
const styles: Readonly<Record<Protocol, Style>> = {
  proxy: mixed,
  cluster: mixed,
  http: { ...mixed, forms: ["pipeline", "scripts"] },
  session: native,
  grpc: native,
};

type Sequence = { readonly namespace: Namespace; readonly key: string; readonly steps: Step[] };

export const sequences: Workload = async (round) => {
  const all: Sequence[] = [];
  const start = (target: Target, style: Style, tag?: string): void => {
    const client = round.client(target);
    let current: Sequence | undefined;
    round.repeat(800, async (random) => {
      if (current === undefined) {
        current = { namespace: target.namespace, key: round.key("own", tag), steps: [] };
        all.push(current);
      }
      const commands = commandsOf(round, random, style, current.key);
      const steps = await run(client, commands, random.pick(style.forms));
      current.steps.push(...steps);
      if (!steps.every(({ call }) => succeeded(call))) current = undefined;
    });
  };
  for (const node of round.network.nodes) {
    for (const namespace of ["default", "jobs"] as const) {
      const tag = namespace === "jobs" ? undefined : round.random.pick(round.tags);
      start({ protocol: "proxy", node, namespace }, mixed, tag);
      start({ protocol: "proxy", node, namespace }, cacheAside);
    }
  }
  for (const [at, protocol] of round.protocols("default").entries()) {
    start({ protocol, node: nth(round.network.nodes, at), namespace: "default" }, styles[protocol]);
  }
  return async ({ damaged }) =>
    all.flatMap(({ namespace, steps }) => (damaged.has(namespace) ? [] : checkSequence(steps)));
};

function commandsOf(round: Round, random: Random, { names }: Style, key: string): Command[] {
  const drawn = Array.from({ length: random.between(1, 2) }, () => random.pick(names));
  // Ending with a write gives the next pipeline something to read or delete.
  return [...drawn, "SET"].map((name) => {
    if (name === "INCR") return [name, `${key}:count`];
    return name.endsWith("SET") ? [name, key, round.value(random)] : [name, key];
  });
}

async function run(client: Client, commands: readonly Command[], form: Form): Promise<Step[]> {
  if (form === "one-by-one") {
    const steps: Step[] = [];
    for (const command of commands) steps.push(...(await run(client, [command], "pipeline")));
    return steps;
  }
  if (form === "transaction") {
    const call = await client.last(transaction(...commands));
    const replies = Array.isArray(call.reply) ? call.reply : commands.map(() => call.reply);
    return commands.map((command, at) => ({ command, call, reply: replies[at] }));
  }
  const calls = await client.pipeline(form === "scripts" ? commands.map(scripted) : commands);
  return calls.map((call, at) => ({ command: nth(commands, at), call, reply: call.reply }));
}
