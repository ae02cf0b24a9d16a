// Finds the tables and rows that a Prisma operation reads or writes, from the client's models and
// relations.

import type { TableUse } from "./query-types.js";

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
/** A client's runtime description of its schema. */
export type PrismaModels = { readonly models: Readonly<Record<string, Model>> };

/**
 * The fields that result extensions add to a model, with the fields that they are computed from.
 */
export type ComputedFields = (
  model: string,
) => Readonly<Record<string, { readonly needs: readonly string[] }>> | undefined;

/** The values to which each column is restricted. */
type ColumnValues = TableUse["only"];
type ModelUse = { readonly model: string; readonly use: TableUse };
/** The pairs of local and foreign fields that a relation joins. */
type Link = readonly (readonly [own: string, other: string])[];

const readActions: ReadonlySet<string> = new Set(
  "findUnique findUniqueOrThrow findFirst findFirstOrThrow findMany count aggregate groupBy".split(
    " ",
  ),
);

/** The names in a read's arguments that are not field names. */
const keywords = new Set(
  `where select include omit orderBy cursor take skip distinct by having
  relationLoadStrategy AND OR NOT some every none is isNot _count _avg _sum _min _max _all`.split(
    /\s+/,
  ),
);

/**
 * The prefix of the name under which {@link PrismaTables.expandComputed} lists a field's
 * dependencies.
 */
const neededBy = "needed by ";

export function isRead(operation: string): boolean {
  return readActions.has(operation);
}

export class PrismaTables {
  readonly #models: PrismaModels["models"];
  /** The default schema for models that specify none. */
  readonly #schema: string | undefined;
  /** Each model's `@@schema` attribute, which newer clients omit from their models. */
  readonly #schemas = new Map<string, string>();
  /** Keyed by "Model.field", for the side of a relation that holds the foreign key. */
  readonly #links = new Map<string, Link>();

  /** @param source the text of the client's schema */
  constructor({ models }: PrismaModels, schema: string | undefined, source: string) {
    const blocks = /^\s*(?:model|view)\s+(\w+)\s*\{([\s\S]*?)^\s*\}/gm;
    for (const [, model = "", body = ""] of source.matchAll(blocks)) {
      const [, name] = /^\s*@@schema\(\s*"([^"]+)"/m.exec(body) ?? [];
      if (name !== undefined) this.#schemas.set(model, name);
      for (const [, field, text = ""] of body.matchAll(/^\s*(\w+)[^\n/]*@relation\(([^)]*)\)/gm)) {
        const [own = [], other = []] = [
          /fields\s*:\s*\[(.*?)\]/s,
          /references\s*:\s*\[(.*?)\]/s,
        ].map((list) => list.exec(text)?.[1]?.match(/[^\s,]+/g) ?? []);
        const link = own.map((one, at) => [one, `${other[at]}`] as const);
        if (link.length > 0) this.#links.set(`${model}.${field}`, link);
      }
    }
    this.#models = models;
    this.#schema = schema;
  }

  /** Returns all tables that an operation may access. */
  tablesOf(model: string, operation: string, args: unknown): readonly TableUse[] {
    // The row of a cursor decides where the result begins, and need not satisfy any condition.
    const isNarrow = isRead(operation) && !hasCursor(args);
    const only = isNarrow
      ? this.#filtersOf(model, (args as Fields | undefined)?.["where"])
      : undefined;
    const use = { only, ...this.#tableOf(model) };
    const uses: TableUse[] = [use];
    this.#visit({ model, use }, args, uses, 0);
    return uses;
  }

  /** The dependencies of all computed fields. Prisma fetches them even if they are omitted. */
  computedInputs(computedOf: ComputedFields): readonly unknown[] {
    return Object.keys(this.#models).flatMap((model) =>
      Object.entries(computedOf(model) ?? {}).map(([name, { needs }]) => [model, name, needs]),
    );
  }

  /** Expands the arguments by replacing each selected computed field with its dependencies. */
  expandComputed(model: string, args: unknown, computedOf: ComputedFields): unknown {
    if (!isPlain(args)) return args;
    const { fields = [] } = this.#models[model] ?? {};
    const result = { ...(args as Fields) };
    for (const clause of ["select", "include"]) {
      if (!isPlain(result[clause])) continue;
      const entries = Object.entries(result[clause] as Fields).flatMap(([name, value]) => {
        const field = fields.find((one) => one.name === name);
        const own = [name, field ? this.expandComputed(field.type, value, computedOf) : value];
        const needs = clause === "select" ? computedOf(model)?.[name]?.needs : undefined;
        if (needs === undefined) return [own];
        // Use separate names, so that these never replace the caller's selection.
        const needed = value ? Object.fromEntries(needs.map((need) => [need, true])) : {};
        return [...(field ? [own] : []), [neededBy + name, needed]];
      });
      result[clause] = Object.fromEntries(entries);
    }
    return result;
  }

  /** Why a read bypasses the cache, if {@link tablesOf} cannot follow all its arguments. */
  bypassReason(model: string, args: unknown): string | undefined {
    const fields = this.#models[model]?.fields;
    if (fields === undefined) return unsupported(`the model ${model}`);
    if (typeof args !== "object" || args === null) return undefined;
    if (isValue(args)) return unsupported("an instance of a class as an argument");
    const isList = Array.isArray(args);
    const fieldOf = (name: string) => fields.find((one) => one.name === name);
    for (const [name, value] of Object.entries(args)) {
      if (value === undefined) continue;
      const field = fieldOf(name);
      // A filter on a column, or on the columns of a compound key, stays within its row.
      const columns = field === undefined && isPlain(value) ? Object.keys(value) : [name];
      const isOwn = columns.every((column) => /^(?:scalar|enum)$/.test(`${fieldOf(column)?.kind}`));
      let reason: string | undefined;
      if (field?.kind === "object") reason = this.bypassReason(field.type, value);
      else if (field === undefined && (isList || keywords.has(name) || name.startsWith(neededBy))) {
        reason = this.bypassReason(model, value);
      } else if (!isOwn || columns.length === 0) reason = unsupported(`"${name}"`);
      if (reason !== undefined) return reason;
    }
    return undefined;
  }

  #visit(rows: ModelUse, args: unknown, uses: TableUse[], depth: number): void {
    if (typeof args !== "object" || args === null || isValue(args)) return;
    if (Array.isArray(args)) {
      for (const one of args) this.#visit(rows, one, uses, depth);
      return;
    }
    const { fields = [] } = this.#models[rows.model] ?? {};
    for (const [name, value] of Object.entries(args)) {
      if (value === undefined || value === false) continue;
      const field = fields.find((one) => one.name === name);
      if (field?.kind === "object")
        this.#visit(this.#add(rows, field, uses), value, uses, depth + 1);
      else if (name === "_count" && value === true) {
        // In a selection, `_count: true` counts all relations.
        const relations = fields.filter(({ kind }) => kind === "object");
        for (const one of depth === 0 ? [] : relations) this.#add(rows, one, uses);
      } else this.#visit(rows, value, uses, name === "include" || name === "select" ? 1 : depth);
    }
  }

  /** Adds the rows that a relation leads to, and returns them. */
  #add(from: ModelUse, field: Field, uses: TableUse[]): ModelUse {
    const { type: model, relationName } = field;
    const link = this.#linkOf(from.model, field);
    const only = new Map<string, readonly unknown[]>();
    const joins = (link ?? []).map(([own, other]) => ({
      column: this.#columnOf(model, other),
      source: from.use,
      sourceColumn: this.#columnOf(from.model, own),
    }));
    for (const { column, sourceColumn } of joins) {
      const values = from.use.only?.get(sourceColumn);
      if (values !== undefined) only.set(column, values);
    }
    const use = { only, joins, ...this.#tableOf(model) };
    uses.push(use);
    // A relation without a foreign key has a join table, in the schema of either model.
    for (const one of link === undefined ? [from.model, model] : []) {
      uses.push({ ...this.#tableOf(one), table: `_${relationName}`, isOptional: true });
    }
    return { model, use };
  }

  #linkOf(model: string, field: Field): Link | undefined {
    const opposite = this.#models[field.type]?.fields.find(
      (one) => one !== field && one.type === model && one.relationName === field.relationName,
    );
    const reverse = this.#links.get(`${field.type}.${opposite?.name}`);
    return (
      this.#links.get(`${model}.${field.name}`) ?? reverse?.map(([own, other]) => [other, own])
    );
  }

  #columnOf(model: string, field: string): string {
    return this.#models[model]?.fields.find(({ name }) => name === field)?.dbName ?? field;
  }

  #tableOf(model: string): TableUse {
    const { dbName, schema } = this.#models[model] ?? {};
    return { schema: schema ?? this.#schemas.get(model) ?? this.#schema, table: dbName ?? model };
  }

  /** The values that the rows must have, by column. */
  #filtersOf(model: string, where: unknown): ColumnValues {
    const { fields = [] } = this.#models[model] ?? {};
    const only = new Map<string, readonly unknown[]>();
    const add = (conditions: unknown): void => {
      if (!isPlain(conditions)) return;
      for (const [name, condition] of Object.entries(conditions as Fields)) {
        const field = fields.find((one) => one.name === name);
        const values = valuesOf(condition);
        if (field !== undefined && values) only.set(field.dbName ?? name, values);
        // AND, or a compound key: `where: { userId_groupId: { userId: 1, groupId: 2 } }`
        if (field === undefined && !/^(?:OR|NOT)$/.test(name)) [condition].flat().forEach(add);
      }
    };
    add(where);
    return only;
  }
}

function unsupported(name: string): string {
  return `it contains ${name}, which the adapter does not understand`;
}

function hasCursor(args: unknown): boolean {
  if (!isPlain(args)) return false;
  return (args as Fields)["cursor"] !== undefined || Object.values(args as Fields).some(hasCursor);
}

/** Dates, decimals and bytes are values, not conditions. */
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
  // A case-insensitive condition matches other rows as well.
  if (mode !== undefined && mode !== "default") return undefined;
  if (equals !== undefined) return valuesOf(equals);
  return Array.isArray(list) ? list : undefined;
}
