// A frame stream over a gRPC call, for clients in other languages, older releases, and proxies that
// support only HTTP/2.

import {
  type ChannelCredentials,
  type Client,
  credentials,
  Metadata,
  type MethodDefinition,
  type ServerDuplexStream,
  type ServiceError,
  type StatusObject,
  status,
} from "@grpc/grpc-js";
import type { DialSecurity } from "./dialed-stream.js";
import type { CloseStatus, FrameStream } from "./frame-stream.js";

/** The trailer with the encoded cache.v1.Error. */
const errorTrailer = "holdfast-error-bin";

const asIs = (bytes: Buffer): Buffer => bytes;

/** Returns a variant of the method whose messages gRPC passes as raw bytes. */
export function withFrames<Request, Reply>(
  method: MethodDefinition<Request, Reply>,
): MethodDefinition<Buffer, Buffer> {
  return {
    ...method,
    requestSerialize: asIs,
    requestDeserialize: asIs,
    responseSerialize: asIs,
    responseDeserialize: asIs,
  };
}

/** Builds channel credentials equivalent to a socket's TLS settings; undefined means no TLS. */
export function channelCredentials(tls: DialSecurity | undefined): ChannelCredentials {
  if (tls === undefined) return credentials.createInsecure();
  const { secureContext, checkServerIdentity } = tls;
  return credentials.createFromSecureContext(secureContext, { checkServerIdentity });
}

/** Opens a stream as a call of the method at `path`. */
export function openCall(client: Pick<Client, "makeBidiStreamRequest">, path: string): FrameStream {
  const call = client.makeBidiStreamRequest(path, asIs, asIs);
  return {
    listen: (listener) => {
      const close = once((closeStatus) => listener.closed(closeStatus));
      call.on("data", (frame: Buffer) => listener.frame(frame));
      call.on("error", (error: ServiceError) => close(closeStatusOf(error)));
      call.on("end", () => close({ code: status.OK, details: "" }));
    },
    write: (frame, taken) => void call.write(frame, taken),
    pause: () => void call.pause(),
    resume: () => void call.resume(),
    end: () => call.cancel(),
  };
}

/** The stream of a call that a server has accepted. Its method must be {@link withFrames}. */
export function acceptCall(call: ServerDuplexStream<Buffer, Buffer>): FrameStream {
  return {
    listen: (listener) => {
      const close = once((closeStatus) => listener.closed(closeStatus));
      const cancelled = (): void =>
        close({ code: status.CANCELLED, details: "the call has ended" });
      call.on("data", (frame: Buffer) => listener.frame(frame));
      call.on("end", () => listener.finished?.());
      call.on("cancelled", cancelled);
      call.on("close", cancelled);
    },
    write: (frame, taken) => void call.write(frame, taken),
    pause: () => void call.pause(),
    resume: () => void call.resume(),
    end: (closeStatus) => {
      if (closeStatus === undefined) call.end();
      else call.emit("error", statusOf(closeStatus));
    },
  };
}

export function statusOf({ code, details, error }: CloseStatus): StatusObject {
  const metadata = new Metadata();
  if (error !== undefined) metadata.set(errorTrailer, Buffer.from(error));
  return { code, details, metadata };
}

export function closeStatusOf({ code, details, message, metadata }: ServiceError): CloseStatus {
  // Errors that grpc-js makes itself may lack what their type promises.
  const trailer = (metadata as Metadata | undefined)?.get(errorTrailer)[0];
  const error = typeof trailer === "string" ? undefined : trailer;
  return { code, details: details || message, error };
}

function once(close: (closeStatus: CloseStatus) => void): (closeStatus: CloseStatus) => void {
  let isClosed = false;
  return (closeStatus) => {
    if (isClosed) return;
    isClosed = true;
    close(closeStatus);
  };
}
