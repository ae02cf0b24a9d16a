// Standard services for gRPC tools: health checks (grpc.health.v1) and server reflection.

import { existsSync } from "node:fs";
import { dirname } from "node:path";
import type { Server } from "@grpc/grpc-js";
import {
  type EnumTypeDefinition as Described,
  loadSync,
  type PackageDefinition,
  type ServiceDefinition,
} from "@grpc/proto-loader";
import { ReflectionService } from "@grpc/reflection";
import { HealthImplementation, protoPath as healthProto } from "grpc-health-check";
import descriptor, { type IDescriptorProto } from "protobufjs/ext/descriptor.js";
import { packagePath } from "../../platform/release.js";

/** The part of a server that registers services. */
type Services = Pick<Server, "addService">;

/** The services with a health status; "" is the whole node. */
const services = [
  "",
  "cache.v1.CacheService",
  "cache.v1.TopologyService",
  "cache.v1.AdminService",
  "cache.v1.InvalidationService",
] as const;

/** The name for clients that accept stale values, which a partitioned node still serves. */
const staleReads = "cache.v1.CacheService.stale";

const protoFiles = ["cache", "admin", "origin", "peer"].map((name) => `cache/v1/${name}.proto`);

/** Shared by the nodes of a process, since parsing the files dominates a node's startup. */
let reflection: ReflectionService | undefined;
let definitions: PackageDefinition = {};

export function addReflection(server: Services): void {
  reflection ??= loadReflection();
  reflection.addToServer(server as Server);
}

/** Decodes a request with its .proto field names, rounding large integers; undefined on failure. */
export function decodeByReflection(path: string, bytes: Buffer): object | undefined {
  const [, service = "", method = ""] = path.split("/");
  const methods = definitions[service] as ServiceDefinition | undefined;
  try {
    return methods?.[method]?.requestDeserialize(bytes);
  } catch {
    return undefined;
  }
}

function loadReflection(): ReflectionService {
  const includeDirs = [protoRoot(), dirname(healthProto)];
  const files = [...protoFiles, healthProto];
  definitions = loadSync(files, { keepCase: true, longs: Number, includeDirs });
  // Every message carries the descriptors of all files, and each would be decoded again.
  const first = Object.values(definitions).find(
    (one) => "fileDescriptorProtos" in one,
  ) as Described;
  const all = { ...first, fileDescriptorProtos: first.fileDescriptorProtos.map(withEntryNames) };
  return new ReflectionService({ all });
}

/**
 * protobufjs names the entry type of the map `applied_ms` "Applied_ms". protoc and grpcurl reject
 * the file unless it is named "AppliedMsEntry".
 */
function withEntryNames(encoded: Buffer): Buffer {
  const file = descriptor.FileDescriptorProto.decode(encoded) as {
    messageType?: IDescriptorProto[];
  };
  for (const message of file.messageType ?? []) nameEntries(message);
  return Buffer.from(descriptor.FileDescriptorProto.encode(file).finish());
}

function nameEntries({ field: fields = [], nestedType = [] }: IDescriptorProto): void {
  for (const nested of nestedType) {
    nameEntries(nested);
    const field = fields.find(({ typeName }) => typeName === nested.name);
    if (nested.options?.mapEntry !== true || field?.name === undefined) continue;
    const words = field.name.split("_").map((word) => word.charAt(0).toUpperCase() + word.slice(1));
    nested.name = `${words.join("")}Entry`;
    field.typeName = nested.name;
  }
}

type ServingStatus = "SERVING" | "NOT_SERVING";

export class HealthService {
  readonly #health = new HealthImplementation();
  #status: ServingStatus | undefined;
  #staleStatus: ServingStatus | undefined;

  constructor(server: Services) {
    this.#health.addToServer(server as Server);
    this.set("NOT_SERVING");
  }

  /** Sets the status for all services. Watchers are notified only of changes. */
  set(status: ServingStatus, servesStale = false): void {
    const staleStatus = servesStale ? "SERVING" : status;
    if (staleStatus !== this.#staleStatus) this.#health.setStatus(staleReads, staleStatus);
    this.#staleStatus = staleStatus;
    if (status === this.#status) return;
    this.#status = status;
    for (const service of services) this.#health.setStatus(service, status);
  }
}

/** The package's `proto` directory. Container images have only the one in dist/. */
function protoRoot(): string {
  return existsSync(packagePath("proto")) ? packagePath("proto") : packagePath("dist/proto");
}
