// Health messages about disks and journals, used by `cluster-health.ts`.

import { rangesText } from "./id-ranges.js";

/** A node whose disk needs attention. */
export type DiskStatus = {
  readonly node: string;
  /** Why the disk is not accepting all writes: hung, failing or nearly full. Empty if healthy. */
  readonly problem: string;
  /** Journals or checkpoints that may have acknowledged writes which the cluster lacks. */
  readonly setAside: readonly { readonly path: string; readonly bytes: number }[];
};

/** Why nodes cannot restore a namespace from their journals. */
export type JournalProblems = {
  /** The files and offsets at which journals are corrupt or truncated. */
  readonly damage?: readonly string[];
  /** Errors while reading or replaying, which the nodes retry. */
  readonly failures?: readonly string[];
};

/** The maximum number of causes listed, since one fault may affect the files of all shards. */
const listedMax = 3;

export function diskProblems(disks: readonly DiskStatus[]): string[] {
  return disks.flatMap(({ node, problem }) => (problem === "" ? [] : `${node} ${problem}`));
}

export function setAsideNotices(disks: readonly DiskStatus[]): string[] {
  return disks
    .filter(({ setAside }) => setAside.length > 0)
    .map(({ node }) => `${node} has set aside a journal or checkpoint that may have lost writes`);
}

/** Undefined means neither damage nor a lack of memory blocks the recovery. */
export function journalProblem(
  name: string,
  { damage = [], failures = [] }: JournalProblems,
): string | undefined {
  const causes = [...failures, ...damage].slice(0, listedMax).join("; ");
  const text = `namespace ${name} is unavailable: ${causes}`;
  if (failures.some((failure) => failure.includes("out of memory"))) {
    return `${text}: the journal does not fit, so restart that node with more --memory`;
  }
  if (failures.length > 0 || damage.length === 0) return undefined;
  const fix = `\`cachectl namespace recover ${name}\` accepts what is intact and keeps the file`;
  return `${text}: unless another replica returns, ${fix}`;
}

/** Why a node's registration is deferred, as the node itself and `health` report it. */
export function newStoreProblem(node: string, shards: readonly number[]): string {
  const which = shards.length === 1 ? `shard ${shards[0]}` : `shards ${rangesText(shards)}`;
  return (
    `${node} started with another data directory, so its volume may not be mounted: ` +
    `restart it with the previous one, which has the data of ${which}, or give that data up ` +
    `with \`cachectl node remove ${node}\`; after return_wait it joins without the data`
  );
}
