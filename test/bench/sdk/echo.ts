// A bare gRPC streaming echo server, the baseline for the cost of a round trip.

import { Server, ServerCredentials, type ServerDuplexStream } from "@grpc/grpc-js";
import { serve } from "../../support/subprocess.js";

const asIs = (bytes: Buffer): Buffer => bytes;

const definition = {
  echo: {
    path: "/bench.Echo/Echo",
    requestStream: true,
    responseStream: true,
    requestSerialize: asIs,
    requestDeserialize: asIs,
    responseSerialize: asIs,
    responseDeserialize: asIs,
  },
} as const;

const server = new Server();
server.addService(definition, {
  echo: (call: ServerDuplexStream<Buffer, Buffer>) => {
    call.on("data", (data: Buffer) => call.write(data));
    call.on("end", () => call.end());
  },
});
server.bindAsync(process.argv[2] ?? "", ServerCredentials.createInsecure(), (error) => {
  if (error !== null) throw error;
  serve({});
});
