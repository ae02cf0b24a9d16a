// Violates each repository rule in a scratch tree, to verify that its check can fail.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { makeScratch, program, repoRoot, type Scratch } from "./scratch.js";
import * as rules from "./tidy-rules.js";

let scratch: Scratch;

beforeAll(() => {
  scratch = makeScratch();
});

afterAll(() => {
  scratch[Symbol.dispose]();
});

const opening = "// A file of a scratch tree that breaks one rule.\n";

describe("the purity project", () => {
  const impure = {
    "src/core/raft/timer.ts": "setTimeout(() => undefined, 1);",
    "src/core/control/environment.ts": 'export const region = process.env["REGION"];',
    "src/core/replication/print.ts": 'console.log("x");',
    "src/core/cache/clock.ts": "export const now = performance.now();",
    "src/protocol/resp/socket.ts":
      'import type { Socket } from "node:net";\nexport type Wire = Socket;',
    "src/driver/deadline.ts": "export const signal = AbortSignal.timeout(5);",
    "src/service/bytes.ts": "export const bytes = Buffer.alloc(1);",
  };

  function errorsByFile(): Map<string, string> {
    const path = join(scratch.root, "tsconfig.core.json");
    const { config } = ts.readConfigFile(path, ts.sys.readFile);
    const parsed = ts.parseJsonConfigFileContent(config, ts.sys, scratch.root);
    const program = ts.createProgram(parsed.fileNames, parsed.options);
    return new Map(
      ts
        .getPreEmitDiagnostics(program)
        .map(({ file, messageText }) => [
          file?.fileName.slice(scratch.root.length + 1) ?? "",
          ts.flattenDiagnosticMessageText(messageText, "\n"),
        ]),
    );
  }

  it("lets a pure file pass and refuses timers, process, console, clocks and node: types", () => {
    const pure = "export const text = new TextDecoder().decode(new TextEncoder().encode('x'));";
    scratch.write({ "src/base/pure.ts": pure, ...impure });
    const errors = errorsByFile();
    expect([...errors.keys()].sort()).toEqual(Object.keys(impure).sort());
    expect(errors.get("src/core/raft/timer.ts")).toContain("setTimeout");
    expect(errors.get("src/protocol/resp/socket.ts")).toContain("node:net");
  });

  it("covers every folder that the rules call pure", () => {
    const text = readFileSync(join(repoRoot, "tsconfig.core.json"), "utf8");
    const { config } = ts.parseConfigFileTextToJson("tsconfig.core.json", text);
    const { cores, drivers } = rules.layers;
    const pure = ["base", ...cores, ...drivers].map((folder) => `src/${folder}`);
    expect([...config.include].sort()).toEqual(pure.sort());
  });
});

describe("the layer rules", () => {
  const broken: Record<string, readonly [file: string, text: string]> = {
    "floor-raft": ["src/core/raft/logger.ts", 'import type { Logger } from "pino";'],
    "floor-control": [
      "src/core/control/up.ts",
      'import { mailbox } from "../../driver/mailbox.js";',
    ],
    "floor-replication": [
      "src/core/replication/side.ts",
      'import { a } from "../cache/engine.js";',
    ],
    "floor-cache": ["src/core/cache/port.ts", 'import type { Clock } from "../../ports/clock.js";'],
    "floor-model": ["src/model/node.ts", 'import type { Socket } from "node:net";'],
    "floor-base": ["src/base/up.ts", 'import { a } from "../model/ids.js";'],
    "floor-driver": ["src/driver/wire.ts", 'import { a } from "../gen/messages.js";'],
    "floor-service": ["src/service/side.ts", 'import { a } from "../platform/clock.js";'],
    "floor-wire": ["src/protocol/wire/npm.ts", 'import pino from "pino";'],
    "old-versions": ["src/driver/gate.ts", 'import { a } from "../model/feature-versions.js";'],
    "floor-platform": ["src/platform/up.ts", 'import { a } from "../service/service.js";'],
    "floor-server": ["src/server/side.ts", 'import { a } from "../sdk/index.js";'],
    "floor-api": ["src/api/grpc/up.ts", 'import { a } from "../../server/main.js";'],
    "floor-redis": ["src/redis/up.ts", 'import { a } from "../service/service.js";'],
    "floor-link": ["src/workers/link/side.ts", 'import { a } from "../origin/catalogue.js";'],
    "floor-origin": ["src/workers/origin/side.ts", 'import { a } from "../importer/copier.js";'],
    "floor-purge": ["src/workers/purge/side.ts", 'import { a } from "../../service/service.js";'],
    "stack-api-resp": ["src/api/resp/up.ts", 'import { a } from "../grpc/up.js";'],
    "stack-redis-types": ["src/redis/types/up.ts", 'import { a } from "../up.js";'],
    "floor-sdk": ["src/sdk/down.ts", 'import { a } from "../core/raft/raft.js";'],
    "floor-cli": ["cli/deep.ts", 'import { a } from "../src/server/main.js";'],
    "no-circular": ["src/base/circle.ts", 'import { b } from "./circle-back.js";'],
    "no-unresolvable": ["src/base/missing.ts", 'import { a } from "./nowhere.js";'],
    "no-dev-dependency": ["src/platform/dev.ts", 'import fc from "fast-check";'],
  };
  const exporting = (name: string): string => `${opening}export const ${name} = 1;\n`;
  const valid = {
    "src/base/circle-back.ts": 'import "./circle.js";\nexport const b = 1;\n',
    "src/core/cache/engine.ts": 'import { a } from "../../model/ids.js";\nexport { a };\n',
    "src/driver/mailbox.ts":
      'import type { Clock } from "../ports/clock.js";\nexport const a = 1;\n',
    "src/gen/messages.js": 'import protobuf from "protobufjs/minimal.js";\nexport const a = 1;\n',
    "src/model/feature-versions.ts": exporting("a"),
    "src/core/control/commands/replay.ts": 'import "../../../model/feature-versions.js";\n',
    "src/model/ids.ts": exporting("a"),
    "src/platform/clock.ts":
      'import pino from "pino";\nimport "node:fs";\nexport const a = pino;\n',
    "src/ports/clock.ts": "export interface Clock { now(): number }\n",
    "src/workers/origin/catalogue.ts": exporting("a"),
    "src/workers/importer/copier.ts": exporting("a"),
    "src/core/raft/raft.ts": exporting("a"),
    "src/sdk/index.ts": 'import { a } from "../gen/messages.js";\nexport { a };\n',
    "src/server/main.ts": 'import { a } from "../service/service.js";\nexport { a };\n',
    "src/service/service.ts": exporting("a"),
    "cli/cachectl.ts": 'import { a } from "../src/sdk/index.js";\nimport "commander";\nvoid a;\n',
  };

  it("find exactly the upward and sideways imports", () => {
    using tree = makeScratch();
    tree.write({ ...valid, ...Object.fromEntries(Object.values(broken)) });
    const run = tree.node(join(repoRoot, "scripts/layers.mjs"), "--root", tree.root);
    expect(run.status).toBe(1);
    const arrows = run.stderr.split("\n").filter((line) => line.includes(" → "));
    const rulesFound = new Set(run.stderr.match(/^ {4}[\w-]+(?=:)/gm)?.map((line) => line.trim()));
    expect([...rulesFound].sort()).toEqual(Object.keys(broken).sort());
    const violatingFiles = Object.values(broken).map(([file]) => file);
    for (const line of arrows) {
      expect([...violatingFiles, "src/base/circle-back.ts"]).toContain(line.split(" → ")[0]);
    }
  });

  it("find an import cycle in the fault suite, even one of types", () => {
    using tree = makeScratch();
    tree.write({
      "jepsen-like/a.ts": 'import type { B } from "./b.js";\nexport type A = B[];\n',
      "jepsen-like/b.ts": 'import type { A } from "./a.js";\nexport type B = A[];\n',
    });
    const run = tree.node(join(repoRoot, "scripts/layers.mjs"), "--root", tree.root);
    expect(run).toMatchObject({ status: 1, stderr: expect.stringContaining("no-circular") });
  });

  it("pass a valid tree, and fail when a source file was not read", () => {
    using tree = makeScratch();
    tree.write({ ...valid, "src/base/circle.ts": exporting("c") });
    const layers = ["scripts/layers.mjs", "--root", tree.root] as const;
    expect(tree.node(...layers)).toMatchObject({ status: 0, stderr: "" });
    tree.write({ "src/base/node_modules/hidden.ts": exporting("hidden") });
    const run = tree.node(...layers);
    expect(run).toMatchObject({ status: 1 });
    expect(run.stderr).toContain("src/base/node_modules/hidden.ts: dependency-cruiser did not");
  });
});

describe("the linter", () => {
  const broken: Record<string, readonly [rule: string, text: string]> = {
    "src/core/raft/date.ts": ["noRestrictedGlobals", "export const now = Date.now();"],
    "src/driver/timer.ts": ["noRestrictedGlobals", "setTimeout(() => undefined, 1);"],
    "src/service/wait.ts": ["noRestrictedGlobals", "export const wait = Atomics.wait;"],
    "src/sdk/default.ts": ["noDefaultExport", "export default 1;"],
    "src/sdk/enum.ts": ["noEnum", "export enum Colour { Red }"],
    "src/sdk/space.ts": ["noNamespace", "export namespace space { export type A = 1; }"],
    "src/sdk/any.ts": ["noExplicitAny", "export const anything: any = 1;"],
    "src/sdk/bang.ts": ["noNonNullAssertion", "export const first = (a: number[]) => a[0]!;"],
    "src/server/floating.ts": [
      "noFloatingPromises",
      "async function work(): Promise<void> {}\nexport function start(): void {\n  work();\n}",
    ],
    "src/server/Camel.ts": ["useFilenamingConvention", "export const camel = 1;"],
  };

  it("finds each broken rule, and allows `!` where typed arrays are read", () => {
    scratch.write(
      Object.fromEntries(Object.entries(broken).map(([file, [, text]]) => [file, `${text}\n`])),
    );
    scratch.write({
      "src/core/cache/bang.ts": "export const first = (a: Uint8Array): number => a[0]!;\n",
    });
    const biome = program("@biomejs/biome/bin/biome");
    const flags = ["lint", "--colors=off", "--reporter=github", "--max-diagnostics=none"];
    const run = scratch.node(biome, ...flags, "src");
    expect(run.status).toBe(1);
    for (const [file, [rule]] of Object.entries(broken)) {
      const hit = run.stdout.split("\n").some((at) => at.includes(rule) && at.includes(file));
      expect(hit, `${rule} in ${file}\n${run.stdout}${run.stderr}`).toBe(true);
    }
    expect(run.stdout).not.toContain("src/core/cache/bang.ts");
  });
});

describe("the tidy rules", () => {
  const long = (lines: number): string => "  work();\n".repeat(lines);
  const cases: readonly (readonly [keyof typeof rules, path: string, bad: string, good: string])[] =
    [
      ["openingComment", "src/base/a.ts", "export const a = 1;", opening],
      [
        "openingComment",
        "cli/a.ts",
        "#!/usr/bin/env node\n// a\n",
        `#!/usr/bin/env node\n${opening}`,
      ],
      ["fileLength", "src/base/a.ts", "a;\n".repeat(701), "a;\n".repeat(700)],
      [
        "lineLength",
        "src/base/a.ts",
        "a".repeat(101),
        `${"a".repeat(90)}\n// https://${"a".repeat(99)}`,
      ],
      [
        "functionLength",
        "src/base/a.ts",
        `export function f() {\n${long(69)}}\n`,
        `export function f() {\n${long(68)}}\n`,
      ],
      [
        "functionLength",
        "src/base/a.ts",
        `// a table\nexport const f = () => {\n${long(99)}};\n`,
        `// tidy: flat table, a line per command\nexport const f = () => {\n${long(99)}};\n`,
      ],
      [
        "functionLength",
        "src/server/a.ts",
        `// tidy: wiring\nfunction f() {\n${long(99)}}\n`,
        `// tidy: wiring, one statement per part\nfunction f() {\n${long(99)}}\n`,
      ],
      ["noPromise", "src/core/raft/a.ts", "export async function f() {}", "export function f() {}"],
      [
        "noPromise",
        "src/core/cache/a.ts",
        "export const p = new Promise(f);",
        "export type P = Promise<1>;",
      ],
      [
        "noPromise",
        "src/core/control/a.ts",
        "export const p = Promise.resolve(1);",
        "a.Promise.b();",
      ],
      [
        "noPromise",
        "src/protocol/resp/a.ts",
        "const later = Promise;",
        "const later = { Promise: 1 };",
      ],
      ["noPromise", "src/model/a.ts", "await work();", "work();"],
      [
        "noPromise",
        "src/base/a.ts",
        "for await (const a of b) work(a);",
        "for (const a of b) work(a);",
      ],
      ["deterministicOnly", "src/driver/a.ts", "Math.random();", "random.next();"],
      ["deterministicOnly", "src/core/raft/a.ts", "Date.now();", "clock.now();"],
      ["deterministicOnly", "src/service/a.ts", "Atomics.wait(a, 0, 0);", "a.wait();"],
      ["deterministicOnly", "src/model/a.ts", "a.localeCompare(b);", "compare(a, b);"],
      ["deterministicOnly", "src/model/a.ts", "globalThis.setTimeout(f);", "f();"],
      ["cheapAssertion", "src/a.ts", `assert(ok, \`\${a}\`);`, `assert(ok, () => \`\${a}\`);`],
      ["dialledByName", "src/sdk/a.ts", "new Client(at, how);", "new Client(targetOf(at), how);"],
      ["noOwnTimeLimit", "test/a.test.ts", 'it("is", { timeout: 5 }, f);', 'it("is", f);'],
      ["noOwnTimeLimit", "test/a.test.ts", "beforeAll(f, 60_000);", "beforeAll(f);"],
      ["noOwnTimeLimit", "test/a.test.ts", "vi.waitFor(f);", "eventually(f);"],
      ["portsAreTypes", "src/ports/a.ts", "export const a = 1;", "export type A = 1;"],
      ["portsAreTypes", "src/ports/a.ts", 'import { a } from "a";', 'import type { A } from "a";'],
      [
        "noForeignWords",
        "docs/a.md",
        `see ${"/home"}/someone/file`,
        "see docs/file and src/home/x",
      ],
      ["noForeignWords", "docs/a.md", `${"<".repeat(7)} HEAD\n`, "a < b"],
      ["noForeignWords", "package-lock.json", `"resolved"${": 1"}`, '"integrity": 1'],
    ];

  it.each(cases)("%s reports violations in %s and accepts valid code", (name, path, bad, good) => {
    const rule = rules[name] as (file: rules.RepoFile) => rules.Finding[];
    expect(rule({ path, text: bad })).toHaveLength(1);
    expect(rule({ path, text: good })).toEqual([]);
  });

  it.each(["utils", "raft-helpers", "common", "shard-manager", "types", "raft-part2"])(
    "fileName refuses %s.ts",
    (name) => {
      expect(rules.fileName({ path: `src/core/raft/${name}.ts`, text: "" })).toHaveLength(1);
      expect(rules.fileName({ path: "src/core/raft/commonality.ts", text: "" })).toEqual([]);
    },
  );

  it("knownFolder refuses a new folder and a loose file below src", () => {
    expect(rules.knownFolder({ path: "src/misc/a.ts", text: "" })).toHaveLength(1);
    expect(rules.knownFolder({ path: "src/a.ts", text: "" })).toHaveLength(1);
    expect(rules.knownFolder({ path: "src/core/raft/a.ts", text: "" })).toEqual([]);
  });

  it("allows async in driver/ and above", () => {
    const file = { path: "src/driver/a.ts", text: "export async function f() { await g(); }" };
    expect(rules.noPromise(file)).toEqual([]);
  });
});
