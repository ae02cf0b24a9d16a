// Sends one request to another node's public API, for startup code that has no local node yet.

import { type ChannelCredentials, Client, credentials } from "@grpc/grpc-js";
import { tlsChannelOptions } from "../../platform/peer/peer-credentials.js";
import { dialFailure, directChannelOptions, targetOf } from "../../protocol/stream/dialing.js";

/** A unary method, as the generated service tables describe it. */
export type UnaryMethod<Request, Reply> = {
  readonly path: string;
  readonly requestSerialize: (message: Request) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Reply;
};

/** A client of the node at "host:port", by default without TLS. The caller must close it. */
export function createNodeClient(
  address: string,
  channelCredentials: ChannelCredentials = credentials.createInsecure(),
): Client {
  return new Client(targetOf(address), channelCredentials, {
    ...directChannelOptions,
    ...tlsChannelOptions,
  });
}

/** A short reason for a missing response. */
export class NoResponse {
  readonly reason: string;

  constructor(reason: string) {
    this.reason = reason;
  }
}

export function queryNode<Request, Reply>(
  client: Client,
  method: UnaryMethod<Request, Reply>,
  request: Request,
  timeoutMs: number,
): Promise<Reply | NoResponse> {
  return new Promise((resolve) => {
    client.makeUnaryRequest(
      method.path,
      method.requestSerialize,
      method.responseDeserialize,
      request,
      { deadline: Date.now() + timeoutMs },
      (error, response) => {
        if (error === null && response !== undefined) resolve(response);
        else resolve(new NoResponse(dialFailure(error?.details || error?.message || "nothing")));
      },
    );
  });
}
