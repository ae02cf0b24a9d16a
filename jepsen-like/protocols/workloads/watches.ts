// Pairs of clients race to update a key with WATCH, in transactions of several forms.

import { succeeded } from "../call.js";
import { checkUpdates, type Update } from "../checkers/order.js";
import type { Command } from "../ports.js";
import { nth, scripted, transaction, type Workload } from "../round.js";

const namespace = "default";

const forms: Readonly<Record<string, (key: string, value: string) => Command[]>> = {
  plain: (key, value) => [["SET", key, value]],
  "in-script": (key, value) => [scripted(["SET", key, value])],
  "in-keyless-script": (key, value) => [
    ["EVAL", "return redis.call('SET',unpack(ARGV))", 0, key, value],
  ],
  "after-dbsize": (key, value) => [["INCR", `${key}:count`], ["DBSIZE"], ["SET", key, value]],
  "after-invalidation": (key, value) => [
    ["HOLDFAST.INVALIDATE", "TAG", "watched"],
    ["SET", key, value],
  ],
};

export const watches: Workload = async (round) => {
  const { nodes } = round.network;
  const races = Object.entries(forms).map(([form, body]) => {
    const key = round.key("watched", round.random.pick(round.tags));
    const clients = [0, 1].map(() => {
      const protocol = form === "plain" && round.random.chance(0.5) ? "cluster" : "proxy";
      return round.client({ protocol, node: round.random.pick(nodes), namespace });
    });
    const updates: Update[] = [];
    round.repeat(2000, async (random) => {
      const watch: Command[] = [["UNWATCH"], ["WATCH", key], ["GET", key]];
      const reads = await Promise.all(clients.map((client) => client.pipeline(watch)));
      const commits = clients.map(async (client, at) => {
        const calls = nth(reads, at);
        if (!calls.every(succeeded)) return;
        const commands = transaction(...body(key, round.value(random)));
        updates.push({ read: nth(calls, 2), transaction: await client.send(commands) });
      });
      await Promise.all(commits);
    });
    return { form, updates };
  });
  return async ({ damaged }) =>
    damaged.has(namespace) ? [] : races.flatMap(({ form, updates }) => checkUpdates(form, updates));
};
