// A rejected write raises the warning about a full namespace only if the namespace is full.

import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import type { ShardResult } from "../../../src/driver/shard/shard-call.js";
import { setRequest } from "../../core/cache/requests.js";
import { self, shard, standaloneDriver, state } from "./single-primary.js";

it.each([
  [false, ["namespace_full"]],
  [true, []],
])("with a full disk: %s", (isDiskFull, expected) => {
  const kinds: string[] = [];
  const responses: ShardResult[] = [];
  const driver = standaloneDriver({ warnings: { raise: ({ kind }) => kinds.push(kind) > 0 } });
  const loose = state.namespaces.get("loose") ?? expect.unreachable();
  const config = { ...loose.config, eviction: "none" } as const;
  const namespaces = new Map([["loose", { ...loose, config }]]);
  driver.configure(shard(5, [self]), { ...state, namespaces }, instant(0));
  driver.store.evaluate = () => ({
    kind: "refuse",
    code: "OUT_OF_MEMORY",
    message: "",
    isDiskFull,
  });
  const request = { ...setRequest("key", "value"), namespace: "loose" };
  const respond = (result: ShardResult): void => void responses.push(result);
  driver.execute(request, { deadline: instant(1000), now: instant(10), respond });
  expect(responses).toMatchObject([{ ok: false, error: { code: "OUT_OF_MEMORY" } }]);
  expect(kinds).toEqual(expected);
});
