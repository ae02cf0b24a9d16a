// Finds the stream and the connection of a server call, for which grpc-js has no public API.

import type { Http2Session, Http2Stream } from "node:http2";

type ServerCall = { readonly call?: { readonly stream?: Http2Stream } };

/** Undefined for a call over plain HTTP, or if a later grpc-js keeps its stream elsewhere. */
export function streamOf(call: object): Http2Stream | undefined {
  return (call as ServerCall).call?.stream;
}

/** Undefined if the call has ended, or has no stream. */
export function sessionOf(call: object): Http2Session | undefined {
  return streamOf(call)?.session;
}
