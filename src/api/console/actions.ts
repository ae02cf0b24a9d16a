// Parses, validates and authorizes the actions that the web console submits: failover, drain,
// memory moves, namespace changes, deletions and invalidations.

import type { IncomingMessage } from "node:http";
import type { Action as Access, Permission } from "../../model/access.js";
import { invalid } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import { unitProblems } from "../../model/setting-units.js";
import type { Action } from "./view.js";
import type { Viewer } from "./viewer.js";

/** The permission of each action. */
export const actionPermissions: Readonly<
  Record<Action["kind"], Permission & { readonly action: Access }>
> = {
  "fail-over": { scope: "cluster", action: "operate" },
  drain: { scope: "cluster", action: "operate" },
  undrain: { scope: "cluster", action: "operate" },
  "move-memory": { scope: "cluster", action: "operate" },
  "set-policy": { scope: "namespace", action: "operate" },
  "delete-key": { scope: "namespace", action: "write" },
  "invalidate-key": { scope: "namespace", action: "invalidate" },
  "invalidate-tag": { scope: "namespace", action: "invalidate" },
};

const actionKinds = Object.keys(actionPermissions).join(", ");

type Fields = Readonly<Record<string, unknown>>;

/** @throws {CacheError} INVALID_ARGUMENT if the body is too long or not a JSON object */
export async function readFields(request: IncomingMessage): Promise<Fields> {
  // Cross-site forms cannot send this content type.
  if (!/^application\/json\b/.test(request.headers["content-type"] ?? "")) {
    throw invalid("Content-Type must be application/json");
  }
  const parts: Buffer[] = [];
  let length = 0;
  for await (const part of request as AsyncIterable<Buffer>) {
    length += part.length;
    if (length > limits.consoleActionBytesMax) {
      throw invalid(`the action exceeds ${limits.consoleActionBytesMax} bytes`);
    }
    parts.push(part);
  }
  let fields: unknown;
  try {
    fields = JSON.parse(Buffer.concat(parts).toString("utf8"));
  } catch {
    throw invalid("the action is not valid JSON");
  }
  if (typeof fields !== "object" || fields === null) throw invalid("expected a JSON object");
  return fields as Fields;
}

/** @throws {CacheError} INVALID_ARGUMENT naming the invalid field */
export function parseAction(fields: Fields): Action {
  const text = (name: string): string => {
    const value = fields[name];
    if (typeof value === "string" && value.length <= 256) return value;
    throw invalid(`${name} must be a string of at most 256 characters`);
  };
  const integer = (name: string, value = fields[name]): number => {
    if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return value;
    throw invalid(`${name} must be a non-negative integer`);
  };
  const requestId = text("requestId");
  if (requestId.length < 16) throw invalid("requestId must have at least 16 random characters");
  const kind = text("kind");
  switch (kind) {
    case "fail-over":
      return { requestId, kind, shard: integer("shard"), to: text("to") };
    case "drain":
    case "undrain":
      return { requestId, kind, node: text("node") };
    case "move-memory": {
      const { from, to } = (fields["limits"] ?? {}) as Fields;
      const limits = { from: integer("limits.from", from), to: integer("limits.to", to) };
      const move = { from: text("from"), to: text("to"), bytes: integer("bytes") };
      return { requestId, kind, ...move, limits };
    }
    case "delete-key":
    case "invalidate-key":
    case "invalidate-tag":
      return { requestId, kind, namespace: text("namespace"), target: parseTarget(fields) };
    case "set-policy": {
      const flags = {
        isTrial: fields["isTrial"] === true,
        acceptLoss: fields["acceptLoss"] === true,
      };
      const named = { namespace: text("namespace"), version: integer("version") };
      return { requestId, kind, ...named, config: parseConfig(fields["config"]), ...flags };
    }
    default:
      throw invalid(`unknown action "${kind}"; valid actions: ${actionKinds}`);
  }
}

/** The key id or tag of a request. */
export function parseTarget({ target }: Fields): string {
  if (typeof target === "string") return target;
  throw invalid("target must be a string");
}

function parseConfig(value: unknown): Record<string, string> {
  const entries = typeof value === "object" && value !== null ? Object.entries(value) : [];
  if (entries.length === 0) throw invalid("config must name the settings to change");
  const problems = unitProblems(Object.fromEntries(entries));
  if (problems.length > 0) throw invalid(problems.join("; "));
  return Object.fromEntries(
    entries.map(([name, one]) => {
      if (typeof one === "string") return [name, one];
      throw invalid(`the value of setting ${name.slice(0, 100)} must be a string`);
    }),
  );
}

/** @throws {CacheError} PERMISSION_DENIED when the viewer lacks the required role */
export function requireAllowed(action: Action, viewer: Viewer): void {
  const { scope, action: needed } = actionPermissions[action.kind];
  const namespace = scope === "namespace" && "namespace" in action ? action.namespace : undefined;
  const denial = viewer.denial(needed, namespace);
  if (denial !== undefined) throw denial;
}
