// How the tests run. There are two projects: tests that compute, and tests that wait for sockets,
// timers and processes. Two workers for each core keep all cores busy. Test files share their
// worker's process, so what a file changes there it puts back. The limits are far above what a test
// needs: on a busy machine it may take twenty times as long.
//
// `npm test` leaves out the long files, `npm run test:long` runs only those, and without a mode
// (`npx vitest run FILE`) every file can be named.
import { availableParallelism } from "node:os";
import { configDefaults, defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { importTypeScript, optimizeLate } from "./test/support/node-options.js";

/** Files that pass however little of a processor they get. All others wait. */
const computingFiles = [
  "test/{base,cache,changes,control,driver,house,model}/**/*.test.ts",
  "test/{raft,replication,resp,service,wire}/**/*.test.ts",
  "test/simulation/!(live-*).test.ts",
  "test/tidy.test.ts",
  "jepsen-like/**/*.test.ts",
];

/** Files that take more than some ten seconds of a quiet machine, by what takes the time. */
const longFiles = {
  waiting: [
    // Clusters of real processes under faults, and programs of others beside them.
    "test/integration/**/*.test.ts",
    "test/importer/**/*.test.ts",
    "test/deployment/releases.test.ts",
    "test/queues/**/*.test.ts",
    "test/link/{link-worker,region-failover}.test.ts",
    "test/server/config/documented-fields.test.ts",
    "test/server/{local-cluster,reload}.test.ts",
    "test/server/processes/processes.test.ts",
    "test/redis/parity/parity.test.ts",
    "test/redis/large-steps.test.ts",
    "test/api/resp/{forwarded-pipelines,rejected-requests,request-paths}.test.ts",
    "test/security/permissions.test.ts",
    "test/sdk/{reconnect,unreachable-addresses}.test.ts",
    "test/redis/differential/*.test.ts",
    "test/simulation/live-{smoke,protocols}.test.ts",
    "test/compat/stores.test.ts",
    "test/console/{keys,page}.test.ts",
    "test/docs/{examples,guides}.test.ts",
    "test/origin/{write-behind,check,follow,regions,restart,edge-cases,tables}.test.ts",
    "test/purge/purge.test.ts",
    "test/adapters/next/invalidation.test.ts",
    "test/adapters/query/{query-cache,query-differential,query-writes}.test.ts",
    "test/adapters/query/query-processes.test.ts",
  ],
  computing: [
    // Many seeds of a simulation. Some with killed processes are in the short run.
    "test/simulation/{swarm,negative,command,directed,mutants,pool,shrink,redis-clients}.test.ts",
    "test/simulation/{disk,pause,partition,linearizability,change-time,budgets,clock-set-back}.test.ts",
    "jepsen-like/goldens/goldens.test.ts",
    "test/raft/random-network.test.ts",
    "test/replication/random-world.test.ts",
    "test/control/leader/replanning.test.ts",
    "test/control/commands/random-commands.test.ts",
    "test/control/leader/placement/placement.test.ts",
    // Millions of items or requests.
    "test/cache/eviction/{eviction,order-large}.test.ts",
    "test/cache/{fuzz,hit-ratio,order-hit-ratio}.test.ts",
    "test/cache/{replicas.property,memory-limit,curve}.test.ts",
    "test/cache/eviction/{order.property,node-order}.test.ts",
    "test/cache/budget/shared-budget.test.ts",
    "test/driver/shard/reclaimer.test.ts",
    // Compilers and bundlers.
    "test/house/{bundlers,prepare,proto,rules}.test.ts",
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

/** The simulated world makes much garbage that dies young. */
const engineOptions = ["--max-semi-space-size=32"];
const execArgv = [...engineOptions, optimizeLate, ...importTypeScript];

const longestFiles =
  /\/test\/(?:integration\/|compat\/stores|server\/local-cluster|simulation\/(?:live-|swarm|directed))/;

/**
 * Begins with the files that wait, and in each project with the longest, so that none of them is
 * left alone at the end. A project's files stay together: its workers end when another one's begin.
 */
class WaitingFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({ project, moduleId }: TestSpecification) =>
      (project.name === "waiting" ? 0 : 2) + (longestFiles.test(moduleId) ? 0 : 1);
    return (await super.sort(files)).sort((a, b) => rankOf(a) - rankOf(b));
  }
}

export default defineConfig(({ mode }) => {
  const filesOf = (name: keyof typeof longFiles, all: string[], others: string[]) => ({
    name,
    include: mode === "long" ? longFiles[name] : all,
    exclude: [...configDefaults.exclude, ...others, ...(mode === "short" ? longFiles[name] : [])],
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
  };
  return {
    test: {
      projects: [{ test: waiting }, { test: computing }],
      // A long file's cluster fills a core by itself, and starved nodes fail over.
      maxWorkers: (mode === "long" ? 1 : 2) * availableParallelism(),
      sequence: { sequencer: WaitingFirst },
      teardownTimeout: 60_000,
      // On Node.js 20, Vitest fails its own record of an import that ends together with a file.
      onUnhandledError: ({ message }) => !/rpc while "ensureModuleGraphEntry"/.test(message),
    },
  };
});
