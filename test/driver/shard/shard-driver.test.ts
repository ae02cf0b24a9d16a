// The shard driver: when replies are released, and what a retry returns.
import { expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { instant } from "../../../src/base/time.js";
import type { DataRequest } from "../../../src/model/data-request.js";
import { clientId, epoch } from "../../../src/model/ids.js";
import { backup, primary, self, shard, state } from "./single-primary.js";

function increment(requestSeq: number): DataRequest {
  return {
    kind: "increment",
    namespace: "strict",
    key: utf8("k"),
    delta: 1,
    initial: 0,
    ttl: "none",
    writeConcern: undefined,
    identity: { clientId: clientId("c"), requestSeq, ackedUpTo: 0 },
  };
}

const get: DataRequest = { kind: "get", namespace: "strict", key: utf8("k"), readMode: undefined };

it("never refuses the retry of an applied write", () => {
  const { driver, responses, send } = primary();
  send(increment(1));
  expect(responses).toEqual([]);
  driver.configure(shard(6, [self]), state, instant(20));
  driver.settleReplies();
  expect(responses).toMatchObject([{ ok: false, error: { outcome: "indeterminate" } }]);
  send(increment(1));
  expect(responses[1]).toMatchObject({ ok: false, error: { code: "INDETERMINATE" } });
  send(increment(2));
  expect(responses[2]).toMatchObject({ ok: false, error: { code: "NOT_ENOUGH_REPLICAS" } });
});

it("reveals nothing that the replicas have not acknowledged (I11)", () => {
  const { responses, send } = primary();
  send(increment(1));
  expect(send(get)).toBe(true);
  expect(responses).toEqual([]);
});

it("needs a lease to serve and to release held replies", () => {
  const { driver, responses, lease, send } = primary();
  send(increment(1));
  lease.held = false;
  expect(send(get)).toBe(false);
  driver.configure(shard(6, [self]), state, instant(20));
  driver.settleReplies();
  expect(responses).toEqual([]);
  lease.held = true;
  driver.settleReplies();
  expect(responses).toHaveLength(1);
});

it("fails pending requests as indeterminate when the primary changes", () => {
  const { driver, responses, send } = primary();
  send(increment(1));
  send(get);
  const takeover = { epoch: epoch(9), ordinal: 2, primary: backup, beginning: "kept" } as const;
  driver.configure(shard(9, [backup], { ...takeover, backups: [self] }), state, instant(30));
  expect(responses).toMatchObject([
    { ok: false, error: { code: "INDETERMINATE" } },
    { ok: false, error: { code: "STALE_EPOCH", outcome: "refused" } },
  ]);
});

it("fails pending requests at their deadline", () => {
  const { driver, responses, send } = primary();
  send(increment(1));
  send(get);
  driver.tick(instant(1001));
  expect(responses).toMatchObject([
    { ok: false, error: { code: "INDETERMINATE" } },
    { ok: false, error: { code: "DEADLINE_EXCEEDED" } },
  ]);
});

it("serves nothing at an epoch that it released (I13)", () => {
  const { driver, responses, lease, send } = primary();
  send(increment(1));
  lease.held = false;
  driver.configure(shard(6, [self]), state, instant(20));
  driver.beginRelease(1, instant(21));
  expect(driver.replica.released()).toBeDefined();
  driver.settleReplies();
  lease.held = true;
  driver.settleReplies();
  expect(responses).toMatchObject([{ ok: false, error: { code: "INDETERMINATE" } }]);
  expect(send(get)).toBe(false);
});
