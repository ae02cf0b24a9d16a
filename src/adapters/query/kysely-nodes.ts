// Finds the tables and rows that a Kysely query reads or writes, by walking its syntax tree.

import type { ReadQuery, TableUse } from "./query-types.js";
import {
  hasAlternative,
  isMoment,
  isQuestion,
  mayWrite,
  sourceMark,
  troubleIn,
  troubleWithCall,
  valueMark,
} from "./sql-words.js";
import { nameSet, unknownNode, unknownProperty } from "./unknown-nodes.js";

export type Described = {
  /** undefined = it is no query that only reads. */
  readonly read: ReadQuery | undefined;
  /** What it changes, if it is not read from the cache. */
  readonly writes: "none" | "any" | readonly TableUse[];
};

type Node = { readonly kind: string } & Readonly<Record<string, unknown>>;
type Compiled = { readonly sql: string; readonly parameters: readonly unknown[]; query?: unknown };
/** Values that a condition allows, by table as it is called there, and column. */
type Equalities = Map<string, Map<string, readonly unknown[]>>;

/** Nodes that read nothing but what their children read. */
const transparentKinds =
  nameSet(`AliasNode AndNode BinaryOperationNode CaseNode CastNode CollateNode
  ColumnNode CommonTableExpressionNode DataTypeNode FetchNode FromNode GroupByItemNode GroupByNode
  HavingNode IdentifierNode JSONOperatorChainNode JSONPathLegNode JSONPathNode JSONReferenceNode
  LimitNode ListNode OffsetNode OnNode OperatorNode OrNode OrderByItemNode OrderByNode OverNode
  ParensNode PartitionByItemNode PartitionByNode SelectAllNode SelectionNode SetOperationNode
  TupleNode UnaryOperationNode ValueListNode ValuesNode WhenNode WhereNode WithNode`);
/** Nodes whose SQL never begins with a bracket. */
const unbracketedKinds = nameSet(`AggregateFunctionNode CaseNode CastNode ColumnNode DataTypeNode
  IdentifierNode JSONReferenceNode OperatorNode ReferenceNode ValueNode`);
const joinProperties = nameSet("kind joinType table on");

/** The last statements by their text and values, since most of them come again and again. */
const recent = new Map<string, Described>();
const recentMax = 1000;
const textLengthMax = 2000;

export function describe(compiled: Compiled): Described {
  const { sql, parameters, query } = compiled;
  const isSelect = (query as Node | undefined)?.kind === "SelectQueryNode";
  if (!isSelect || !parameters.every(isPlain)) return describeAnew(compiled);
  const text = JSON.stringify(parameters) + sql;
  const described = recent.get(text) ?? describeAnew(compiled);
  if (recent.size >= recentMax) recent.clear();
  // What it cannot see through may be clear from other nodes with the same text.
  if (text.length <= textLengthMax && described.read?.gap === undefined)
    recent.set(text, described);
  return described;
}

function isPlain(value: unknown): boolean {
  return typeof value === "string" || typeof value === "boolean" || Number.isFinite(value);
}

function describeAnew({ sql, parameters, query }: Compiled): Described {
  const node = query as Node | undefined;
  const parts = [sql, parameters];
  switch (node?.kind) {
    case "SelectQueryNode": {
      const tables = new TablesIn(node);
      const { uses: reads, bypass, trouble: gap = bypass } = tables;
      const isWriting = tables.isWriting || (gap !== undefined && mayWrite(sql));
      if (isWriting) return { read: undefined, writes: "any" };
      return { read: { name: sql, parts, reads, gap, bypass, values: parameters }, writes: "none" };
    }
    case "RawNode": {
      if (!isQuestion(sql)) return { read: undefined, writes: mayWrite(sql) ? "any" : "none" };
      const read = { name: sql, parts, reads: [], gap: "it is raw SQL", values: parameters };
      return { read, writes: "none" };
    }
    case "InsertQueryNode":
    case "UpdateQueryNode":
    case "DeleteQueryNode": {
      const target = node["into"] ?? node["table"] ?? node["from"];
      const uses = node["with"] === undefined ? new TablesIn(target).uses : [];
      return { read: undefined, writes: uses.length === 0 ? "any" : uses };
    }
    default:
      return { read: undefined, writes: "any" };
  }
}

/** All tables below a node. */
class TablesIn {
  readonly #uses: TableUse[] = [];
  /** Names that parts of the query have. */
  readonly #names = new Set<string>();
  /** Why the result may depend on something else. */
  trouble: string | undefined;
  /** Set when a node is not understood. */
  bypass: string | undefined;
  isWriting = false;

  constructor(node: unknown) {
    this.#see(node);
  }

  get uses(): readonly TableUse[] {
    return this.#uses.map((use) => {
      const isMaybe = use.schema === undefined && this.#names.has(use.table);
      return isMaybe ? { ...use, isMaybe } : use;
    });
  }

  #see(value: unknown): void {
    if (typeof value !== "object" || value === null) return;
    if (Array.isArray(value)) {
      for (const one of value) this.#see(one);
      return;
    }
    const node = value as Node;
    switch (node.kind) {
      case "SelectQueryNode":
        this.#select(node);
        return;
      case "TableNode":
        this.#uses.push(tableUseOf(node));
        return;
      case "RawNode":
        this.#judge(this.#flatten(node));
        return;
      case "CommonTableExpressionNameNode":
        this.#names.add(tableUseOf(node["table"] as Node).table);
        return;
      // Its table is one of the query's, maybe by another name.
      case "ReferenceNode":
        this.#see(node["column"]);
        return;
      case "FunctionNode":
      case "AggregateFunctionNode":
        this.trouble ??= troubleWithCall(`${node["func"]}`);
        break;
      case "ValueNode":
        if (isMoment(node["value"])) this.trouble ??= `it compares with "${node["value"]}"`;
        return;
      case "PrimitiveValueListNode":
        if ((node["values"] as unknown[]).some(isMoment))
          this.trouble ??= 'it compares with a relative time such as "now"';
        return;
      case "InsertQueryNode":
      case "UpdateQueryNode":
      case "DeleteQueryNode":
      case "MergeQueryNode":
        this.isWriting = true;
        return;
      case "ExplainNode":
        this.trouble ??= "it is an EXPLAIN statement";
        return;
      case "SelectModifierNode":
        if (node["modifier"] !== "Distinct") this.trouble ??= "it locks rows";
        break;
      default:
        if (!transparentKinds.has(node.kind)) this.bypass ??= unknownNode(`a node ${node.kind}`);
    }
    for (const name of Object.keys(node)) this.#see(node[name]);
  }

  /** Conditions of the query may leave only certain rows of a table. */
  #select({ from, joins, ...rest }: Node): void {
    const froms = (from as { froms?: readonly Node[] } | undefined)?.froms ?? [];
    const joined = (joins as readonly Node[] | undefined) ?? [];
    if (from !== undefined) this.#expect(from as Node, "FromNode");
    const sources = [...froms, ...joined.map((join) => join["table"] as Node)];
    const where = (rest["where"] as { where?: Node } | undefined)?.where;
    const equalities: Equalities = new Map();
    if (where !== undefined && !mayLoosen(where)) collect(where, equalities);
    for (const source of sources) {
      const table = source.kind === "AliasNode" ? (source["node"] as Node) : source;
      if (table.kind !== "TableNode") {
        this.#judge(`from ${this.#flatten(source)}`);
        continue;
      }
      const use = tableUseOf(table);
      const name = source.kind === "AliasNode" ? nameIn(source["alias"]) : use.table;
      // Without a table's name, a column may belong to any of several.
      const only =
        equalities.get(name ?? "") ?? (sources.length > 1 ? undefined : equalities.get(""));
      this.#uses.push(only === undefined ? use : { ...use, only });
    }
    for (const join of joined) {
      this.#expect(join, "JoinNode");
      this.bypass ??= unknownProperty(join, joinProperties);
      this.#see(join["on"]);
    }
    for (const name of Object.keys(rest)) if (name !== "kind") this.#see(rest[name]);
  }

  #expect({ kind }: Node, expected: string): void {
    if (kind !== expected) this.bypass ??= unknownNode(`a node ${kind}`);
  }

  #judge(text: string): void {
    this.trouble ??= troubleIn(text);
  }

  /** The text of a node, with marks for the parts that are not text. Those are visited. */
  #flatten(node: Node): string {
    const { kind } = node;
    if (kind === "RawNode") {
      const parts = (node["parameters"] as readonly Node[]).map((one) => this.#flatten(one));
      const texts = node["sqlFragments"] as readonly string[];
      return texts.map((text, at) => text + (parts[at] ?? "")).join("");
    }
    if (kind === "ParensNode") return `(${this.#flatten(node["node"] as Node)})`;
    if (kind === "AliasNode") {
      return `${this.#flatten(node["node"] as Node)} as ${this.#flatten(node["alias"] as Node)}`;
    }
    this.#see(node);
    if (kind === "TableNode" || kind === "FunctionNode") return sourceMark;
    if (kind === "SelectQueryNode") return `(${sourceMark})`;
    return unbracketedKinds.has(kind) ? valueMark : `(${valueMark})`;
  }
}

/** Kysely puts no brackets around SQL text in a condition. */
function mayLoosen(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  const { kind, sqlFragments } = value as Node;
  if (kind === "ValueNode" || kind === "PrimitiveValueListNode") return false;
  if (kind === "RawNode" && hasAlternative((sqlFragments as string[]).join(" "))) return true;
  return Object.values(value).some(mayLoosen);
}

function tableUseOf(table: Node): TableUse {
  const { schema, identifier } = table["table"] as { schema?: unknown; identifier?: unknown };
  return { schema: nameIn(schema), table: nameIn(identifier) ?? "" };
}

function nameIn(identifier: unknown): string | undefined {
  const { name } = (identifier ?? {}) as { readonly name?: unknown };
  return typeof name === "string" ? name : undefined;
}

/** Finds what must hold for all rows: `a = 1 and b in (2, 3)`. */
function collect(condition: Node, equalities: Equalities): void {
  if (condition.kind === "ParensNode") collect(condition["node"] as Node, equalities);
  if (condition.kind === "AndNode") {
    collect(condition["left"] as Node, equalities);
    collect(condition["right"] as Node, equalities);
  }
  if (condition.kind !== "BinaryOperationNode") return;
  const { leftOperand: left, operator, rightOperand: right } = condition as Record<string, unknown>;
  const reference = left as Node;
  if (reference.kind !== "ReferenceNode") return;
  const column = nameIn((reference["column"] as Node)["column"]);
  const values = valuesOf((operator as Node)["operator"], right as Node);
  if (column === undefined || values === undefined) return;
  const tableNode = reference["table"] as Node | undefined;
  const table = tableNode === undefined ? "" : tableUseOf(tableNode).table;
  const columns = equalities.get(table) ?? new Map<string, readonly unknown[]>();
  equalities.set(table, columns.set(column, values));
}

function valuesOf(operator: unknown, right: Node): readonly unknown[] | undefined {
  if (operator === "=" && right.kind === "ValueNode") return [right["value"]];
  if (operator !== "in") return undefined;
  if (right.kind === "PrimitiveValueListNode") return right["values"] as readonly unknown[];
  const values = right.kind === "ValueListNode" ? (right["values"] as readonly Node[]) : [];
  const areKnown = values.length > 0 && values.every(({ kind }) => kind === "ValueNode");
  return areKnown ? values.map((one) => one["value"]) : undefined;
}
