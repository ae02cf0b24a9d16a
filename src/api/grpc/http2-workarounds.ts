// Works around two bugs in how grpc-js accepts a call. Interceptors run too late for both, so this
// needs its private HTTP/2 servers.

import type { Http2Server, IncomingHttpHeaders } from "node:http2";
import type { Server } from "@grpc/grpc-js";

/** Just below 2³¹ milliseconds. */
const secondsMax = 2_147_000;
/** A timeout has at most eight digits, so the smaller units cannot overflow. */
const unitSeconds: Readonly<Record<string, number>> = { H: 3600, M: 60, S: 1 };

/** Call this once the server's connection injector exists. */
export function guardHttp2Streams(server: Server): void {
  const { http2Servers } = server as unknown as { http2Servers?: Map<Http2Server, unknown> };
  for (const http2Server of http2Servers?.keys() ?? []) {
    const handlers = http2Server.listeners("stream");
    http2Server.removeAllListeners("stream");
    http2Server.on("stream", (stream, headers, ...rest) => {
      // grpc-js would respond to a stream that its client has already ended, which throws.
      if (stream.destroyed || stream.closed) {
        stream.on("error", () => undefined);
        stream.destroy();
        return;
      }
      capDeadline(headers);
      for (const handler of handlers) handler(stream, headers, ...rest);
    });
  }
}

/** grpc-js truncates a timeout to 32 bits, so one of 25 days or more could expire at once. */
function capDeadline(headers: IncomingHttpHeaders): void {
  const timeout = headers["grpc-timeout"];
  if (typeof timeout !== "string") return;
  const seconds = Number.parseInt(timeout, 10) * (unitSeconds[timeout.slice(-1)] ?? 0);
  if (seconds > secondsMax) headers["grpc-timeout"] = `${secondsMax}S`;
}
