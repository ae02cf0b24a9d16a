// Reuses the plans of recent SQL queries: computing the key and tags would take a third of a near
// cache hit. A plan is a pure function of the query and its context.

import { type Plan, type PlanContext, planQuery } from "./query-plan.js";
import type { ReadQuery } from "./query-types.js";

const plansMax = 1000;
const charactersMax = 4000;

type Entry = { readonly plan: Plan | string; readonly context: PlanContext };

export class PlanCache {
  readonly #kind: string;
  readonly #entries = new Map<string, Entry>();
  #board: PlanContext["board"] | undefined;

  constructor(kind: string) {
    this.#kind = kind;
  }

  /** Returns the memoized result of {@link planQuery}. */
  get(query: ReadQuery, context: PlanContext): Plan | string {
    const text = memoKey(query, context);
    if (text === undefined || text.length > charactersMax)
      return planQuery(this.#kind, query, context);
    if (context.board !== this.#board || this.#entries.size >= plansMax) this.#entries.clear();
    this.#board = context.board;
    const entry = this.#entries.get(text);
    if (entry !== undefined && isSameContext(entry.context, context)) return entry.plan;
    const plan = planQuery(this.#kind, query, context);
    this.#entries.set(text, { plan, context });
    return plan;
  }
}

function isSameContext(one: PlanContext, other: PlanContext): boolean {
  return (
    one.state === other.state && one.analysis === other.analysis && one.options === other.options
  );
}

function memoKey(query: ReadQuery, context: PlanContext): string | undefined {
  // Such a plan may refer to the caller's arguments, which can change later.
  if (query.reads !== undefined) return undefined;
  try {
    return context.encode([query.parts, query.isUndecoded, context.scope, context.isScopeFixed]);
  } catch {
    // The planner reports this error.
    return undefined;
  }
}
