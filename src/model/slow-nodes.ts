// Finds nodes that are overloaded, or much slower than their peers, from their own measurements.

/** The delays that a node measured in most of the last few seconds. */
export type NodeDelays = {
  readonly node: string;
  /** How late the node's timers run. */
  readonly eventLoopMs: number;
  /** How long requests queue, in the node or in its clients. */
  readonly queueMs: number;
  /** How long writes wait for its backups. */
  readonly replicationMs: number;
  /** Whether the node or its clients reject requests that have waited too long. */
  readonly isShedding: boolean;
};

type Finding = { readonly text: string; readonly isSevere: boolean };

/**
 * A node is slow if its event loop delay reaches both this value and this multiple of its peers'
 * median.
 */
const slowThresholds = { fromMs: 25, times: 5, severeFromMs: 200 };
const queueThresholdMs = 1000;

export function slowNodeProblems(delays: readonly NodeDelays[]): Finding[] {
  const all = delays.toSorted((a, b) => a.eventLoopMs - b.eventLoopMs);
  return all.flatMap(({ node: id, eventLoopMs, queueMs, replicationMs, isShedding }) => {
    const findings: Finding[] = [];
    const peers = all.filter(({ node }) => node !== id);
    const peersMs = peers[(peers.length - 1) >> 1]?.eventLoopMs;
    if (
      peersMs !== undefined &&
      eventLoopMs >= Math.max(slowThresholds.fromMs, peersMs * slowThresholds.times)
    ) {
      const text = `${id} is slow: its event loop lags ${eventLoopMs} ms, its peers' ${peersMs} ms`;
      findings.push({ text, isSevere: eventLoopMs >= slowThresholds.severeFromMs });
    }
    if (isShedding || queueMs >= queueThresholdMs) {
      const shed = isShedding ? ", and some are rejected" : "";
      const text = `${id} or its link is overloaded: requests queue for ${queueMs} ms${shed}`;
      findings.push({ text, isSevere: true });
    }
    if (replicationMs >= queueThresholdMs) {
      const text = `replication from ${id} is overloaded: writes queue for ${replicationMs} ms`;
      findings.push({ text, isSevere: true });
    }
    return findings;
  });
}
