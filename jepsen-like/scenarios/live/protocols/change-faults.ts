// Control plane faults of the protocol scenario. A change alone must cost clients no error.

import { changeNemeses, forEachChange } from "../change-nemeses.js";
import { retryCachectl } from "../healing.js";
import { flipPolicies } from "../policy-nemeses.js";
import { type Fault, noErrors, outage } from "./fault.js";

const toleranceOf = (isAlone: boolean) => (isAlone ? noErrors : outage);

function flipEviction(isAlone: boolean): Fault {
  return async (context) => {
    const policies = ["adaptive", "lru", "lfu", "tinylfu", "s3fifo"];
    const next = () => ({ name: "pages", config: { eviction: context.random.pick(policies) } });
    const outcome = await flipPolicies(context, next, isAlone);
    await retryCachectl(context.cluster, "namespace", "set", "pages", "eviction=lru");
    return { ...toleranceOf(isAlone), outcome };
  };
}

export const changeFaults = {
  ...forEachChange<Fault>((nemesis, isAlone) => async (context) => {
    return { ...toleranceOf(isAlone), outcome: await nemesis(context) };
  }),
  "merge-shards": async (context) => {
    return { ...noErrors, endsLoads: true, outcome: await changeNemeses["merge-shards"](context) };
  },
  "flip-policies": flipEviction(true),
  "flip-policies-under-fault": flipEviction(false),
} as const satisfies Record<string, Fault>;
