// Writes and reads a history of client operations as JSON lines: one line for each start and each
// end, ordered by time. Other tools can check these files, and this suite can check theirs.

import { type Action, History, type Operation, type Result } from "./history.js";

/** An operation of unknown outcome that no client requested, or not a second time. */
export type ImpliedOperation = Pick<Operation, "action" | "namespace" | "key"> & {
  readonly since: number;
};

/** The message names the file and the line. */
export class HistoryFileError extends Error {
  override readonly name = "HistoryFileError";
}

type LineType = "invoke" | "ok" | "fail" | "info";

/** The first six fields are always present. */
type Line = {
  /** Has one operation at a time. A client continues as a new process after an `info`. */
  readonly process: number;
  readonly type: LineType;
  readonly f: string;
  /** `null` if the operation applies to an entire namespace. */
  readonly key: string | null;
  /** `[from, to]` for cas; for increment, the delta, or the sum on success; `null` if absent. */
  readonly value: unknown;
  /** Milliseconds since the run began. */
  readonly time: number;
  readonly [more: string]: unknown;
};

/** The position of a line among those of the same time. */
type RankedLine = { readonly line: Line; readonly rank: number };

/**
 * The text of a history's file.
 * @param implied written as operations of separate processes, with an unknown outcome
 */
export function historyText(history: History, implied: readonly ImpliedOperation[] = []): string {
  const processes = new Processes(history.operations);
  const ranked: RankedLine[] = [];
  for (const operation of history.operations) {
    const { process, begin, end, endsAt } = processes.span(operation);
    ranked.push({ line: beginLine(process, operation), rank: begin });
    ranked.push({ line: endLine({ process, time: endsAt }, operation), rank: end });
  }
  for (const one of implied) ranked.push(...impliedLines(processes.unused(), one));
  ranked.sort((a, b) => a.line.time - b.line.time || a.rank - b.rank);
  return ranked.map(({ line }) => `${JSON.stringify(line)}\n`).join("");
}

/** Assigns operations to processes, each of which has one at a time. */
class Processes {
  readonly #lastAt: number;
  /** The start of the client's next operation after one that it abandoned. */
  readonly #nextBegin = new Map<number, number>();
  readonly #ofClient = new Map<number, { process: number; freeAt: number; rank: number }>();
  #unused: number;

  constructor(operations: readonly Operation[]) {
    const times = operations.flatMap(({ invokedAt, endedAt }) =>
      Number.isFinite(endedAt) ? [invokedAt, endedAt] : [invokedAt],
    );
    this.#lastAt = times.reduce((a, b) => Math.max(a, b), 0);
    this.#unused = operations.reduce((most, { client }) => Math.max(most, client), 0) + 1;
    const next = new Map<number, number>();
    for (const { id, client, invokedAt } of operations.toReversed()) {
      this.#nextBegin.set(id, next.get(client) ?? this.#lastAt);
      next.set(client, invokedAt);
    }
  }

  /** An unused process number. */
  unused(): number {
    return this.#unused++;
  }

  /** The process of an operation, and the ranks of its two lines among lines of equal times. */
  span(operation: Operation): { process: number; begin: number; end: number; endsAt: number } {
    const { id, client, invokedAt, ending } = operation;
    const state = this.#ofClient.get(client) ?? { process: client, freeAt: 0, rank: 0 };
    if (state.freeAt > invokedAt) state.process = this.#unused++;
    // At equal times invocations come first, since the operations overlap, except for one process's
    // own.
    const begin = state.freeAt === invokedAt ? state.rank + 1 : 0;
    const endsAt =
      ending === "info" ? (this.#nextBegin.get(id) ?? this.#lastAt) : operation.endedAt;
    const end = endsAt === invokedAt ? begin + 1 : 1;
    const { process } = state;
    const after = ending === "info" ? this.#unused++ : process;
    this.#ofClient.set(client, { process: after, freeAt: endsAt, rank: end });
    return { process, begin, end, endsAt };
  }
}

function beginLine(process: number, operation: Operation): Line {
  const { action, namespace, client, id, insync, linearizable, invokedAt } = operation;
  return {
    process,
    type: "invoke",
    f: action.f,
    key: keyOf(operation),
    value: requestValue(action),
    time: invokedAt,
    id,
    client,
    namespace,
    insync,
    linearizable,
    ...("ttlMs" in action ? { ttlMs: action.ttlMs } : {}),
    ...("fromVersion" in action ? { fromVersion: action.fromVersion } : {}),
  };
}

function endLine(at: { process: number; time: number }, operation: Operation): Line {
  const { action, answer, ending, namespace, client, id, attempts, error } = operation;
  const { value, ...details } = answer ?? { value: undefined };
  // An unmet condition definitely changed nothing: other checkers call that a failure.
  const type = ending === "ok" && answer?.stored === false ? "fail" : ending;
  return {
    process: at.process,
    type,
    f: action.f,
    key: keyOf(operation),
    value: ending === "ok" ? reportedValue(action, value) : requestValue(action),
    time: at.time,
    id,
    client,
    namespace,
    ...details,
    attempts,
    ...(error === "" ? {} : { error }),
  };
}

function impliedLines(process: number, implied: ImpliedOperation): RankedLine[] {
  const { action, since: time, namespace, key } = implied;
  const common = { f: action.f, key, value: requestValue(action), time, namespace, implied: true };
  return [
    { line: { process, type: "invoke", ...common }, rank: 0 },
    { line: { process, type: "info", ...common }, rank: 1 },
  ];
}

function keyOf({ action, key }: Operation): string | null {
  return action.f === "invalidate" || action.f === "flush" ? null : key;
}

function requestValue(action: Action): unknown {
  switch (action.f) {
    case "set":
    case "add":
      return action.value;
    case "cas":
      return [action.from, action.value];
    case "increment":
      return action.delta;
    case "invalidate":
      return action.tag;
    case "get":
    case "delete":
    case "flush":
      return null;
  }
}

function reportedValue(action: Action, value: string | undefined): unknown {
  if (action.f === "get") return value ?? null;
  return action.f === "increment" && value !== undefined ? Number(value) : requestValue(action);
}

/**
 * Understands `read` and `write` for `get` and `set`, and skips lines whose process is not a
 * number, as other tools write them for their faults.
 *
 * @param name the file's name, for messages
 * @param onSkipped called for each skipped line
 * @throws {HistoryFileError} when a line is invalid
 */
export function readHistory(text: string, name: string, onSkipped?: () => void): History {
  const reader = new Reader();
  text.split("\n").forEach((line, index) => {
    if (line.trim() === "") return;
    try {
      const fields = parseLine(line);
      if (typeof fields["process"] === "string") onSkipped?.();
      else reader.take(fields);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      throw new HistoryFileError(`${name}:${index + 1}: ${reason}`);
    }
  });
  return reader.history;
}

function parseLine(text: string): Record<string, unknown> {
  let line: unknown;
  try {
    line = JSON.parse(text);
  } catch {
    throw new Error(`not JSON: ${text.slice(0, 60)}`);
  }
  if (typeof line !== "object" || line === null || Array.isArray(line)) {
    throw new Error(`expected a JSON object, not ${text.slice(0, 60)}`);
  }
  return line as Record<string, unknown>;
}

const lineTypes: readonly unknown[] = ["invoke", "ok", "fail", "info"] satisfies LineType[];

class Reader {
  readonly history = new History();
  readonly #inFlight = new Map<number, Operation>();
  #now = Number.NEGATIVE_INFINITY;

  take(line: Record<string, unknown>): void {
    const { process, type, time } = line;
    if (typeof process !== "number") {
      throw new Error(`process must be a number, not ${JSON.stringify(process)}`);
    }
    if (!lineTypes.includes(type)) {
      throw new Error(`type must be invoke, ok, fail or info, not ${JSON.stringify(type)}`);
    }
    if (typeof time !== "number" || !Number.isFinite(time)) {
      throw new Error(`time must be a number of milliseconds, not ${JSON.stringify(time)}`);
    }
    if (time < this.#now) throw new Error(`time ${time} is before the line above, ${this.#now}`);
    this.#now = time;
    if (type === "invoke") this.#begin(process, time, line);
    else this.#end(process, time, line);
  }

  #begin(process: number, invokedAt: number, line: Record<string, unknown>): void {
    const busy = this.#inFlight.get(process);
    if (busy !== undefined) {
      throw new Error(`process ${process} begins another operation while ${busy.action.f} lasts`);
    }
    const action = actionOf(line);
    const isKeyless = action.f === "invalidate" || action.f === "flush";
    const operation = this.history.begin({
      client: numberOr(line["client"], process),
      namespace: textOr(line["namespace"], ""),
      key: isKeyless ? "" : keyText(line["key"]),
      action,
      insync: line["insync"] !== false,
      linearizable: line["linearizable"] !== false,
      invokedAt,
    });
    this.#inFlight.set(process, operation);
  }

  #end(process: number, endedAt: number, line: Record<string, unknown>): void {
    const operation = this.#inFlight.get(process);
    if (operation === undefined) {
      throw new Error(`process ${process} ends an operation that it never began`);
    }
    const f = nameOf(line["f"]);
    if (f !== operation.action.f) {
      throw new Error(`process ${process} ends ${f}, but had begun ${operation.action.f}`);
    }
    this.#inFlight.delete(process);
    operation.attempts = numberOr(line["attempts"], 1);
    operation.error = textOr(line["error"], "");
    if (line["type"] === "info") return;
    operation.endedAt = endedAt;
    // An unmet condition is written as a failure, but shows the value that was there.
    const hasResult = line["type"] === "ok" || line["stored"] === false;
    operation.ending = hasResult ? "ok" : "fail";
    if (hasResult) operation.answer = responseOf(operation.action, line);
  }
}

const aliases: Readonly<Record<string, string>> = { read: "get", write: "set" };

function nameOf(f: unknown): string {
  return aliases[String(f)] ?? String(f);
}

function actionOf({ f, value, ttlMs, fromVersion }: Record<string, unknown>): Action {
  const name = nameOf(f);
  switch (name) {
    case "get":
    case "delete":
    case "flush":
      return { f: name };
    case "set":
      return {
        f: name,
        value: valueText(value),
        ...(typeof ttlMs === "number" ? { ttlMs } : {}),
      };
    case "add":
      return { f: name, value: valueText(value) };
    case "cas": {
      if (!Array.isArray(value) || value.length !== 2) {
        throw new Error(`the value of cas must be [from, to], not ${JSON.stringify(value)}`);
      }
      return {
        f: name,
        from: valueText(value[0]),
        value: valueText(value[1]),
        ...(typeof fromVersion === "number" ? { fromVersion } : {}),
      };
    }
    case "increment": {
      if (typeof value === "number") return { f: name, delta: value };
      throw new Error(`the value of increment must be a number, not ${JSON.stringify(value)}`);
    }
    case "invalidate":
      return { f: name, tag: textOr(value, "") };
    default: {
      const validNames =
        "get (read), set (write), add, cas, delete, increment, invalidate or flush";
      throw new Error(`f must be ${validNames}, not ${JSON.stringify(f)}`);
    }
  }
}

function responseOf({ f }: Action, line: Record<string, unknown>): Result {
  const { value, stored, parts } = line;
  const hasValue = (f === "get" || f === "increment") && value !== null && value !== undefined;
  const conditional = f === "add" || f === "cas";
  return {
    // Files from other tools have no versions. Every comparison with NaN is false.
    version: numberOr(line["version"], Number.NaN),
    sequence: numberOr(line["sequence"], Number.NaN),
    shard: numberOr(line["shard"], 0),
    epoch: numberOr(line["epoch"], 0),
    ...(hasValue ? { value: valueText(value) } : {}),
    ...(conditional || typeof stored === "boolean" ? { stored: stored !== false } : {}),
    ...(Array.isArray(parts) ? { parts } : {}),
  };
}

function keyText(key: unknown): string {
  if (typeof key === "string" || typeof key === "number") return String(key);
  throw new Error(`key must be a string or a number, not ${JSON.stringify(key)}`);
}

function valueText(value: unknown): string {
  if ((typeof value === "string" && value !== "") || typeof value === "number") {
    return String(value);
  }
  throw new Error(`value must be a non-empty string or a number, not ${JSON.stringify(value)}`);
}

function numberOr(value: unknown, fallback: number): number {
  return typeof value === "number" ? value : fallback;
}

function textOr(value: unknown, fallback: string): string {
  return typeof value === "string" ? value : fallback;
}
