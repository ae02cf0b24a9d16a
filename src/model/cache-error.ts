// The complete table of errors that users see: code, outcome, whether to retry, gRPC status, Redis
// prefix and meaning. A test compares docs/errors with it.

import { unreachable } from "../base/assert.js";
import { text as described } from "../base/shape.js";

/** Whether a failed request surely had no effect, or may have had one. */
export type Outcome = "refused" | "indeterminate";

export type ErrorRow = {
  readonly outcome: Outcome;
  readonly retryable: boolean;
  /** The gRPC status code. */
  readonly grpcStatus: number;
  /** The first word of the Redis protocol's error. */
  readonly redisPrefix: string;
  /** The meaning and the remedy, for docs/errors. */
  readonly meaning: string;
};

const invalidArgument = 3;
const deadlineExceeded = 4;
const notFound = 5;
const alreadyExists = 6;
const permissionDenied = 7;
const resourceExhausted = 8;
const failedPrecondition = 9;
const aborted = 10;
const unimplemented = 12;
const internal = 13;
const unavailable = 14;
const dataLoss = 15;
const unauthenticated = 16;

const refusedFinal = { outcome: "refused", retryable: false } as const;
const refusedRetry = { outcome: "refused", retryable: true } as const;

export const errorTable = {
  INVALID_ARGUMENT: {
    ...refusedFinal,
    grpcStatus: invalidArgument,
    redisPrefix: "ERR",
    meaning:
      "A field of the request is malformed or out of range; the message names it and its limits.",
  },
  KEY_TOO_LARGE: {
    ...refusedFinal,
    grpcStatus: invalidArgument,
    redisPrefix: "ERR",
    meaning: "The key is empty or longer than 64 KiB.",
  },
  ITEM_TOO_LARGE: {
    ...refusedFinal,
    grpcStatus: invalidArgument,
    redisPrefix: "ERR",
    meaning: "The item exceeds 8 MiB, or max_item_bytes or max_bytes of its namespace.",
  },
  UNKNOWN_NAMESPACE: {
    ...refusedFinal,
    grpcStatus: notFound,
    redisPrefix: "ERR",
    meaning: "No namespace has this name; create it with `cachectl namespace create`.",
  },
  NAMESPACE_EXISTS: {
    ...refusedFinal,
    grpcStatus: alreadyExists,
    redisPrefix: "ERR",
    meaning: "A namespace of this name exists already.",
  },
  NOT_FOUND: {
    ...refusedFinal,
    grpcStatus: notFound,
    redisPrefix: "ERR",
    meaning: "The node, shard or operation that was named does not exist.",
  },
  NOT_AN_INTEGER: {
    ...refusedFinal,
    grpcStatus: failedPrecondition,
    redisPrefix: "ERR",
    meaning:
      "Increment needs a value that is a decimal integer, and a result that is a safe integer.",
  },
  OUT_OF_MEMORY: {
    ...refusedFinal,
    grpcStatus: resourceExhausted,
    redisPrefix: "OOM",
    meaning:
      "The namespace has `eviction: none` and its budget is full, or one step of a Redis client " +
      "writes more than the whole budget.",
  },
  BUDGET_EXCEEDED: {
    ...refusedFinal,
    grpcStatus: failedPrecondition,
    redisPrefix: "ERR",
    meaning: "The namespaces' budgets would not fit the memory of the active nodes.",
  },
  NO_PRIMARY: {
    ...refusedRetry,
    grpcStatus: unavailable,
    redisPrefix: "CLUSTERDOWN",
    meaning: "The shard has no serving primary yet; the node waited and gave up.",
  },
  WRONG_OWNER: {
    ...refusedRetry,
    grpcStatus: failedPrecondition,
    // Clients would read a slot and an address behind MOVED.
    redisPrefix: "TRYAGAIN",
    meaning:
      "This node does not own the key and may not forward again; the shard record says who does.",
  },
  STALE_EPOCH: {
    ...refusedRetry,
    grpcStatus: aborted,
    redisPrefix: "TRYAGAIN",
    meaning: "The shard changed hands; the attached shard record is newer than the request's.",
  },
  NOT_ENOUGH_REPLICAS: {
    ...refusedRetry,
    grpcStatus: unavailable,
    redisPrefix: "NOREPLICAS",
    meaning: "Fewer copies are in sync than min_in_sync demands; nothing was applied.",
  },
  INDETERMINATE: {
    outcome: "indeterminate",
    retryable: true,
    grpcStatus: deadlineExceeded,
    redisPrefix: "INDETERMINATE",
    meaning:
      "The write may or may not have taken effect; retry with the same client_id and request_seq.",
  },
  DEADLINE_EXCEEDED: {
    ...refusedRetry,
    grpcStatus: deadlineExceeded,
    redisPrefix: "TIMEOUT",
    meaning: "The deadline passed before the request began; it had no effect.",
  },
  OVERLOADED: {
    ...refusedRetry,
    grpcStatus: resourceExhausted,
    redisPrefix: "BUSY",
    meaning:
      "A bounded queue is full, room is being made for a large item, or the client sends more " +
      "requests than the node allows; back off and retry.",
  },
  ORIGIN_BUSY: {
    ...refusedRetry,
    grpcStatus: resourceExhausted,
    redisPrefix: "BUSY",
    meaning:
      "The budget of the namespace's origin was used up for as long as the caller could wait, " +
      "and there is no stale value; see `origin_concurrency` and `origin_rate`. Or, with " +
      "`write_policy=write_behind`, too many changes wait for the origin.",
  },
  REQUEST_EXPIRED: {
    ...refusedFinal,
    grpcStatus: failedPrecondition,
    redisPrefix: "ERR",
    meaning:
      "The request's identity is older than the remembered outcomes; it was not applied again.",
  },
  ORIGIN_FAILED: {
    ...refusedFinal,
    grpcStatus: unavailable,
    redisPrefix: "ERR",
    meaning:
      "A worker could not load or write the item in the origin, or there is no worker for the " +
      "namespace; the message says why. See `cachectl origin status`.",
  },
  WRITE_LOST: {
    ...refusedFinal,
    grpcStatus: dataLoss,
    redisPrefix: "ERR",
    meaning:
      "A failover lost a write that this session saw; go on without its token, or write again.",
  },
  NO_LEADER: {
    ...refusedRetry,
    grpcStatus: unavailable,
    redisPrefix: "CLUSTERDOWN",
    meaning: "The control plane has no leader that this node can reach.",
  },
  CONFLICT: {
    ...refusedRetry,
    grpcStatus: aborted,
    redisPrefix: "TRYAGAIN",
    meaning: "The state that the request expected has changed; read it again, then decide.",
  },
  SHUTTING_DOWN: {
    ...refusedRetry,
    grpcStatus: unavailable,
    redisPrefix: "CLUSTERDOWN",
    meaning: "This node is leaving; ask another.",
  },
  UNIMPLEMENTED: {
    ...refusedFinal,
    grpcStatus: unimplemented,
    redisPrefix: "ERR",
    meaning: "The named field or method is not served by this version.",
  },
  UNAUTHENTICATED: {
    ...refusedFinal,
    grpcStatus: unauthenticated,
    redisPrefix: "NOAUTH",
    meaning: "A token or client certificate is needed; it is missing, wrong, expired or revoked.",
  },
  PERMISSION_DENIED: {
    ...refusedFinal,
    grpcStatus: permissionDenied,
    redisPrefix: "NOPERM",
    meaning: "The user lacks a role; the message names it. See `cachectl user grant`.",
  },
  CORRUPT: {
    ...refusedFinal,
    grpcStatus: dataLoss,
    redisPrefix: "ERR",
    meaning: "Stored data failed its checksum; the store refuses to open and must be replaced.",
  },
  INTERNAL: {
    outcome: "indeterminate",
    retryable: false,
    grpcStatus: internal,
    redisPrefix: "ERR",
    meaning: "A defect of Holdfast; please report it with the message.",
  },
} as const satisfies Record<string, ErrorRow>;

/** The code of an error. Codes are part of the API and never change; messages may. */
export type ErrorCode = keyof typeof errorTable;

export type CacheErrorOptions = {
  /** Data for programs, for example the shard record of a WRONG_OWNER. */
  readonly details?: unknown;
  readonly cause?: unknown;
  /** Overrides the table's outcome when more is known about this error. */
  readonly outcome?: Outcome;
};

/** Marks the errors of every copy of this class in the process. */
const mark: unique symbol = Symbol.for("holdfast.CacheError") as never;

/**
 * An error with a code of the table. `instanceof` also knows the errors of another copy of the
 * class: a program may have loaded the client with `import` and `require`, or in two bundles.
 */
export class CacheError extends Error {
  static override [Symbol.hasInstance](value: unknown): boolean {
    // An application's own subclasses are told apart as usual.
    // biome-ignore lint/complexity/noThisInStatic: it is the class that stands behind `instanceof`
    if (this !== CacheError) return Function.prototype[Symbol.hasInstance].call(this, value);
    return typeof value === "object" && value !== null && mark in value;
  }

  override readonly name = "CacheError";
  /** See docs/reference/errors.md. */
  readonly code: ErrorCode;
  /** Whether the operation surely had no effect, or may have had one. */
  readonly outcome: Outcome;
  /** Whether the same request may succeed later. The client has already retried it. */
  readonly retryable: boolean;
  readonly #details: unknown;

  constructor(code: ErrorCode, message: string, options: CacheErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.outcome = options.outcome ?? errorTable[code].outcome;
    this.retryable = isRetryable(code);
    this.#details = options.details;
  }

  /** For the client's own use. */
  get details(): unknown {
    return this.#details;
  }

  /** What `console.log` prints: one line, and the stack if the caller's own arguments are wrong. */
  [Symbol.for("nodejs.util.inspect.custom")](
    _depth: number,
    options: unknown,
    inspect: (value: unknown, options: unknown) => string,
  ): string {
    const { code, outcome, retryable, cause } = this;
    const fields = `code: '${code}', outcome: '${outcome}', retryable: ${retryable}`;
    const text = `${this.stack} { ${fields} }`;
    if (cause === undefined || cause instanceof CacheError) return text;
    return `${text}\n  [cause]: ${inspect(cause, options)}`;
  }

  /** @internal */
  get [mark](): true {
    return true;
  }
}

/** Whether a request that was refused with this code may succeed later as it is. */
export function isRetryable(code: ErrorCode): boolean {
  return errorTable[code].retryable;
}

export function isErrorCode(text: string): text is ErrorCode {
  return Object.hasOwn(errorTable, text);
}

export const errorCode = described({ what: "error code", is: isErrorCode });

/** The exit code of `cachectl` for an outcome. */
export function exitCodeOf(outcome: Outcome): 1 | 4 {
  switch (outcome) {
    case "refused":
      return 1;
    case "indeterminate":
      return 4;
    default:
      return unreachable(outcome);
  }
}
