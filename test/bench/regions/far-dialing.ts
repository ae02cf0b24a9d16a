// Routes a client's connections to remote nodes through proxies that add cross-region latency.

import { Socket } from "node:net";

type Dial = (...args: unknown[]) => Socket;

/** @param links maps each node's port to the proxy port to dial instead */
export function dialThrough(links: ReadonlyMap<number, number>): void {
  const prototype = Socket.prototype as unknown as { connect: Dial };
  const { connect } = prototype;
  prototype.connect = function (this: Socket, ...args: unknown[]): Socket {
    // `net.connect` passes its normalized arguments as one list.
    const [first] = args;
    const target = (Array.isArray(first) ? first[0] : first) as { port?: number | string };
    const link = links.get(Number(target?.port));
    if (link !== undefined) target.port = link;
    return connect.apply(this, args);
  };
}
