// Derives from a console user's roles which namespaces the user may see, and which actions are
// allowed.

import type { Action } from "../../model/access.js";
import type { CacheError } from "../../model/cache-error.js";
import type { AccessGuard, Caller } from "../admission/guard.js";

/** A console user and their current permissions. */
export type Viewer = {
  /** The user's name, for the history; undefined means anonymous. */
  readonly name: string | undefined;
  readonly mayOperate: boolean;
  /** Whether the viewer may see every namespace. */
  readonly seesAll: boolean;
  readonly readsAll: boolean;
  canSee(namespace: string): boolean;
  canRead(namespace: string): boolean;
  canWrite(namespace: string): boolean;
  mayChange(namespace: string): boolean;
  denial(action: Action, namespace?: string): CacheError | undefined;
};

/** @throws {CacheError} if the caller may see nothing */
export function viewerOf(caller: Caller, guard: AccessGuard): Viewer {
  const refusal = guard.checkAccess(caller, "see");
  if (refusal !== undefined) throw refusal;
  const [visible, read] = [guard.view(caller, "see"), guard.view(caller, "read")];
  return {
    name: caller.name,
    mayOperate: guard.checkAccess(caller, "operate") === undefined,
    seesAll: visible === undefined,
    canSee: (namespace) => visible?.has(namespace) ?? true,
    canRead: (namespace) => read?.has(namespace) ?? true,
    readsAll: read === undefined,
    canWrite: (namespace) => guard.checkAccess(caller, "write", namespace) === undefined,
    mayChange: (namespace) => guard.checkAccess(caller, "operate", namespace) === undefined,
    denial: (action, namespace) => guard.checkAccess(caller, action, namespace),
  };
}
