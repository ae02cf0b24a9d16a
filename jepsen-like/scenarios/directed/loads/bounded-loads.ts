// A scenario for loads whose hits a replica may serve (PROTOCOL §C4).

import { utf8 } from "../../../../src/base/bytes.js";
import { instant } from "../../../../src/base/time.js";
import type { ShardResult } from "../../../../src/driver/shard/shard-call.js";
import type { DataRequest, LoadRequest } from "../../../../src/model/data-request.js";
import { ReadYourWrites } from "../../../../src/service/read-your-writes.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { aboutShard } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { threeRegions } from "../regions/regions.js";
import { loadRequest } from "./load-leases.js";

const namespace = "strict";

/** Returns a function that runs a request of one connection, and describes its result. */
function connectTo(stage: Stage, node: SimNode): (request: DataRequest) => string {
  const readYourWrites = new ReadYourWrites();
  return (request) => {
    const { process, clock, cache } = stage.running(node);
    const results: ShardResult[] = [];
    process.run("client", () => {
      const options = { deadline: instant(clock.now() + 5000), mayForward: true, epoch: 0 };
      cache.execute(request, { readYourWrites, ...options }, (result) => results.push(result));
    });
    stage.until("a response", () => results.length > 0);
    const [result] = results;
    if (!result?.ok) return `${result?.error.code}`;
    if (result.reply.kind !== "get") return "OK";
    const { status, servedBy, lease } = result.reply;
    return `${status} from the ${servedBy.role}${lease ? " with a lease" : ""}`;
  };
}

export const boundedLoads: Directed = {
  name: "regions-bounded-loads",
  rule: "PROTOCOL §C4 a local replica serves the hits of a load only if its caller allows that",
  knobs: threeRegions(),
  script(stage) {
    const key = stage.keyIn(0);
    const item = { namespace, key: utf8(key) };
    const configure = (config: Record<string, string>): void => {
      stage.admin(stage.leader(), "a read mode", (admin, options, done) => {
        admin.setNamespace({ name: namespace, config, expectVersion: 0 }, options, done);
      });
      stage.set(key);
      stage.runFor(2000);
    };
    const us = stage.region("us");
    const connections = us.map((node) => connectTo(stage, node));
    const expect = (terms: Partial<LoadRequest>, expected: string, among = connections): void => {
      for (const send of among) {
        const found = send(loadRequest({ namespace, key }, terms));
        stage.demand(found === expected, "I18", `${JSON.stringify(terms)} gives ${found}`);
      }
    };
    configure({ max_staleness_ms: "2000" });
    expect({ bounded: { onlyIfDefault: true } }, "HIT from the primary");
    configure({ read_mode: "bounded", stale_if_cut_off: "true" });
    expect({}, "HIT from the primary");
    expect({ bounded: { onlyIfDefault: true } }, "HIT from the backup");
    for (const send of connections) {
      expect({ bounded: {} }, "HIT from the backup");
      const late = us.map((to) => stage.drop({ to, replication: aboutShard(0) }));
      send({ kind: "delete", ...item });
      expect({ bounded: {}, leaseMs: 1 }, "MISS from the primary with a lease", [send]);
      for (const rule of late) rule.discard();
      stage.runFor(2000);
      expect({ bounded: {} }, "MISS from the primary with a lease", [send]);
      stage.set(key);
      stage.runFor(2000);
    }
    stage.cut(us, stage.others(...us));
    stage.runFor(2500);
    expect({ bounded: {}, acceptStale: true }, "STALE from the backup");
    expect({ bounded: {}, acceptStale: false }, "NO_PRIMARY");
    expect({ acceptStale: true }, "NO_PRIMARY");
  },
};
