// Sizes the HTTP/2 flow control window of gRPC connections. The default of 64 KiB per round trip
// suits a local network, but would limit an intercontinental link to about 0.5 MB/s.

import type { Http2Session, Http2Stream } from "node:http2";
import { sessionOf } from "../grpc-session.js";

/** Enough for 50 MB a second at round trips of 150 ms. */
const windowBytes = 8 * 1024 * 1024;
const defaultBytes = 65_535;
const enlarged = new WeakSet<Http2Session>();

/**
 * Enlarges the flow control window of a call's connection. gRPC has an option for the windows of
 * its clients only, so this looks for the server's session inside the call. Without one, the window
 * stays small.
 */
export function enlargeWindow(call: object): void {
  enlargeSessionWindow(sessionOf(call));
}

/**
 * Enlarges the window as soon as a call announces a message that exceeds the default, of which
 * each further 64 KiB would cost a round trip. Call this after gRPC has accepted the call.
 */
export function enlargeWindowOnDemand(stream: Http2Stream): void {
  const { session } = stream;
  if (session === undefined || enlarged.has(session) || stream.readableFlowing === null) return;
  stream.once("data", (first: Buffer) => {
    // A message begins with a compression flag and its length.
    if (first.length >= 5 && first.readUInt32BE(1) > defaultBytes) enlargeSessionWindow(session);
  });
}

function enlargeSessionWindow(session: Http2Session | undefined): void {
  if (session === undefined || session.destroyed || enlarged.has(session)) return;
  enlarged.add(session);
  session.settings({ initialWindowSize: windowBytes });
  session.setLocalWindowSize(windowBytes);
}
