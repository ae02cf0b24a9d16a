// Opens a gRPC subscription to one node's InvalidationService.

import type { Client, ServiceError } from "@grpc/grpc-js";
import { invalidationServiceDefinition } from "../../gen/services.js";
import type { NearConnect, NearConnection } from "../../protocol/near/invalidation-follower.js";
import type { StreamResponse } from "../../protocol/near/near-stream.js";
import { isAccessError } from "../access-errors.js";
import { errorOfCall } from "../call/call-failure.js";
import type { ChannelPool } from "../call/channel-pool.js";
import { decodeResponse } from "./response-decoder.js";

/** `onEnd` may be called twice: with the failure, and without it. */
export function subscribe(
  channel: Pick<Client, "makeBidiStreamRequest">,
  onMessage: (response: StreamResponse) => void,
  onEnd: (failure?: ServiceError) => void,
): NearConnection {
  const { path, requestSerialize } = invalidationServiceDefinition.subscribe;
  const stream = channel.makeBidiStreamRequest(path, requestSerialize, decodeResponse);
  stream.on("data", onMessage);
  stream.on("error", onEnd);
  stream.on("end", onEnd);
  return { send: (request) => void stream.write(request), close: () => stream.cancel() };
}

export function nearConnections(pool: Pick<ChannelPool, "channel">): NearConnect {
  let hasWarned = false;
  /** The nodes whose last subscription was denied. After a token rotation, the next works. */
  const denied = new Set<string>();
  return (address, { message, ended }) => {
    const onMessage = (response: StreamResponse): void => {
      denied.delete(address);
      message(response);
    };
    return subscribe(pool.channel(address), onMessage, (failure) => {
      const error = failure && errorOfCall(failure, address);
      const isDenied = error !== undefined && isAccessError(error);
      // Reads still work without the near cache, so nothing else would show that it is off.
      if (isDenied && denied.has(address) && !hasWarned) {
        hasWarned = true;
        const text = `the near cache is off until access is granted: ${error.message}`;
        process.emitWarning(text, "HoldfastWarning", error.code);
      }
      if (isDenied) denied.add(address);
      ended();
    });
  };
}
