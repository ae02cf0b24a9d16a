// The sentences by which released nodes and clients recognize an error. They are part of the
// protocol and must never change; a test pins them. No other text may decide a retry or a deletion.
// This file has no imports, because `holdfast/fetch` bundles it.

export const duplicateWriteText = "an earlier attempt of this write may have reached the origin";

/** How each `ErrorReason` is sent to another process or thread. */
export const reasonTexts = {
  /** The attempt had no effect, and only another attempt of the call can have its result. */
  "duplicate-write": duplicateWriteText,
  /** A nested load was refused. A retry would keep its outer load waiting. */
  "load-backoff": "the last loads of this key failed, so it is backing off; retry later",
  /** The worker that was running the attempt has failed. */
  "worker-lost": "the origin worker disconnected during the write",
  /** No attempt has had an effect, since a primary replays a retry before it checks the hold. */
  "hold-lost": "the hold on the key has expired, or its primary has changed",
  /** The step has had no effect, and must run in the background. */
  "slice-exceeded": "the operation is too long for the main thread",
  /** The request is a long operation or waits for one, and needs a longer deadline. */
  "long-step-timeout": "the request timed out during a long operation, and has had no effect",
  /** The step has taken effect. Every further retry gets the same response. */
  "reply-lost": "command applied; reply too large to replay on retry",
} as const;

/** Begins the status of a call that a relay never sent: grpc-js passes on only code and text. */
export const unsentPrefix = "not sent: ";

/** Ends the error of a read that may succeed in smaller parts. */
export const smallerReadHint = "ask for less at once";

/** The leader's response to the registration of a removed store. */
export function removedStoreText(node: string): string {
  return `${node} was removed; it may come back with an empty data directory`;
}

type ClusterMember = { readonly node: string; readonly cluster: string };

/** The rejection of a hello from another cluster. */
export function foreignPeerText(peer: ClusterMember, self: ClusterMember): string {
  return `${peer.node} belongs to cluster ${peer.cluster}, but ${self.node} to ${self.cluster}`;
}

/** The cluster of the node that has sent a {@link foreignPeerText}; empty for any other text. */
export function rejectingCluster(text: string): string {
  return / belongs to cluster \S+, (?:but )?\S+ to (\S+)$/.exec(text)?.[1] ?? "";
}
