// Direct gRPC calls to one node without the SDK. Errors are returned as values, with their
// trailers.
import { Client, credentials, Metadata, type ServiceError } from "@grpc/grpc-js";
import { cache } from "../../src/gen/messages.js";

/** A failed call's error and duration. */
export type Refusal = {
  /** gRPC status. */
  readonly status: number;
  /** The error code from the trailer, or empty without one. */
  readonly code: string;
  readonly message: string;
  readonly outcome: cache.v1.Error.Outcome | undefined;
  readonly shard: cache.v1.ShardRecord.$Properties | undefined;
  readonly elapsedMs: number;
};

/** A call's reply or error. */
export type CallResult<Reply> =
  | { readonly ok: true; readonly reply: Reply; readonly elapsedMs: number }
  | { readonly ok: false; readonly refusal: Refusal };

/** A unary method from the generated service definitions. */
type Method<Request, Reply> = {
  readonly path: string;
  readonly requestSerialize: (message: Request) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Reply;
};

/** The default call timeout, deliberately generous. */
const defaultTimeoutMs = 60_000;

/** A direct connection to one node. */
export class RawClient implements Disposable {
  readonly #client: Client;

  constructor(address: string) {
    // Large messages must hit the server's limit, not the client's.
    const options = { "grpc.max_send_message_length": -1, "grpc.use_local_subchannel_pool": 1 };
    this.#client = new Client(address, credentials.createInsecure(), options);
  }

  /** Calls a method; never rejects. */
  tryCall<Request, Reply>(
    method: Method<Request, Reply>,
    request: Request,
    deadlineMs = defaultTimeoutMs,
    headers = new Metadata(),
  ): Promise<CallResult<Reply>> {
    const startedAt = performance.now();
    return new Promise((resolve) => {
      this.#client.makeUnaryRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request,
        headers,
        { deadline: Date.now() + deadlineMs },
        (error, reply) => {
          const elapsedMs = performance.now() - startedAt;
          if (error === null && reply !== undefined) resolve({ ok: true, reply, elapsedMs });
          else resolve({ ok: false, refusal: refusalOf(error, elapsedMs) });
        },
      );
    });
  }

  /** Calls a method that must succeed. @throws {Error} naming the refusal */
  async call<Request, Reply>(
    method: Method<Request, Reply>,
    request: Request,
    deadlineMs = defaultTimeoutMs,
  ): Promise<Reply> {
    const result = await this.tryCall(method, request, deadlineMs);
    if (result.ok) return result.reply;
    const { code, message, status } = result.refusal;
    throw new Error(`${method.path}: ${status} ${code} ${message}`);
  }

  /** Calls a method that must be refused. @throws {Error} when it succeeded */
  async expectError<Request, Reply>(
    method: Method<Request, Reply>,
    request: Request,
    deadlineMs = defaultTimeoutMs,
    headers = new Metadata(),
  ): Promise<Refusal> {
    const result = await this.tryCall(method, request, deadlineMs, headers);
    if (!result.ok) return result.refusal;
    throw new Error(`${method.path} succeeded: ${JSON.stringify(result.reply)}`);
  }

  [Symbol.dispose](): void {
    this.#client.close();
  }
}

/** A method that sends raw bytes. */
export function rawMethod(path: string): Method<Buffer, Buffer> {
  return { path, requestSerialize: (bytes) => bytes, responseDeserialize: (bytes) => bytes };
}

function refusalOf(error: ServiceError | null, elapsedMs: number): Refusal {
  const { code: status = -1, details = "no reply", metadata = new Metadata() } = error ?? {};
  const [trailer] = metadata.get("holdfast-error-bin");
  const decoded = trailer instanceof Uint8Array ? cache.v1.Error.decode(trailer) : undefined;
  return {
    status,
    code: decoded?.code ?? "",
    message: decoded?.message ?? details,
    outcome: decoded?.outcome,
    shard: decoded?.shard ?? undefined,
    elapsedMs,
  };
}
