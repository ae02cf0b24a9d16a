// One shared read buffer for all sockets of a node, which listeners borrow during each callback.
// Otherwise Node.js would allocate for every read, and run a full garbage collection after every 64
// MB. Hot path: `npm run bench -- sdk`.

import net, { type OnReadOpts, type Socket, type SocketConstructorOpts } from "node:net";
import { borrowedEvent } from "./frame-stream.js";

/** Other runtimes buffer socket data internally. */
export const isNode = !("bun" in process.versions || "deno" in process.versions);

/** Node.js's internal connection handle. Windows has no descriptors for sockets. */
export type HandleOwner = { _handle?: { readonly fd?: number } | null };

const readBuffer = Buffer.allocUnsafeSlow(256 * 1024);

/** Opens a connection that reads into a shared buffer. */
export function connectWithSharedBuffer(
  target: { host: string; port: number },
  onConnect: () => void,
): Socket {
  if (!isNode) return net.connect(target, onConnect);
  const socket: Socket = net.connect(
    { ...target, onread: sharedBufferOptions(() => socket) },
    onConnect,
  );
  return socket;
}

/**
 * Connects a client socket whose "data" listeners receive a copy that they may retain. This is
 * still cheaper than Node.js's per-read allocation and stream handling.
 */
export function connectCopying(
  target: { host: string; port: number },
  onConnect: () => void,
): Socket {
  if (!isNode) return net.connect(target, onConnect);
  const callback = (length: number): boolean => {
    socket.emit("data", Buffer.from(readBuffer.subarray(0, length)));
    return true;
  };
  const socket: Socket = net.connect(
    { ...target, onread: { buffer: readBuffer, callback } },
    onConnect,
  );
  return socket;
}

/**
 * Takes over a connection, since Node.js offers `onread` only to sockets that it did not accept.
 * Bytes already read are still emitted as "data". Returns undefined if the socket cannot be taken
 * over.
 */
export function takeOver(accepted: Socket, allowHalfOpen = false): Socket | undefined {
  const owner = accepted as HandleOwner;
  const handle = owner._handle;
  const isPlain = isNode && !("encrypted" in accepted) && accepted.writableLength === 0;
  if (!isPlain || !accepted.writable || !handle || !("useUserBuffer" in handle)) return undefined;
  const buffered: unknown = accepted.readableLength > 0 && accepted.read(accepted.readableLength);
  owner._handle = null;
  accepted.destroy();
  const options = { handle, allowHalfOpen, onread: sharedBufferOptions(() => socket) };
  const socket: Socket = new net.Socket(options as SocketConstructorOpts);
  if (buffered instanceof Buffer) socket.unshift(buffered);
  return socket;
}

function sharedBufferOptions(socket: () => Socket): OnReadOpts {
  const callback = (length: number): boolean => {
    socket().emit(borrowedEvent, readBuffer, length);
    return true;
  };
  return { buffer: readBuffer, callback };
}
