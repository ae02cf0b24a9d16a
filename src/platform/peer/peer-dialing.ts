// Opens the stream to a peer: on a socket, or by gRPC if a proxy supports only HTTP/2.

import { isIPv6 } from "node:net";
import { Client } from "@grpc/grpc-js";
import { peerServiceDefinition } from "../../gen/services.js";
import { tryWritev } from "../../protocol/stream/descriptor.js";
import { DialedStream, type DialSecurity } from "../../protocol/stream/dialed-stream.js";
import { directChannelOptions, targetOf } from "../../protocol/stream/dialing.js";
import type { FrameStream } from "../../protocol/stream/frame-stream.js";
import { channelCredentials, openCall } from "../../protocol/stream/grpc-stream.js";
import { connectWithSharedBuffer } from "../../protocol/stream/read-buffer.js";
import { lookupPeer } from "./host-lookup.js";
import { peerFrameBytesMax } from "./peer-connection.js";
import { tlsChannelOptions } from "./peer-credentials.js";

const channelOptions = {
  ...directChannelOptions,
  ...tlsChannelOptions,
  // After a failure, grpc-js connects once more although its channel is closed. If the peer is up
  // by then, that connection leaks. An immediate retry fails like the first attempt.
  "grpc.initial_reconnect_backoff_ms": 1,
  // Pings detect half-open and unresponsive connections. After a one-way partition, TCP's
  // retransmission backoff could last as long as the partition did.
  "grpc.keepalive_time_ms": 3000,
  "grpc.keepalive_timeout_ms": 1000,
  "grpc.keepalive_permit_without_calls": 1,
  "grpc.max_send_message_length": -1,
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_retries": 0,
} as const;

const { path } = peerServiceDefinition.exchange;

/**
 * @param tls undefined for plaintext
 * @param onFallback called when the stream restarts as a gRPC call
 */
export function dialPeer(
  address: string,
  tls: DialSecurity | undefined,
  onFallback: () => void,
): FrameStream {
  const fallBack = (wasConnected: boolean, ip?: string): FrameStream | undefined => {
    if (!wasConnected) return undefined;
    onFallback();
    // Given the host name, grpc-js would start a lookup of its own.
    const resolved = ip ? address.replace(/.*:/, isIPv6(ip) ? `[${ip}]:` : `${ip}:`) : address;
    const options = { "grpc.default_authority": address, ...channelOptions };
    const client = new Client(targetOf(resolved), channelCredentials(tls), options);
    const call = openCall(client, path);
    const end = (): void => {
      call.end();
      client.close();
    };
    return { ...call, end };
  };
  return new DialedStream({
    address,
    tls,
    path,
    frameBytesMax: peerFrameBytesMax,
    fallBack,
    lookup: lookupPeer,
    direct: tryWritev,
    connect: connectWithSharedBuffer,
  });
}
