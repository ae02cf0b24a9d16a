// The options of `holdfast purge`: the cluster to follow, and the CDNs and proxies to purge.

import * as z from "zod";
import { parseDuration } from "../../model/quantity.js";
import { encodingHint, type HttpTarget, httpTargetOf } from "../../sdk/http-target.js";
import type { ConnectOptions } from "../../sdk/options.js";
import {
  coerceBoolean,
  connectOptionsOf,
  parseOptions,
  reject,
  type WorkerOptions,
  workerFields,
} from "../../sdk/worker-options.js";
import { NginxFiles } from "./nginx-files.js";
import { cloudflare, fastly, type PurgeTarget, varnish } from "./purge-target.js";

/** A target. Exactly one of `varnish`, `nginx`, `fastly` and `cloudflare` selects its kind. */
export type TargetOptions = {
  /** The URL of Varnish. */
  readonly varnish?: string | undefined;
  /** How its VCL purges pages: `bans` (the default) or `xkey`. */
  readonly by?: "bans" | "xkey" | undefined;
  /** What confirms a purge: the example VCL's `marker` header (the default), or the `status`. */
  readonly confirmed_by?: "marker" | "status" | undefined;
  /** The folder of nginx's `proxy_cache_path`. */
  readonly nginx?: string | undefined;
  /** A Fastly service id, and whether to use soft purges, which only mark pages stale. */
  readonly fastly?: string | undefined;
  readonly soft?: boolean | undefined;
  /** A Cloudflare zone id, and the requests per second that its plan allows (default 5). */
  readonly cloudflare?: string | undefined;
  readonly per_second?: number | undefined;
  /** The API token for Fastly or Cloudflare. */
  readonly token?: string | undefined;
  /** The API's URL. Defaults to the provider's documented endpoint. */
  readonly api?: string | undefined;
};

export type PurgeOptions = WorkerOptions & {
  /** The namespaces whose invalidations trigger purges. Default: all. */
  readonly namespaces?: readonly string[] | undefined;
  readonly purge: readonly TargetOptions[];
  /** The name in receipts and traces. Default: `purge`. */
  readonly name?: string | undefined;
  /** The state file. Without it, each start purges the targets completely. */
  readonly state?: string | undefined;
  /**
   * The delay before each purge is repeated, for pages that were still being rendered from old
   * values. Default: 5 s; 0 means never.
   */
  readonly again?: number | string | undefined;
};

export type PurgeSettings = {
  readonly client: ConnectOptions;
  readonly namespaces: readonly string[];
  readonly targets: readonly PurgeTarget[];
  readonly name: string;
  readonly state: string | undefined;
  readonly repeatDelayMs: number;
};

const text = z.string().min(1, "must not be empty");

const url = text.transform((value, context): HttpTarget => {
  const hint = value.includes("@") ? `; ${encodingHint}` : "";
  const rule = `must be a URL such as http://127.0.0.1:6081, not ${JSON.stringify(value)}${hint}`;
  return httpTargetOf(value.replace(/\/+$/, "")) ?? reject(context, rule);
});

/** In YAML, a field without a value is null. */
function withDefault<T>(schema: z.ZodType<T>, fallback: unknown): z.ZodType<T> {
  return z.preprocess((value) => value ?? fallback, schema).prefault(fallback);
}

/** Schemas keyed by the field that selects the target type. Each ignores other types' fields. */
const targetSchemas = {
  varnish: z
    .object({
      varnish: url,
      by: z.enum(["bans", "xkey"]).default("bans"),
      confirmed_by: z.enum(["marker", "status"]).default("marker"),
    })
    .transform((fields) => varnish(fields.varnish, fields.by, fields.confirmed_by)),
  nginx: z.object({ nginx: text }).transform(({ nginx }) => new NginxFiles(nginx)),
  fastly: z
    .object({
      fastly: text,
      token: text,
      api: withDefault(url, "https://api.fastly.com"),
      soft: z.unknown().transform(coerceBoolean).optional(),
    })
    .transform(({ fastly: id, token, api, soft }) => fastly({ id, token, api }, soft === true)),
  cloudflare: z
    .object({
      cloudflare: text,
      token: text,
      api: withDefault(url, "https://api.cloudflare.com/client/v4").refine(
        ({ authorization }) => authorization === undefined,
        { error: "must not contain credentials: the token uses the Authorization header" },
      ),
      per_second: withDefault(z.coerce.number("must be a positive number").positive(), 5),
    })
    .transform(({ cloudflare: id, token, api, per_second }) =>
      cloudflare({ id, token, api }, per_second),
    ),
};

const targetFields = Object.values(targetSchemas).flatMap((schema) => Object.keys(schema.in.shape));

const targetSchema = z
  .strictObject(Object.fromEntries(targetFields.map((name) => [name, z.unknown().optional()])))
  .transform((fields, context): PurgeTarget => {
    const [kind, other] = Object.entries(targetSchemas).filter(
      ([name]) => fields[name] !== undefined,
    );
    if (kind && !other) return parseOptions<PurgeTarget>(kind[1], fields, "purge");
    return reject(context, `entries need exactly one of ${Object.keys(targetSchemas).join(", ")}`);
  });

const purgeSchema = z.strictObject({
  ...workerFields,
  namespaces: withDefault(z.array(z.coerce.string()), []),
  purge: z.array(targetSchema, "must list caches, such as - varnish: http://127.0.0.1:6081").min(1),
  name: text.default("purge"),
  state: text.optional(),
  again: z
    .preprocess(
      (value) => (typeof value === "string" ? parseDuration(value) : value),
      z.coerce.number("must be a duration, such as 5s").min(0),
    )
    .prefault("5s"),
});

/** @throws {CacheError} INVALID_ARGUMENT naming the invalid field */
export function purgeSettings(options: PurgeOptions): PurgeSettings {
  const fields = parseOptions(purgeSchema, options);
  const { namespaces, purge: targets, name, state, again: repeatDelayMs } = fields;
  const client = { ...connectOptionsOf(fields), shared: false };
  return { client, namespaces, targets, name, state, repeatDelayMs };
}
