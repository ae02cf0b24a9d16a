// Builds and runs the examples in docs/examples/get-or-load. Each driver in apps/ reads "ID KEY",
// calls its example with the key as the tag and `GET $ORIGIN/KEY` as the loader, and prints
// "ID RESULT": the start of the value, "none", or "error …". The drivers of complete clients
// also read "ID KEY REQUEST", with a `Request` in JSON.

import { type ChildProcessWithoutNullStreams, execFileSync, spawn } from "node:child_process";
import { cpSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { importTypeScript } from "../support/node-options.js";
import { repoRoot } from "../tooling/scratch.js";

const examples = join(repoRoot, "docs/examples/get-or-load");
const drivers = join(repoRoot, "test/clients/apps");
const output = join(repoRoot, "node_modules/.cache/client-examples");
/** The calls that each application can run at once. PHP needs a process for each. */
export const concurrency = 9;
/** Longer than the examples' own timeouts. */
const callMsMax = 40_000;

/** Without `op`, a get-or-load. Durations are milliseconds. */
export type Request = {
  readonly op?: "get" | "getMany" | "set" | "delete" | "invalidateKeys" | "invalidateTags";
  readonly namespace?: string;
  /** Its files are next to HOLDFAST_CA: NAME.pem and NAME.key if they exist, or NAME.token. */
  readonly user?: string;
  /** Replaces NODES. */
  readonly node?: string;
  readonly value?: string;
  /** The keys or tags of an operation on many. */
  readonly list?: readonly string[];
  readonly ttl?: number;
  readonly grace?: number;
  readonly loadTimeout?: number;
  /** The loader gets or loads this key instead of calling the origin. */
  readonly inner?: string;
};

type Environment = Readonly<Record<string, string>>;

function run(program: string, args: readonly string[], env: Environment = {}): void {
  execFileSync(program, args, { env: { ...process.env, ...env }, stdio: ["ignore", 2, 2] });
}

export function buildGrpcExamples(): void {
  const goSources = join(output, "src");
  mkdirSync(goSources, { recursive: true });
  run("protoc", [
    `-I${join(repoRoot, "proto")}`,
    "--plugin=protoc-gen-grpc_python=/usr/bin/grpc_python_plugin",
    ...["python", "grpc_python"].map((language) => `--${language}_out=${output}`),
    ...["go", "go-grpc"].map((language) => `--${language}_out=${goSources}`),
    ...["cache", "admin", "origin"].map((name) => `cache/v1/${name}.proto`),
  ]);
  cpSync(examples, join(goSources, "holdfast/grpccache"), { recursive: true });
  const goEnv = { GOPATH: `${output}:/usr/share/gocode`, GO111MODULE: "off" };
  run("go", ["build", "-o", join(output, "load"), join(drivers, "load.go")], goEnv);
}

export function buildExamples(): void {
  buildGrpcExamples();
  const sources = [join(examples, "RedisCache.java"), join(drivers, "Load.java")];
  run("javac", ["-d", output, ...sources]);
}

const pythonPath = `${output}:${examples}`;
const python = (driver: string): string[] => ["/usr/bin/python3", "-B", join(drivers, driver)];

/** Starts a driver for each complete client. */
export function startClients(env: Environment): ExampleApp[] {
  const node = [process.execPath, ...importTypeScript, join(drivers, "load.ts")];
  return [
    new ExampleApp("SDK", [...node, "sdk"], env),
    new ExampleApp("fetch", [...node, "fetch"], env),
    new ExampleApp("Go", [join(output, "load")], env),
    new ExampleApp("Python", python("grpc_load.py"), { ...env, PYTHONPATH: pythonPath }),
  ];
}

/** @param only the names of the examples to start. Default: all */
export function startExamples(env: Environment, only?: RegExp): ExampleApp[] {
  const truststore = join(output, "ca.jks");
  rmSync(truststore, { force: true });
  const store = ["-keystore", truststore, "-storetype", "JKS", "-storepass", "changeit"];
  run("keytool", ["-importcert", "-noprompt", "-file", env["HOLDFAST_CA"] ?? "", ...store]);
  const apps: ConstructorParameters<typeof ExampleApp>[] = [
    ["grpc-python", python("grpc_load.py"), { ...env, PYTHONPATH: pythonPath }],
    ["grpc-go", [join(output, "load")], env],
    ["redis-py", python("load.py"), { ...env, PYTHONPATH: pythonPath }],
    ["redis-rb", ["ruby", join(drivers, "load.rb")], env],
    ["phpredis", ["php", join(drivers, "load.php")], env, concurrency],
    ["java", ["java", "-cp", output, `-Djavax.net.ssl.trustStore=${truststore}`, "Load"], env],
  ];
  return apps.filter(([name]) => only?.test(name) ?? true).map((app) => new ExampleApp(...app));
}

export class ExampleApp {
  readonly name: string;
  readonly #children: ChildProcessWithoutNullStreams[];
  readonly #pending = new Map<number, (result: string) => void>();
  #calls = 0;
  #log = "";

  constructor(name: string, [program = "", ...args]: string[], env: Environment, processes = 1) {
    this.name = env["CLIENT"] ? `${name}-${env["CLIENT"]}` : name;
    const log = (text: unknown): void => {
      this.#log = `${this.#log}${text}`.slice(-500);
    };
    this.#children = Array.from({ length: processes }, () => {
      const child = spawn(program, args, { env: { ...process.env, ...env } });
      for (const emitter of [child, child.stdin]) emitter.on("error", log);
      child.stderr.on("data", log);
      createInterface(child.stdout).on("line", (line) => {
        this.#pending.get(Number.parseInt(line, 10))?.(line.slice(line.indexOf(" ") + 1));
      });
      return child;
    });
  }

  /** The end of its standard error. */
  get log(): string {
    return this.#log;
  }

  call(key: string, request?: Request): Promise<string> {
    const id = this.#calls++;
    const line = request ? `${id} ${key} ${JSON.stringify(request)}` : `${id} ${key}`;
    this.#children[id % this.#children.length]?.stdin.write(`${line}\n`);
    return new Promise<string>((resolve) => {
      this.#pending.set(id, resolve);
      setTimeout(() => resolve(`error no response: ${this.#log}`), callMsMax).unref();
    }).finally(() => this.#pending.delete(id));
  }

  stop(): void {
    for (const child of this.#children) child.kill("SIGKILL");
  }
}
