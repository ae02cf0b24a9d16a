// The floors of src/README.md as rules: an arrow may only point down, and siblings
// on a floor do not import each other. What a folder may import is a whitelist, so anything not
// named here (an npm package, a node: module, a type import of either, a file that does not exist)
// is a violation.

/** Folders that know no world: not even a type of Node's or npm's may enter. */
const pure = {
  base: [],
  model: ["base"],
  "core/raft": ["model", "base"],
  "core/control": ["model", "base"],
  "core/replication": ["model", "base"],
  "core/cache": ["model", "base"],
  "protocol/resp": ["ports", "model", "base"],
  // Near caches and CLIENT TRACKING follow invalidations in the same way.
  "protocol/near": ["gen", "model", "base"],
  "core/changes": ["model", "base"],
  ports: ["model", "base"],
  driver: [
    "core/raft",
    "core/control",
    "core/replication",
    "core/cache",
    "protocol/resp",
    "ports",
    "model",
    "base",
  ],
  service: [
    "driver",
    "core/raft",
    "core/control",
    "core/replication",
    "core/cache",
    "protocol/resp",
    "ports",
    "model",
    "base",
  ],
};

/** Folders that speak the wire format: protobufjs and nothing else from outside. */
const wire = { "protocol/wire": ["base"], gen: [] };

/** Folders that face the real world: any npm package or node: module, and of ours only these. */
const worldly = {
  // Nodes and clients read certificates in the same way.
  "src/protocol/tls": ["src/model", "src/base"],
  // They also open streams of frames in the same way.
  "src/protocol/stream": ["src/protocol/wire", "src/model", "src/base"],
  "src/platform": [
    "src/protocol/stream",
    "src/protocol/tls",
    "src/ports",
    "src/model",
    "src/base",
    "src/protocol/wire",
    "src/gen",
  ],
  "src/api": [
    "src/protocol/near",
    "src/core/cache/footprint",
    "src/redis",
    "src/service",
    "src/protocol/stream",
    "src/platform",
    "src/driver",
    "src/core/raft",
    "src/core/control",
    "src/protocol/resp",
    "src/ports",
    "src/model",
    "src/base",
    "src/protocol/wire",
    "src/gen",
  ],
  "src/redis": ["src/protocol/resp", "src/model", "src/base"],
  "src/server": [
    "src/api",
    "src/redis",
    "src/protocol/tls",
    "src/workers/kubernetes",
    "src/workers/origin",
    "src/workers/purge",
    "src/workers/link",
    "src/workers/postgres",
    "src/service",
    "src/protocol/stream",
    "src/platform",
    "src/driver",
    "src/core/raft",
    "src/core/control",
    "src/core/replication",
    "src/core/cache",
    "src/protocol/resp",
    "src/ports",
    "src/model",
    "src/base",
    "src/protocol/wire",
    "src/gen",
  ],
  // The page runs in browsers. Of the server it knows the types of what is sent.
  "src/console": ["src/api/console/view"],
  "src/sdk": [
    "src/protocol/near",
    "src/protocol/stream",
    "src/protocol/tls",
    "src/model",
    "src/base",
    "src/protocol/wire",
    "src/gen",
  ],
  "src/workers/kubernetes": ["src/sdk"],
  "src/adapters": ["src/sdk"],
  // It judges a cluster by what clients see, so it shares no code with the nodes.
  "src/drill": ["src/sdk", "src/model", "src/base", "src/gen"],
  // It replays shards and journals with the node's own code.
  "src/workers/exporter": [
    "src/sdk",
    "src/redis",
    "src/platform",
    "src/driver",
    "src/core/control",
    "src/core/replication",
    "src/core/cache",
    "src/ports",
    "src/model",
    "src/base",
  ],
  "src/workers/importer": [
    "src/redis/rdb",
    "src/protocol/tls",
    "src/sdk",
    "src/protocol/resp",
    "src/ports",
    "src/model",
    "src/base",
    "src/gen",
  ],
  "src/workers/purge": ["src/sdk", "src/protocol/near", "src/model", "src/base", "src/gen"],
  "src/workers/postgres": ["src/core/changes", "src/model"],
  "src/workers/link": [
    "src/workers/postgres",
    "src/sdk",
    "src/protocol/near",
    "src/core/changes",
    "src/model",
    "src/base",
  ],
  "src/workers/origin": [
    // The origin worker can host an import. No other worker imports another.
    "src/workers/importer/index",
    "src/workers/postgres",
    "src/sdk",
    "src/core/changes",
    "src/ports",
    "src/model",
    "src/base",
    "src/gen",
  ],
  cli: [
    "src/drill",
    "src/workers/exporter",
    "src/workers/importer/index",
    "src/sdk",
    // `cachectl size` charges items as the engine does.
    "src/core/cache/footprint",
    "src/model",
    "src/base",
    "src/gen",
  ],
};

/** Subfolders that are layers of their folder, the highest first. Each imports only later ones. */
const stacks = {
  api: ["http", "console", "grpc", "resp", "admission"],
  // The files of the folder itself run `cachectl drill`.
  drill: ["[^/]+[.]ts", "report", "checkers", "history"],
  // The files of the folder itself execute commands and scripts.
  redis: ["[^/]+[.]ts", "commands", "rdb", "lua", "types"],
};

/** The replay of old entries, with their namespace defaults, and the outcomes in old files. */
const oldVersionReaders = [
  "core/control/commands",
  "core/control/state",
  "model/namespace-config",
  "core/cache/dedupe",
];

const ours = "^(?:src|cli|test|jepsen-like|scripts)/";
const anyOf = (folders) => `(?:${folders.join("|")})`;

const ruleName = (folder) => `floor-${folder.split("/").at(-1)}`;

const pureRules = Object.entries(pure).map(([folder, below]) => ({
  name: ruleName(folder),
  comment: `src/${folder} may import only ${["itself", ...below].join(", ")}`,
  severity: "error",
  from: { path: `^src/${folder}/` },
  to: { pathNot: `^src/${anyOf([folder, ...below])}/` },
}));

const wireRules = Object.entries(wire).map(([folder, below]) => ({
  name: ruleName(folder),
  comment: `src/${folder} may import only ${["itself", ...below].join(", ")} and protobufjs`,
  severity: "error",
  from: { path: `^src/${folder}/` },
  to: { pathNot: `^src/${anyOf([folder, ...below])}/|(?:^|/)node_modules/protobufjs/` },
}));

const worldlyRules = Object.entries(worldly).map(([folder, below]) => ({
  name: ruleName(folder),
  comment: `${folder} may import of ours only ${["itself", ...below].join(", ")}`,
  severity: "error",
  from: { path: `^${folder}/` },
  to: { path: ours, pathNot: `^${anyOf([folder, ...below])}[/.]` },
}));

const stackRules = Object.entries(stacks).flatMap(([folder, layers]) =>
  layers.slice(1).map((layer, at) => ({
    name: `stack-${folder}-${layer}`,
    comment: `src/${folder}/${layer} may not import a higher layer of src/${folder}`,
    severity: "error",
    from: { path: `^src/${folder}/${layer}/` },
    to: { path: `^src/${folder}/${anyOf(layers.slice(0, at + 1))}(?:/|$)` },
  })),
);

export default {
  forbidden: [
    ...pureRules,
    ...wireRules,
    ...worldlyRules,
    ...stackRules,
    {
      name: "old-versions",
      comment: "only the replay of the Raft log and the readers of old files know old versions",
      severity: "error",
      from: { path: "^(?:src|cli)/", pathNot: `^src/${anyOf(oldVersionReaders)}[/.]` },
      to: { path: "^src/model/feature-versions[.]ts$" },
    },
    {
      name: "no-circular",
      comment: "two files that need each other are one file, or hide a third",
      severity: "error",
      from: {},
      to: { circular: true },
    },
    {
      name: "no-unresolvable",
      comment: "the imported file does not exist, or the package is not installed",
      severity: "error",
      from: {},
      to: { couldNotResolve: true },
    },
    {
      name: "no-dev-dependency",
      comment:
        "what ships may not need a package that only developers install; the page is a bundle",
      severity: "error",
      // The adapter for Kysely watches the application's own copy, a peer dependency.
      from: { path: "^(?:src|cli)/", pathNot: "^src/(?:console/|adapters/kysely[.]ts$)" },
      to: { dependencyTypes: ["npm-dev"], dependencyTypesNot: ["type-only"] },
    },
  ],
  options: {
    doNotFollow: { path: "node_modules" },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: "tsconfig.json" },
    moduleSystems: ["es6"],
    enhancedResolveOptions: {
      exportsFields: ["exports"],
      conditionNames: ["import", "require", "node", "default", "types"],
    },
  },
};
