// Scenarios for the holds of moves between slots (PROTOCOL §16). The scenario plays the owner;
// whole renames run in the `redis-clients` scenarios.

import { utf8 } from "../../../../src/base/bytes.js";
import { holdMs, type KeyHold } from "../../../../src/model/key-hold.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { simSlice } from "../../../world/sim/sim-step-runner.js";
import type { Directed } from "../directed.js";
import { call, handTo, pickRoles } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { start } from "./long-steps.js";
import { pairIn, run, step } from "./steps.js";

type HeldKey = ReturnType<typeof pickRoles> & {
  readonly key: string;
  readonly proxy: SimNode;
  readonly asOwner: (action: KeyHold["action"], commands: string) => string;
};

/** Sets a key to 1, and holds it from another node. */
function holdKey(stage: Stage): HeldKey {
  // A new cluster balances its primaries, and a handover would end the hold.
  stage.runFor(10_000);
  const roles = pickRoles(stage);
  const [key] = pairIn(stage, roles.shard);
  const [proxy = roles.primary] = stage.others(roles.primary);
  const asOwner: HeldKey["asOwner"] = (action, commands) =>
    start(stage, proxy, [step(commands, { hold: { owner: "o", action } })])();
  run(stage, proxy, `SET ${key} 1`);
  asOwner("acquire", `GET ${key}`);
  stage.assume(asOwner("require", `GET ${key}`) === "1", "the key is held");
  return { ...roles, key, proxy, asOwner };
}

const exclusive: Directed = {
  name: "hold-is-exclusive",
  rule: "§16 writes to a held key wait, while reads, invalidations and its owner do not",
  script(stage) {
    const { key, primary, proxy, asOwner } = holdKey(stage);
    const long = `EXISTS${` ${key}-absent`.repeat(2 * simSlice)}`;
    const writes = [primary, proxy].map((node) =>
      start(stage, node, [step(`INCR ${key}`), step(`INCR ${key}; ${long}`)]),
    );
    // Longer than a hold lasts without renewal, and than the usual deadline of a write.
    for (let round = 0; round < 6; round++) {
      stage.runFor(holdMs / 3);
      const value = asOwner("require", `GET ${key}`);
      stage.demand(value === "1", "I29", `renewal ${round} gave ${value}`);
    }
    const seen = [run(stage, proxy, `GET ${key}`)];
    call(stage, proxy, { kind: "delete", namespace: "strict", key: utf8(key) });
    seen.push(asOwner("require", `INCRBY ${key} 10; ${long}`));
    asOwner("release", `GET ${key}`);
    for (const replies of writes) replies();
    seen.push(run(stage, proxy, `GET ${key}`));
    stage.demand(`${seen}` === "1,10 0,14", "I29", `the held key gave ${seen}`);
  },
};

const abandoned: Directed = {
  name: "hold-expires",
  rule: "§16 a hold ends at its deadline, after which its owner cannot write",
  script(stage) {
    const { key, proxy, asOwner } = holdKey(stage);
    const seen = [start(stage, proxy, [step(`INCR ${key}`)])(), asOwner("require", `INCR ${key}`)];
    stage.demand(`${seen}` === "2,CONFLICT", "I29", `a write and the late owner gave ${seen}`);
  },
};

const handedOver: Directed = {
  name: "hold-ends-with-epoch",
  rule: "§16 a hold is lost when the primary changes, even if the shard returns",
  script(stage) {
    const { key, shard, primary, backups, asOwner } = holdKey(stage);
    handTo(stage, shard, backups[0]);
    const written = run(stage, backups[0], `INCR ${key}`);
    handTo(stage, shard, primary);
    const seen = [written, asOwner("require", `INCR ${key}`)];
    stage.demand(`${seen}` === "2,CONFLICT", "I29", `a write and the former owner gave ${seen}`);
  },
};

export const keyHoldScenarios: readonly Directed[] = [exclusive, abandoned, handedOver];
