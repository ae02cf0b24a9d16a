// Parses, validates and authorizes the actions that the web console submits: failover, drain,
// memory moves and namespace changes.

import type { IncomingMessage } from "node:http";
import type { Permission } from "../../model/access.js";
import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import type { Viewer } from "./source.js";
import type { Action } from "./view.js";

/** The permission of each action. All need the role operator, on the cluster or on a namespace. */
export const actionPermissions: Readonly<Record<Action["kind"], Permission>> = {
  "fail-over": { scope: "cluster", action: "operate" },
  drain: { scope: "cluster", action: "operate" },
  undrain: { scope: "cluster", action: "operate" },
  "move-memory": { scope: "cluster", action: "operate" },
  "set-policy": { scope: "namespace", action: "operate" },
};

const actionKinds = "fail-over, drain, undrain, move-memory and set-policy";

/** @throws {CacheError} INVALID_ARGUMENT when it is too long or no action */
export async function readAction(request: IncomingMessage): Promise<Action> {
  const parts: Buffer[] = [];
  let length = 0;
  for await (const part of request as AsyncIterable<Buffer>) {
    length += part.length;
    if (length > limits.consoleActionBytesMax) {
      throw wrong(`the action exceeds ${limits.consoleActionBytesMax} bytes`);
    }
    parts.push(part);
  }
  let fields: unknown;
  try {
    fields = JSON.parse(Buffer.concat(parts).toString("utf8"));
  } catch {
    throw wrong("the action is not valid JSON");
  }
  if (typeof fields !== "object" || fields === null) throw wrong("expected a JSON object");
  return actionOf(fields as Readonly<Record<string, unknown>>);
}

function actionOf(fields: Readonly<Record<string, unknown>>): Action {
  const text = (name: string): string => {
    const value = fields[name];
    if (typeof value === "string" && value.length <= 256) return value;
    throw wrong(`${name} must be a string of at most 256 characters`);
  };
  const whole = (name: string): number => {
    const value = fields[name];
    if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return value;
    throw wrong(`${name} must be a non-negative integer`);
  };
  const requestId = text("requestId");
  if (requestId.length < 16) throw wrong("requestId must have at least 16 random characters");
  const kind = text("kind");
  switch (kind) {
    case "fail-over":
      return { requestId, kind, shard: whole("shard"), to: text("to") };
    case "drain":
    case "undrain":
      return { requestId, kind, node: text("node") };
    case "move-memory":
      return { requestId, kind, from: text("from"), to: text("to"), bytes: whole("bytes") };
    case "set-policy": {
      const isTrial = fields["isTrial"] === true;
      const named = { namespace: text("namespace"), version: whole("version") };
      return { requestId, kind, ...named, config: textsOf(fields["config"]), isTrial };
    }
    default:
      throw wrong(`unknown action "${kind}"; valid actions: ${actionKinds}`);
  }
}

function textsOf(value: unknown): Record<string, string> {
  const entries = typeof value === "object" && value !== null ? Object.entries(value) : [];
  if (entries.length === 0) throw wrong("config must name the settings to change");
  return Object.fromEntries(
    entries.map(([name, one]) => {
      if (typeof one === "string") return [name, one];
      throw wrong(`the value of setting ${name.slice(0, 100)} must be a string`);
    }),
  );
}

/** @throws {CacheError} PERMISSION_DENIED when the viewer may not do that */
export function demandAllowed(action: Action, viewer: Viewer): void {
  const isAllowed =
    actionPermissions[action.kind].scope === "namespace" && "namespace" in action
      ? viewer.mayChange(action.namespace)
      : viewer.mayOperate;
  if (isAllowed) return;
  const who = viewer.name ?? "an anonymous user";
  throw new CacheError("PERMISSION_DENIED", `${who} needs the operator role for this action`);
}

function wrong(message: string): CacheError {
  return new CacheError("INVALID_ARGUMENT", message);
}
