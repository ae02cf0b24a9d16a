// Builds and runs the examples in docs/examples/get-or-load. Each driver in apps/ reads "ID KEY",
// calls its example with the key as the tag and `GET $ORIGIN/KEY` as the loader, and prints
// "ID RESULT": the start of the value, "none", or "error …".

import { type ChildProcessWithoutNullStreams, execFileSync, spawn } from "node:child_process";
import { cpSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { repoRoot } from "../tooling/scratch.js";

const examples = join(repoRoot, "docs/examples/get-or-load");
const drivers = join(repoRoot, "test/clients/apps");
const output = join(repoRoot, "node_modules/.cache/client-examples");
/** The calls that each application can run at once. PHP needs a process for each. */
export const concurrency = 9;
/** Longer than the examples' own timeouts. */
const callMsMax = 40_000;

type Environment = Readonly<Record<string, string>>;

function run(program: string, args: readonly string[], env: Environment = {}): void {
  execFileSync(program, args, { env: { ...process.env, ...env }, stdio: ["ignore", 2, 2] });
}

export function buildExamples(): void {
  const goSources = join(output, "src");
  mkdirSync(goSources, { recursive: true });
  run("protoc", [
    `-I${join(repoRoot, "proto")}`,
    "--plugin=protoc-gen-grpc_python=/usr/bin/grpc_python_plugin",
    ...["python", "grpc_python"].map((language) => `--${language}_out=${output}`),
    ...["go", "go-grpc"].map((language) => `--${language}_out=${goSources}`),
    "cache/v1/cache.proto",
  ]);
  cpSync(examples, join(goSources, "holdfast/grpccache"), { recursive: true });
  const goEnv = { GOPATH: `${output}:/usr/share/gocode`, GO111MODULE: "off" };
  run("go", ["build", "-o", join(output, "load"), join(drivers, "load.go")], goEnv);
  const sources = [join(examples, "RedisCache.java"), join(drivers, "Load.java")];
  run("javac", ["-d", output, ...sources]);
}

/** @param only the names of the examples to start. Default: all */
export function startExamples(env: Environment, only?: RegExp): ExampleApp[] {
  const truststore = join(output, "ca.jks");
  rmSync(truststore, { force: true });
  const store = ["-keystore", truststore, "-storetype", "JKS", "-storepass", "changeit"];
  run("keytool", ["-importcert", "-noprompt", "-file", env["HOLDFAST_CA"] ?? "", ...store]);
  const python = ["/usr/bin/python3", "-B", join(drivers, "load.py")];
  const pythonEnv = { ...env, PYTHONPATH: `${output}:${examples}` };
  const apps: ConstructorParameters<typeof ExampleApp>[] = [
    ["grpc-python", [...python, "grpc"], pythonEnv],
    // Debian's old grpc-go ignores retry policies by default.
    ["grpc-go", [join(output, "load")], { ...env, GRPC_GO_RETRY: "on" }],
    ["redis-py", [...python, "redis"], pythonEnv],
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
      this.#log = `${this.#log}${text}`.slice(-1000);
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

  getOrLoad(key: string): Promise<string> {
    const id = this.#calls++;
    this.#children[id % this.#children.length]?.stdin.write(`${id} ${key}\n`);
    return new Promise<string>((resolve) => {
      this.#pending.set(id, resolve);
      setTimeout(() => resolve(`error no response: ${this.#log}`), callMsMax).unref();
    }).finally(() => this.#pending.delete(id));
  }

  stop(): void {
    for (const child of this.#children) child.kill("SIGKILL");
  }
}
