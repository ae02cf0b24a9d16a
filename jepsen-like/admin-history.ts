// The history of admin commands and their responses in a test run, with start and end times. It is
// separate from the clients' history, whose operations concern one key or namespace.

/** Namespaces that operators change concurrently; they hold no data. */
export const operatorNamespaces = ["op-a", "op-b", "op-c"];

/** An operator's command. `mark` is a number that only this change uses. */
export type AdminAction =
  | { readonly f: "create"; readonly name: string; readonly mark: number }
  /** An `expectVersion` of 0 matches any version. */
  | {
      readonly f: "set";
      readonly name: string;
      readonly mark: number;
      readonly expectVersion: number;
    }
  | { readonly f: "flush"; readonly name: string }
  | { readonly f: "drop"; readonly name: string }
  /** Without a leader, the response may be stale. */
  | { readonly f: "read"; readonly name: string }
  | { readonly f: "hand-over"; readonly shard: number };

/** A namespace as returned by a read. */
export type ObservedNamespace = {
  readonly version: number;
  readonly generation: number;
  readonly mark: number;
};

export type AdminOperation = {
  readonly id: number;
  readonly operator: number;
  readonly action: AdminAction;
  readonly requestId: string;
  readonly invokedAt: number;
  /** Infinite when it is unknown whether it took or will take effect. */
  endedAt: number;
  ending: "ok" | "fail" | "info";
  /** The error code, or empty. */
  code: string;
  /** The response of each attempt that succeeded, even after another had succeeded. */
  readonly replies: { readonly index: number; readonly value: number }[];
  /** The result of a read; undefined if the namespace does not exist. */
  seen: ObservedNamespace | undefined;
  /** Whether a leader confirmed the read, which must then be linearizable. */
  isConfirmed?: boolean;
  attempts: number;
};

/** A version of a namespace that was seen in the control state. */
export type NamespaceVersion = ObservedNamespace & { readonly name: string };

/** All operations of all operators of a run, and the versions of their namespaces. */
export class AdminHistory {
  readonly #operations: AdminOperation[] = [];
  readonly #versions: NamespaceVersion[] = [];

  /** The operations so far, in the order in which they began. */
  get operations(): readonly AdminOperation[] {
    return this.#operations;
  }

  /** Versions seen in the newest control state, in order; some may be missing. */
  get versions(): readonly NamespaceVersion[] {
    return this.#versions;
  }

  /** Starts an operation. Its outcome is indeterminate until it completes. */
  begin(
    started: Pick<AdminOperation, "operator" | "action" | "requestId" | "invokedAt">,
  ): AdminOperation {
    const operation: AdminOperation = {
      ...started,
      id: this.#operations.length,
      endedAt: Number.POSITIVE_INFINITY,
      ending: "info",
      code: "",
      replies: [],
      seen: undefined,
      attempts: 0,
    };
    this.#operations.push(operation);
    return operation;
  }

  recordVersion(version: NamespaceVersion): void {
    this.#versions.push(version);
  }
}

export function configWithMark(mark: number): Record<string, string> {
  return { max_staleness_ms: String(mark), max_bytes: "1mb" };
}

/** Whether an error comes from the state machine, and so reflects its state at that index. */
export function isStateError({ f }: AdminAction, code: string): boolean {
  return f !== "set" && (code === "NAMESPACE_EXISTS" || code === "UNKNOWN_NAMESPACE");
}

export function adminText(operation: AdminOperation): string {
  const { id, operator, action, invokedAt, endedAt, ending, code, replies, seen } = operation;
  const { f, ...asked } = action;
  const answer = seen === undefined ? JSON.stringify(replies) : JSON.stringify(seen);
  const times = `${invokedAt.toFixed(2)}–${endedAt.toFixed(2)}`;
  return `@${id} o${operator} ${times} ${f} ${JSON.stringify(asked)} ${ending} ${code} ${answer}`;
}
