// Test configuration. One project has the CPU-bound tests, the other those that wait for sockets,
// timers and processes. Files share their worker's process, and must restore any global state.
// Timeouts are generous, since a test may take twenty times as long on a busy machine.
//
// `npm test` leaves out the long files, which the modes "long" and "nightly" divide between them.
// Without a mode (`npx vitest run FILE`), every file can be named.
import { availableParallelism } from "node:os";
import { configDefaults, defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { importTypeScript, optimizeLate } from "./test/support/node-options.js";

/** Files whose results do not depend on their share of the CPU. */
const computingFiles = [
  "test/{base,core,driver,model,service,tooling}/**/*.test.ts",
  "test/protocol/{resp,wire}/**/*.test.ts",
  "test/fault-suite/!(live-*).test.ts",
  "test/data-safety/only-copies.test.ts",
  "test/tidy.test.ts",
  "jepsen-like/**/*.test.ts",
];

/** Files that take several seconds on an idle machine. */
const longFiles = {
  waiting: [
    // Clusters of real processes under faults, and third-party programs.
    "test/integration/**/*.test.ts",
    "test/workers/importer/**/*.test.ts",
    "test/data-safety/{matrix,only-copies-workers}.test.ts",
    "test/deployment/{chart,releases}.test.ts",
    "test/ops/prometheus.test.ts",
    "test/queues/**/*.test.ts",
    "test/workers/link/{cdc-forwarding,link-state,link-worker,one-way-links,region-failover}.test.ts",
    "test/server/config/documented-fields.test.ts",
    "test/server/{local-cluster,memory,reload}.test.ts",
    "test/server/node/unreadable-checkpoint.test.ts",
    "test/server/processes/processes.test.ts",
    "test/redis/parity/parity.test.ts",
    "test/redis/{forwarded-runs,large-steps,long-steps}.test.ts",
    "test/api/resp/{forwarded-pipelines,rejected-requests,request-paths,step-limits,two-nodes}.test.ts",
    "test/api/resp/batch/command-batch.test.ts",
    "test/api/grpc/session/request-stream.test.ts",
    "test/api/grpc/statuses.test.ts",
    "test/api/{connected-clients,many-keys}.test.ts",
    "test/protocol/stream/read-buffer.test.ts",
    "test/platform/peer/tcp-peer-transport.test.ts",
    "test/api/{accepted-writes,internal-errors,large-requests,unread-replies}.test.ts",
    "test/security/{grpc-access,listeners,permissions,url-passwords}.test.ts",
    "test/security/{certificate-expiry,certificate-lifetime,near-roles,role-version}.test.ts",
    "test/sdk/{reconnect,unreachable-addresses}.test.ts",
    "test/redis/differential/*.test.ts",
    "test/redis/lua/differential.test.ts",
    "test/fault-suite/live-{smoke,protocols,maintenance}.test.ts",
    "test/fault-suite/live-{origins,linked}.test.ts",
    "test/compat/{stores,surfaces}.test.ts",
    "test/cli/{load,output}.test.ts",
    "test/drill/{command,faults}.test.ts",
    "test/console/{keys,page}.test.ts",
    "test/docs/{examples,guides,production}.test.ts",
    "test/workers/origin/{write-behind,check,connections,follow,regions,restart,edge-cases,tables}.test.ts",
    "test/workers/origin/{read-write-through,sources/combined-loads}.test.ts",
    "test/workers/origin/{source-tables,unevictable,rewritten-rows,sources/fence,sources/row-batch}.test.ts",
    "test/workers/purge/{absent-purger,purge}.test.ts",
    "test/adapters/next/invalidation.test.ts",
    "test/adapters/query/query-layers.test.ts",
    "test/adapters/{keyv-suite,peers,next/differential}.test.ts",
    "test/adapters/query/{query-cache,query-differential,query-writes}.test.ts",
    "test/adapters/query/query-processes.test.ts",
    // The same requests under many faults, limits and configurations.
    "test/adapters/query/query-{clones,outage,pitfalls,replica}.test.ts",
    "test/api/http/rest-api.test.ts",
    "test/api/resp/{client-limits,expiry-and-events,push/routing}.test.ts",
    "test/cli/policy.test.ts",
    "test/platform/level-log-store.test.ts",
    "test/redis/{allocation,types/large-collections}.test.ts",
    "test/sdk/{advertised-addresses,closing,failures,stream-faults}.test.ts",
    "test/sdk/{fetch/fetch,load/page-costs,outage/replays}.test.ts",
    "test/security/{command-line,relay}.test.ts",
    "test/server/node/{bootstrap,changed-flags,join-cluster}.test.ts",
    "test/workers/origin/{credentials,queries,sources/stored-values}.test.ts",
    "test/adapters/query/query-bypass.test.ts",
    "test/api/resp/batch/joined-writes.test.ts",
    "test/sdk/load/nested-loads.test.ts",
    "test/workers/kubernetes/controller.test.ts",
    // Many samples, key generation and compilation.
    "test/compat/bytes.test.ts",
    "test/redis/{lua/scripts,rdb/dump,types/paged/page-tree}.test.ts",
    "test/platform/tls-material.test.ts",
  ],
  computing: [
    // Many seeds of a simulation. Single scenarios with killed processes are in the short run.
    "test/fault-suite/{swarm,kill,negative,command,directed,mutants,pool,shrink,redis-clients}.test.ts",
    "test/fault-suite/{disk,pause,partition,linearizability,change-time,budgets,clock-set-back}.test.ts",
    "test/fault-suite/{cost-growth,failover-time,restarts,slow-turnover,standby}.test.ts",
    "test/driver/{idle,idle-timing}.test.ts",
    "test/data-safety/only-copies.test.ts",
    "jepsen-like/goldens/goldens.test.ts",
    "test/core/raft/random-network.test.ts",
    "test/core/replication/random-world.test.ts",
    "test/core/control/leader/replanning.test.ts",
    "test/core/control/commands/random-commands.test.ts",
    "test/core/control/leader/placement/{placement,rebalance}.test.ts",
    "test/fault-suite/{catch-up,export-data,healthy-disks,mass-join}.test.ts",
    "test/core/control/{lease,origin}/properties.test.ts",
    "test/core/control/leader/{coordinator-regions,placement/newcomers}.test.ts",
    "test/core/raft/bootstrap.test.ts",
    "test/core/replication/{old-shard,rewind-dirty}.test.ts",
    "test/driver/{large-messages,peer-calls}.test.ts",
    "test/service/key-scan.test.ts",
    // Millions of items or requests.
    "test/core/cache/eviction/{eviction,order-large}.test.ts",
    "test/core/cache/{fuzz,hit-ratio,order-hit-ratio}.test.ts",
    "test/core/cache/{replicas.property,memory-limit,curve}.test.ts",
    "test/core/cache/{large-groups,shard-store.property}.test.ts",
    "test/core/cache/eviction/{order.property,node-order}.test.ts",
    "test/core/cache/budget/shared-budget.test.ts",
    "test/driver/shard/reclaimer.test.ts",
    "test/core/cache/{merge,page-edits,write-times,eviction/fresh-order}.test.ts",
    "test/core/cache/item/{item-transfer,large-items.property}.test.ts",
    // Compilers and bundlers.
    "test/tooling/{bundlers,client-package,prepare,proto,release,rules,summarize}.test.ts",
  ],
};

/** Long files that would take the CI of every change beyond 25 minutes. */
const nightlyFiles = {
  waiting: [
    // Launchers, runbooks and the manual's examples, which start many clusters.
    "test/integration/{launcher,launchers,procedures,region-runbooks}.test.ts",
    "test/server/local-cluster.test.ts",
    "test/server/config/documented-fields.test.ts",
    "test/docs/{examples,guides,production}.test.ts",
    "test/deployment/releases.test.ts",
    // Application builds, and the other versions of frameworks.
    "test/adapters/{peers,next/differential}.test.ts",
    // Real processes in situations that the simulator or shorter tests also cover.
    "test/integration/{minority,stops}.test.ts",
    "test/fault-suite/live-{protocols,maintenance}.test.ts",
    "test/drill/faults.test.ts",
    "test/workers/link/region-failover.test.ts",
    "test/adapters/query/query-processes.test.ts",
    "test/redis/large-steps.test.ts",
    "test/queues/crashes.test.ts",
    "test/queues/failover.test.ts",
  ],
  computing: [
    // The fault suite's own tools, third-party bundlers, and the release script.
    "test/fault-suite/{command,pool,shrink}.test.ts",
    "test/tooling/{bundlers,release}.test.ts",
    // Hit ratios on traces, and over hours of virtual time.
    "test/fault-suite/slow-turnover.test.ts",
    "test/core/cache/{hit-ratio,order-hit-ratio}.test.ts",
  ],
};

const shared = {
  pool: "forks",
  isolate: false,
  setupFiles: "test/between-files.ts",
  testTimeout: 600_000,
  hookTimeout: 600_000,
  // Node.js itself imports the files: see test/support/typescript-hooks.js.
  experimental: { viteModuleRunner: false, nodeLoader: false },
} as const;

/** The simulator allocates many short-lived objects. */
const engineOptions = ["--max-semi-space-size=32"];
/** Many tests provoke these warnings. Listeners still receive them. */
const quiet = "--disable-warning=HoldfastWarning";
const execArgv = [...engineOptions, quiet, optimizeLate, ...importTypeScript];

const longestFiles =
  /\/test\/(?:integration\/|compat\/stores|server\/(?:local|node)|fault-suite\/(?:live-|swarm|directed))/;

/** Starts the longest files first, so that none of them runs alone at the end. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({ moduleId }: TestSpecification) => (longestFiles.test(moduleId) ? 0 : 1);
    return (await super.sort(files)).sort((a, b) => rankOf(a) - rankOf(b));
  }
}

export default defineConfig(({ mode }) => {
  const included = { long: longFiles, nightly: nightlyFiles }[mode];
  const excluded = { short: longFiles, long: nightlyFiles }[mode];
  const filesOf = (name: keyof typeof longFiles, all: string[], others: string[]) => ({
    name,
    include: included?.[name] ?? all,
    exclude: [...configDefaults.exclude, ...others, ...(excluded?.[name] ?? [])],
  });
  const waiting = {
    ...shared,
    ...filesOf("waiting", ["test/**/*.test.ts"], computingFiles),
    execArgv,
  };
  const computing = {
    ...shared,
    ...filesOf("computing", computingFiles, []),
    execArgv,
    // Each further worker would load and optimize the same code again.
    maxWorkers: availableParallelism(),
    sequence: { groupOrder: 1 },
  };
  return {
    test: {
      projects: [{ test: waiting }, { test: computing }],
      ...(mode === "short" && { reporters: ["dot"] }),
      // A long file's cluster fills a core by itself, and starved nodes fail over.
      maxWorkers: (included === undefined ? 2 : 1) * availableParallelism(),
      sequence: { sequencer: LongestFirst },
      teardownTimeout: 60_000,
      // On Node.js 20, Vitest fails its own record of an import that ends together with a file.
      onUnhandledError: ({ message }) => !/rpc while "ensureModuleGraphEntry"/.test(message),
    },
  };
});
