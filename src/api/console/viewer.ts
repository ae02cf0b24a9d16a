// Derives from a console user's roles which namespaces the user may see, and which actions are
// allowed.

import type { AccessGuard, Caller } from "../admission/guard.js";

/** A console user and their current permissions. */
export type Viewer = {
  /** The user's name, for the history; undefined means anonymous. */
  readonly name: string | undefined;
  readonly mayOperate: boolean;
  /** Whether the viewer may see every namespace. */
  readonly seesAll: boolean;
  readonly readsAll: boolean;
  sees(namespace: string): boolean;
  reads(namespace: string): boolean;
  writes(namespace: string): boolean;
  mayChange(namespace: string): boolean;
};

/** @throws {CacheError} if the caller may see nothing */
export function viewerOf(caller: Caller, guard: AccessGuard): Viewer {
  const refusal = guard.mayDo(caller, "see");
  if (refusal !== undefined) throw refusal;
  const [seen, read] = [guard.view(caller, "see"), guard.view(caller, "read")];
  return {
    name: caller.name,
    mayOperate: guard.mayDo(caller, "operate") === undefined,
    seesAll: seen === undefined,
    sees: (namespace) => seen?.has(namespace) ?? true,
    reads: (namespace) => read?.has(namespace) ?? true,
    readsAll: read === undefined,
    writes: (namespace) => guard.mayDo(caller, "write", namespace) === undefined,
    mayChange: (namespace) => guard.mayDo(caller, "operate", namespace) === undefined,
  };
}
