// Keeps locks exclusive when a shard loses its data (PROTOCOL §17). The control state records each
// namespace's longest lock TTL, and such a shard grants no lock until that time has passed.

import type { Epoch, NamespaceId } from "../../../model/ids.js";
import type { Shard } from "../../../model/shard-map.js";
import type { Draft } from "../state/draft.js";
import type { CommandResult, EndLockWait, RaiseLockTtl } from "./command.js";
import { done } from "./outcome.js";

type LockWait = Shard["lockWait"];

export function applyRaiseLockTtl(draft: Draft, { name, ttlMs }: RaiseLockTtl): CommandResult {
  const namespace = draft.namespaces.get(name);
  if (namespace !== undefined && ttlMs > (namespace.lockTtlMs ?? 0)) {
    draft.putNamespace({ ...namespace, lockTtlMs: ttlMs });
  }
  return done(draft);
}

export function applyEndLockWait(draft: Draft, { since, ttlMs }: EndLockWait): CommandResult {
  for (const shard of draft.shards) {
    const wait = shard.lockWait;
    if (wait?.since !== since) continue;
    const namespaces = wait.namespaces.filter((one) => one.ttlMs > ttlMs);
    if (namespaces.length === wait.namespaces.length) continue;
    const lockWait = namespaces.length === 0 ? undefined : { since, namespaces };
    draft.putShard({ ...shard, lockWait });
  }
  return done(draft);
}

/** Returns the shard with the lock wait required after this entry discards its data. */
export function withLockWait(draft: Draft, shard: Shard): Shard {
  const namespaces = [...draft.namespaces.values()].flatMap(({ id, lockTtlMs }) =>
    lockTtlMs === undefined ? [] : [{ id, ttlMs: lockTtlMs }],
  );
  if (namespaces.length === 0) return shard;
  return { ...shard, lockWait: { since: draft.index as Epoch, namespaces } };
}

/** The wait of a merged shard, which outlasts those of its parts. */
export function mergedLockWait(parts: readonly Shard[]): LockWait {
  const waits = parts.flatMap(({ lockWait }) => lockWait ?? []);
  if (waits.length === 0) return undefined;
  const longest = new Map<NamespaceId, number>();
  for (const { id, ttlMs } of waits.flatMap(({ namespaces }) => namespaces)) {
    longest.set(id, Math.max(ttlMs, longest.get(id) ?? 0));
  }
  return {
    since: Math.max(...waits.map(({ since }) => since)) as Epoch,
    namespaces: [...longest].map(([id, ttlMs]) => ({ id, ttlMs })),
  };
}
