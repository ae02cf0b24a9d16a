// The programs of `npm run bench`, `npm run acceptance` and `npm run fuzz`. An entry has:
//
//   file, summary   the entry point, and its line in the list
//   before          a script that must succeed first
//   launcher        a launcher of dispatch.mjs; the default builds dist/ and then runs the file
//   nodeOptions     options of Node.js, for the launchers "node" and "bundle"

/** For programs that start no cluster, and so do not need dist/. */
const fromSource = { launcher: "node", nodeOptions: ["--import", "tsx"] };

const bench = {
  app: {
    file: "test/bench/app/run.ts",
    summary: "CPU time per page of an application and its cache",
  },
  clients: {
    file: "test/bench/clients/run.ts",
    summary: "Cost of a thousand clients with near caches",
  },
  control: {
    file: "test/bench/control/run.ts",
    summary: "Raft commit latency and shard map propagation",
  },
  curve: {
    file: "test/bench/curve.ts",
    summary: "Accuracy of predicted hit ratios on request traces",
    launcher: "bundle",
  },
  durable: { file: "test/bench/durable.ts", summary: "Cost of the journal for a job queue" },
  engine: {
    file: "test/bench/engine/run.ts",
    summary: "Memory, speed and pauses of the storage engine",
    ...fromSource,
  },
  failover: {
    file: "test/bench/failover/run.ts",
    summary: "Time without a primary after a crash or handover",
  },
  failures: {
    file: "test/bench/failures/run.ts",
    summary: "Items kept and errors under pauses and cut links; needs root",
  },
  flush: { file: "test/bench/flush.ts", summary: "Rows per second that write-behind flushes" },
  grpc: { file: "test/bench/grpc/run.ts", summary: "Latency of unary gRPC reads from Go" },
  "hit-ratio": {
    file: "test/bench/hit-ratio.ts",
    summary: "Hit ratio of each eviction policy on request traces",
    ...fromSource,
  },
  hits: { file: "test/bench/hits/run.ts", summary: "Database loads behind a full cluster" },
  hotkey: { file: "test/bench/hot-key/run.ts", summary: "Cost of sending most reads to one key" },
  idle: { file: "test/bench/idle/run.ts", summary: "CPU time and wake-ups of an idle cluster" },
  invalidation: { file: "test/bench/invalidation.ts", summary: "Latency of tag invalidations" },
  jobs: { file: "test/bench/jobs.ts", summary: "CPU time per queued job, by payload size" },
  large: { file: "test/bench/large-node.ts", summary: "One node with 50 million items" },
  latency: {
    file: "test/bench/latency/run.ts",
    summary: "Read latency at rest and during background work",
  },
  link: {
    file: "test/bench/link/run.ts",
    summary: "Latency and freshness of three linked clusters",
  },
  memory: { file: "test/bench/memory/run.ts", summary: "Resident memory with mixed value sizes" },
  mix: { file: "test/bench/mix/run.ts", summary: "Server CPU time of Redis workloads" },
  origin: {
    file: "test/bench/origin.ts",
    summary: "Concurrent database loads behind a cold cache",
  },
  outage: {
    file: "test/bench/outage/run.ts",
    summary: "Page latency and errors during cache outages",
  },
  overload: { file: "test/bench/overload.ts", summary: "Timely replies beyond a node's capacity" },
  regions: {
    file: "test/bench/regions/run.ts",
    summary: "One cluster stretched over three regions",
  },
  reshard: { file: "test/bench/reshard.ts", summary: "Duration and impact of moving slots" },
  restart: { file: "test/bench/restart.ts", summary: "Restart time with and without a checkpoint" },
  scale: {
    file: "test/bench/scale/run.ts",
    summary: "Control plane cost with hundreds of simulated nodes",
    launcher: "bundle",
    nodeOptions: ["--max-semi-space-size=128"],
  },
  sdk: { file: "test/bench/sdk/run.ts", summary: "Throughput of the SDK and its near cache" },
  size: { file: "test/bench/size.ts", summary: "Accuracy of the predictions of cachectl size" },
  stall: {
    file: "test/bench/stall/run.ts",
    summary: "Delay that a large request causes for other clients",
  },
  tags: {
    file: "test/bench/tags.ts",
    summary: "Memory and hit ratio after five million tag invalidations",
  },
  wide: {
    file: "test/bench/wide/run.ts",
    summary: "CPU time of every feature through every interface",
  },
};

const acceptance = {
  clients: {
    file: "test/clients/run.ts",
    summary: "Clients in six languages, through restarts and crashes",
  },
  crashes: {
    file: "test/queues/crashes.ts",
    summary: "A durable queue loses no job when all nodes are killed",
  },
  demos: {
    file: "test/demo/check.ts",
    summary: "Every demo, briefly, or the named ones, such as demo:cold",
    before: "scripts/install-frameworks.mjs",
  },
  deployment: {
    file: "test/deployment/run.ts",
    summary: "The files in ops/, on isolated hosts; needs root",
    launcher: "unshare",
  },
  health: {
    file: "jepsen-like/workers/health/run.ts",
    summary: "Faults of workers and operations raise warnings, and restarts do not",
  },
  platforms: {
    file: "test/installation/run.ts",
    summary: "bash, Bun, Deno, Wine and ARM64; needs test/installation/install.sh",
  },
  queues: {
    file: "test/queues/run.ts",
    summary: "Job queues and Socket.IO, through restarts and crashes",
  },
  security: {
    file: "test/security/tls-rollout.ts",
    summary: "Rotation of all certificates and tokens under load",
  },
  upgrade: {
    file: "test/compat/upgrade/run.ts",
    summary: "Upgrade and rollback of the latest release under load",
    before: "scripts/prepare.mjs",
    launcher: "node",
    nodeOptions: ["--import", "./test/support/typescript.mjs"],
  },
};

const fuzz = {
  doors: {
    file: "test/fuzz/listeners.ts",
    summary: "Malformed requests to the listeners of a local node",
  },
  engine: {
    file: "test/fuzz/engine.ts",
    summary: "Random operations on the storage engine, compared with a model",
    ...fromSource,
  },
};

export const programs = { bench, acceptance, fuzz };
