// Peer transports with their listeners on loopback.
import { randomUUID } from "node:crypto";
import type { Server as TcpServer } from "node:net";
import { Server, ServerCredentials, type ServerDuplexStream } from "@grpc/grpc-js";
import { expect } from "vitest";
import { openGuard } from "../../../src/api/admission/guard.js";
import { FrameListener } from "../../../src/api/grpc/session/frame-listener.js";
import { SharedPort } from "../../../src/api/grpc/shared-port.js";
import { peerServiceDefinition } from "../../../src/gen/services.js";
import { supportedVersions } from "../../../src/model/cluster-version.js";
import { type NodeId, nodeId } from "../../../src/model/ids.js";
import { enlargeWindow } from "../../../src/platform/peer/peer-window.js";
import {
  TcpPeerTransport,
  type TcpPeerTransportOptions,
} from "../../../src/platform/peer/tcp-peer-transport.js";
import type { Logger } from "../../../src/ports/logger.js";
import type { Metrics } from "../../../src/ports/metrics.js";
import type { PeerMessage } from "../../../src/ports/peer-transport.js";
import type { CloseStatus, FrameStream } from "../../../src/protocol/stream/frame-stream.js";
import { acceptCall, withFrames } from "../../../src/protocol/stream/grpc-stream.js";
import { eventually } from "../../eventually.js";

export const noopLogger: Logger = {
  debug: () => {},
  info: () => {},
  warn: () => {},
  error: () => {},
};
export const n1 = nodeId("n1");
export const n2 = nodeId("n2");

/** Counts dropped messages by reason. */
class DropMetrics implements Metrics {
  readonly dropped = new Map<string, number>();
  count(name: string, amount = 1, labels: Readonly<Record<string, string>> = {}): void {
    if (name !== "holdfast_peer_dropped_messages_total") return;
    const reason = labels["reason"] ?? "";
    this.dropped.set(reason, (this.dropped.get(reason) ?? 0) + amount);
  }
  gauge(): void {}
}

export type Node = {
  readonly transport: TcpPeerTransport;
  readonly metrics: DropMetrics;
  readonly received: { from: NodeId; message: PeerMessage }[];
  readonly port: number;
  /** Its inbound connections. */
  readonly accepted: Set<FrameStream>;
  stop(): void;
};

export const running: { stop(): void }[] = [];
export function stopAll(): void {
  for (const node of running.splice(0)) node.stop();
}

/** The transport that a node's port accepts. Some proxies pass only gRPC. */
type Carrier = "socket" | "grpc";
export const carriers: readonly Carrier[] = ["socket", "grpc"];

const exchange = withFrames(peerServiceDefinition.exchange);
const frameBytesMax = 32 * 1024 * 1024;

type Listener = { readonly port: number; close(): void };

async function socketListener(
  accept: (stream: FrameStream) => void,
  port: number,
): Promise<Listener> {
  const handlers = new Map([[exchange.path, accept]]);
  const listener = new FrameListener({
    guard: openGuard,
    clusterId: () => "c",
    handlers,
    frameBytesMax,
  });
  const shared = new SharedPort({
    http2: (socket) => socket.destroy(),
    frames: (socket) => listener.accept(socket),
  });
  const close = (): void => {
    shared.close();
    listener.destroy();
  };
  return { port: await shared.listen(`127.0.0.1:${port}`), close };
}

async function grpcListener(
  accept: (stream: FrameStream) => void,
  port: number,
): Promise<Listener> {
  const server = new Server({ "grpc.max_receive_message_length": frameBytesMax });
  const serve = (call: ServerDuplexStream<Buffer, Buffer>): void => {
    enlargeWindow(call);
    accept(acceptCall(call));
  };
  server.addService({ exchange }, { exchange: serve });
  const bound = await new Promise<number>((resolve, reject) => {
    server.bindAsync(`127.0.0.1:${port}`, ServerCredentials.createInsecure(), (error, actual) =>
      error === null ? resolve(actual) : reject(error),
    );
  });
  return { port: bound, close: () => server.forceShutdown() };
}

type NodeOptions = Partial<Pick<TcpPeerTransportOptions, "queueBytesMax" | "facts" | "logger">> & {
  readonly carrier?: Carrier;
};

export async function startNode(
  self: NodeId,
  port = 0,
  { carrier = "socket", ...overrides }: NodeOptions = {},
): Promise<Node> {
  const metrics = new DropMetrics();
  const transport = new TcpPeerTransport({
    self,
    address: `${self}.example:7401`,
    logger: noopLogger,
    metrics,
    facts: { versions: supportedVersions, holdsVersion: false, process: randomUUID() },
    ...overrides,
  });
  const received: Node["received"] = [];
  transport.onMessage((from, { kind, payload }) => {
    received.push({ from, message: { kind, payload: Buffer.from(payload) } });
  });
  const open = carrier === "socket" ? socketListener : grpcListener;
  const accepted = new Set<FrameStream>();
  const listener = await open((stream) => transport.accept(trackOpen(stream, accepted)), port);
  const stop = (): void => {
    transport.close();
    listener.close();
  };
  const node = { transport, metrics, received, port: listener.port, accepted, stop };
  running.push(node);
  return node;
}

/** Tracks the stream in `open` until it closes. */
function trackOpen(stream: FrameStream, open: Set<FrameStream>): FrameStream {
  open.add(stream);
  return {
    listen: (listener) => {
      const closed = (status: CloseStatus): void => {
        open.delete(stream);
        listener.closed(status);
      };
      stream.listen({ ...listener, closed });
    },
    write: (frame, taken) => stream.write(frame, taken),
    pause: () => stream.pause(),
    resume: () => stream.resume(),
    end: (status) => stream.end(status),
  };
}

/** Listens on loopback, and returns the port. */
export async function listenOnLoopback(server: TcpServer, port = 0): Promise<number> {
  await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
  const address = server.address();
  return typeof address === "object" && address !== null ? address.port : 0;
}

export const text = (message: PeerMessage): string => Buffer.from(message.payload).toString();
export const raftMessage = (body: string): PeerMessage => ({
  kind: "raft",
  payload: Buffer.from(body),
});

export function connect(a: Node, b: Node): void {
  a.transport.setAddress(n2, `127.0.0.1:${b.port}`);
  b.transport.setAddress(n1, `127.0.0.1:${a.port}`);
}

/** Waits until both have reached each other, and only the connection that n1 opened is left. */
export function untilSettled(a: Node, b: Node): Promise<void> {
  return eventually(() => {
    expect(a.transport.peerInfo(n2)?.address).toBeDefined();
    expect(b.transport.peerInfo(n1)?.address).toBeDefined();
    expect([a.accepted.size, b.accepted.size]).toEqual([0, 1]);
  });
}
