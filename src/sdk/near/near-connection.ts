// Opens the near cache's gRPC subscription to one node's InvalidationService.

import type { ServiceError } from "@grpc/grpc-js";
import { invalidationServiceDefinition } from "../../gen/services.js";
import { isAccessError } from "../access-errors.js";
import { errorOfCall } from "../call/call-failure.js";
import type { ChannelPool } from "../call/channel-pool.js";
import type { NearConnect } from "./near-cache.js";

export function nearConnections(pool: Pick<ChannelPool, "channel">): NearConnect {
  const { path, requestSerialize, responseDeserialize } = invalidationServiceDefinition.subscribe;
  let hasWarned = false;
  return (address, { message, ended }) => {
    const stream = pool
      .channel(address)
      .makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    stream.on("data", message);
    stream.on("error", (failure: ServiceError) => {
      const error = errorOfCall(failure, address);
      // Reads still work without the near cache, so nothing else would show that it is off.
      if (isAccessError(error) && !hasWarned) {
        hasWarned = true;
        const text = `the near cache is off until access is granted: ${error.message}`;
        process.emitWarning(text, "HoldfastWarning", error.code);
      }
      ended();
    });
    stream.on("end", ended);
    return { send: (request) => void stream.write(request), close: () => stream.cancel() };
  };
}
