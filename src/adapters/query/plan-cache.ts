// Reuses the plans of recent SQL queries: computing the key and tags would take a third of a near
// cache hit. A plan is a pure function of the query and its context.

import { type Plan, type PlanContext, planOf } from "./query-plan.js";
import type { ReadQuery } from "./query-types.js";

const plansMax = 1000;
const charactersMax = 4000;

type Entry = { readonly plan: Plan | string; readonly given: PlanContext };

export class PlanCache {
  readonly #kind: string;
  readonly #entries = new Map<string, Entry>();
  #board: PlanContext["board"] | undefined;

  constructor(kind: string) {
    this.#kind = kind;
  }

  /** Returns the memoized result of {@link planOf}. */
  get(query: ReadQuery, given: PlanContext): Plan | string {
    const text = textOf(query, given);
    if (text === undefined || text.length > charactersMax) return planOf(this.#kind, query, given);
    if (given.board !== this.#board || this.#entries.size >= plansMax) this.#entries.clear();
    this.#board = given.board;
    const entry = this.#entries.get(text);
    if (entry !== undefined && isSame(entry.given, given)) return entry.plan;
    const plan = planOf(this.#kind, query, given);
    this.#entries.set(text, { plan, given });
    return plan;
  }
}

function isSame(one: PlanContext, other: PlanContext): boolean {
  return (
    one.facts === other.facts && one.analysis === other.analysis && one.options === other.options
  );
}

function textOf(query: ReadQuery, given: PlanContext): string | undefined {
  // Such a plan may refer to the caller's arguments, which can change later.
  if (query.reads !== undefined) return undefined;
  try {
    return given.encode([query.parts, query.isUndecoded, given.scope, given.isScopeFixed]);
  } catch {
    // The planner reports this error.
    return undefined;
  }
}
