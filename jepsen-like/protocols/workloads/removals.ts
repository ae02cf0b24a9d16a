// Invalidates asynchronously replicated data in every way: by key, TTL and tag, and by removing
// elements from collections of many pages.

import type { Call } from "../call.js";
import { checkRemoval, type Removal } from "../checkers/convergence.js";
import type { Finding } from "../checkers/finding.js";
import type { Command, Target } from "../ports.js";
import { nth, type Workload } from "../round.js";
import { sized } from "../values.js";

const namespace = "pages";
const elements = 400;
const stepsPerSecond = 8;

/** `key` is new, and `element` is in each collection whose name starts with `prefix`. */
type Names = { readonly key: string; readonly prefix: string; readonly element: string };
type Form = {
  readonly form: string;
  readonly create: readonly Command[];
  readonly remove: Command;
  readonly exists: Command;
};

function formsOf({ key, prefix, element }: Names): Form[] {
  const ofKey = (form: string, remove: Command, ...create: Command[]): Form => {
    return { form, create, remove, exists: ["EXISTS", key] };
  };
  const ofElement = (type: string, remove: string, [exists = "", ...args]: Command): Form => ({
    form: "element-removal",
    create: [],
    remove: [remove, `${prefix}:${type}`, element],
    exists: [exists, `${prefix}:${type}`, ...args],
  });
  const draft = `${key}:draft`;
  const tagged = (name: string): Command => ["HOLDFAST.SET", name, "old", "TAGS", key];
  const invalidate: Command = ["HOLDFAST.INVALIDATE", "TAG", key];
  return [
    ofElement("hash", "HDEL", ["HEXISTS", element]),
    ofKey("invalidation-after-rename", invalidate, tagged(draft), ["RENAME", draft, key]),
    ofElement("set", "SREM", ["SISMEMBER", element]),
    ofKey("delete", ["DEL", key], ["SET", key, "old"]),
    ofElement("sorted", "ZREM", ["ZLEXCOUNT", `[${element}`, `[${element}`]),
    ofKey("invalidation-after-copy", invalidate, tagged(draft), ["COPY", draft, key]),
    ofKey("expiry", ["PEXPIRE", key, 1], ["SET", key, "old"]),
    ofKey("invalidation", invalidate, tagged(key)),
  ];
}

export const removals: Workload = async (round) => {
  const done: (Removal & Pick<Form, "exists">)[] = [];
  const names = Array.from({ length: elements }, (_, at) => `element-${at}`.padEnd(48, "-"));
  const prefix = round.key("collection");
  const fields = names.flatMap((name) => [name, sized("old", 50)]);
  await round.reliably(namespace, "HSET", `${prefix}:hash`, ...fields);
  await round.reliably(namespace, "SADD", `${prefix}:set`, ...names);
  await round.reliably(namespace, "ZADD", `${prefix}:sorted`, ...names.flatMap((one) => [0, one]));
  // Items are created a second ahead, so that a backup can have an item but not its removal.
  const created: { readonly form: Form; readonly calls: readonly Call[] }[] = [];
  const step = async (turn: number): Promise<void> => {
    const target: Target = { protocol: "proxy", node: nth(round.network.nodes, turn), namespace };
    const next = nth(formsOf({ key: round.key("item"), prefix, element: nth(names, turn) }), turn);
    const due = turn < stepsPerSecond ? undefined : created.shift();
    await round.pooled(target, async (client) => {
      if (due !== undefined) {
        done.push({ ...due.form, calls: [...due.calls, await client.call(...due.form.remove)] });
      }
      created.push({ form: next, calls: await client.pipeline(next.create) });
    });
  };
  round.atRate(stepsPerSecond, (_, turn) => step(turn), elements);
  return async () => {
    const findings: Finding[] = [];
    for (const removal of done) {
      findings.push(...checkRemoval(removal, await round.reliably(namespace, ...removal.exists)));
    }
    return findings;
  };
};
