// Lists the jobs that an origin worker reports to the cluster for health checks, and the secrets
// that must be kept out of those reports.

import { secretsOfUrl } from "../../base/redaction.js";
import { formatDuration } from "../../model/quantity.js";
import type { JobReport } from "../../model/worker-jobs.js";
import { queriesNamespace } from "../../sdk/query-contract.js";
import type { Lag } from "./cdc/lag-meter.js";
import { followedNamespaces, type OriginSettings } from "./origin-options.js";

export type CdcFacts = {
  readonly isFollowing: boolean;
  /** The current error of the stream, or of its invalidations. */
  readonly error: string | undefined;
  /** What the worker waits for. */
  readonly wait: string | undefined;
  readonly lag: Lag;
  /** By namespace, why its mapping is refused. */
  readonly refusals: ReadonlyMap<string, string>;
};

const lateMs = 10_000;

export function cdcJobs(settings: OriginSettings, facts: CdcFacts): JobReport[] {
  const names = new Set(followedNamespaces(settings));
  if (settings.queries !== undefined) names.add(queriesNamespace);
  const report = { active: facts.isFollowing, problem: cdcProblem(facts) ?? "" };
  return Array.from(names, (name) => {
    const problem = facts.refusals.get(name);
    return { kind: "cdc", name, ...(problem === undefined ? report : { active: false, problem }) };
  });
}

function cdcProblem({ isFollowing, error, wait, lag }: CdcFacts): string | undefined {
  if (error !== undefined || !isFollowing) return error ?? wait;
  if (lag.ms < lateMs) return undefined;
  const time = formatDuration(lag.ms - (lag.ms % 1000));
  const size = `${(lag.bytes / 2 ** 20).toFixed(1)} MiB`;
  return `${time} and ${size} of WAL behind the database${wait === undefined ? "" : `; ${wait}`}`;
}

export function secretsOf({ postgres, replicas, services }: OriginSettings): string[] {
  const all = [...services.values()];
  const urls = [postgres ?? "", ...replicas, ...all.map(({ url }) => url)];
  return [...urls.flatMap(secretsOfUrl), ...all.flatMap(({ headers }) => Object.values(headers))];
}
