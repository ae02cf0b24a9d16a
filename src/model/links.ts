// Links forward invalidations between the clusters of different regions (PROTOCOL §20). This file
// defines what the control state and the shards store about them, and when one counts as a problem.

import {
  counter,
  flag,
  list,
  omittable,
  optional,
  since,
  struct,
  text,
  type ValueOf,
} from "../base/schema.js";
import type { Sequence } from "./ids.js";
import { formatDuration } from "./quantity.js";

/** The maximum number of links in each direction. */
export const linksMax = 64;

/** The link from a cluster to itself, which waits for its own region's database replicas. */
export const selfLink = "self";

/** From this cluster version, links carry CDC, and targets store what their sources forward. */
export const linkCoverageVersion = 11;

/** The only tag of a link log entry that stands for unknown invalidations. No item has it. */
export const gapTag = "";

/** A link from another cluster. */
export const incomingLink = struct({
  clusterId: text(),
  /** Empty if its worker's configuration has none. */
  name: text(),
  address: text(),
  /** The linked namespaces that its workers have had a role on; `*` means all. */
  namespaces: list(text()),
  /** Those that are linked in the source, sorted; undefined means unknown. */
  forwarded: omittable(since(11, optional(list(text())), undefined), undefined),
});
export type IncomingLink = ValueOf<typeof incomingLink>;

export function incomingLinkName({
  name,
  clusterId,
}: Pick<IncomingLink, "name" | "clusterId">): string {
  return name || clusterId.slice(0, 8);
}

export function coversNamespace(
  { namespaces }: Pick<IncomingLink, "namespaces">,
  name: string,
): boolean {
  return namespaces.includes("*") || namespaces.includes(name);
}

/** The target's monotonic clocks, by process. */
type Clocks = Readonly<Record<string, number>>;

/** See LinkHeartbeatRequest in cache.proto. */
export type Heartbeat = {
  readonly clusterId: string;
  readonly name: string;
  readonly address: string;
  readonly replaces: string;
  readonly clocks: Clocks;
  readonly caughtUpAfterMs: number;
  readonly rejected: readonly string[];
  readonly flushed: boolean;
  readonly forwarded?: readonly string[] | undefined;
};

export type HeartbeatReply = {
  readonly clocks: Clocks;
  readonly missed: readonly string[];
  /** Undefined if the target runs 1.0.0-rc.3. */
  readonly followed: Followed | undefined;
};

/** The namespaces with a registered CDC job in a cluster, as of an index of its Raft log. */
export type Followed = {
  readonly clusterId: string;
  readonly index: number;
  readonly names: readonly string[];
};

export function followedOf(message: Partial<Followed> | null | undefined): Followed | undefined {
  if (!message) return undefined;
  const { clusterId = "", index = 0, names = [] } = message;
  return { clusterId, index, names };
}

export function followedMessage(followed: Followed | undefined) {
  return followed ? { ...followed, names: [...followed.names] } : null;
}

/** How far a link's target has confirmed a shard's link log. */
export const linkPosition = struct({
  link: text(),
  sequence: counter<Sequence>(),
  /** The lower positions of the namespaces that the target rejects. */
  held: list(struct({ namespace: text(), sequence: counter<Sequence>() })),
});
export type StoredPosition = ValueOf<typeof linkPosition>;

/** The position in one namespace; 0 means none. */
export function positionIn(position: StoredPosition | undefined, namespace: string): Sequence {
  const held = position?.held.find((one) => one.namespace === namespace);
  return (held ?? position)?.sequence ?? (0 as Sequence);
}

/** Combines a position with a worker's report. Both are valid, so the higher one wins. */
export function advancePosition(
  before: StoredPosition | undefined,
  report: {
    readonly link: string;
    readonly sequence: Sequence;
    readonly rejected: readonly string[];
  },
): StoredPosition {
  const sequence = Math.max(before?.sequence ?? 0, report.sequence) as Sequence;
  const names = new Set([...(before?.held ?? []).map((one) => one.namespace), ...report.rejected]);
  const held = [...names].map((namespace) => {
    // ⚑ link-position-stops-at-rejected
    const reported = report.rejected.includes(namespace) ? 0 : report.sequence;
    return { namespace, sequence: Math.max(positionIn(before, namespace), reported) as Sequence };
  });
  return { link: report.link, sequence, held: held.filter((one) => one.sequence < sequence) };
}

/** One node's view of a link. */
export const linkHealth = struct({
  name: text(),
  isIncoming: flag,
  lagMs: counter(),
  /** Empty if no error is known. */
  error: text(),
});
export type LinkHealth = ValueOf<typeof linkHealth>;

/** The lag at which a link counts as late. As for other workers, a restart must stay below it. */
const lagThresholdMs = 30_000;

/** Describes each late link once, by the worst of its views. */
export function linkProblems(views: readonly LinkHealth[]): string[] {
  const problems = new Map<string, string>();
  for (const { name, isIncoming, lagMs, error } of [...views].sort((a, b) => a.lagMs - b.lagMs)) {
    if (lagMs < lagThresholdMs) continue;
    const link = `the link ${isIncoming ? "from" : "to"} ${name}`;
    const lag = formatDuration(lagMs - (lagMs % (lagMs < 120_000 ? 1000 : 60_000)));
    const effect = `${isIncoming ? "this" : "that"} region may serve old values`;
    problems.set(link, `${link} is ${lag} behind, so ${effect}${error && `: ${error}`}`);
  }
  return [...problems.values()].sort();
}

export function missedFlushProblem(namespace: string): string {
  return (
    `namespace ${namespace} skipped a linked cluster's flush during its import, and may serve ` +
    `old values: \`cachectl invalidate --all -n ${namespace}\` repeats it, also on the source ` +
    `server, and \`cachectl link dismiss ${namespace}\` keeps the values`
  );
}

type LinkState = {
  readonly settings: { readonly links: string; readonly incomingLinks: readonly IncomingLink[] };
  readonly namespaces: ReadonlyMap<string, { readonly config: { readonly link: string } }>;
};

/** The links that bring a namespace's invalidations here, if none of this cluster's leave it. */
export function oneWayLinks(
  { settings, namespaces }: LinkState,
  namespace: string,
): IncomingLink[] {
  const { links, incomingLinks } = settings;
  const link = namespaces.get(namespace)?.config.link;
  const hasTargets = links !== "" && links !== selfLink;
  if (link === undefined || (link !== "none" && hasTargets)) return [];
  return incomingLinks.filter(({ forwarded }) => forwarded?.includes(namespace));
}

export function oneWayProblems(state: LinkState): string[] {
  if (state.settings.incomingLinks.length === 0) return [];
  return [...state.namespaces].flatMap(([namespace, { config }]) => {
    const regions = oneWayLinks(state, namespace).map(incomingLinkName).join(", ");
    if (regions === "") return [];
    const remedy =
      config.link === "none"
        ? `run \`cachectl namespace set ${namespace} link=deletes ttl_max=1h\``
        : "start `holdfast link` in this region";
    return (
      `namespace ${namespace} receives invalidations from ${regions} but forwards none, so old ` +
      `values stay there, and invalidations that wait for all fail here: ${remedy}`
    );
  });
}
