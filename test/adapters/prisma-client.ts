// A Prisma client without generated files. The schema description comes from `npx prisma generate`,
// which is too large a dependency for one test.
import { readFileSync } from "node:fs";
import { PrismaPg } from "@prisma/adapter-pg";
import {
  frameworkModules,
  importFramework,
  noFrameworksMessage,
} from "../frameworks/frameworks.js";

type Fields = Readonly<Record<string, unknown>>;
type Model = Readonly<Record<string, (args?: Fields) => Promise<unknown>>>;
/** The parts of a client that tests use. */
export type TestPrisma = {
  readonly user: Model;
  readonly post: Model;
  readonly tag: Model;
  $extends(extension: unknown): TestPrisma;
  $transaction<Result>(work: ((tx: TestPrisma) => Promise<Result>) | unknown[]): Promise<Result>;
  $queryRawUnsafe(sql: string): Promise<unknown>;
  $disconnect(): Promise<void>;
};

/** Node.js has it, but its type declarations do not. */
const { WebAssembly: assembly } = globalThis as unknown as {
  readonly WebAssembly: { readonly Module: new (bytes: Uint8Array) => object };
};

const schema = JSON.parse(readFileSync(new URL("prisma-schema.json", import.meta.url), "utf8"));
const compiler = "@prisma/client/runtime/query_compiler_fast_bg.postgresql";
const config: object = {
  ...schema,
  previewFeatures: [],
  activeProvider: "postgresql",
  compilerWasm: {
    getRuntime: () => importFramework(`${compiler}.mjs`),
    getQueryCompilerWasmModule: async () => {
      const { wasm } = await importFramework<{ wasm: string }>(`${compiler}.wasm-base64.mjs`);
      return new assembly.Module(Buffer.from(wasm, "base64"));
    },
    importName: "./query_compiler_fast_bg.js",
  },
};
type Runtime = { getPrismaClient(config: object): new (options: object) => TestPrisma };

export const isPrismaMissing: boolean = frameworkModules === undefined;
if (isPrismaMissing) process.stderr.write(`skipped: Prisma; ${noFrameworksMessage}\n`);
const Client = isPrismaMissing
  ? undefined
  : (await importFramework<Runtime>("@prisma/client/runtime/client")).getPrismaClient(config);

export function newPrisma(
  connectionString: string,
  schemaName?: string,
  more: object = {},
): TestPrisma {
  if (Client === undefined) throw new Error(noFrameworksMessage);
  const options = schemaName === undefined ? {} : { schema: schemaName };
  return new Client({ adapter: new PrismaPg({ connectionString, max: 4 }, options), ...more });
}
