// Finds the connection of a server call, for which grpc-js has no public API.

import type { Http2Session } from "node:http2";

type ServerCall = { readonly call?: { readonly stream?: { readonly session?: Http2Session } } };

/** Undefined if the call has ended, or if a later grpc-js keeps its stream elsewhere. */
export function sessionOf(call: object): Http2Session | undefined {
  return (call as ServerCall).call?.stream?.session;
}
