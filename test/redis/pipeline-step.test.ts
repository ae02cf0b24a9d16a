// A pipeline's commands share a step only while that stays short.

import { expect, it } from "vitest";
import { redisRequest } from "../../jepsen-like/world/sim/redis-requests.js";
import { utf8 } from "../../src/base/bytes.js";
import { createStepProgram } from "../../src/redis/executor.js";
import { decodeResult, PreparedCall } from "../../src/redis/steps.js";
import { defaultSlice } from "../../src/redis/types/work.js";
import { SingleShard } from "../core/cache/single-shard.js";
import { frozenEnv } from "./step-world.js";

it("leaves later writes to the next step instead of becoming a long operation", () => {
  const steps = createStepProgram({ ...frozenEnv(), thread: { slice: defaultSlice } });
  const shard = new SingleShard({ steps });
  for (let round = 0; round < 10; round++) {
    shard.send(redisRequest("n", [`RPUSH list${" element".repeat(2000)}`]));
  }
  const commands = Array.from({ length: 16 }, () => ["LREM", "list", "0", "absent"].map(utf8));
  const work = { kind: "pipeline", commands } as const;
  const call = new PreparedCall({ version: 2, watched: [], isKept: false, work });
  const evaluation = shard.evaluate(redisRequest("n", ["LREM list"], { call }));
  if (evaluation.kind === "refuse") expect.fail(evaluation.message);
  const result = evaluation.kind === "answer" ? evaluation.result : evaluation.step?.result;
  expect(result && decodeResult(result).replies).toHaveLength(2);
});
