// Small requests at a fixed rate, through every protocol and node to every shard. They measure
// errors and recovery, and their writes, each to a new key, reveal lost data.

import { type Call, succeeded } from "../call.js";
import type { StoredItem } from "../checkers/loss.js";
import type { SteadyHistory } from "../checkers/recovery.js";
import type { Command, Namespace } from "../ports.js";
import { nth, type Round } from "../round.js";

export const unevictable: readonly Namespace[] = ["default", "jobs"];
const requestsPerSecond = 12;

export class SteadyLoad implements SteadyHistory {
  readonly calls: Call[] = [];
  readonly inFlight: number[] = [];
  readonly #round: Round;

  constructor(round: Round) {
    this.#round = round;
  }

  async start(): Promise<void> {
    const round = this.#round;
    // Every shard holds an item before the fault, so none is emptied unnoticed.
    for (const tag of round.tags)
      this.calls.push(await round.reliably("default", ...this.#set(tag)));
    this.calls.push(await round.reliably("jobs", ...this.#set()));
    round.atRate(requestsPerSecond, async (random, turn) => {
      const namespace = nth<Namespace>(["default", "jobs", "default", "pages"], turn);
      const tag = namespace === "jobs" ? undefined : random.pick(round.tags);
      const name = random.pick(["SET", "SET", "SET", "GET", "DEL"]);
      const command = name === "SET" ? this.#set(tag) : [name, round.key("absent", tag)];
      const protocol = random.pick(round.protocols(namespace));
      const target = { protocol, namespace, node: random.pick(round.network.nodes) };
      const sentAt = round.clock.now();
      this.inFlight.push(sentAt);
      this.calls.push(await round.pooled(target, (client) => client.call(...command)));
      this.inFlight.splice(this.inFlight.indexOf(sentAt), 1);
    });
  }

  /** Reads every acknowledged write of a namespace. */
  async readBack(namespace: Namespace): Promise<StoredItem[]> {
    const writes = this.calls.filter(
      (call) => call.namespace === namespace && call.command[0] === "SET" && succeeded(call),
    );
    const keys = writes.map(({ command }) => nth(command, 1));
    const all = await this.#round.reliably(namespace, "MGET", ...keys);
    const replies = Array.isArray(all.reply) ? all.reply : [];
    return writes.map((write, at) => {
      return { write, read: { ...all, command: ["MGET", nth(keys, at)], reply: replies[at] } };
    });
  }

  /** No key is a prefix of another, and the value repeats it, so a search of files finds it. */
  #set(tag?: string): Command {
    const key = `${this.#round.key("item", tag)}.`;
    return ["SET", key, key];
  }
}
