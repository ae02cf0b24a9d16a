// The options of a worker, checked and completed with defaults in one place. A configuration file
// has the same fields.

import type { TableMapping } from "../changes/table-mapping.js";
import { Template } from "../changes/template.js";
import type { ImportOptions } from "../importer/importer.js";
import { oldAddressOf } from "../importer/old-address.js";
import { CacheError } from "../model/cache-error.js";
import { namespaceNameProblem } from "../model/namespace-schema.js";
import { checkedOptions, endpointsOnlyOf, unknownFieldName } from "../sdk/checked-options.js";
import { encodingHint, httpTargetOf } from "../sdk/http-target.js";
import { type ConnectOptions, endpointsProblem } from "../sdk/options.js";
import type { SecurityOptions } from "../sdk/security-options.js";
import type { ServiceSettings } from "./sources/service-source.js";

/** The mapping of a table's rows to items. */
export type TableOptions = {
  readonly namespace: string;
  /** The key of a row's item, with columns in braces: "{id}", "{org_id}/{id}". */
  readonly key?: string | undefined;
  /** The tags that a change of a row invalidates, in the same form: "org:{org_id}". */
  readonly tags?: readonly string[] | undefined;
  /** The column that is the item, as text. Default: the item is the whole row, as JSON */
  readonly value?: string | undefined;
  /**
   * Whether changes of the table invalidate items. `false` is for tables that only the cache
   * writes, later: each of its writes would invalidate what it wrote. Default: true
   */
  readonly follow?: boolean | undefined;
};

/** An HTTP service that items are loaded from. */
export type ServiceOptions = {
  /** The item's URL, with `{key}` in its path or query: "https://prices.internal/v1/{key}". */
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>> | undefined;
};

/** Options of an {@link OriginWorker}. */
export type OriginOptions = {
  /** Nodes of the cache, each "host:port". */
  readonly cache: string | readonly string[];
  /** As `endpointsOnly` of `connect`. */
  readonly endpoints_only?: boolean | undefined;
  /** As in `connect`: for a cache that demands credentials. The user needs the role writer. */
  readonly tls?: SecurityOptions["tls"];
  readonly token?: SecurityOptions["token"];
  /** The primary database: "postgres://user:password@host/database". */
  readonly postgres?: string | undefined;
  /** The publication with the mapped tables. Default: holdfast */
  readonly publication?: string | undefined;
  /** By table: "users", "shop.orders". A table may have several mappings. */
  readonly tables?: Readonly<Record<string, TableOptions | readonly TableOptions[]>> | undefined;
  /**
   * Tables of which applications cache the results of queries, in the namespace `queries`: a list,
   * or `true` for all in the publication. Default: none
   */
  readonly queries?: boolean | readonly string[] | undefined;
  /** HTTP services that namespaces with `origin=read_through` are loaded from, by namespace. */
  readonly services?: Readonly<Record<string, ServiceOptions>> | undefined;
  /** An old Redis to follow while applications move over, as by `cachectl import --follow`. */
  readonly import?: string | ImportOptions | undefined;
  /** The most connections for loads and writes. Default: 10 */
  readonly connections?: number | undefined;
  /** Whether to compare a few cached items with their rows every ten seconds. Default: true */
  readonly inspect?: boolean | undefined;
  /** Replicas that loaders read from. Each change is invalidated again once they have it. */
  readonly replicas?: readonly string[] | undefined;
  /** How the names of replication slots begin. Default: holdfast */
  readonly slot?: string | undefined;
  /** The worker's name for operators. Default: host and process */
  readonly name?: string | undefined;
};

export type QualifiedTable = { readonly schema: string; readonly table: string };

/** A table and its mappings. */
export type MappedTable = QualifiedTable & {
  readonly mappings: readonly SourceMapping[];
};

/** What the rows of a table are in the cache, and how a worker treats them. */
type SourceMapping = TableMapping & {
  /** The column that is the item; undefined = the whole row as JSON. */
  readonly value: string | undefined;
  readonly follows: boolean;
};

export type OriginSettings = {
  readonly client: ConnectOptions;
  /** undefined = there is no database, only services. */
  readonly postgres: string | undefined;
  readonly publication: string;
  readonly tables: readonly MappedTable[];
  /** Tables whose changes invalidate cached results of queries; undefined = none. */
  readonly queries?: "all" | readonly QualifiedTable[] | undefined;
  readonly services: ReadonlyMap<string, ServiceSettings>;
  readonly import: ImportOptions | undefined;
  readonly connections: number;
  readonly inspects: boolean;
  readonly replicas: readonly string[];
  readonly slot: string;
  readonly name: string;
  /** The mapping as text. Another one needs another slot. */
  readonly mapping: string;
};

const allowed = [
  ...["cache", "postgres", "publication", "tables", "replicas", "slot", "name"],
  ...["queries", "services", "connections", "inspect", "tls", "token", "import", "endpoints_only"],
];
const connectionsMax = 1000;
const tableOptionNames = ["namespace", "key", "tags", "value", "follow"];
/** Names in a replication command cannot be parameters, so only these are allowed. */
const plainName = /^[a-z_][a-z0-9_]*$/;
const slotPrefixMax = 24;
const nameMax = 63;

/** @throws {CacheError} INVALID_ARGUMENT naming the field that is wrong */
export function originSettings(options: OriginOptions): OriginSettings {
  return checkedOptions(options, settingsOf);
}

function settingsOf(options: OriginOptions): OriginSettings {
  const given = objectOf("the options", options);
  demandAllowed("", given, allowed);
  const { publication = "holdfast", slot = "holdfast", name = "" } = options;
  for (const [field, value, max] of [
    ["publication", publication, nameMax],
    ["slot", slot, slotPrefixMax],
  ] as const) {
    if (typeof value === "string" && plainName.test(value) && value.length <= max) continue;
    throw invalid(`${field} is a name of at most ${max} letters a-z, digits and _`);
  }
  const { services = {}, tables: mapped = {}, connections = 10, inspect = true } = options;
  const hasOthers = Object.keys(services).length > 0 || options.import !== undefined;
  const isDatabase = options.postgres !== undefined || !hasOthers;
  const tables = Object.entries(objectOf("tables", mapped)).map(([name, one]) =>
    tableOf(name, one),
  );
  const queries = queriesOf(options.queries);
  const isNone = tables.length === 0 && queries === undefined;
  if (isDatabase && isNone) throw invalid("tables names no table");
  if (!isDatabase && !isNone) throw invalid("postgres is missing");
  if (!Number.isInteger(connections) || connections < 1 || connections > connectionsMax) {
    throw invalid(`connections is a whole number from 1 to ${connectionsMax}`);
  }
  const endpointsOnly = endpointsOnlyOf(options.endpoints_only);
  if (typeof inspect !== "boolean") throw invalid("inspect is true or false");
  return {
    client: {
      endpoints: endpointsOf(options.cache),
      endpointsOnly,
      tls: options.tls,
      token: options.token,
    },
    postgres: isDatabase ? urlOf("postgres", options.postgres) : undefined,
    publication,
    tables,
    queries,
    services: servicesOf(services),
    import: options.import === undefined ? undefined : importOf(options.import),
    connections,
    inspects: inspect,
    replicas: listOf("replicas", options.replicas ?? []).map((url) => urlOf("replicas", url)),
    slot,
    name: textOf("name", name),
    mapping: JSON.stringify([publication, options.tables, ...(queries ? [queries] : [])]),
  };
}

/** The tables that are named and whose changes invalidate items, with those mappings. */
export function followedTables({
  tables,
  queries = [],
}: Pick<OriginSettings, "tables" | "queries">): readonly MappedTable[] {
  const mapped = tables.flatMap(({ mappings, ...table }) => {
    const followed = mappings.filter(({ follows }) => follows);
    return followed.length === 0 ? [] : { ...table, mappings: followed };
  });
  const others = queries === "all" ? [] : queries.filter((one) => !mapped.some(isAt(one)));
  return [...mapped, ...others.map((table) => ({ ...table, mappings: [] }))];
}

/** Whether a table has the place. */
export function isAt({ schema, table }: QualifiedTable): (other: QualifiedTable) => boolean {
  return (other) => other.schema === schema && other.table === table;
}

function importOf(given: unknown): ImportOptions {
  const fields = typeof given === "string" ? { url: given } : objectOf("import", given);
  const texts = ["url", "password", "namespace", "ca", "cert", "key"];
  demandAllowed("import.", fields, [...texts, "databases"]);
  const { databases = [0], ...rest } = fields;
  for (const [name, value] of Object.entries(rest)) textOf(`import.${name}`, value);
  const numbers = listOf("import.databases", databases);
  if (numbers.length === 0 || !numbers.every((one) => Number.isInteger(one) && Number(one) >= 0)) {
    throw invalid("import.databases is a list of numbers, such as [0, 2]");
  }
  const options = fields as ImportOptions;
  oldAddressOf(options);
  return options;
}

function queriesOf(given: unknown): OriginSettings["queries"] {
  if (given === undefined || given === false) return undefined;
  if (given === true) return "all";
  if (!Array.isArray(given)) throw invalid("queries is true or a list of tables");
  return given.map((name) => qualifiedTableOf("queries", textOf("queries", name)));
}

function servicesOf(services: unknown): ReadonlyMap<string, ServiceSettings> {
  const entries = Object.entries(objectOf("services", services)).map(([namespace, given]) => {
    const path = `services.${namespace}`;
    const problem = namespaceNameProblem(namespace);
    if (problem !== undefined) throw invalid(`services: ${problem}`);
    const service = objectOf(path, given);
    demandAllowed(`${path}.`, service, ["url", "headers"]);
    const target = httpTargetOf(textOf(`${path}.url`, service["url"]));
    const { url = "", authorization } = target ?? {};
    // The key must not choose the host.
    if (!/^https?:\/\/[^/?#{}]+[/?][^{}]*\{key\}[^{}]*$/.test(url)) {
      throw invalid(`${path}.url is no URL with {key} in its path or query; ${encodingHint}`);
    }
    const named = objectOf(`${path}.headers`, service["headers"] ?? {});
    const headers = Object.entries(named);
    const texts = headers.map(([name, text]) => [
      name,
      textOf(`${path}.headers.${unknownFieldName(named, name)}`, text),
    ]);
    if (authorization !== undefined) {
      if (headers.some(([name]) => name.toLowerCase() === "authorization")) {
        throw invalid(`${path} has a password in its URL and an Authorization header; remove one`);
      }
      texts.push(["authorization", authorization]);
    }
    return [namespace, { url, headers: Object.fromEntries(texts) }] as const;
  });
  return new Map(entries);
}

function qualifiedTableOf(field: string, name: string): QualifiedTable {
  const parts = name.split(".");
  const [schema, table] = parts.length === 1 ? ["public", name] : parts;
  if (schema && table && parts.length <= 2) return { schema, table };
  throw invalid(`${field}: "${name}" is not a table, as users or shop.orders`);
}

function tableOf(name: string, mapped: unknown): MappedTable {
  const all = Array.isArray(mapped) ? mapped : [mapped];
  return {
    ...qualifiedTableOf("tables", name),
    mappings: all.map((one) => mappingOf(`tables.${name}`, one)),
  };
}

function mappingOf(path: string, mapped: unknown): SourceMapping {
  const { namespace, key, tags = [], ...rest } = objectOf(path, mapped);
  demandAllowed(`${path}.`, rest, tableOptionNames);
  const { value, follow = true } = rest;
  if (typeof follow !== "boolean") throw invalid(`${path}.follow is true or false`);
  const problem = namespaceNameProblem(textOf(`${path}.namespace`, namespace));
  if (problem !== undefined) throw invalid(`${path}: ${problem}`);
  const templates = listOf(`${path}.tags`, tags).map((tag) => templateOf(`${path}.tags`, tag));
  if (key === undefined && templates.length === 0) {
    throw invalid(`${path} has neither a key nor tags`);
  }
  return {
    namespace: namespace as string,
    key: key === undefined ? undefined : templateOf(`${path}.key`, key),
    tags: templates,
    value: value === undefined ? undefined : textOf(`${path}.value`, value),
    follows: follow,
  };
}

function templateOf(path: string, given: unknown): Template {
  const text = textOf(path, given);
  try {
    return new Template(text);
  } catch (error) {
    throw invalid(`${path}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

function endpointsOf(given: unknown): readonly string[] {
  const all = typeof given === "string" ? given.split(",").map((one) => one.trim()) : given;
  const endpoints = listOf("cache", all).map((one) => textOf("cache", one));
  const problem = endpointsProblem(endpoints);
  if (problem !== undefined) throw invalid(`cache: ${problem}`);
  if (endpoints.length === 0) throw invalid("cache names no node, as cache.internal:7401");
  return endpoints;
}

function urlOf(path: string, given: unknown): string {
  const text = textOf(path, given);
  // The text may contain a password, so no error shows it.
  if (!/^postgres(?:ql)?:\/\//.test(text)) {
    throw invalid(`${path} is a URL that begins with postgres://`);
  }
  if (/^[a-z]+:\/\/(?:[^/?]*@)?[^@/?]*,[^@/?]*(?:[/?]|$)/.test(text)) {
    throw invalid(`${path} names several servers; name the primary one, or what leads to it`);
  }
  if (!isReadable(text)) {
    const codes = "%23 for #, %2F for /, %3F for ?, %25 for % and %40 for @";
    throw invalid(`${path} is no URL that can be read; in a password, write ${codes}`);
  }
  return text;
}

/** Whether user, password and host end where a reader of URLs thinks that they do. */
function isReadable(url: string): boolean {
  const [, authority = "", rest = ""] = /^[a-z]+:\/\/([^/?#]*)(.*)$/s.exec(url) ?? [];
  // A password that has one of these characters would end there.
  const isCut = !authority.includes("@") && /^[^?]*@/.test(rest);
  const isCutInQuery = authority.includes(":") && !authority.includes("@") && rest.includes("@");
  if (isCut || isCutInQuery || rest.includes("#")) return false;
  try {
    // Without a host, the query names it.
    const { username, password } = new URL(url.replace("@/", "@host/"), "postgres://base");
    return decodeURIComponent(`${username}${password}`) !== undefined;
  } catch {
    return false;
  }
}

function textOf(path: string, given: unknown): string {
  if (typeof given === "string") return given;
  throw invalid(`${path} ${given === undefined ? "is missing" : "is not text"}`);
}

function listOf(path: string, given: unknown): readonly unknown[] {
  if (Array.isArray(given)) return given;
  throw invalid(`${path} ${given === undefined ? "is missing" : "is not a list"}`);
}

function objectOf(path: string, given: unknown): Readonly<Record<string, unknown>> {
  if (typeof given === "object" && given !== null && !Array.isArray(given)) {
    return given as Readonly<Record<string, unknown>>;
  }
  throw invalid(`${path} ${given === undefined ? "is missing" : "has no fields"}`);
}

function demandAllowed(path: string, given: object, names: readonly string[]): void {
  const unknown = Object.keys(given).find((name) => !names.includes(name));
  if (unknown === undefined) return;
  throw invalid(
    `${path}${unknownFieldName(given, unknown)} is unknown; known are ${names.join(", ")}`,
  );
}

function invalid(message: string): CacheError {
  return new CacheError("INVALID_ARGUMENT", message);
}
