// Finds, in the output of EXPLAIN, the values to which each table scan is restricted. A change to a
// row outside these values cannot affect the result. PostgreSQL prints conditions in a canonical,
// fully parenthesized form; one that is not recognized restricts nothing.

import type { KeyKind } from "../../sdk/query-contract.js";
import type { Join } from "./query-types.js";

/** A node of `EXPLAIN (VERBOSE, FORMAT JSON)`. */
export type PlanNode = {
  readonly "Node Type": string;
  readonly "Parent Relationship"?: string;
  readonly "Relation Name"?: string;
  readonly Schema?: string;
  readonly Alias?: string;
  readonly Filter?: string;
  readonly "Join Type"?: string;
  readonly "Join Filter"?: string;
  readonly "Hash Cond"?: string;
  readonly "Merge Cond"?: string;
  readonly Plans?: readonly PlanNode[];
};

/** A constant, or the index of a parameter that holds a value or an array of values. */
export type Operand = string | { readonly index: number; readonly isArray: boolean };
/** The relevant values of each filtered column. */
export type Filters = Map<string, readonly Operand[]>;

export type PlanTypes = {
  readonly parameters: readonly string[];
  readonly kindOf: (scan: PlanNode, column: string) => KeyKind | undefined;
};

/** Added to parameter numbers, because EXPLAIN prints its internal parameters as $0, $1, … too. */
export const parameterOffset = 1000;

type Column = { readonly scan: PlanNode; readonly name: string; readonly kind: KeyKind };
type Restriction = { readonly column: Column; readonly operands: readonly Operand[] };

const kindsByType: Readonly<Record<string, KeyKind>> = {
  ...{ smallint: "number", integer: "number", bigint: "number", uuid: "uuid" },
  ...{ text: "text", "character varying": "text" },
};
/**
 * For each join type, the inputs whose rows have no effect unless they satisfy the join condition.
 */
const filteredInputs: Readonly<Record<string, readonly string[]>> = {
  ...{ Inner: ["Outer", "Inner"], Semi: ["Outer", "Inner"], "Right Semi": ["Outer", "Inner"] },
  ...{ Left: ["Inner"], Anti: ["Inner"], Right: ["Outer"], "Right Anti": ["Outer"] },
};
/** Nodes through which a condition can be pushed down, unlike limits, aggregates and windows. */
const rowWise = /^(?:Nested Loop|Hash Join|Merge Join|Hash|Sort|Materialize|Memoize)$/;
/** EXPLAIN names the columns of these nodes after their first input only. */
const setOperation = /Append|Union|SetOp/;

const identifier = String.raw`"(?:[^"]|"")+"|[a-z_][a-z\d_]*`;
const columnPattern = new RegExp(String.raw`^(${identifier})\.(${identifier})$`);

export function nodesOf(node: PlanNode): PlanNode[] {
  return [node, ...(node.Plans ?? []).flatMap(nodesOf)];
}

export class PlanFilters {
  readonly #types: PlanTypes;
  /** Scan nodes by alias, which EXPLAIN makes unique. */
  readonly #scans = new Map<string, PlanNode>();
  readonly #merged: ReadonlySet<PlanNode>;
  readonly #filters = new Map<PlanNode, Filters>();
  readonly #joins = new Map<PlanNode, Join<PlanNode>[]>();

  constructor(root: PlanNode, types: PlanTypes) {
    const nodes = nodesOf(root);
    this.#types = types;
    this.#merged = new Set(
      nodes.filter((one) => setOperation.test(one["Node Type"])).flatMap(nodesOf),
    );
    for (const node of nodes) if (node["Relation Name"]) this.#scans.set(`${node.Alias}`, node);
    // Each pass may carry a restriction across one more join.
    while (nodes.filter((node) => this.#apply(node)).length > 0);
    for (const node of nodes) this.#addJoins(node);
  }

  filtersOf(scan: PlanNode): Filters | undefined {
    return this.#filters.get(scan);
  }

  joinsOf(scan: PlanNode): readonly Join<PlanNode>[] {
    return this.#joins.get(scan) ?? [];
  }

  #addJoins(node: PlanNode): void {
    const { targets, conditions } = conditionsOf(node);
    for (const sides of conditions.flatMap(equalitiesIn)) {
      const [own, other] = sides.map((side) => this.#parseColumn(side));
      if (!own || !other || !targets.includes(own.scan) || this.#merged.has(other.scan)) continue;
      const join = { column: own.name, source: other.scan, sourceColumn: other.name };
      this.#joins.set(own.scan, [...this.joinsOf(own.scan), join]);
    }
  }

  /** Returns whether the node's conditions restrict a further column. */
  #apply(node: PlanNode): boolean {
    const { targets, conditions } = conditionsOf(node);
    let isNew = false;
    for (const { column, operands } of conditions.flatMap((one) => this.#restrictions(one))) {
      const filters: Filters = this.#filters.get(column.scan) ?? new Map();
      if (!targets.includes(column.scan) || filters.has(column.name)) continue;
      this.#filters.set(column.scan, filters.set(column.name, operands));
      isNew = true;
    }
    return isNew;
  }

  /** Returns the restrictions that a condition implies. */
  #restrictions(condition: string): Restriction[] {
    const inner = /^\((.*)\)$/s.exec(condition)?.[1] ?? "";
    const [all, any] = [split(inner, " AND "), split(inner, " OR ")];
    if (all.length > 1) return all.flatMap((one) => this.#restrictions(one));
    if (any.length > 1) return any.map((one) => this.#restrictions(one)).reduce(disjunction);
    const [left = "", right = "", ...others] = split(inner, " = ");
    return others.length > 0
      ? []
      : [...this.#parseEquality(left, right), ...this.#parseEquality(right, left)];
  }

  #parseEquality(left: string, right: string): Restriction[] {
    const column = this.#parseColumn(left);
    if (column === undefined) return [];
    const list = /^ANY \((.*)\)$/s.exec(right)?.[1];
    const operands = list
      ? this.#parseList(list, column.kind)
      : this.#parseValue(right, column.kind);
    return operands === undefined ? [] : [{ column, operands }];
  }

  #parseColumn(text: string): Column | undefined {
    const bare = withoutTextCast(text);
    const [, alias = "", name = ""] = columnPattern.exec(bare)?.map(unquote) ?? [];
    const scan = this.#scans.get(alias);
    const kind = scan && this.#types.kindOf(scan, name);
    return scan && kind && (bare === text || kind === "text") ? { scan, name, kind } : undefined;
  }

  #parseValue(text: string, kind: KeyKind): readonly Operand[] | undefined {
    const source = this.#parseColumn(text);
    if (source !== undefined) {
      const isExact = source.kind === kind && !this.#merged.has(source.scan);
      return isExact ? this.filtersOf(source.scan)?.get(source.name) : undefined;
    }
    if (/^\d+$/.test(text)) return kind === "number" ? [text] : undefined;
    const [, literal, type = ""] = /^'((?:[^'\\]|'')*)'::([a-z ]+)$/.exec(text) ?? [];
    if (literal === undefined) return this.#parseParameter(withoutTextCast(text), kind, false);
    return kindsByType[type] === kind ? [literal.replaceAll("''", "'")] : undefined;
  }

  #parseList(text: string, kind: KeyKind): readonly Operand[] | undefined {
    const [, literal, type = ""] = /^'\{([\w,-]+)\}'::([a-z ]+)\[\]$/.exec(text) ?? [];
    if (literal !== undefined) return kindsByType[type] === kind ? literal.split(",") : undefined;
    const bare = withoutTextCast(text);
    const elements = /^ARRAY\[(.*)\]$/s.exec(bare)?.[1];
    if (elements === undefined) return this.#parseParameter(bare, kind, true);
    const values = split(elements, ", ").map((element) => this.#parseValue(element, kind));
    return values.length > 0 && values.every((one) => one !== undefined)
      ? values.flat()
      : undefined;
  }

  #parseParameter(text: string, kind: KeyKind, isArray: boolean): readonly Operand[] | undefined {
    const index = Number(/^\$(\d+)$/.exec(text)?.[1]) - parameterOffset - 1;
    const type = this.#types.parameters[index] ?? "";
    const element = isArray ? type.replace(/\[\]$/, "") : type;
    return kindsByType[element] === kind ? [{ index, isArray }] : undefined;
  }
}

/** The conditions of a node, and the scans whose rows matter only if they satisfy them. */
function conditionsOf(node: PlanNode): { targets: PlanNode[]; conditions: string[] } {
  const isScan = node["Relation Name"] !== undefined;
  const targets = isScan
    ? [node]
    : pushdownTargets(node, filteredInputs[`${node["Join Type"]}`] ?? []);
  const conditions = isScan
    ? [node.Filter]
    : [node["Join Filter"], node["Hash Cond"], node["Merge Cond"]];
  return { targets, conditions: conditions.filter((one) => one !== undefined) };
}

/** The pairs of expressions that are equal whenever the condition is true, in both orders. */
function equalitiesIn(condition: string): string[][] {
  const inner = /^\((.*)\)$/s.exec(condition)?.[1] ?? "";
  const [all, sides] = [split(inner, " AND "), split(inner, " = ")];
  if (all.length > 1) return all.flatMap(equalitiesIn);
  return sides.length === 2 ? [sides, sides.toReversed()] : [];
}

/** The nodes in these inputs to which a condition of `node` could be pushed down. */
function pushdownTargets(node: PlanNode, inputs: readonly string[]): PlanNode[] {
  return (node.Plans ?? [])
    .filter((child) => inputs.includes(`${child["Parent Relationship"]}`))
    .flatMap((child) =>
      rowWise.test(child["Node Type"]) ? pushdownTargets(child, ["Outer", "Inner"]) : child,
    );
}

/** A disjunction restricts the columns that both of its sides do. */
function disjunction(left: Restriction[], right: Restriction[]): Restriction[] {
  return left.flatMap(({ column, operands }) => {
    const { scan, name } = column;
    const other = right.find((one) => one.column.scan === scan && one.column.name === name);
    return other === undefined ? [] : { column, operands: [...operands, ...other.operands] };
  });
}

/** Splits outside of quotes and brackets. Returns nothing if the brackets do not match. */
function split(text: string, separator: string): string[] {
  const tokens = new RegExp(String.raw`'[^']*'|"[^"]*"|[()[\]]|${separator}`, "g");
  const parts: string[] = [];
  let [depth, start] = [0, 0];
  for (const { 0: token, index } of text.matchAll(tokens)) {
    if (token === "(" || token === "[") depth++;
    else if (token === ")" || token === "]") depth--;
    if (depth < 0) return [];
    if (token !== separator || depth > 0) continue;
    parts.push(text.slice(start, index));
    start = index + token.length;
  }
  return [...parts, text.slice(start)];
}

/** PostgreSQL compares varchar as text. */
function withoutTextCast(text: string): string {
  return /^\((.*)\)::text(?:\[\])?$/s.exec(text)?.[1] ?? text;
}

function unquote(name: string): string {
  return name.startsWith('"') ? name.slice(1, -1).replaceAll('""', '"') : name;
}
