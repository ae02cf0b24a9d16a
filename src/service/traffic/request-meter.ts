// Request counts and latencies by listener, operation and namespace.
// Hot path: `npm run bench -- sdk`.

import { Latencies } from "../../base/latencies.js";
import type { ErrorCode } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";

/** These errors only redirect the client, so they do not count as failures. */
const redirections: ReadonlySet<ErrorCode> = new Set([
  "WRONG_OWNER",
  "STALE_EPOCH",
  "SHUTTING_DOWN",
]);

/** The requests of one kind since the node started. */
export class MeteredRequests {
  readonly door: string;
  readonly operation: string;
  /** Empty for unknown namespaces and those beyond the cardinality limit. */
  readonly namespace: string;
  readonly latencies = new Latencies();
  /** The number of failed requests. */
  failures = 0;
  /** The code of the last failure. */
  failureCode = "";

  constructor(protocol: string, operation: string, namespace: string) {
    this.door = protocol;
    this.operation = operation;
    this.namespace = namespace;
  }

  /** @param code the error code, if the request failed */
  add(milliseconds: number, code: ErrorCode | undefined, count = 1): void {
    if (code !== undefined && !redirections.has(code)) {
      this.failures += count;
      this.failureCode = code;
    }
    this.latencies.add(milliseconds, count);
  }
}

/** The requests of all listeners. */
export class RequestMeter {
  readonly #listeners = new Map<string, ListenerMeter>();
  readonly #isKnown: (namespace: string) => boolean;
  #size = 0;

  /** @param isKnown whether a namespace exists; clients can send arbitrary names */
  constructor(isKnown: (namespace: string) => boolean) {
    this.#isKnown = isKnown;
  }

  /** Returns the meter of one listener, such as `session`. */
  forListener(name: string): ListenerMeter {
    let protocol = this.#listeners.get(name);
    if (protocol === undefined) {
      const mayAdd = (namespace: string): boolean =>
        this.#isKnown(namespace) && this.#size++ < limits.meteredRequestsMax;
      protocol = new ListenerMeter(name, mayAdd);
      this.#listeners.set(name, protocol);
    }
    return protocol;
  }

  *rows(): Iterable<MeteredRequests> {
    for (const protocol of this.#listeners.values()) yield* protocol.rows();
  }

  /** Drops the rows of deleted namespaces. */
  prune(): void {
    this.#size = 0;
    for (const protocol of this.#listeners.values()) this.#size += protocol.prune(this.#isKnown);
  }
}

export class ListenerMeter {
  readonly #name: string;
  readonly #mayAdd: (namespace: string) => boolean;
  /** Keyed by operation and namespace. */
  readonly #rows = new Map<string, Map<string, MeteredRequests>>();

  /** @param mayAdd whether a namespace may get a row of its own */
  constructor(name: string, mayAdd: (namespace: string) => boolean) {
    this.#name = name;
    this.#mayAdd = mayAdd;
  }

  /** The row to count a request in. */
  rowFor(operation: string, namespace: string): MeteredRequests {
    const existing = this.#rows.get(operation)?.get(namespace);
    return existing ?? this.#add(operation, this.#mayAdd(namespace) ? namespace : "");
  }

  *rows(): Iterable<MeteredRequests> {
    for (const rows of this.#rows.values()) yield* rows.values();
  }

  /** Drops the rows of unknown namespaces, and returns how many are left. */
  prune(isKnown: (namespace: string) => boolean): number {
    let left = 0;
    for (const rows of this.#rows.values()) {
      for (const namespace of rows.keys()) {
        if (namespace !== "" && !isKnown(namespace)) rows.delete(namespace);
      }
      left += rows.size;
    }
    return left;
  }

  #add(operation: string, namespace: string): MeteredRequests {
    let rows = this.#rows.get(operation);
    if (rows === undefined) {
      rows = new Map();
      this.#rows.set(operation, rows);
    }
    let row = rows.get(namespace);
    if (row === undefined) {
      row = new MeteredRequests(this.#name, operation, namespace);
      rows.set(namespace, row);
    }
    return row;
  }
}
