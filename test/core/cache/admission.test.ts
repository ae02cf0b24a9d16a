// The fast path declines every set that the general path rejects.

import { expect, it } from "vitest";
import { namespaceId, sequence, shardTime } from "../../../src/model/ids.js";
import { evaluateOnFastPath } from "./fast-path-forms.js";
import { setRequest } from "./requests.js";
import { SingleShard } from "./single-shard.js";

it.each([
  { isDurable: true, isDiskFull: true, isAccepted: false },
  { isDurable: true, isDiskFull: false, isAccepted: true },
  { isDurable: false, isDiskFull: true, isAccepted: true },
])("both paths agree on %j", ({ isDurable, isDiskFull, isAccepted }) => {
  const shard = new SingleShard();
  shard.log({ kind: "durable", namespaces: isDurable ? [namespaceId(7)] : [] });
  shard.store.setDiskFull(isDiskFull);
  const request = setRequest("key", "value");
  const context = { now: shardTime(shard.now), last: sequence(shard.last) };
  expect(evaluateOnFastPath(shard.store, request, context) !== undefined).toBe(isAccepted);
  const expected = isAccepted ? { kind: "apply" } : { kind: "refuse", isDiskFull };
  expect(shard.evaluate(request)).toMatchObject(expected);
});
