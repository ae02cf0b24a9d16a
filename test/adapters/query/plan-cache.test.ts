// A plan is reused only while everything that it was computed from is unchanged.
import { expect, it } from "vitest";
import { PlanCache } from "../../../src/adapters/query/plan-cache.js";
import { type PlanContext, planQuery } from "../../../src/adapters/query/query-plan.js";
import type { ReadQuery } from "../../../src/adapters/query/query-types.js";
import { ResultCodec } from "../../../src/adapters/query/result-codec.js";

const codec = new ResultCodec([]);
const users = { version: "1", key: [], columns: [], changes: [] };
const context: PlanContext = {
  state: {
    database: "1.1",
    schemas: ["public"],
    isReplica: false,
    server: undefined,
    role: "app",
    bypassesRowSecurity: false,
    text: "UTC",
    decoding: "",
  },
  board: {
    id: "1",
    schemaVersion: "1",
    hasReplicas: false,
    epoch: "1",
    tables: { "public.users": users },
    uncached: {},
    views: {},
    writers: [],
  },
  analysis: { scans: [], views: [], calls: [], incompleteReason: undefined, bypass: undefined },
  options: { tables: ["users"] },
  scope: undefined,
  isScopeFixed: false,
  encode: (parts) => codec.keyOf(parts),
};

function queryOf(...values: unknown[]): ReadQuery {
  const name = "SELECT * FROM users WHERE id = $1";
  return { name, parts: [name, values], values };
}

it.each<[string, Partial<PlanContext>, unknown]>([
  ["value", {}, "1"],
  ["unserializable value", {}, new Map()],
  ["scope", { scope: "tenant" }, 1],
  ["session", { state: { ...context.state, text: "CET" } }, 1],
  ["board", { board: { ...context.board, tables: {} } }, 1],
  ["analysis", { analysis: { ...context.analysis, bypass: "it locks rows" } }, 1],
  ["option", { options: { ...context.options, ttl: "1s" } }, 1],
])("computes a new plan for another %s", (_name, change, value) => {
  const plans = new PlanCache("test");
  const first = plans.get(queryOf(1), context);
  expect(first).toMatchObject({ tables: ["public.users"] });
  expect(plans.get(queryOf(1), { ...context })).toBe(first);
  const next = plans.get(queryOf(value), { ...context, ...change });
  expect(next).not.toEqual(first);
  expect(next).toEqual(planQuery("test", queryOf(value), { ...context, ...change }));
});
