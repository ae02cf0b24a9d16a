// Finds the tables and rows that a Prisma operation reads or writes, from the client's models and
// relations.

import type { TableUse } from "./query-types.js";
import { nameSet, unknownNode } from "./unknown-nodes.js";

type Fields = Readonly<Record<string, unknown>>;
type Field = {
  readonly name: string;
  readonly kind: string;
  readonly type: string;
  readonly dbName?: string | null;
  readonly relationName?: string | null;
};
type Model = {
  readonly fields: readonly Field[];
  readonly dbName?: string | null;
  readonly schema?: string | null;
};
/** What a client knows of its schema at run time. */
export type PrismaModels = { readonly models: Readonly<Record<string, Model>> };

/** The fields that result extensions add to a model, with the fields that they are computed of. */
export type ComputedFields = (
  model: string,
) => Readonly<Record<string, { readonly needs: readonly string[] }>> | undefined;

const reads: ReadonlySet<string> = new Set(
  "findUnique findUniqueOrThrow findFirst findFirstOrThrow findMany count aggregate groupBy".split(
    " ",
  ),
);

/** Names in the arguments of a read, besides those of fields. */
const keywords = nameSet(`where select include omit orderBy cursor take skip distinct by having
  relationLoadStrategy AND OR NOT some every none is isNot _count _avg _sum _min _max _all`);

/** Begins the name under which {@link PrismaTables.withNeeds} lists the needs of a field. */
const neededBy = "needed by ";

export function isRead(operation: string): boolean {
  return reads.has(operation);
}

export class PrismaTables {
  readonly #models: PrismaModels["models"];
  /** The schema of models that name none. */
  readonly #schema: string | undefined;
  /** By model, what `@@schema` says: newer clients leave it out of their models. */
  readonly #schemas = new Map<string, string>();

  /** @param source the text of the client's schema */
  constructor({ models }: PrismaModels, schema: string | undefined, source: string) {
    const blocks = /^\s*(?:model|view)\s+(\w+)\s*\{([\s\S]*?)^\s*\}/gm;
    for (const [, model = "", body = ""] of source.matchAll(blocks)) {
      const [, name] = /^\s*@@schema\(\s*"([^"]+)"/m.exec(body) ?? [];
      if (name !== undefined) this.#schemas.set(model, name);
    }
    this.#models = models;
    this.#schema = schema;
  }

  /** All tables that an operation may touch. @param args its arguments */
  of(model: string, operation: string, args: unknown): readonly TableUse[] {
    const uses = new Map<string, TableUse>();
    const only = isRead(operation) ? this.#rowsOf(model, args) : undefined;
    // Relations in the arguments may lead back to the model, and to other rows of it.
    this.#see(model, args, uses, 0);
    const own = this.#tableOf(model);
    if (uses.has(nameOf(own))) return [...uses.values()];
    return [only === undefined ? own : { ...own, only }, ...uses.values()];
  }

  /** The arguments as the database gets them: a selected computed field stands for its needs. */
  withNeeds(model: string, args: unknown, computedOf: ComputedFields): unknown {
    if (!isPlain(args)) return args;
    const { fields = [] } = this.#models[model] ?? {};
    const result = { ...(args as Fields) };
    for (const clause of ["select", "include"]) {
      if (!isPlain(result[clause])) continue;
      const entries = Object.entries(result[clause] as Fields).flatMap(([name, value]) => {
        const field = fields.find((one) => one.name === name);
        const own = [name, field ? this.withNeeds(field.type, value, computedOf) : value];
        const needs = clause === "select" ? computedOf(model)?.[name]?.needs : undefined;
        if (needs === undefined) return [own];
        // Under a name of their own, so that they never replace what the caller has selected.
        const needed = value ? Object.fromEntries(needs.map((need) => [need, true])) : {};
        return [...(field ? [own] : []), [neededBy + name, needed]];
      });
      result[clause] = Object.fromEntries(entries);
    }
    return result;
  }

  /** Why a read bypasses the cache, if {@link of} cannot follow all its arguments. */
  unknownIn(model: string, args: unknown): string | undefined {
    const fields = this.#models[model]?.fields;
    if (fields === undefined) return unknownNode(`the model ${model}`);
    if (typeof args !== "object" || args === null) return undefined;
    if (isValue(args)) return unknownNode("an instance of a class as an argument");
    const isList = Array.isArray(args);
    const fieldOf = (name: string) => fields.find((one) => one.name === name);
    for (const [name, value] of Object.entries(args)) {
      if (value === undefined) continue;
      const field = fieldOf(name);
      // A filter on a column, or on the columns of a compound key, stays within its row.
      const columns = field === undefined && isPlain(value) ? Object.keys(value) : [name];
      const isOwn = columns.every((column) => /^(?:scalar|enum)$/.test(`${fieldOf(column)?.kind}`));
      let reason: string | undefined;
      if (field?.kind === "object") reason = this.unknownIn(field.type, value);
      else if (field === undefined && (isList || keywords.has(name) || name.startsWith(neededBy))) {
        reason = this.unknownIn(model, value);
      } else if (!isOwn || columns.length === 0) reason = unknownNode(`"${name}"`);
      if (reason !== undefined) return reason;
    }
    return undefined;
  }

  #see(model: string, args: unknown, uses: Map<string, TableUse>, depth: number): void {
    if (typeof args !== "object" || args === null || isValue(args)) return;
    if (Array.isArray(args)) {
      for (const one of args) this.#see(model, one, uses, depth);
      return;
    }
    const { fields = [] } = this.#models[model] ?? {};
    for (const [name, value] of Object.entries(args)) {
      if (value === undefined || value === false) continue;
      const field = fields.find((one) => one.name === name);
      if (field?.kind === "object") {
        this.#add(model, field, uses);
        this.#see(field.type, value, uses, depth + 1);
      } else if (name === "_count" && value === true) {
        // Beside relations, it counts all of them.
        const relations = fields.filter(({ kind }) => kind === "object");
        for (const one of depth === 0 ? [] : relations) this.#add(model, one, uses);
      } else this.#see(model, value, uses, name === "include" || name === "select" ? 1 : depth);
    }
  }

  #add(model: string, { type, relationName }: Field, uses: Map<string, TableUse>): void {
    const tables: TableUse[] = [this.#tableOf(type)];
    // Between two models that have lists of each other there may be a table without a model.
    const joined = { table: `_${relationName}`, isMaybe: true };
    for (const one of [model, type]) tables.push({ ...this.#tableOf(one), ...joined });
    for (const table of tables) uses.set(nameOf(table), table);
  }

  #tableOf(model: string): TableUse {
    const { dbName, schema } = this.#models[model] ?? {};
    return { schema: schema ?? this.#schemas.get(model) ?? this.#schema, table: dbName ?? model };
  }

  /** The values that the rows must have, by column. */
  #rowsOf(model: string, args: unknown): ReadonlyMap<string, readonly unknown[]> | undefined {
    const { where, cursor } = (args ?? {}) as { readonly where?: Fields; readonly cursor?: Fields };
    // The row of a cursor decides where the result begins.
    if (where === undefined || cursor !== undefined) return undefined;
    const { fields = [] } = this.#models[model] ?? {};
    const only = new Map<string, readonly unknown[]>();
    const add = (conditions: Fields): void => {
      for (const [name, condition] of Object.entries(conditions)) {
        const field = fields.find((one) => one.name === name);
        const values = valuesOf(condition);
        if (field !== undefined && values) only.set(field.dbName ?? name, values);
        // `where: { userId_groupId: { userId: 1, groupId: 2 } }`
        if (field === undefined && isPlain(condition) && !/^(?:AND|OR|NOT)$/.test(name)) {
          add(condition as Fields);
        }
      }
    };
    add(where);
    return only;
  }
}

function nameOf({ schema = "", table }: TableUse): string {
  return `${schema}.${table}`;
}

/** Dates, decimals and bytes are no conditions. */
function isValue(value: object): boolean {
  return !Array.isArray(value) && !isPlain(value);
}

function isPlain(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

/** The only values that a condition allows. */
function valuesOf(condition: unknown): readonly unknown[] | undefined {
  if (["string", "number", "bigint"].includes(typeof condition)) return [condition];
  if (!isPlain(condition)) return undefined;
  const { equals, in: list, mode } = condition as Fields;
  // Without regard to case, other rows match as well.
  if (mode !== undefined && mode !== "default") return undefined;
  if (equals !== undefined) return valuesOf(equals);
  return Array.isArray(list) ? list : undefined;
}
