// Computes the cache key and invalidation tags of a query, or the reason why it cannot be cached.

import { hash } from "node:crypto";
import {
  pausedReason,
  type QueryBoard,
  type TrackedTable,
  tableName,
  tableWideTags,
} from "../../sdk/query-contract.js";
import type { SessionState } from "./database-session.js";
import { ParentLookup } from "./parent-lookup.js";
import type { QueryOptions, ReadQuery, TableUse } from "./query-types.js";
import { dependenciesOf, tagsMax, type UsedTable } from "./result-tags.js";
import { firstVolatile, isRelativeTime, truncateName } from "./sql-lexer.js";
import { type Analysis, readsOf } from "./statement-analysis.js";

export type Plan = {
  readonly database: string;
  readonly key: string;
  readonly tags: readonly string[];
  /** Names of the tables that the query reads. */
  readonly tables: readonly string[];
  /** A table whose change tracking is paused, so that the cache cannot be used. */
  readonly paused: string | undefined;
  readonly invalidatedBy: readonly string[];
  /** On a replica: the worker whose watermark a load must have reached. */
  readonly replicaEpoch: string | undefined;
  /** Completes the tags of a load, if they depend on foreign keys. */
  readonly parents: ParentLookup | undefined;
};

export type PlanContext = {
  readonly state: SessionState;
  readonly board: QueryBoard;
  readonly analysis: Analysis;
  readonly options: Omit<QueryOptions, "scope">;
  readonly scope: string | undefined;
  /** Whether all callers have the same scope, and hence the session's role. */
  readonly isScopeFixed: boolean;
  /** @throws {UncacheableError} if a value cannot be encoded in a key */
  readonly encode: (parts: unknown) => string;
};

export function planQuery(kind: string, query: ReadQuery, context: PlanContext): Plan | string {
  const { state, options, scope, analysis, encode } = context;
  const { reads = [], values = [] } = query;
  const sources = new TableCollector(context);
  const uses = [...reads, ...readsOf(analysis, values), ...(options.tables ?? []).map(parseTable)];
  const blocker = bypassReason(values, context) ?? sources.addAll(uses);
  if (blocker !== undefined) return blocker;
  const { used, paused, versions } = sources;
  const tables = [...new Set([...used.map(({ name }) => name), ...paused])];
  // It may be a health check.
  if (tables.length === 0 && options.tables === undefined) return "it reads no table";
  const { ttl, grace, tags: userTags = [] } = options;
  const computeTags = (all: readonly UsedTable[]) => {
    const dependencies = dependenciesOf(state.database, all, tagsMax - userTags.length);
    const tags = [...new Set([...dependencies.flatMap((one) => one.tags), ...userTags])];
    return { dependencies, tags };
  };
  const parents = ParentLookup.create(
    used,
    (use) => sources.lookupTable(use),
    (all) => computeTags(all).tags,
  );
  const { dependencies, tags } = computeTags(parents?.withKeys(() => []) ?? used);
  if (tags.length > tagsMax) return `its result has ${tags.length} tags; the limit is ${tagsMax}`;
  // Drivers send a date in the process's time zone.
  const decoding = query.isUndecoded && !hasDate(values) ? undefined : state.decoding;
  let text: string;
  try {
    // A caller must not get a result that another one has stored for longer, or with other tags.
    text = encode([kind, state.text, decoding, scope, versions, query.parts, ttl, grace, tags]);
  } catch (error) {
    return `its parameters cannot be serialized: ${(error as Error).message}`;
  }
  return {
    database: state.database,
    key: `${tables[0] ?? "none"} ${hash("sha256", text, "base64url")}`,
    tags,
    tables,
    paused: paused[0],
    replicaEpoch: state.isReplica ? context.board.epoch : undefined,
    parents,
    invalidatedBy: dependencies.map(({ description }) => description),
  };
}

/** A set of tags of which every result from these tables has at least one. */
export function allTagsOf(
  uses: readonly TableUse[],
  state: SessionState,
  board: QueryBoard,
): readonly string[] {
  const names = uses.flatMap((use) => resolveName(use, state, board) ?? []);
  return names.flatMap((name) => tableWideTags(state.database, name));
}

/** Why a query cannot be cached, whatever its tables are. */
function bypassReason(values: readonly unknown[], context: PlanContext): string | undefined {
  const { state, board, analysis, options, scope } = context;
  if (!state.isReplica && board.followsStandby) {
    return "it runs on the primary database, but the origin worker follows a replica";
  }
  const relativeTime = values.flat().find(isRelativeTime);
  if (relativeTime !== undefined) return `it has the time-dependent parameter "${relativeTime}"`;
  const blocker = analysis.bypass ?? blockerInCalls(analysis.calls, scope, "it");
  if (blocker !== undefined || options.tables !== undefined) return blocker;
  return (
    analysis.incompleteReason &&
    `${analysis.incompleteReason}: name its tables, for example { tables: ["users"] }`
  );
}

/** Why a result that depends on these functions cannot be cached. */
function blockerInCalls(
  calls: readonly string[],
  scope: string | undefined,
  caller: string,
): string | undefined {
  const volatile = firstVolatile(calls);
  if (volatile !== undefined) return `${caller} calls ${volatile}`;
  if (scope !== undefined || !calls.includes("current_setting")) return undefined;
  return `${caller} reads a session setting; set the option scope, for example to the tenant`;
}

/** Collects a query's tables, those behind its views, and those that policies read. */
class TableCollector {
  readonly used: UsedTable[] = [];
  readonly paused: string[] = [];
  readonly versions: string[];
  readonly #context: PlanContext;
  /** Policies may refer to each other's tables. */
  readonly #expanded = new Set<string>();

  constructor(context: PlanContext) {
    const { analysis, board } = context;
    this.#context = context;
    this.versions = analysis.views.map((name) => `${name} ${board.views[name]?.version}`);
  }

  /** Returns the reason if any of the tables cannot be cached. */
  addAll(uses: readonly TableUse[]): string | undefined {
    for (const use of uses) {
      const blocker = this.#add(use);
      if (blocker !== undefined) return blocker;
    }
    return undefined;
  }

  /** The table, if a separate statement sees the same rows of it as the query does. */
  lookupTable(use: TableUse): UsedTable | undefined {
    const { state, board, analysis } = this.#context;
    const name = resolveName(use, state, board) ?? "";
    const table = board.tables[name];
    // A view reads with its owner's privileges.
    if (typeof table !== "object" || analysis.views.length > 0) return undefined;
    return table.guards === undefined || this.#isExempt(table) ? { name, table } : undefined;
  }

  #add(use: TableUse): string | undefined {
    const { state, board, options, scope } = this.#context;
    const name = resolveName(use, state, board);
    const table = name === undefined ? undefined : board.tables[name];
    if (name === undefined || table === undefined) {
      return use.isOptional ? undefined : `no origin worker tracks the table ${use.table}`;
    }
    if (typeof table === "object")
      return this.#addTable({ name, table, only: use.only, joins: use.joins });
    if (table === pausedReason) {
      this.paused.push(name);
      return undefined;
    }
    const view = options.tables && board.views[name];
    if (view === undefined) return `${name} ${table}`;
    this.versions.push(`${name} ${view.version}`);
    return blockerInCalls(view.calls, scope, name) ?? this.#expand(name, view.reads);
  }

  #addTable({ name, table, only, joins }: UsedTable): string | undefined {
    const { options, scope } = this.#context;
    const { guards, calls = [] } = table;
    const isUnrestricted = guards === undefined || this.#isExempt(table);
    this.versions.push(`${name} ${table.version}`);
    // A policy may read other rows.
    this.used.push(isUnrestricted ? { name, table, only, joins } : { name, table });
    if (isUnrestricted) return undefined;
    if (scope === undefined) {
      return `${name} has row-level security; set the option scope, for example to the tenant`;
    }
    const policies = `the row-level security of ${name}`;
    if (guards === "any" && options.tables === undefined) {
      return `${policies} calls functions; list all tables that they read in the option tables`;
    }
    return (
      blockerInCalls(calls, scope, policies) ?? this.#expand(name, guards === "any" ? [] : guards)
    );
  }

  /** Whether the table's policies do not apply. Views and functions may run as another role. */
  #isExempt({ exemptOwner }: TrackedTable): boolean {
    const { state, analysis, options, isScopeFixed } = this.#context;
    if (!isScopeFixed || analysis.views.length > 0 || options.tables !== undefined) return false;
    return state.bypassesRowSecurity || state.role === exemptOwner;
  }

  #expand(name: string, sources: readonly string[]): string | undefined {
    if (this.#expanded.has(name)) return undefined;
    this.#expanded.add(name);
    return this.addAll(sources.map(parseTable));
  }
}

function hasDate(value: unknown): boolean {
  return Array.isArray(value) ? value.some(hasDate) : value instanceof Date;
}

function parseTable(name: string): TableUse {
  const dot = name.indexOf(".");
  return dot < 0 ? { table: name } : { schema: name.slice(0, dot), table: name.slice(dot + 1) };
}

function resolveName(use: TableUse, state: SessionState, board: QueryBoard): string | undefined {
  const schemas = use.schema === undefined ? state.schemas : [use.schema];
  const names = schemas.map((schema) => tableName(schema, truncateName(use.table)));
  return names.find((name) => Object.hasOwn(board.tables, name));
}
