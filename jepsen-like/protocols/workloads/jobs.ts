// Job queues: one with a backlog, which workers pop in every way, and one on which they block.

import type { Call } from "../call.js";
import { checkConservation } from "../checkers/conservation.js";
import type { Command } from "../ports.js";
import { nth, scripted, transaction, type Workload } from "../round.js";

const namespace = "jobs";
const workers = 9;

const popForms: readonly ((key: string) => Command[])[] = [
  (key) => [["LPOP", key]],
  (key) => [["RPOP", key]],
  (key) => [scripted(["LPOP", key])],
  (key) => transaction(["LLEN", key], ["LPOP", key]),
  (key) => [["BLPOP", key, 0.5]],
];

export const backlog: Workload = async (round) => {
  const key = round.key("backlog");
  const pushes: Call[] = [];
  const pops: Call[] = [];
  for (let worker = 0; worker < workers; worker++) {
    const protocol = round.random.pick(round.protocols(namespace, ["proxy", "proxy", "http"]));
    const client = round.client({ protocol, node: nth(round.network.nodes, worker), namespace });
    const forms = protocol === "http" ? popForms.slice(0, 3) : popForms;
    pushes.push(await client.call("RPUSH", key, round.value(round.random)));
    round.repeat(1000, async (random) => {
      pops.push(await client.last(random.pick(forms)(key)));
      pushes.push(await client.call("RPUSH", key, round.value(random)));
    });
  }
  return async (facts) => {
    const remaining = await round.reliably(namespace, "LRANGE", key, 0, -1);
    return checkConservation({ pushes, pops, remaining }, facts);
  };
};

export const blockedWorkers: Workload = async (round) => {
  const key = round.key("blocking");
  const pushes: Call[] = [];
  const pops: Call[] = [];
  for (const node of round.network.nodes) {
    const worker = round.client({ protocol: "proxy", node, namespace });
    const producer = round.client({ protocol: "proxy", node, namespace });
    round.repeat(100, async () => void pops.push(await worker.call("BRPOP", key, 0.7)));
    round.repeat(1500, async (random) => {
      pushes.push(await producer.call("LPUSH", key, round.value(random)));
    });
  }
  return async (facts) => {
    const remaining = await round.reliably(namespace, "LRANGE", key, 0, -1);
    return checkConservation({ pushes, pops, remaining }, facts);
  };
};
