// Sizes gRPC messages, and adds them to the count of bytes by which a node schedules garbage
// collection (base/buffer-traffic.ts). They are copied several times inside grpc-js and Node.js,
// where the node cannot see them.

import type { ServiceDefinition } from "@grpc/grpc-js";
import { countTraffic } from "../../base/buffer-traffic.js";

const largeBytes = 64 * 1024;

export function withCountedMessages(definition: ServiceDefinition): ServiceDefinition {
  const methods = Object.entries(definition).map(([name, method]) => {
    const requestDeserialize = (bytes: Buffer): unknown => {
      // A collection now would find a large message and its chunks alive, and promote them.
      if (bytes.length > largeBytes) setImmediate(countTraffic, bytes.length);
      else countTraffic(bytes.length);
      return method.requestDeserialize(bytes);
    };
    const responseSerialize = (message: unknown): Buffer => {
      const bytes = method.responseSerialize(message);
      countTraffic(bytes.length);
      return bytes;
    };
    return [name, { ...method, requestDeserialize, responseSerialize }];
  });
  return Object.fromEntries(methods);
}

/** The approximate memory of a decoded message. */
export function estimateBytes(message: unknown): number {
  if (message instanceof Uint8Array || typeof message === "string") return message.length;
  if (typeof message !== "object" || message === null) return 0;
  return Object.values(message).reduce((sum: number, field) => sum + estimateBytes(field), 100);
}
