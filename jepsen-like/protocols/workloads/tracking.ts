// Clients with CLIENT TRACKING cache keys that they read in several ways. Each key is then
// overwritten, deleted, expired or evicted.

import { limits } from "../../../src/model/limits.js";
import { type Call, succeeded } from "../call.js";
import { type CachedValue, checkCachedValue } from "../checkers/convergence.js";
import { type Command, sleep } from "../ports.js";
import { nth, type Round, scripted, transaction, type Workload } from "../round.js";
import { sized } from "../values.js";

const namespace = "small";
/** The budget of the namespace. */
export const smallCacheBytes = 128 * 1024;
const fillerBytes = 16_000;
/** How long an invalidation may take. */
const deliveryMsMax = 2 * limits.nearStalenessMs;

/** The reply to the last command is the value, or starts with it. */
type Form = { readonly mode: Command; readonly read: (key: string) => Command[] };

const get = (key: string): Command[] => [["GET", key]];
const forms: Readonly<Record<string, Form>> = {
  plain: { mode: [], read: get },
  broadcast: { mode: ["BCAST"], read: get },
  "opt-in": { mode: ["OPTIN"], read: (key) => [["CLIENT", "CACHING", "YES"], ...get(key)] },
  "opt-out": {
    mode: ["OPTOUT"],
    read: (key) => [["CLIENT", "CACHING", "NO"], ["SET", `${key}:other`, 1], ...get(key)],
  },
  script: { mode: [], read: (key) => get(key).map(scripted) },
  "undeclared-key": {
    mode: [],
    read: (key) => [["EVAL_RO", "return redis.call('GET',ARGV[1])", 1, `${key}:other`, key]],
  },
  transaction: { mode: [], read: (key) => transaction(...get(key)) },
  "writing-transaction": { mode: [], read: (key) => transaction(...get(key), ["SET", key, "own"]) },
};

const changes: Readonly<Record<string, (key: string) => Command[]>> = {
  overwrite: (key) => [["SET", key, "new"]],
  eviction: () => [],
  deletion: (key) => [["DEL", key]],
  expiry: () => [],
};

export const tracking: Workload = async (round) => {
  const caches = Object.entries(forms).map(([name, form]) => startClient(round, name, form));
  return async () => {
    for (let at = 0; at < (2 * smallCacheBytes) / fillerBytes; at++) {
      const key = round.key("filler", nth(round.tags, at));
      await round.reliably(namespace, "SET", key, sized("filler", fillerBytes));
    }
    const current = new Map<string, Call>();
    for (const key of caches.flatMap((cache) => [...cache.keys()])) {
      current.set(key, await round.reliably(namespace, "GET", key));
    }
    if (current.size > 0) await sleep(round.clock, deliveryMsMax);
    return [...current].flatMap(([key, read]) => {
      const cached = caches.find((cache) => cache.has(key))?.get(key);
      return cached === undefined ? [] : checkCachedValue(cached, read);
    });
  };
};

/** Returns the client's cache. */
function startClient(round: Round, form: string, { mode, read }: Form): Map<string, CachedValue> {
  const { nodes } = round.network;
  const cache = new Map<string, CachedValue>();
  let onReply: (call: Call) => void = () => undefined;
  const writer = round.client({ protocol: "proxy", node: round.random.pick(nodes), namespace });
  const reader = round.client({
    protocol: "proxy",
    node: round.random.pick(nodes),
    namespace,
    handshake: [
      ["HELLO", 3],
      ["CLIENT", "TRACKING", "ON", ...mode],
    ],
    onReply: (call) => onReply(call),
    onPush: ([, keys]) => {
      if (Array.isArray(keys)) for (const key of keys) cache.delete(key);
      else cache.clear();
    },
    onClose: () => cache.clear(),
  });
  let written: Call | undefined;
  round.repeat(700, async (random, turn) => {
    const [change, commandsOf] = nth(Object.entries(changes), turn >> 1);
    // The read comes a turn later, or the invalidation for this write would hide a missing one.
    if (turn % 2 === 0) {
      const ttl = change === "expiry" ? ["PX", 800] : [];
      written = await writer.call("SET", round.key(form, random.pick(round.tags)), "old", ...ttl);
      return;
    }
    if (written === undefined || !succeeded(written)) return;
    const key = String(written.command[1]);
    const [commands, calls] = [read(key), [written]];
    // The entry must exist before the next push is processed, which may be in the same packet.
    onReply = (call) => {
      if (commands.includes(call.command)) calls.push(call);
      if (call.command !== commands.at(-1) || !calls.every(succeeded)) return;
      const value = Array.isArray(call.reply) ? call.reply[0] : call.reply;
      cache.set(key, { form, change, value, calls });
    };
    await reader.pipeline(commands);
    for (const command of commandsOf(key)) calls.push(await writer.call(...command));
    // Without that change, the key stays until it is evicted at the end.
    const cached = calls.every(succeeded) ? undefined : cache.get(key);
    if (cached !== undefined) cache.set(key, { ...cached, change: "eviction" });
  });
  return cache;
}
