// The commands that recover a shard's durable namespaces after it lost all in-sync replicas
// (PROTOCOL §21). Nodes report what their write-ahead logs (journals) contain, the chosen node
// restores the shard, and an operator may end the wait for the others.

import { introducedIn } from "../../../model/feature-versions.js";
import type { Epoch } from "../../../model/ids.js";
import { firstSequence, noSequence } from "../../../model/sequence.js";
import {
  followersOf,
  type Member,
  memberText,
  type RecoveryMember,
  type RecoveryOffer,
  type Shard,
  sameMember,
  withFollowers,
  withoutMember,
} from "../../../model/shard-map.js";
import type { Draft } from "../state/draft.js";
import { durableNamespaces, hasItemsIn } from "../state/durable-namespaces.js";
import { withGap } from "../state/recovery-gaps.js";
import { isConfirmed, recoveryNotesOf, recoverySourceOf } from "../state/recovery-source.js";
import { isCurrent } from "../state/registry.js";
import { openNamespace } from "./awaited-imports.js";
import type { CommandResult, MakeOffers, OfferItem, RecoverNamespace, Restore } from "./command.js";
import { withLockWait } from "./lock-waits.js";
import { Batch, conflict, done, refused } from "./outcome.js";
import { recoveryMember } from "./recovery-sets.js";
import { hasEpochsLeft, withNewEpoch } from "./shard-change.js";

export function applyOffers(draft: Draft, { by, items }: MakeOffers): CommandResult {
  if (!isCurrent(draft.nodes, by)) return refused(draft, "CONFLICT", `${memberText(by)} is stale`);
  const batch = new Batch(draft);
  for (const { shard: id, since, isIntact, isOverdue, ...contents } of items) {
    const { last, isWhole, lacking, isFailed } = contents;
    batch.shard(id, (shard) => {
      const { recovery } = shard;
      if (recovery?.since !== since) return conflict(`shard ${id} is not closed since ${since}`);
      const member = membershipOf(draft, shard, by);
      // ⚑ exact-needs-membership
      const isExact = isIntact && member !== undefined && last >= member.floor;
      const offer = { by, last, isWhole, lacking, isExact, isFailed };
      // A repeated offer keeps its position, which breaks ties.
      const at = recovery.offers.findIndex((one) => one.by.node === by.node);
      const offers = at < 0 ? [...recovery.offers, offer] : recovery.offers.with(at, offer);
      const next = { ...recovery, offers, isOverdue: recovery.isOverdue || isOverdue };
      const recoveryNotes = updatedNotes(shard, by, { since, ...contents });
      draft.putShard({ ...shard, recovery: next, recoveryNotes });
      return undefined;
    });
  }
  return batch.result();
}

/** Returns undefined if there is nothing to note, as in all older cluster versions. */
function updatedNotes(
  shard: Shard,
  { node }: Member,
  item: Pick<OfferItem, "since" | "problem" | "isComparisonOver">,
): Shard["recoveryNotes"] {
  const { since, problem } = item;
  const notes = recoveryNotesOf(shard);
  const problems = notes?.problems.filter((one) => one.node !== node) ?? [];
  if (problem !== undefined) problems.push({ node, problem });
  const isComparisonOver = notes?.isComparisonOver === true || item.isComparisonOver === true;
  return isComparisonOver || problems.length > 0
    ? { since, problems, isComparisonOver }
    : undefined;
}

function membershipOf(draft: Draft, shard: Shard, by: Member): RecoveryMember | undefined {
  const storeId = draft.nodes.get(by.node)?.storeId;
  return shard.recoverySet?.find((one) => one.node === by.node && one.storeId === storeId);
}

/**
 * Cold-starts the shard again, on the node that has replayed its durable data. The interim primary
 * need not be fenced: every later lease makes it apply this entry first, and the source waits for
 * the earlier ones.
 */
export function applyRestore(draft: Draft, { shard: id, since, by }: Restore): CommandResult {
  const batch = new Batch(draft);
  batch.shard(id, (shard) => {
    const source = recoverySourceOf(draft, shard);
    const isChosen = source.kind === "restore" && sameMember(source.offer.by, by);
    if (shard.recovery?.since !== since || !isChosen || !hasEpochsLeft(shard)) {
      return conflict(`${memberText(by)} is not the source of shard ${id}`);
    }
    restore(draft, shard, source.offer);
    return undefined;
  });
  return batch.result();
}

function restore(draft: Draft, shard: Shard, offer: RecoveryOffer): void {
  const { by, isExact, lacking } = offer;
  const { id, recovery, primary: from } = shard;
  if (recovery === undefined) return;
  const epoch = draft.index as Epoch;
  draft.endHandOver(shard, "superseded");
  // ⚑ restore-waits-for-interim-lease
  const takeover = "fenced";
  const next = withNewEpoch(shard, { index: epoch, primary: by, takeover, beginning: "cold" });
  const namespaces = durableNamespaces(draft).flatMap(({ id: namespace, config }) => {
    if (lacking.includes(namespace) && config.onLoss !== "restore") return [];
    // ⚑ on-loss-empty
    const isAccepted = isExact || config.onLoss === "restore";
    return isAccepted && recovery.namespaces.includes(namespace) ? [namespace] : [];
  });
  const member = recoveryMember(draft, next, by);
  // Until its new segment is written, an exact source can offer its old segments again.
  const floor = (isExact && membershipOf(draft, shard, by)?.floor) || member.floor;
  const reopened: Shard = {
    ...next,
    backups: [],
    joining: [],
    inSync: [by],
    staleEpoch: undefined,
    recovery: undefined,
    recoveryNotes: undefined,
    recoverySet: [{ ...member, floor }],
    restored: { epoch, since: recovery.since, by, start: firstSequence(next.ordinal), namespaces },
  };
  const followers = withoutMember(followersOf(shard), by);
  const isLossless = isExact && lacking.length === 0;
  const isChecked = draft.clusterVersion >= introducedIn.checkedRecovery;
  const isUnconfirmed = isLossless && isChecked && !isConfirmed(shard, offer);
  const isFullyRestored = offer.isWhole && namespaces.length === recovery.namespaces.length;
  const gapped = withGap(draft, reopened, isFullyRestored ? offer.last : noSequence);
  // ⚑ doubtful-recovery-leaves-a-gap
  const recorded = isLossless && !isUnconfirmed ? reopened : gapped;
  draft.putShard(withLockWait(draft, withFollowers(recorded, followers)));
  // ⚑ lossy-recovery-is-recorded
  const durable = isLossless ? "exact" : "lossy";
  const loss = { shard: id, fromEpoch: shard.epoch, toEpoch: epoch, from, clean: false };
  const caveat = isUnconfirmed ? { isUnconfirmed } : {};
  draft.addLoss({ ...loss, keptThrough: 0, lostCount: "unknown", durable, ...caveat });
  const exactReason = isUnconfirmed
    ? "the journal looks complete, but not all replicas could confirm it"
    : "no acknowledged write is lost";
  const reason = isLossless ? exactReason : "recent writes may be lost";
  draft.record({ kind: "restore", shards: [id], from: from?.node ?? "", to: by.node, reason });
}

/** The result's value is the number of shards that stopped waiting. */
export function applyRecoverNamespace(draft: Draft, command: RecoverNamespace): CommandResult {
  const { name, locks } = command;
  const namespace = draft.namespaces.get(name);
  if (namespace === undefined) {
    return refused(draft, "UNKNOWN_NAMESPACE", `namespace "${name}" does not exist`);
  }
  // The end of an import sends this too, and must not give up on any journal.
  if (namespace.awaitsImport && !locks) return openNamespace(draft, namespace);
  const shards = draft.shards.flatMap((shard): Shard[] => {
    const { recovery, lockWait, slots } = shard;
    if (!locks) {
      const isClosed = namespace.config.durable && hasItemsIn(namespace, slots);
      return isClosed && recovery ? [{ ...shard, recovery: { ...recovery, isForced: true } }] : [];
    }
    const others = lockWait?.namespaces.filter(({ id }) => id !== namespace.id) ?? [];
    if (lockWait === undefined || others.length === lockWait.namespaces.length) return [];
    const shorter = others.length === 0 ? undefined : { ...lockWait, namespaces: others };
    return [{ ...shard, lockWait: shorter }];
  });
  if (shards.length === 0) return done(draft);
  for (const shard of shards) draft.putShard(shard);
  const reason = `${name} no longer waits for ${locks ? "lost locks" : "missing journals"}`;
  draft.record({ kind: "recovery-wait", shards: shards.map(({ id }) => id), reason });
  return done(draft, shards.length);
}
