// What a stored Raft log says about its cluster and its members. It is read without applying the
// log, because a node needs it before it starts.

import { DecodeError } from "../../base/binary.js";
import { decodeControlState, decodeLoggedCommand } from "../../core/control/codec.js";
import { decodeMembership, type GroupMember, type Membership } from "../../core/raft/membership.js";
import type { StoredState } from "../../core/raft/ready.js";
import type { ClusterId, Term } from "../../model/ids.js";

export type RegisteredNode = GroupMember & { readonly address: string };

export type LogIdentity = {
  /** Undefined unless the cluster's creation is known to be committed. */
  readonly clusterId: ClusterId | undefined;
  /** All registrations, oldest first. */
  readonly registered: readonly RegisteredNode[];
  /**
   * The nodes whose registration shows that they were initial voters. One that never registered is
   * missing, and a compacted log shows none.
   */
  readonly initialVoters: readonly (GroupMember & { readonly term: Term })[];
  /** The membership entries after the snapshot, oldest first. */
  readonly changes: readonly (Membership & { readonly term: Term })[];
  /**
   * The membership in effect; undefined if the first release wrote the log and never changed it.
   */
  readonly membership: Membership | undefined;
};

export function logIdentityOf({ snapshot, entries, hardState }: StoredState): LogIdentity {
  const compactedTo = snapshot?.meta.lastIndex ?? 0;
  const state = snapshot && ifReadable(() => decodeControlState(snapshot.state));
  let clusterId = state?.clusterId;
  const registered: RegisteredNode[] = [...(state?.nodes.values() ?? [])];
  const initialVoters: LogIdentity["initialVoters"][number][] = [];
  const changes: LogIdentity["changes"][number][] = [];
  for (const { index, term, kind, data } of entries.filter((one) => one.index > compactedTo)) {
    if (kind === "membership") changes.push({ term, ...decodeMembership(data) });
    const logged = kind === "command" ? ifReadable(() => decodeLoggedCommand(data)) : undefined;
    if (logged === undefined) continue;
    const { command, basisIndex } = logged;
    if (command.kind === "bootstrap" && index <= hardState.commitIndex) {
      clusterId ??= command.clusterId;
    }
    if (command.kind !== "register") continue;
    const node = { id: command.node, storeId: command.storeId, address: command.address };
    // Before the first change, only initial voters receive entries without having registered.
    const hadLog = compactedTo === 0 && changes.length === 0 && basisIndex > 0;
    if (hadLog && !matchesAny(registered, node)) initialVoters.push({ term, ...node });
    registered.push(node);
  }
  const membership = changes.at(-1) ?? snapshot?.meta.membership;
  return { clusterId, registered, initialVoters, changes, membership };
}

/** Either half of the identity suffices, since a node may have been emptied or renamed. */
export function matchesAny(members: readonly GroupMember[], node: GroupMember): boolean {
  return members.some(({ id, storeId }) => id === node.id || storeId === node.storeId);
}

/** An unreadable record is reported when it is applied, which an uncommitted one may never be. */
function ifReadable<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
