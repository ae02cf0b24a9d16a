// The options that all workers share, and the conversion of schema errors to messages without
// passwords. No entry point of the client package imports this file, because it needs zod.

import { readFileSync } from "node:fs";
import * as z from "zod";
import { redactInput, unknownFieldName } from "../base/redaction.js";
import { decodeTextFile } from "../base/text-files.js";
import { CacheError, invalid } from "../model/cache-error.js";
import { parseToken } from "../model/user.js";
import { type ConnectOptions, endpointsProblem } from "./options.js";

/** How a worker connects to the cluster. */
export type WorkerOptions = Pick<ConnectOptions, "tls" | "token"> & {
  /** Nodes of the cluster, each "host:port": a list, or a comma-separated string. */
  readonly cache: string | readonly string[];
  /** A file with the token, instead of `token`. It is reread, so the token can be rotated. */
  readonly token_file?: string | undefined;
  /** Equivalent to the `endpointsOnly` option of `connect`. */
  readonly endpoints_only?: boolean | undefined;
};

/** Converts "true" and "false", because a value from an environment variable is a string. */
export function coerceBoolean(value: unknown): unknown {
  return value === "true" || value === "false" ? value === "true" : value;
}

export const booleanField: z.ZodType<boolean> = z.preprocess(coerceBoolean, z.boolean());

/** Rejects the value inside a transform. The message follows the field's path. */
export function reject(context: z.RefinementCtx, message: string, ...path: string[]): never {
  context.addIssue({ code: "custom", message, path });
  return z.NEVER;
}

const endpoints = z
  .array(z.string())
  .min(1, "must list at least one node, such as cache.internal:7401")
  .transform((list, context) => {
    const problem = endpointsProblem(list);
    return problem === undefined ? list : reject(context, `is invalid: ${problem}`);
  });

const tokenRereadMs = 1000;

/** The previous token stays in use while the file is unreadable or invalid. */
const tokenFile = z.string().transform((path, context) => {
  const first = readToken(path);
  if (typeof first !== "string") return reject(context, first.problem);
  let [token, readAt] = [first, performance.now()];
  return (): string => {
    if (performance.now() - readAt < tokenRereadMs) return token;
    readAt = performance.now();
    const read = readToken(path);
    if (typeof read === "string") token = read;
    return token;
  };
});

/** The error omits the path, in case a token was given there by mistake. */
function readToken(path: string): string | { readonly problem: string } {
  try {
    const problem = "does not contain a Holdfast token: expected 59 characters starting with hf_";
    return parseToken(decodeTextFile(readFileSync(path)).trim()) ?? { problem };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return { problem: `cannot be read: ${code ?? message}` };
  }
}

/** The schemas of {@link WorkerOptions}. `connect` validates the credentials. */
export const workerFields = {
  cache: z.preprocess(
    (value) => (typeof value === "string" ? value.split(",").map((one) => one.trim()) : value),
    endpoints,
  ),
  endpoints_only: booleanField.optional(),
  tls: z.custom<ConnectOptions["tls"]>().optional(),
  token: z.custom<ConnectOptions["token"]>().optional(),
  token_file: tokenFile.optional(),
};

export function connectOptionsOf(
  fields: z.output<z.ZodObject<typeof workerFields>>,
): ConnectOptions {
  const { cache, endpoints_only: endpointsOnly, tls, token, token_file: reread } = fields;
  if (token !== undefined && reread !== undefined) {
    throw invalid("token_file cannot be combined with token");
  }
  // Workers retry until an invalidation is confirmed.
  const replayInvalidations = false;
  return { endpoints: cache, endpointsOnly, tls, token: reread ?? token, replayInvalidations };
}

/**
 * Validates options. A URL with a password can end up in any field, so the message is redacted.
 * @param prefix the path of `options`, if they are part of others
 * @throws {CacheError} INVALID_ARGUMENT naming the first invalid field
 */
export function parseOptions<T>(schema: z.ZodType<T>, options: unknown, ...prefix: string[]): T {
  try {
    const result = schema.safeParse(options, { error: defaultMessage, reportInput: true });
    if (result.success) return result.data;
    // A misspelled field explains why another one is missing.
    const { issues } = result.error;
    const issue = issues.find(({ code }) => code === "unrecognized_keys") ?? issues[0];
    const path = [...prefix, ...(issue ? pathOf(issue) : [])].join(".");
    throw invalid(`${path || "the configuration"} ${issue?.message}`);
  } catch (error) {
    if (!(error instanceof CacheError)) throw error;
    throw new CacheError(error.code, redactInput(error.message, options));
  }
}

function pathOf(issue: z.core.$ZodIssue): string[] {
  const names = issue.path.filter((part) => typeof part === "string");
  if (issue.code !== "unrecognized_keys") return names;
  return [...names, unknownFieldName(issue.input ?? {}, issue.keys[0] ?? "")];
}

const typeNames: Readonly<Record<string, string>> = {
  array: "a list",
  boolean: "true or false",
  object: "a mapping",
  record: "a mapping",
};

function defaultMessage(issue: z.core.$ZodRawIssue): string | undefined {
  if (issue.code === "unrecognized_keys" && issue.inst instanceof z.ZodObject) {
    return `is unknown; valid fields are ${Object.keys(issue.inst.shape).join(", ")}`;
  }
  if (issue.code === "invalid_value") return `must be ${issue.values.join(" or ")}`;
  if (issue.code !== "invalid_type") return undefined;
  if (issue.input === undefined) return "is required";
  return `must be ${typeNames[issue.expected] ?? `a ${issue.expected}`}`;
}
