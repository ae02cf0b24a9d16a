// A third-party gRPC client with only the .proto files or server reflection: CacheService calls on
// every node, health checks and the schema.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import {
  type Client,
  type ClientDuplexStream,
  credentials,
  type GrpcObject,
  loadPackageDefinition,
  type ServiceClientConstructor,
  type ServiceError,
} from "@grpc/grpc-js";
import { loadFileDescriptorSetFromBuffer, loadSync, type Options } from "@grpc/proto-loader";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { RealCluster } from "../support/real-cluster.js";
import { repoRoot } from "../tooling/scratch.js";

type Message = Record<string, unknown>;
/** A dynamically generated client, whose methods are untyped. */
type Stub = Client & Record<string, unknown>;

const modules = createRequire(import.meta.url);
const ids = ["n1", "n2", "n3"];
const callMs = 5000;
/** Decode like other languages' stubs, with original field names and enums as strings. */
const loaderOptions: Options = { keepCase: true, enums: String, longs: Number, defaults: true };

let cluster: RealCluster;
const openStubs: Stub[] = [];
beforeAll(async () => {
  cluster = await RealCluster.start();
});
afterAll(async () => {
  for (const stub of openStubs) stub.close();
  await cluster[Symbol.asyncDispose]();
});

function stubOf(loaded: GrpcObject, path: string, address: string): Stub {
  let part: unknown = loaded;
  for (const name of path.split(".")) part = (part as GrpcObject)[name];
  const Service = part as ServiceClientConstructor;
  const stub = new Service(address, credentials.createInsecure()) as unknown as Stub;
  openStubs.push(stub);
  return stub;
}

function fromProto(path: string, address: string): Stub {
  const options = { ...loaderOptions, oneofs: true, includeDirs: [join(repoRoot, "proto")] };
  return stubOf(loadPackageDefinition(loadSync("cache/v1/cache.proto", options)), path, address);
}

type Unary = (
  request: Message,
  options: { deadline: number },
  done: (error: ServiceError | null, reply: Message) => void,
) => void;

function call(stub: Stub, method: string, request: Message): Promise<Message> {
  return new Promise((resolve, reject) => {
    const deadline = Date.now() + callMs;
    (stub[method] as Unary).call(stub, request, { deadline }, (error, reply) =>
      error === null ? resolve(reply) : reject(error),
    );
  });
}

describe("a stub made from the .proto files alone", () => {
  it.each(ids)("reads, writes and invalidates at %s", async (id) => {
    const stub = fromProto("cache.v1.CacheService", cluster.addressOf(id));
    const namespace = "default";
    for (let number = 0; number < 6; number++) {
      const key = Buffer.from(`outside-${id}-${number}`);
      const item = { namespace, key };
      const missed = await call(stub, "Get", item);
      expect(missed).toMatchObject({ status: "MISS" });
      const value = Buffer.from("1");
      const load_stamp = missed["load_stamp"];
      const identity = { client_id: `outsider-${id}-${number}`, request_seq: 1 };
      const written = { ...item, value, ttl_ms: 60_000, tags: ["t"], load_stamp, ...identity };
      const stored = await call(stub, "Set", { ...written, write_concern: "INSYNC" });
      expect(stored).toMatchObject({ status: "STORED", achieved: 2 });
      const ifAbsent = { ...item, value, condition: { if_absent: true } };
      expect(await call(stub, "Set", ifAbsent)).toMatchObject({ status: "CONDITION_NOT_MET" });
      const hit = await call(stub, "Get", { ...item, read_mode: "LINEARIZABLE" });
      expect(hit).toMatchObject({ status: "HIT", value, version: stored["version"] });
      expect(hit["ttl_ms"]).toBeGreaterThan(30_000);
      const increment = { ...item, delta: 4, client_id: identity.client_id, request_seq: 2 };
      expect(await call(stub, "Increment", increment)).toMatchObject({ value: 5 });
      expect(await call(stub, "Increment", increment)).toMatchObject({ value: 5 });
      const touched = await call(stub, "Touch", { ...item, no_ttl: true });
      expect(touched).toMatchObject({ status: "TOUCHED" });
      expect((await call(stub, "Get", item))["ttl_ms"]).toBeUndefined();
      expect(await call(stub, "Get", { ...item, read_mode: "ANY" })).toMatchObject({
        status: "HIT",
        value: Buffer.from("5"),
      });
      const receipt = await call(stub, "Invalidate", { namespace, tags: ["t"], wait: "PRIMARY" });
      expect(receipt["shards"]).toHaveLength(16);
      expect(await call(stub, "Get", item)).toMatchObject({ status: "MISS" });
      const items = [{ set: { ...item, value } }, { get: item }, { delete: item }, { touch: item }];
      const { results } = await call(stub, "Batch", { items });
      // The operations are unordered, so only the set's outcome is certain.
      expect(results).toMatchObject([
        { result: "set", set: { status: "STORED" } },
        { result: "get" },
        { result: "delete" },
        { result: "touch" },
      ]);
      await call(stub, "Set", { ...item, value });
      expect(await call(stub, "Delete", item)).toMatchObject({ existed: true, achieved: 2 });
      expect(await call(stub, "Get", item)).toMatchObject({ status: "MISS" });
    }
  });

  it("sees the same topology at every node", async () => {
    const maps = await Promise.all(
      ids.map((id) =>
        call(fromProto("cache.v1.TopologyService", cluster.addressOf(id)), "GetTopology", {}),
      ),
    );
    const [first] = maps;
    expect(first?.["shards"]).toHaveLength(16);
    for (const map of maps) {
      expect(map["shards"]).toEqual(first?.["shards"]);
      expect(map["cluster_id"]).toBe(first?.["cluster_id"]);
    }
    expect(maps.map((map) => map["answered_by"])).toEqual(ids);
  });
});

/** Fetches a symbol's file descriptors through server reflection. */
function descriptorsOf(address: string, symbol: string): Promise<Buffer[]> {
  const proto = modules.resolve("@grpc/reflection/package.json");
  const file = join(dirname(proto), "build/proto/grpc/reflection/v1/reflection.proto");
  const loaded = loadPackageDefinition(loadSync(file, { ...loaderOptions, oneofs: true }));
  const stub = stubOf(loaded, "grpc.reflection.v1.ServerReflection", address);
  type OpenStream = () => ClientDuplexStream<Message, Message>;
  const stream = (stub["ServerReflectionInfo"] as OpenStream).call(stub);
  return new Promise((resolve, reject) => {
    stream.on("error", reject);
    stream.on("data", (reply: Message) => {
      stream.end();
      const { file_descriptor_proto: files } = reply["file_descriptor_response"] as {
        file_descriptor_proto: Buffer[];
      };
      resolve(files);
    });
    stream.write({ file_containing_symbol: symbol });
  });
}

/** Files as a FileDescriptorSet: one field, number 1, repeated. */
function descriptorSet(files: readonly Buffer[]): Buffer {
  const parts = files.flatMap((file) => {
    const length: number[] = [];
    for (let rest = file.length; ; rest >>>= 7) {
      length.push(rest > 0x7f ? (rest & 0x7f) | 0x80 : rest);
      if (rest <= 0x7f) break;
    }
    return [Buffer.from([0x0a, ...length]), file];
  });
  return Buffer.concat(parts);
}

describe("a client without the .proto files", () => {
  it.each(ids)("learns the API from %s by reflection, and uses it", async (id) => {
    const address = cluster.addressOf(id);
    const files = await descriptorsOf(address, "cache.v1.CacheService");
    const loaded = loadFileDescriptorSetFromBuffer(descriptorSet(files), loaderOptions);
    const stub = stubOf(loadPackageDefinition(loaded), "cache.v1.CacheService", address);
    const item = { namespace: "default", key: Buffer.from(`reflected-${id}`) };
    const stored = await call(stub, "Set", { ...item, value: Buffer.from("seen") });
    expect(stored).toMatchObject({ status: "STORED" });
    const hit = await call(stub, "Get", item);
    expect(hit).toMatchObject({ status: "HIT", value: Buffer.from("seen") });
  });

  it.skipIf(spawnSync("protoc", ["--version"]).status !== 0).each([
    ["cache.v1.AdminService", "cache.v1.InvalidateResponse"],
    ["cache.v1.OriginService", "cache.v1.OriginWorker"],
    ["grpc.health.v1.Health", "grpc.health.v1.HealthListResponse"],
  ])("gets descriptors of %s that protoc accepts, maps included", async (service, message) => {
    const files = await descriptorsOf(cluster.addressOf("n1"), service);
    const folder = mkdtempSync(join(tmpdir(), "holdfast-reflection-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, "set"), descriptorSet(files));
    const args = [`--descriptor_set_in=${join(folder, "set")}`, `--encode=${message}`];
    const { status, stderr } = spawnSync("protoc", args, { input: "", encoding: "utf8" });
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  });

  it.each(ids)("gets a passing health check from %s", async (id) => {
    const proto = modules.resolve("grpc-health-check/package.json");
    const file = join(dirname(proto), "proto/health/v1/health.proto");
    const loaded = loadPackageDefinition(loadSync(file, loaderOptions));
    const stub = stubOf(loaded, "grpc.health.v1.Health", cluster.addressOf(id));
    for (const service of ["", "cache.v1.CacheService", "cache.v1.AdminService"]) {
      expect(await call(stub, "Check", { service })).toMatchObject({ status: "SERVING" });
    }
    await expect(call(stub, "Check", { service: "nobody" })).rejects.toMatchObject({ code: 5 });
  });
});
