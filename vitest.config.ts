// How the tests run. Many of them wait for real processes, others compute: two workers for each
// core keep all cores busy. Test files share their worker's process, so what a file changes there
// it puts back. The limits are far above what a test needs: on a busy machine it may take twenty
// times as long.
//
// `npm test` leaves out the long files, `npm run test:long` runs only those, and without a mode
// (`npx vitest run FILE`) every file can be named.
import { availableParallelism } from "node:os";
import { configDefaults, defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";

const allFiles = ["test/**/*.test.ts", "jepsen-like/**/*.test.ts"];

/** Files that take more than some ten seconds of a quiet machine, by what takes the time. */
const longFiles = [
  // Clusters of real processes under faults, and programs of others beside them.
  "test/integration/**/*.test.ts",
  "test/import/**/*.test.ts",
  "test/queues/**/*.test.ts",
  "test/server/{local-cluster,processes}.test.ts",
  "test/sdk/reconnect.test.ts",
  "test/simulation/live-smoke.test.ts",
  "test/compat/stores.test.ts",
  "test/console/page.test.ts",
  "test/docs/examples.test.ts",
  "test/origin/{behind,check,purge,restart,situations,tables}.test.ts",
  // Many seeds of a simulation. Some with killed processes are in the short run.
  "test/simulation/{swarm,negative,command,directed,mutants,pool,shrink}.test.ts",
  "test/simulation/{disk,pause,partition,linearizability}.test.ts",
  "jepsen-like/goldens/goldens.test.ts",
  "test/raft/random-network.test.ts",
  "test/replication/random-world.test.ts",
  "test/control/{replanning,random-commands}.test.ts",
  // Millions of items or requests.
  "test/cache/{eviction,fuzz,hit-ratio,order-hit-ratio,order-large}.test.ts",
  "test/cache/{copies.property,memory-bound,curve}.test.ts",
  "test/driver/reclaimer.test.ts",
  // Compilers and bundlers.
  "test/house/{bundlers,prepare,proto,rules}.test.ts",
];

/** Files that start processes of their own and wait for them. */
const waits = /\/test\/(?:integration\/|server\/local-cluster|simulation\/(?:live-smoke|swarm))/;

/** Begins with the files that wait, so that none of them is left alone at the end. */
class WaitingFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const isWaiting = ({ moduleId }: TestSpecification) => waits.test(moduleId);
    return [...sorted.filter(isWaiting), ...sorted.filter((file) => !isWaiting(file))];
  }
}

export default defineConfig(({ mode }) => ({
  test: {
    include: mode === "long" ? longFiles : allFiles,
    exclude: [...configDefaults.exclude, ...(mode === "short" ? longFiles : [])],
    pool: "forks",
    isolate: false,
    // A long file's cluster fills a core by itself, and starved nodes fail over.
    maxWorkers: (mode === "long" ? 1 : 2) * availableParallelism(),
    // The simulated world makes much garbage that dies young.
    execArgv: ["--max-semi-space-size=32"],
    sequence: { sequencer: WaitingFirst },
    testTimeout: 600_000,
    hookTimeout: 600_000,
    teardownTimeout: 60_000,
  },
}));
