// Works around an overflow in grpc-js, which truncates a call's timeout to 32 bits. A deadline of
// 25 days or more could otherwise expire at once.

import type { Http2Server } from "node:http2";
import type { Server } from "@grpc/grpc-js";

/** Just below 2³¹ milliseconds. */
const secondsMax = 2_147_000;
/** A timeout has at most eight digits, so the smaller units cannot overflow. */
const unitSeconds: Readonly<Record<string, number>> = { H: 3600, M: 60, S: 1 };

/**
 * Caps the timeouts of a server's calls. Call this once its connection injector exists.
 * Interceptors run after the header is parsed, so this needs the private HTTP/2 servers.
 */
export function capDeadlines(server: Server): void {
  const { http2Servers } = server as unknown as { http2Servers?: Map<Http2Server, unknown> };
  for (const http2Server of http2Servers?.keys() ?? []) {
    http2Server.prependListener("stream", (_stream, headers) => {
      const timeout = headers["grpc-timeout"];
      if (typeof timeout !== "string") return;
      const seconds = Number.parseInt(timeout, 10) * (unitSeconds[timeout.slice(-1)] ?? 0);
      if (seconds > secondsMax) headers["grpc-timeout"] = `${secondsMax}S`;
    });
  }
}
