// `CacheError` and the table of all error codes, with each code's outcome, retryability, gRPC
// status, Redis prefix and description. A test keeps docs/reference/errors.md equal to the table.

import { unreachable } from "../base/assert.js";
import { text as described } from "../base/schema.js";

/** `refused`: the request had no effect. `indeterminate`: it may or may not have been applied. */
export type Outcome = "refused" | "indeterminate";

export type ErrorRow = {
  readonly outcome: Outcome;
  readonly retryable: boolean;
  /** The gRPC status code. */
  readonly grpcStatus: number;
  /** The prefix of the error reply that Redis clients receive. */
  readonly redisPrefix: string;
  /** The cause and the remedy, as shown in the error reference. */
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
      "A request field is malformed or out of range. The message names the field and its " +
      "limits.",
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
    meaning:
      "The item exceeds 8 MiB, or the namespace's `max_item_bytes` or `max_bytes`. Store a " +
      "smaller value or raise the setting.",
  },
  UNKNOWN_NAMESPACE: {
    ...refusedFinal,
    grpcStatus: notFound,
    redisPrefix: "ERR",
    meaning: "The namespace does not exist. Create it with `cachectl namespace create`.",
  },
  NAMESPACE_EXISTS: {
    ...refusedFinal,
    grpcStatus: alreadyExists,
    redisPrefix: "ERR",
    meaning: "A namespace with this name already exists. Change it with `cachectl namespace set`.",
  },
  NOT_FOUND: {
    ...refusedFinal,
    grpcStatus: notFound,
    redisPrefix: "ERR",
    meaning: "The named node, shard or operation does not exist.",
  },
  NOT_AN_INTEGER: {
    ...refusedFinal,
    grpcStatus: failedPrecondition,
    redisPrefix: "ERR",
    meaning:
      "The value to increment is not a decimal integer, or the result is outside the safe " +
      "integer range.",
  },
  OUT_OF_MEMORY: {
    ...refusedFinal,
    grpcStatus: resourceExhausted,
    redisPrefix: "OOM",
    meaning:
      "The namespace is full and has `eviction: none`, or one atomic Redis operation writes " +
      "more than its whole memory budget. Delete keys, raise `max_bytes` or enable eviction.",
  },
  BUDGET_EXCEEDED: {
    ...refusedFinal,
    grpcStatus: failedPrecondition,
    redisPrefix: "ERR",
    meaning:
      "The memory budgets of all namespaces would exceed the capacity of the active nodes. " +
      "Lower `max_bytes` or add nodes.",
  },
  NO_PRIMARY: {
    ...refusedRetry,
    grpcStatus: unavailable,
    redisPrefix: "CLUSTERDOWN",
    meaning:
      "The request timed out waiting for the shard to have a primary, for example during a " +
      "failover. If this persists, run `cachectl status`.",
  },
  WRONG_OWNER: {
    ...refusedRetry,
    grpcStatus: failedPrecondition,
    // Clients would read a slot and an address after MOVED.
    redisPrefix: "TRYAGAIN",
    meaning:
      "This node does not own the key and cannot forward the request again. Retry on the " +
      "primary named in the attached shard record.",
  },
  STALE_EPOCH: {
    ...refusedRetry,
    grpcStatus: aborted,
    redisPrefix: "TRYAGAIN",
    meaning:
      "The request was routed with an outdated shard epoch: the primary or the slot range " +
      "changed. Retry using the attached shard record.",
  },
  NOT_ENOUGH_REPLICAS: {
    ...refusedRetry,
    grpcStatus: unavailable,
    redisPrefix: "NOREPLICAS",
    meaning:
      "Too few replicas are in sync for `min_in_sync`, write-behind or `survive=region`; or a " +
      "namespace awaits its recovery or cannot write its journal. Run `cachectl status`.",
  },
  INDETERMINATE: {
    outcome: "indeterminate",
    retryable: true,
    grpcStatus: deadlineExceeded,
    redisPrefix: "INDETERMINATE",
    meaning:
      "The write may or may not have been applied. Retry with the same `client_id` and " +
      "`request_seq`, so that it is applied at most once.",
  },
  DEADLINE_EXCEEDED: {
    ...refusedRetry,
    grpcStatus: deadlineExceeded,
    redisPrefix: "TIMEOUT",
    meaning: "The request timed out before it was executed and had no effect.",
  },
  OVERLOADED: {
    ...refusedRetry,
    grpcStatus: resourceExhausted,
    redisPrefix: "BUSY",
    meaning:
      "A queue is full or too slow, eviction for a large item is in progress, or the client " +
      "exceeded its rate limit. Back off and retry.",
  },
  ORIGIN_BUSY: {
    ...refusedRetry,
    grpcStatus: resourceExhausted,
    redisPrefix: "BUSY",
    meaning:
      "The request timed out waiting for the origin's `origin_concurrency` or `origin_rate` " +
      "limit, and no stale value was available, or an overloaded node rejected a load under such " +
      "a limit. With `write_policy=write_behind`: too many writes are waiting to be flushed to " +
      "the origin, another cluster writes to the origin, or a read cannot load the rest of a " +
      "partly changed row.",
  },
  REQUEST_EXPIRED: {
    ...refusedFinal,
    grpcStatus: failedPrecondition,
    redisPrefix: "ERR",
    meaning:
      "The retry is too old to be deduplicated and was not applied again. Read the key to check " +
      "whether the first attempt succeeded.",
  },
  ORIGIN_FAILED: {
    ...refusedFinal,
    grpcStatus: unavailable,
    redisPrefix: "ERR",
    meaning:
      "An origin worker could not load or write the item, or the namespace has no worker. The " +
      "message gives the cause; see also `cachectl origin status`.",
  },
  WRITE_LOST: {
    ...refusedFinal,
    grpcStatus: dataLoss,
    redisPrefix: "ERR",
    meaning:
      "A failover lost a write that this read-your-writes session had observed. Repeat the " +
      "write, or continue without the session token.",
  },
  NO_LEADER: {
    ...refusedRetry,
    grpcStatus: unavailable,
    redisPrefix: "CLUSTERDOWN",
    meaning:
      "This node cannot reach a Raft leader. Check that a majority of the voters is running and " +
      "reachable.",
  },
  CONFLICT: {
    ...refusedRetry,
    grpcStatus: aborted,
    redisPrefix: "TRYAGAIN",
    meaning: "The state that the request depends on has changed. Read it again before retrying.",
  },
  LOSS_NOT_ACCEPTED: {
    ...refusedFinal,
    grpcStatus: failedPrecondition,
    redisPrefix: "ERR",
    meaning:
      "The admin request would lose data that exists only in the cache, or a shard that may " +
      "have such data is unavailable. Save the data, or repeat the request with `--yes` " +
      "(`cachectl`), `acceptLoss` (SDK) or `accept_loss` (gRPC).",
  },
  SHUTTING_DOWN: {
    ...refusedRetry,
    grpcStatus: unavailable,
    redisPrefix: "CLUSTERDOWN",
    meaning: "This node is shutting down. Retry on another node.",
  },
  UNIMPLEMENTED: {
    ...refusedFinal,
    grpcStatus: unimplemented,
    redisPrefix: "ERR",
    meaning: "This version does not support the named field or method.",
  },
  UNAUTHENTICATED: {
    ...refusedFinal,
    grpcStatus: unauthenticated,
    redisPrefix: "NOAUTH",
    meaning:
      "Authentication failed: the token or client certificate is missing, invalid, expired or " +
      "revoked.",
  },
  PERMISSION_DENIED: {
    ...refusedFinal,
    grpcStatus: permissionDenied,
    redisPrefix: "NOPERM",
    meaning: "The user lacks the role named in the message. Grant it with `cachectl user grant`.",
  },
  CORRUPT: {
    ...refusedFinal,
    grpcStatus: dataLoss,
    redisPrefix: "ERR",
    meaning:
      "Stored data is damaged. A store that fails checksum verification must be replaced. A " +
      "collection that lacks a page must be deleted or overwritten.",
  },
  INTERNAL: {
    outcome: "indeterminate",
    retryable: false,
    grpcStatus: internal,
    redisPrefix: "ERR",
    meaning: "A bug in Holdfast. Please report it with the error message.",
  },
} as const satisfies Record<string, ErrorRow>;

/** Identifies the kind of error. Codes are a stable part of the API; messages may change. */
export type ErrorCode = keyof typeof errorTable;

export type CacheErrorOptions = {
  /** Machine-readable context, for example the shard record of a `WRONG_OWNER` error. */
  readonly details?: unknown;
  readonly cause?: unknown;
  /** Overrides the default outcome of the error code. */
  readonly outcome?: Outcome;
  /** See {@link CacheError.queued}. */
  readonly queued?: boolean;
  /** See {@link CacheError.results}. */
  readonly results?: readonly unknown[];
};

/** Brands instances across all copies of this class that a process has loaded. */
const brand: unique symbol = Symbol.for("holdfast.CacheError") as never;

/**
 * An error from the cluster or the client, identified by its `code`. `instanceof` works even if the
 * package is loaded twice, for example through both `import` and `require`, or in two bundles.
 */
export class CacheError extends Error {
  /** Also recognizes the errors of other copies of this package. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    // An application's subclasses keep the default `instanceof` behavior.
    // biome-ignore lint/complexity/noThisInStatic: it is the class that stands behind `instanceof`
    if (this !== CacheError) return Function.prototype[Symbol.hasInstance].call(this, value);
    return typeof value === "object" && value !== null && brand in value;
  }

  override readonly name = "CacheError";
  /** The stable error code. See docs/reference/errors.md. */
  readonly code: ErrorCode;
  /** `refused` if the operation had no effect, `indeterminate` if it may have been applied. */
  readonly outcome: Outcome;
  /** Whether the same request may succeed later. The client has already retried it. */
  readonly retryable: boolean;
  /**
   * Set if the client will remove the cached copies of the call's keys or tags once the cache is
   * available. The call itself is not repeated. Not set if the namespace's eviction policy is known
   * to prevent the removal.
   */
  declare readonly queued?: true;
  /**
   * Set if items of `setMany` or `getMany` have failed: for each item in order, its result or its
   * own `CacheError`.
   */
  declare readonly results?: readonly unknown[];
  readonly #details: unknown;

  constructor(code: ErrorCode, message: string, options: CacheErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.outcome = options.outcome ?? errorTable[code].outcome;
    this.retryable = isRetryable(code);
    this.#details = options.details;
    if (options.queued) this.queued = true;
    // Not enumerable, so that loggers do not print cached values.
    if (options.results) Object.defineProperty(this, "results", { value: options.results });
  }

  /** Context that the client uses internally. Not a stable API. */
  get details(): unknown {
    return this.#details;
  }

  /** Formats the error for `console.log`: one line, plus the stack for invalid arguments. */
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
  get [brand](): true {
    return true;
  }
}

/** Whether a request that failed with this code may succeed if it is retried unchanged. */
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

export function invalid(message: string): CacheError {
  return new CacheError("INVALID_ARGUMENT", message);
}
