// The options of an origin worker (`holdfast origin`), with their validation and defaults. A
// configuration file has the same fields.

import * as z from "zod";
import { unknownFieldName } from "../../base/redaction.js";
import type { TableMapping } from "../../core/changes/table-mapping.js";
import { namespaceNameProblem } from "../../model/namespace-schema.js";
import { parseDuration } from "../../model/quantity.js";
import { Template } from "../../model/template.js";
import { encodingHint, httpTargetOf } from "../../sdk/http-target.js";
import type { ConnectOptions } from "../../sdk/options.js";
import {
  booleanField,
  coerceBoolean,
  connectOptionsOf,
  parseOptions,
  reject,
  type WorkerOptions,
  workerFields,
} from "../../sdk/worker-options.js";
import { type ImportOptions, sourceAddressOf } from "../importer/index.js";
import { mappingTextsOf } from "./mapping-texts.js";
import type { ServiceSettings } from "./sources/service-source.js";

/** The mapping of a table's rows to items. */
export type TableOptions = {
  readonly namespace: string;
  /** The key of a row's item, with columns in braces: "{id}", "{org_id}/{id}". */
  readonly key?: string | undefined;
  /** The tags that a change of a row invalidates, in the same form: "org:{org_id}". */
  readonly tags?: readonly string[] | undefined;
  /** The column whose text is the cached value. Default: the whole row as JSON */
  readonly value?: string | undefined;
  /**
   * With `value`: whether deleting an item deletes its `row`, or only sets the column to NULL
   * (`clear`). Required for writes to a table that has columns besides the key and the value.
   */
  readonly on_delete?: "row" | "clear" | undefined;
  /**
   * Whether items are loaded from this table and written to it, if several tables of the namespace
   * match a key. With `false`, the table only invalidates. Loads and writes then require it.
   */
  readonly source?: boolean | undefined;
  /**
   * Whether changes of the table invalidate items. Use `false` for tables that only write-behind
   * changes, since each flush would otherwise invalidate the items that it wrote. Default: true
   */
  readonly follow?: boolean | undefined;
  /**
   * Declares that every item of the namespace can be loaded again, so that the worker may flush it.
   * Required with `eviction=none` or a volatile policy, unless the namespace has a write policy.
   * Default: false
   */
  readonly only_copies?: boolean | undefined;
};

/** An HTTP service that items are loaded from. */
export type ServiceOptions = {
  /** The item's URL, with `{key}` in its path or query: "https://prices.internal/v1/{key}". */
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>> | undefined;
};

/** Options of an {@link OriginWorker}. Its user needs `writer`, or for CDC alone `invalidator`. */
export type OriginOptions = WorkerOptions & {
  /** The URL of the primary, or of a replica (PostgreSQL 16+): "postgres://user@host/database". */
  readonly postgres?: string | undefined;
  /** The publication with the mapped tables. Default: holdfast */
  readonly publication?: string | undefined;
  /** The mappings by table name, such as "users" or "shop.orders". A table may have several. */
  readonly tables?: Readonly<Record<string, TableOptions | readonly TableOptions[]>> | undefined;
  /**
   * The tables whose query results applications cache in the namespace `queries`: a list,
   * or `true` for all in the publication. Default: none
   */
  readonly queries?: boolean | readonly string[] | undefined;
  /** Cached queries go to the database while the worker lags by more than this. Default: "1s" */
  readonly max_staleness?: number | string | undefined;
  /** HTTP services that namespaces with `origin=read_through` are loaded from, by namespace. */
  readonly services?: Readonly<Record<string, ServiceOptions>> | undefined;
  /** The source Redis server of a live migration, as for `cachectl import --follow`. */
  readonly import?: string | ImportOptions | undefined;
  /** The maximum number of database connections for loads and writes. Default: 10 */
  readonly connections?: number | undefined;
  /** Whether to compare a few cached items with their rows every ten seconds. Default: true */
  readonly inspect?: boolean | undefined;
  /** Replicas that loaders read from. Each change is invalidated again once they have it. */
  readonly replicas?: readonly string[] | undefined;
  /** The prefix of replication slot names. Default: holdfast */
  readonly slot?: string | undefined;
  /** The worker's name for operators. Default: `hostname.pid` */
  readonly name?: string | undefined;
};

export type QualifiedTable = { readonly schema: string; readonly table: string };

/** A table and its mappings. */
export type MappedTable = QualifiedTable & {
  readonly mappings: readonly SourceMapping[];
};

/** How a table's rows map to cache items, and how a worker handles them. */
export type SourceMapping = TableMapping & {
  /** The column that holds the item's value; undefined means the whole row as JSON. */
  readonly value: string | undefined;
  readonly follows: boolean;
  /** These are undefined unless the configuration sets them. */
  readonly onDelete?: "row" | "clear" | undefined;
  readonly isSource?: boolean | undefined;
  readonly hasOnlyCopies?: boolean | undefined;
};

export type OriginSettings = {
  readonly client: ConnectOptions;
  /** Undefined means that there is no database, only services. */
  readonly postgres: string | undefined;
  readonly publication: string;
  readonly tables: readonly MappedTable[];
  /** Tables whose changes invalidate cached results of queries; undefined means none. */
  readonly queries?: "all" | readonly QualifiedTable[] | undefined;
  readonly maxStalenessMs: number;
  readonly services: ReadonlyMap<string, ServiceSettings>;
  readonly import: ImportOptions | undefined;
  readonly connections: number;
  readonly inspects: boolean;
  readonly replicas: readonly string[];
  readonly slot: string;
  readonly name: string;
  /** The mapping as text, in all equivalent forms. A different mapping needs a different slot. */
  readonly mappingTexts: readonly string[];
};

const connectionsMax = 1000;
const slotPrefixMax = 24;
const nameMax = 63;

/** Names in a replication command cannot be parameters, so only plain ones are allowed. */
function identifier(lengthMax: number): z.ZodType<string> {
  const rule = `must be a name of at most ${lengthMax} characters from a-z, 0-9 and _`;
  return z
    .string(rule)
    .regex(/^[a-z_][a-z0-9_]*$/)
    .max(lengthMax);
}

const databaseUrl = z
  .string()
  .regex(/^postgres(?:ql)?:\/\//, "must be a URL that starts with postgres://")
  .refine(
    (url) => !/^[a-z]+:\/\/(?:[^/?]*@)?[^@/?]*,[^@/?]*(?:[/?]|$)/.test(url),
    "names several servers; name only the primary, or a proxy in front of it",
  )
  .refine(
    isUnambiguousUrl,
    "is not a valid URL; in a password, write " +
      "%23 for #, %2F for /, %3F for ?, %25 for % and %40 for @",
  );

const template = z.string().transform((text, context) => {
  try {
    return new Template(text);
  } catch (error) {
    return reject(context, `is invalid: ${(error as Error).message}`);
  }
});

const mappingSchema = z
  .strictObject({
    namespace: z.string().transform(validateNamespace),
    key: template.optional(),
    tags: z.array(template).default([]),
    value: z.string().optional(),
    on_delete: z.enum(["row", "clear"], "must be row or clear").optional(),
    source: booleanField.optional(),
    follow: booleanField.default(true),
    only_copies: booleanField.optional(),
  })
  .refine(({ key, tags }) => key !== undefined || tags.length > 0, "requires a key or tags")
  .refine(({ key, source }) => key !== undefined || !source, "requires a key to be the source")
  .refine(
    ({ key, value, on_delete }) =>
      on_delete !== "clear" || (value !== undefined && !key?.columns.includes(value)),
    "requires a value column outside its key for on_delete: clear",
  )
  .transform(({ namespace, key, tags, value, follow, ...declared }): SourceMapping => {
    const { on_delete: onDelete, source: isSource, only_copies: hasOnlyCopies } = declared;
    return { namespace, key, tags, value, follows: follow, onDelete, isSource, hasOnlyCopies };
  });

const tablesSchema = z
  .record(
    z.string(),
    z.preprocess((value) => [value].flat(), z.array(mappingSchema)),
  )
  .transform((tables, context): MappedTable[] =>
    Object.entries(tables).map(([name, mappings]) => ({
      ...qualifiedTableOf(name, context),
      mappings,
    })),
  );

const queriesSchema = z
  .preprocess(
    coerceBoolean,
    z.union([z.boolean(), z.array(z.string())], "must be true or a list of tables"),
  )
  .transform((queries, context): OriginSettings["queries"] => {
    if (typeof queries === "boolean") return queries ? "all" : undefined;
    return queries.map((name) => qualifiedTableOf(name, context));
  });

/** The name of a header without a value may be part of a password, so errors omit it. */
const headersSchema = z.looseObject({}).transform((headers, context) => {
  const invalid = Object.keys(headers).find((name) => typeof headers[name] !== "string");
  if (invalid === undefined) return headers as Record<string, string>;
  return reject(context, "must be a string", unknownFieldName(headers, invalid));
});

const serviceSchema = z
  .strictObject({ url: z.string(), headers: headersSchema.nullish() })
  .transform((service, context): ServiceSettings => {
    const { url = "", authorization } = httpTargetOf(service.url) ?? {};
    // The key must not affect the host.
    if (!/^https?:\/\/[^/?#{}]+[/?][^{}]*\{key\}[^{}]*$/.test(url)) {
      return reject(
        context,
        `must be a URL with {key} in its path or query; ${encodingHint}`,
        "url",
      );
    }
    const headers = service.headers ?? {};
    if (authorization === undefined) return { url, headers };
    if (Object.keys(headers).some((name) => name.toLowerCase() === "authorization")) {
      return reject(context, "has a password in its URL and an Authorization header; remove one");
    }
    return { url, headers: { ...headers, authorization } };
  });

const servicesSchema = z.record(z.string(), serviceSchema).transform((services, context) => {
  return new Map(
    Object.entries(services).map(([name, one]) => [validateNamespace(name, context), one]),
  );
});

const databasesRule = "must be a list of database numbers, such as [0, 2]";
const importSchema = z
  .preprocess(
    (value) => (typeof value === "string" ? { url: value } : value),
    z.strictObject({
      url: z.string(),
      password: z.string().optional(),
      namespace: z.string().optional(),
      ca: z.string().optional(),
      cert: z.string().optional(),
      key: z.string().optional(),
      databases: z.array(z.int(databasesRule).min(0), databasesRule).min(1).optional(),
    }),
  )
  .transform((options, context): ImportOptions => {
    try {
      sourceAddressOf(options);
      return options;
    } catch (error) {
      return reject(context, `cannot be used: ${(error as Error).message}`);
    }
  });

const maxStalenessSchema = z.preprocess(
  (value) => (typeof value === "string" ? parseDuration(value) : value),
  z.int("must be a duration from 500ms to 1m").min(500).max(60_000),
);

const originSchema = z
  .strictObject({
    ...workerFields,
    postgres: databaseUrl.optional(),
    publication: identifier(nameMax).default("holdfast"),
    tables: tablesSchema.prefault({}),
    queries: queriesSchema.optional(),
    max_staleness: maxStalenessSchema.default(1000),
    services: servicesSchema.prefault({}),
    import: importSchema.optional(),
    connections: z
      .preprocess(
        (value) => (typeof value === "string" && /^\d+$/.test(value) ? Number(value) : value),
        z.int(`must be an integer from 1 to ${connectionsMax}`).min(1).max(connectionsMax),
      )
      .default(10),
    inspect: booleanField.default(true),
    replicas: z.array(databaseUrl).nullish(),
    slot: identifier(slotPrefixMax).default("holdfast"),
    name: z.string().default(""),
  })
  .transform((fields, context) => {
    const hasTables = fields.tables.length > 0 || fields.queries !== undefined;
    const hasOtherWork = fields.services.size > 0 || fields.import !== undefined;
    const hasDatabase = fields.postgres !== undefined;
    if (hasTables) return hasDatabase ? fields : reject(context, "is required", "postgres");
    if (hasOtherWork && !hasDatabase) return fields;
    return reject(context, "must list at least one table", "tables");
  });

/** @throws {CacheError} INVALID_ARGUMENT naming the invalid field */
export function originSettings(options: OriginOptions): OriginSettings {
  const fields = parseOptions(originSchema, options);
  const { postgres, publication, tables, queries, services, connections, slot, name } = fields;
  return {
    client: connectOptionsOf(fields),
    postgres,
    publication,
    tables,
    queries,
    maxStalenessMs: fields.max_staleness,
    services,
    import: fields.import,
    connections,
    inspects: fields.inspect,
    replicas: fields.replicas ?? [],
    slot,
    name,
    mappingTexts: mappingTextsOf(publication, options.tables, queries),
  };
}

/** The configured tables whose changes invalidate items, with those mappings. */
export function followedTables({
  tables,
  queries = [],
}: Pick<OriginSettings, "tables" | "queries">): readonly MappedTable[] {
  const mapped = tables.flatMap(({ mappings, ...table }) => {
    const followed = mappings.filter(({ follows }) => follows);
    return followed.length === 0 ? [] : { ...table, mappings: followed };
  });
  const others = queries === "all" ? [] : queries.filter((one) => !mapped.some(isSameTable(one)));
  return [...mapped, ...others.map((table) => ({ ...table, mappings: [] }))];
}

/** The namespaces whose items the worker invalidates when their rows change. */
export function followedNamespaces({ tables }: Pick<OriginSettings, "tables">): string[] {
  const followed = tables.flatMap(({ mappings }) => mappings.filter(({ follows }) => follows));
  return [...new Set(followed.map(({ namespace }) => namespace))];
}

/** Creates a predicate that matches tables with this schema and name. */
export function isSameTable({ schema, table }: QualifiedTable): (other: QualifiedTable) => boolean {
  return (other) => other.schema === schema && other.table === table;
}

function qualifiedTableOf(name: string, context: z.RefinementCtx): QualifiedTable {
  const parts = name.split(".");
  const [schema, table] = parts.length === 1 ? ["public", name] : parts;
  if (schema && table && parts.length <= 2) return { schema, table };
  return reject(context, `has the invalid table name "${name}"; write users or shop.orders`);
}

function validateNamespace(name: string, context: z.RefinementCtx): string {
  const problem = namespaceNameProblem(name);
  return problem === undefined ? name : reject(context, `is invalid: ${problem}`);
}

/** Whether a URL parser would split the user, password and host as intended. */
function isUnambiguousUrl(url: string): boolean {
  const [, authority = "", rest = ""] = /^[a-z]+:\/\/([^/?#]*)(.*)$/s.exec(url) ?? [];
  // One of these characters in a password would truncate it.
  const isTruncated = !authority.includes("@") && /^[^?]*@/.test(rest);
  const isTruncatedAtQuery =
    authority.includes(":") && !authority.includes("@") && rest.includes("@");
  if (isTruncated || isTruncatedAtQuery || rest.includes("#")) return false;
  try {
    // Without a host in the URL, the query string specifies it.
    const { username, password } = new URL(url.replace("@/", "@host/"), "postgres://base");
    return decodeURIComponent(`${username}${password}`) !== undefined;
  } catch {
    return false;
  }
}
