// Why Holdfast rejects a request that Redis would have served. Cache libraries hide such errors, so
// nodes count them, and `cachectl status` and the console show them with these remedies.

export const rejectionRemedies = {
  cross_slot: "give the keys a common {tag}, or set one_slot=true on the namespace",
  limit: "split the request, or raise the namespace setting that the node's log names",
  timeout: "a long script or command timed out; make it smaller, or run fewer at once",
  unsupported: "see the node's log for the command, and docs/reference/redis-compatibility.md",
} as const;

export type RejectionReason = keyof typeof rejectionRemedies;

/** A newer node may report other reasons. */
export function remedyFor(reason: string): string {
  return Object.hasOwn(rejectionRemedies, reason)
    ? rejectionRemedies[reason as RejectionReason]
    : "see the node's log";
}
