// OriginService.Import: tunnels the Redis protocol over gRPC, so that an importer needs neither an
// open Redis port nor separate credentials. Importers are fenced: for each namespace, only the one
// with the highest term is admitted.

import { Duplex } from "node:stream";
import type { ServerDuplexStream } from "@grpc/grpc-js";
import { after } from "../../base/time.js";
import type { cache } from "../../gen/messages.js";
import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import type { ImportGate } from "../../service/import/import-gate.js";
import type { RedisListener } from "../resp/listener.js";
import { errorStatus } from "./error-status.js";
import { callerOf } from "./guarded.js";
import { namespaceName } from "./request-fields.js";
import type { CallContext } from "./unary.js";

type Call = ServerDuplexStream<cache.v1.ImportChunk, cache.v1.ImportChunk.$Properties>;
type StreamHeader = Pick<cache.v1.ImportChunk, "namespace" | "term" | "configVersion">;

export type ImportBackend = {
  readonly gate: ImportGate;
  readonly redis: Pick<RedisListener, "open">;
};

const path = "/cache.v1.OriginService/Import";

export class ImportStreams {
  readonly #context: CallContext;
  readonly #backend: ImportBackend;
  readonly #calls = new Map<Call, StreamHeader>();

  constructor(context: CallContext, backend: ImportBackend) {
    this.#context = context;
    this.#backend = backend;
    context.guard.onAccessChange(() => {
      for (const [call, { namespace }] of this.#calls) {
        const denied = context.guard.checkAccess(callerOf(call), "write", namespace);
        if (denied !== undefined) call.emit("error", errorStatus(denied));
      }
    });
  }

  readonly accept = (call: Call): void => {
    for (const event of ["cancelled", "close", "error"]) {
      call.on(event, () => this.#calls.delete(call));
    }
    call.once("data", (header: StreamHeader) => {
      call.pause();
      this.#open(call, header).catch((error: unknown) => {
        call.emit("error", errorStatus(this.#context.errors.report(error, path)));
      });
    });
  };

  /** Closes all streams. Their importers reconnect to other nodes. */
  closeAll(): void {
    for (const call of this.#calls.keys())
      refuse(call, "SHUTTING_DOWN", "this node is shutting down");
  }

  async #open(call: Call, header: StreamHeader): Promise<void> {
    const { guard, clock } = this.#context;
    const namespace = namespaceName(header.namespace);
    const caller = callerOf(call);
    const denied = guard.checkAccess(caller, "write", namespace);
    if (denied !== undefined) throw denied;
    this.#fence(header);
    this.#calls.set(call, header);
    const deadline = after(clock.now(), limits.defaultDeadlineMs);
    const isSettled = await new Promise<boolean>((resolve) => {
      this.#backend.gate.awaitSettled(header, deadline, resolve);
    });
    const isImporter = header.term > 0;
    if (!isSettled && isImporter && !this.#backend.gate.hasImporter(namespace, header.term)) {
      const text =
        "this node has not accepted the importer as a worker; " +
        "if it is older than 1.0.0-rc.3, upgrade it to the release of the nodes";
      throw new CacheError("DEADLINE_EXCEEDED", text);
    }
    if (!isSettled) {
      const text =
        "timed out waiting for this node to apply the settings of namespace " +
        `${namespace} and finish earlier writes`;
      throw new CacheError("DEADLINE_EXCEEDED", text);
    }
    if (!this.#calls.has(call)) return;
    // An importer waits for each key's reply before sending more for that key, and ordering its
    // transactions would cost a round trip to the replicas for each.
    const options = { rateLimiter: undefined, isOneShot: false, isUnordered: true };
    const tunnel = { caller, namespace, isImporter, copiesKeys: true, ...options };
    call.write({});
    const opened = this.#backend.redis.open(toDuplex(call), "import", tunnel);
    if (typeof opened === "string") {
      throw new CacheError("OVERLOADED", `cannot open a Redis connection: ${opened}`);
    }
  }

  /**
   * Closes the streams of earlier importers. @throws {CacheError} CONFLICT if this one is outdated
   */
  #fence({ namespace, term }: StreamHeader): void {
    const text = `another importer has taken over namespace ${namespace}`;
    for (const [call, other] of this.#calls) {
      if (other.namespace !== namespace || other.term === 0 || term === 0) continue;
      if (other.term > term) throw new CacheError("CONFLICT", text);
      if (other.term < term) refuse(call, "CONFLICT", text);
    }
  }
}

function refuse(call: Call, ...error: ConstructorParameters<typeof CacheError>): void {
  call.emit("error", errorStatus(new CacheError(...error)));
}

/** Adapts the stream to a connection for the Redis listener. */
function toDuplex(call: Call): Duplex {
  const wire = new Duplex({
    read: () => void call.resume(),
    write: (data: Buffer, _encoding, done) => void call.write({ data }, () => done()),
    destroy: (_error, done) => {
      call.end();
      done();
    },
  });
  call.on("data", ({ data }: cache.v1.ImportChunk) => {
    if (!wire.destroyed && !wire.push(data)) call.pause();
  });
  for (const event of ["end", "cancelled", "close", "error"]) call.on(event, () => wire.destroy());
  return wire;
}
