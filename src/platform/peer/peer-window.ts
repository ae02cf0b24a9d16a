// Sizes the HTTP/2 flow control window of peer connections. The default of 64 KiB per round trip
// suits a local network, but would limit an intercontinental link to about 0.5 MB/s.

import type { Http2Session } from "node:http2";
import { sessionOf } from "../grpc-session.js";

/** Enough for 50 MB a second at round trips of 150 ms. */
const windowBytes = 8 * 1024 * 1024;
const enlarged = new WeakSet<Http2Session>();

/**
 * Enlarges the flow control window of a call's connection. gRPC has an option for the windows of
 * its clients only, so this looks for the server's session inside the call. Without one, the window
 * stays small.
 */
export function enlargeWindow(call: object): void {
  const session = sessionOf(call);
  if (session === undefined || session.destroyed || enlarged.has(session)) return;
  enlarged.add(session);
  session.settings({ initialWindowSize: windowBytes });
  session.setLocalWindowSize(windowBytes);
}
