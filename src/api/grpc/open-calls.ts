// Tracks the open calls of the gRPC server, so that a stop can wait for them and end the rest with
// a status. grpc-js resets them instead, which clients report as INTERNAL or CANCELLED and do not
// retry. On Node.js 24 and later it does not wait for them either.

import type { EventEmitter } from "node:events";
import {
  type ServiceDefinition,
  type sendUnaryData,
  status,
  type UntypedServiceImplementation,
} from "@grpc/grpc-js";
import { CacheError } from "../../model/cache-error.js";
import { errorStatus } from "./error-status.js";

type Call = EventEmitter & { readonly writableEnded?: boolean; getPath(): string };
type Handler = (call: Call, send?: sendUnaryData<unknown>) => void;

/** A load lease that is granted to a call that has ended is released. */
const readPath = /\/cache\.v1\.CacheService\/(?:Get|Scan)$/;

export class OpenCalls {
  readonly #unary = new Map<Call, sendUnaryData<unknown>>();
  readonly #streams = new Set<Call>();

  /** Whether a unary call awaits its response. Most streams never end by themselves. */
  get isBusy(): boolean {
    return this.#unary.size > 0;
  }

  wrap(
    definition: ServiceDefinition,
    handlers: UntypedServiceImplementation,
  ): UntypedServiceImplementation {
    const entries = Object.keys(definition).flatMap((name) => {
      const handle = handlers[name] as Handler | undefined;
      if (handle === undefined) return [];
      const tracked: Handler = (call, send) => {
        if (send === undefined) this.#streams.add(call);
        else this.#unary.set(call, send);
        // grpc-js emits this event at the end of every call.
        call.on("cancelled", () => this.#unary.delete(call) || this.#streams.delete(call));
        handle(call, send);
      };
      return [[name, tracked] as const];
    });
    return Object.fromEntries(entries) as UntypedServiceImplementation;
  }

  /** Ends all calls with UNAVAILABLE. */
  endAll(): void {
    const stopping = errorStatus(new CacheError("SHUTTING_DOWN", "this node is stopping"));
    const text = "this node stopped during the call, which may have taken effect";
    const unknown = {
      ...errorStatus(new CacheError("INDETERMINATE", text)),
      code: status.UNAVAILABLE,
    };
    for (const [call, send] of this.#unary)
      send(readPath.test(call.getPath()) ? stopping : unknown);
    // A stream may have operations in flight, so its status claims no outcome.
    const ended = { code: status.UNAVAILABLE, details: stopping.details };
    for (const call of this.#streams) if (!call.writableEnded) call.emit("error", ended);
  }
}
