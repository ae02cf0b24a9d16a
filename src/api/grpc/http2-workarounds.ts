// Works around bugs in how grpc-js accepts a call and closes a connection. Interceptors cannot, so
// this needs its private HTTP/2 servers.

import type { Http2Server, Http2Session, IncomingHttpHeaders } from "node:http2";
import type { Socket } from "node:net";
import type { Server } from "@grpc/grpc-js";
import { onCertificateEnding } from "../../platform/certificate-watch.js";
import { enlargeWindowOnDemand } from "../../platform/peer/peer-window.js";

/** Just below 2³¹ milliseconds. */
const secondsMax = 2_147_000;
/** A timeout has at most eight digits, so the smaller units cannot overflow. */
const unitSeconds: Readonly<Record<string, number>> = { H: 3600, M: 60, S: 1 };

function http2ServersOf(server: Server): Iterable<Http2Server> {
  const { http2Servers } = server as unknown as { http2Servers?: Map<Http2Server, unknown> };
  return http2Servers?.keys() ?? [];
}

const sockets = new WeakMap<Http2Session, Socket>();

/**
 * The real socket of a tracked session. Destroying the session instead would wait for the client to
 * read what was already written.
 */
export function socketOf(session: Http2Session): Socket | undefined {
  return sockets.get(session);
}

/** The server's connections, kept up to date. Call this once its connection injector exists. */
export function trackSessions(server: Server): ReadonlySet<Http2Session> {
  const sessions = new Set<Http2Session>();
  for (const http2Server of http2ServersOf(server)) {
    // Node.js creates the session in its own listener for the connection.
    http2Server.prependListener("connection", (socket: Socket) => {
      http2Server.once("session", (session) => {
        sockets.set(session, socket);
        onCertificateEnding(socket, () => closeGracefully(session));
      });
    });
    http2Server.on("session", (session) => {
      sessions.add(session);
      session.once("close", () => sessions.delete(session));
    });
  }
  return sessions;
}

/** Sends GOAWAY, after which the client starts its calls elsewhere. Open calls continue. */
export function closeGracefully(session: Http2Session): void {
  // A ping fails on a closing session, and grpc-js would then drop the connection with its calls.
  session.ping = () => true;
  session.close();
}

/** Call this once the server's connection injector exists. */
export function guardHttp2Streams(server: Server): void {
  for (const http2Server of http2ServersOf(server)) {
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
      enlargeWindowOnDemand(stream);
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
