// Clients on all nodes race for a few accounts in different slots and databases. A transfer appends
// its entry to the ledgers of several accounts; audits, plain writes and renames run in between.

import type { Random } from "../../../src/base/random.js";
import { shuffled } from "../../scenarios/faults/fault.js";
import { type Call, succeeded } from "../call.js";
import { type Finding, finding } from "../checkers/finding.js";
import { checkIsolation, type Operation } from "../checkers/isolation.js";
import type { Client } from "../client.js";
import { type Command, databases, type Reply } from "../ports.js";
import { nth, type Round, scripted, transaction, type Workload } from "../round.js";

const namespace = "default";
const entryLength = 3;
const clientsPerNode = 3;

type Accounts = {
  /** In random order, each in its own slot. */
  readonly keys: readonly [string, string, string];
  /** The only two in one slot, of which one is among `keys`. */
  readonly pair: readonly [string, string];
  /** In the database `jobs`. */
  readonly foreign: string;
};

/** One command, or the body of a transaction. */
type Form = (accounts: Accounts, entry: string) => Command[];

const read = (key: string): Command => ["STRLEN", key];
const write = (key: string, entry: string): Command => ["APPEND", key, entry];

const forms: readonly Form[] = [
  ({ keys: [a, b] }, entry) => [write(a, entry), write(b, entry)],
  ({ keys }, entry) => keys.map((key) => write(key, entry)),
  ({ keys: [a, b] }, entry) => [read(a), write(b, entry)],
  ({ keys: [a, b] }, entry) => [scripted(write(a, entry)), ["TIME"], write(b, entry)],
  ({ keys: [a], foreign }, entry) => [write(a, entry), ...inJobs(write(foreign, entry))],
  ({ keys: [a, b] }) => [read(a), read(b)],
  ({ keys, foreign }) => [...keys.map(read), ...inJobs(read(foreign))],
  ({ keys, pair }) => [...new Set([...keys, ...pair])].map(read),
  ({ pair }) => pair.map(read),
  ({ pair: [a, b] }, entry) => [read(a), write(b, entry)],
  ({ keys: [a] }, entry) => [write(a, entry)],
];

function inJobs(command: Command): Command[] {
  return [["SELECT", databases.jobs], command, ["SELECT", databases[namespace]]];
}

export const transfers: Workload = async (round) => {
  const spread = [0, 1, 2].map((at) => round.key("account", nth(round.tags, at)));
  const [twin, foreign] = [round.key("account"), round.key("account")];
  // RENAMENX then holds two accounts, and moves neither.
  for (const key of spread) await round.reliably(namespace, "SET", key, "-".repeat(entryLength));
  const ledger = new Ledger();
  for (const node of round.network.nodes) {
    for (let count = 0; count < clientsPerNode; count++) {
      const client = round.client({ protocol: "proxy", node, namespace });
      round.repeat(0, async (random) => {
        const accounts = (): Accounts => ({
          keys: shuffled(random, spread) as [string, string, string],
          pair: shuffled(random, [nth(spread, 0), twin]) as [string, string],
          foreign,
        });
        await ledger.act(client, random, accounts);
      });
    }
  }
  return async (facts) => {
    if (facts.losesMemory || facts.damaged.size > 0) return [];
    const histories = new Map([[foreign, await entriesOf(round, "jobs", foreign)]]);
    for (const key of [...spread, twin]) histories.set(key, await entriesOf(round, namespace, key));
    return [...ledger.findings, ...checkIsolation(ledger.operations, histories, facts)];
  };
};

class Ledger {
  readonly operations: Operation[] = [];
  readonly findings: Finding[] = [];
  #entries = 0;

  async act(client: Client, random: Random, accounts: () => Accounts): Promise<void> {
    const { keys } = accounts();
    if (random.chance(0.1)) return this.#transferIfUnchanged(client, keys);
    if (random.chance(0.1)) return this.#rename(client, keys);
    // A second request in the pipeline must not overtake the first.
    const requests = Array.from({ length: random.between(1, 2) }, () => {
      const entry = this.#newEntry();
      const body = random.pick(forms)(accounts(), entry);
      return { entry, body, commands: transaction(...body) };
    });
    const [first] = requests;
    if (requests.length === 1 && first?.body.length === 1) first.commands = first.body;
    const calls = await client.pipeline(requests.flatMap(({ commands }) => commands));
    for (const { entry, body, commands } of requests)
      this.#record(entry, body, calls.splice(0, commands.length));
  }

  /** Only a command of several slots may accompany a watched key. */
  async #transferIfUnchanged(client: Client, [a, b, c]: Accounts["keys"]): Promise<void> {
    const watch = await client.pipeline([["UNWATCH"], ["WATCH", a], read(a)]);
    if (!watch.every(succeeded)) return client.close();
    const entry = this.#newEntry();
    const body: Command[] = [write(a, entry), ["MGET", b, c]];
    const { positions, calls } = this.#record(entry, body, await client.send(transaction(...body)));
    const expected = Number(nth(watch, 2).reply) / entryLength + 1;
    if ((positions.get(a) ?? expected) === expected) return;
    this.findings.push(finding("isolation/watch", "a change went unnoticed", [...watch, ...calls]));
  }

  async #rename(client: Client, [a, b]: Accounts["keys"]): Promise<void> {
    this.#record("", [], await client.pipeline([["RENAMENX", a, b]]));
  }

  #newEntry(): string {
    return (++this.#entries).toString(36).padStart(entryLength, "0");
  }

  #record(entry: string, body: readonly Command[], calls: readonly Call[]): Operation {
    const last = nth(calls, calls.length - 1);
    const replies = calls.length === 1 ? [last.reply] : last.reply;
    const positions = new Map<string, number>();
    const written: string[] = [];
    for (const [at, [name, ...args]] of body.entries()) {
      const reply: Reply | undefined = Array.isArray(replies) ? replies[at] : undefined;
      const key = String(name === "EVAL" ? args[2] : args[0]);
      const isWrite = name === "APPEND" || name === "EVAL";
      if (isWrite) written.push(key);
      if (typeof reply === "number") positions.set(key, reply / entryLength + (isWrite ? 0 : 0.5));
      if (name !== "MGET" || !Array.isArray(reply)) continue;
      for (const [index, value] of reply.entries())
        positions.set(String(args[index]), String(value).length / entryLength + 0.5);
    }
    const operation = { calls, last, entry, written, positions };
    this.operations.push(operation);
    return operation;
  }
}

async function entriesOf(round: Round, from: "default" | "jobs", key: string): Promise<string[]> {
  const { reply } = await round.reliably(from, "GET", key);
  return String(reply ?? "").match(new RegExp(`.{${entryLength}}`, "g")) ?? [];
}
