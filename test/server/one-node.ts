// A real in-process, single-node cluster, and a client built only from the .proto files.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type Client,
  type ClientDuplexStream,
  type ClientReadableStream,
  credentials,
  loadPackageDefinition,
  type Metadata,
  type ServiceError,
} from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";
import { cache } from "../../src/gen/messages.js";
import { cacheServiceDefinition } from "../../src/gen/services.js";
import { readNodeConfig } from "../../src/server/config/node-config.js";
import { type RunningNode, startNode } from "../../src/server/node/start-node.js";
import { eventually } from "../eventually.js";
import { freePort } from "../support/port-block.js";
import { repoRoot } from "../tooling/scratch.js";

/** A message as proto-loader gives it: names as in the .proto, enums as text, longs as numbers. */
export type Message = Record<string, unknown>;
type Unary = (
  request: Message,
  options: { deadline: number },
  done: (error: ServiceError | null, response: Message) => void,
) => void;
type Stub = Client &
  Record<
    string,
    | Unary
    | ((request: Message) => ClientReadableStream<Message>)
    | (() => ClientDuplexStream<Message, Message>)
  >;

/** The status and details of a failed call. */
export type Refusal = { readonly status: number; readonly error: cache.v1.Error };

export type OneNode = AsyncDisposable & {
  readonly address: string;
  readonly httpAddress: string;
  /** The data directory, with node.log. */
  readonly data: string;
  readonly running: RunningNode;
  /** Calls a unary method, for example "CacheService.Get". */
  call(method: string, request: Message, timeoutMs?: number): Promise<Message>;
  /** Calls a method that must be refused. */
  expectError(method: string, request: Message): Promise<Refusal>;
  /** Opens a bidirectional stream. */
  duplex(method: string): ClientDuplexStream<Message, Message>;
  /** Opens a Session whose messages are bytes. */
  rawSession(): ClientDuplexStream<Buffer, Buffer>;
  /** Opens a stream of replies. */
  stream(method: string, request: Message): ClientReadableStream<Message>;
};

/**
 * Starts the node and waits until it serves all shards.
 * @param leaseMs by default so long that a busy machine cannot make it expire: the node shares this
 * process with its clients
 */
export async function startOneNode({
  leaseMs = 10_000,
  /** Additional node flags. */
  flags: extraFlags = {} as Readonly<Record<string, string>>,
} = {}): Promise<OneNode> {
  const data = mkdtempSync(join(tmpdir(), "holdfast-node-"));
  const [grpcPort, httpPort] = [await freePort(), await freePort()];
  const address = `127.0.0.1:${grpcPort}`;
  const httpAddress = `127.0.0.1:${httpPort}`;
  const flags = { id: "n1", data, listen: address, http: httpAddress, shards: "8" };
  const overrides = { log: join(data, "node.log"), "lease-ms": `${leaseMs}`, ...extraFlags };
  const config = readNodeConfig(new Map(Object.entries({ ...flags, ...overrides })), "/");
  const running = await startNode(config, (reason) => {
    throw new Error(reason);
  });
  await eventually(() => {
    if (running.node.servingShards().length < 8) throw new Error("not every shard serves");
  });
  const stubs = new Map<string, Stub>();
  const stubOf = (service: string): Stub => {
    let stub = stubs.get(service);
    stub ??= makeStub(service, address);
    stubs.set(service, stub);
    return stub;
  };
  const call = (method: string, request: Message, timeoutMs = 25_000): Promise<Message> => {
    const [service = "", name = ""] = method.split(".");
    const stub = stubOf(service);
    return new Promise((resolve, reject) => {
      (stub[name] as Unary).call(
        stub,
        request,
        { deadline: Date.now() + timeoutMs },
        (error, reply) => (error === null ? resolve(reply) : reject(error)),
      );
    });
  };
  return {
    address,
    data,
    httpAddress,
    running,
    call,
    expectError: async (method, request) => {
      const error: unknown = await call(method, request).then(
        (reply) => new Error(`answered: ${JSON.stringify(reply)}`),
        (reason: unknown) => reason,
      );
      return refusalOf(error);
    },
    duplex: (method) => {
      const [service = "", name = ""] = method.split(".");
      const stub = stubOf(service);
      return (stub[name] as () => ClientDuplexStream<Message, Message>).call(stub);
    },
    rawSession: () => {
      const identity = (bytes: Buffer): Buffer => bytes;
      const { path } = cacheServiceDefinition.session;
      return stubOf("CacheService").makeBidiStreamRequest(path, identity, identity);
    },
    stream: (method, request) => {
      const [service = "", name = ""] = method.split(".");
      const stub = stubOf(service);
      return (stub[name] as (one: Message) => ClientReadableStream<Message>).call(stub, request);
    },
    [Symbol.asyncDispose]: async () => {
      for (const stub of stubs.values()) stub.close();
      await running.stop();
      rmSync(data, { recursive: true, force: true });
    },
  };
}

/** Decodes the trailer of a failed call. */
function refusalOf(error: unknown): Refusal {
  const { code, metadata } = error as { code?: number; metadata?: Metadata };
  const [trailer] = metadata?.get("holdfast-error-bin") ?? [];
  if (code === undefined || !(trailer instanceof Uint8Array)) throw error;
  return { status: code, error: cache.v1.Error.decode(trailer) };
}

function makeStub(service: string, address: string): Stub {
  const files = ["cache/v1/cache.proto", "cache/v1/admin.proto"];
  const options = { keepCase: true, enums: String, longs: Number, defaults: true, oneofs: true };
  const loaded = loadSync(files, { ...options, includeDirs: [join(repoRoot, "proto")] });
  const { v1 } = loadPackageDefinition(loaded)["cache"] as unknown as {
    v1: Record<string, new (address: string, secret: typeof insecure) => Stub>;
  };
  const insecure = credentials.createInsecure();
  const Service = v1[service];
  if (Service === undefined) throw new Error(`no service ${service}`);
  return new Service(address, insecure);
}
