// Serves unary gRPC methods over plain HTTP, for runtimes that have `fetch` but no gRPC. Paths,
// protobuf messages and handlers are the same as on the gRPC port.

import type { IncomingMessage, ServerResponse } from "node:http";
import type { ServiceDefinition, UntypedServiceImplementation } from "@grpc/grpc-js";
import { countTraffic } from "../../base/buffer-traffic.js";
import { cache } from "../../gen/messages.js";
import { CacheError, errorTable, isErrorCode } from "../../model/cache-error.js";

export type ApiService = {
  readonly definition: ServiceDefinition<UntypedServiceImplementation>;
  /** Handlers that are already wrapped by the access guard. */
  readonly handlers: UntypedServiceImplementation;
};

type Method = ApiService["definition"][string];
type Handler = (call: object, send: (error: CallError | null, response?: unknown) => void) => void;
type CallError = { readonly metadata: { get(name: string): readonly (string | Buffer)[] } };

const defaultHeaders = { "cache-control": "no-store", "x-content-type-options": "nosniff" };

export class ApiCalls {
  readonly #methods = new Map<string, { readonly method: Method; readonly handler: Handler }>();

  constructor(services: readonly ApiService[]) {
    for (const { definition, handlers } of services) {
      for (const [name, method] of Object.entries(definition)) {
        const handler = handlers[name] as unknown as Handler | undefined;
        if (handler === undefined || method.requestStream || method.responseStream) continue;
        this.#methods.set(method.path, { method, handler });
      }
    }
  }

  serves(path: string): boolean {
    return this.#methods.has(path);
  }

  /** Handles a call whose request message is `body`. */
  handle(request: IncomingMessage, response: ServerResponse, path: string, body: Buffer): void {
    const entry = this.#methods.get(path);
    if (entry === undefined) throw new CacheError("UNIMPLEMENTED", `unknown method ${path}`);
    const { method, handler } = entry;
    const call = toGrpcCall(request, response, path, method.requestDeserialize(body));
    handler(call, (error, message) => {
      if (response.destroyed) return;
      if (error === null) {
        const bytes = method.responseSerialize(message);
        countTraffic(bytes.length);
        const type = { "content-type": "application/proto", "content-length": bytes.length };
        response.writeHead(200, { ...defaultHeaders, ...type });
        response.end(bytes);
      } else sendError(response, error);
    });
  }
}

/** The parts of a gRPC call that handlers use. */
function toGrpcCall(
  { headers, socket }: IncomingMessage,
  response: ServerResponse,
  path: string,
  message: unknown,
): object {
  const ms = Number(headers["x-timeout-ms"]);
  const deadline = ms > 0 ? Date.now() + ms : Number.POSITIVE_INFINITY;
  return {
    request: message,
    metadata: {
      get: (name: string): unknown[] => (headers[name] === undefined ? [] : [headers[name]]),
    },
    getPath: () => path,
    getPeer: () => `${socket.remoteAddress}:${socket.remotePort}`,
    getDeadline: () => deadline,
    socket,
    get cancelled() {
      return response.destroyed || !socket.writable;
    },
  };
}

function sendError(response: ServerResponse, { metadata }: CallError): void {
  const [bytes] = metadata.get("holdfast-error-bin");
  const error = cache.v1.Error.decode(bytes as Buffer);
  const { code, message, retryable, retryAfterMs } = error;
  const outcome =
    error.outcome === cache.v1.Error.Outcome.INDETERMINATE ? "indeterminate" : "refused";
  const status = isErrorCode(code) ? httpStatusOf(errorTable[code].grpcStatus) : 500;
  const retry = retryAfterMs ? { retryAfterMs } : {};
  const outage = error.unavailable ? { unavailable: true } : {};
  const body = JSON.stringify({
    error: { code, message, outcome, retryable, ...retry, ...outage },
  });
  const type = { "content-type": "application/json", "content-length": Buffer.byteLength(body) };
  response.writeHead(status, { ...defaultHeaders, ...type });
  response.end(body);
}

const httpStatuses: Readonly<Record<number, number>> = {
  3: 400,
  4: 504,
  5: 404,
  6: 409,
  7: 403,
  8: 429,
  9: 412,
  10: 409,
  12: 501,
  14: 503,
  16: 401,
};

function httpStatusOf(grpcStatus: number): number {
  return httpStatuses[grpcStatus] ?? 500;
}
