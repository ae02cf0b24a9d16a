// Control plane commit latency: sequential changes on three voters that sync to disk, alternating
// with the same number of etcd puts.

import { randomBytes } from "node:crypto";
import { Client, credentials, status } from "@grpc/grpc-js";
import type { cache } from "../../../src/gen/messages.js";
import { adminServiceDefinition } from "../../../src/gen/services.js";
import type { UnaryMethod } from "../../../src/sdk/call/unary-call.js";
import type { ProcessCluster } from "../../support/cluster.js";
import { log, type TimeBudget } from "../../support/command-line.js";
import { median, rounded, type Summary, summarize } from "../../support/samples.js";
import { EtcdPeer, etcdVersion } from "./etcd-peer.js";

/** Latency of one kind of change: over all samples, and the median of the runs' medians. */
export type CommitStats = Summary & { readonly medianOfRunsMs: number };

export type CommitResult = {
  readonly runs: number;
  readonly changesPerRun: number;
  /** A no-op command sent to the leader over gRPC, which measures only the commit. */
  readonly bare: CommitStats & Verdict;
  /** A namespace change sent to the leader, which reconfigures every shard. */
  readonly change: CommitStats & Verdict;
  /** The same through the SDK, which first fetches the leader's position. */
  readonly sdkChange: CommitStats & Verdict;
  /** Includes waiting until it is effective everywhere, as `cachectl namespace set --wait` does. */
  readonly effective: CommitStats & Verdict;
  readonly etcdPut: CommitStats | { readonly skipped: string };
  /** Based on `bare`, which is equivalent to an etcd put. */
  readonly met: boolean | null;
};

/** The comparison with etcd's put, using the medians of the runs; null if not measured. */
type Verdict = {
  readonly ratio: number | null;
  readonly targetRatio: number;
  readonly met: boolean | null;
};

/** A method of making a change; `iteration` makes consecutive changes differ. */
type Method = {
  readonly name: string;
  readonly runs: number[][];
  change(iteration: number): Promise<void>;
};

const namespace = "bench-control";
/** Targets relative to etcd's put: for a bare commit, and for a complete change of settings. */
const targetRatios = { bare: 1.5, change: 3 };
const warmUps = 100;
const runMs = 15_000;
const changeMsMax = 10_000;

/** Measures all methods alternately, after a warm-up of each. */
export async function measureCommits(
  cluster: ProcessCluster,
  options: { readonly runs: number; readonly changes: number; readonly etcdPort: number },
  budget: TimeBudget,
): Promise<CommitResult> {
  const { admin } = cluster.client;
  await admin.createNamespace(namespace, { max_bytes: "1mb" });
  const leader = await LeaderClient.of(cluster);
  const installed = etcdVersion() !== undefined;
  await using etcd = installed ? await EtcdPeer.start(options.etcdPort) : undefined;
  const bare: Method = { name: "bare", runs: [], change: () => leader.commitNoOp() };
  const direct: Method = {
    name: "change",
    runs: [],
    change: (iteration) => leader.setNamespace(iteration),
  };
  const sdk: Method = {
    name: "change by SDK",
    runs: [],
    change: async (iteration) => {
      await admin.setNamespace(namespace, { max_items: String(itemsOf(iteration)) });
    },
  };
  const effective: Method = {
    name: "in effect",
    runs: [],
    change: async (iteration) => {
      const { index } = await admin.setNamespace(namespace, {
        max_items: String(itemsOf(iteration)),
      });
      await admin.waitEffective(namespace, index);
    },
  };
  const put: Method | undefined = etcd && {
    name: "etcd put",
    runs: [],
    change: (iteration) =>
      etcd.put(`namespace/${namespace}`, `max_items=${itemsOf(iteration)}`.padEnd(64)),
  };
  const methods = [bare, ...(put === undefined ? [] : [put]), direct, sdk, effective];
  for (const method of methods) await run(method, warmUps);
  for (let round = 1; round <= options.runs && (round === 1 || budget.fits(runMs)); round++) {
    for (const method of round % 2 === 0 ? [...methods].reverse() : methods) {
      method.runs.push(await run(method, options.changes));
    }
    const medians = methods.map(
      (method) => `${method.name} ${rounded(median(method.runs.at(-1) ?? []))} ms`,
    );
    log(`run ${round}: medians ${medians.join(", ")}`);
  }
  leader.close();
  return resultOf({ bare, direct, sdk, effective, put }, options.changes);
}

/** Makes changes sequentially, and returns the latency of each in milliseconds. */
async function run(method: Method, changes: number): Promise<number[]> {
  const times: number[] = [];
  for (let iteration = 0; iteration < changes; iteration++) {
    const startedAt = performance.now();
    await method.change(iteration);
    times.push(performance.now() - startedAt);
  }
  return times;
}

function resultOf(
  methods: {
    bare: Method;
    direct: Method;
    sdk: Method;
    effective: Method;
    put: Method | undefined;
  },
  changesPerRun: number,
): CommitResult {
  const { put } = methods;
  const etcdPut = put === undefined ? { skipped: "etcd is not installed" } : statsOf(put);
  const withVerdict = (method: Method, targetRatio: number): CommitStats & Verdict => {
    const stats = statsOf(method);
    if ("skipped" in etcdPut) return { ...stats, ratio: null, targetRatio, met: null };
    const ratio = rounded(stats.medianOfRunsMs / etcdPut.medianOfRunsMs);
    return { ...stats, ratio, targetRatio, met: ratio <= targetRatio };
  };
  const bare = withVerdict(methods.bare, targetRatios.bare);
  return {
    runs: methods.bare.runs.length,
    changesPerRun,
    bare,
    change: withVerdict(methods.direct, targetRatios.change),
    sdkChange: withVerdict(methods.sdk, targetRatios.change),
    effective: withVerdict(methods.effective, targetRatios.change),
    etcdPut,
    met: bare.met,
  };
}

function statsOf(method: Method): CommitStats {
  const medianOfRunsMs = rounded(median(method.runs.map(median)));
  return { ...summarize(method.runs.flat()), medianOfRunsMs };
}

function itemsOf(iteration: number): number {
  return 1000 + (iteration % 2);
}

type Identity = { readonly requestId: string; readonly basisIndex: number };

/** Sends each change directly to the leader in one call, like the etcd client. */
class LeaderClient {
  readonly #client: Client;
  #basisIndex: number;

  private constructor(address: string, basisIndex: number) {
    this.#client = new Client(address, credentials.createInsecure());
    this.#basisIndex = basisIndex;
  }

  static async of(cluster: ProcessCluster): Promise<LeaderClient> {
    const { leader, appliedIndex } = await cluster.untilHealthy();
    return new LeaderClient(cluster.program(leader ?? "").address, appliedIndex);
  }

  async setNamespace(iteration: number): Promise<void> {
    const request = { name: namespace, config: { max_items: String(itemsOf(iteration)) } };
    const { index } = await this.#call(adminServiceDefinition.setNamespace, request);
    this.#basisIndex = index;
  }

  /** Deletes something that does not exist: logged, synced by a quorum, applied, and refused. */
  async commitNoOp(): Promise<void> {
    const request = { name: `${namespace}-none` };
    try {
      await this.#call(adminServiceDefinition.deleteNamespace, request);
    } catch (error) {
      if ((error as { code?: unknown }).code !== status.NOT_FOUND) throw error;
    }
  }

  #call<Request>(
    method: UnaryMethod<Request & Identity, cache.v1.AdminChange>,
    request: Request,
  ): Promise<cache.v1.AdminChange> {
    const requestId = randomBytes(16).toString("hex");
    const identified = { ...request, requestId, basisIndex: this.#basisIndex };
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        identified,
        { deadline: Date.now() + changeMsMax },
        (error: Error | null, reply?: cache.v1.AdminChange) => {
          if (error !== null || reply === undefined) reject(error);
          else resolve(reply);
        },
      );
    });
  }

  close(): void {
    this.#client.close();
  }
}
