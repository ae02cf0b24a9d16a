// A TCP proxy that can stop forwarding, as a paused process or a dead link does.
import { connect, createServer, type Socket } from "node:net";

/** Adds itself to `running`, for the caller to stop. */
export async function stallingProxy(
  target: number,
  running: { stop(): void }[],
): Promise<{ port: number; stuck: boolean }> {
  const sockets = new Set<Socket>();
  const state = { port: 0, stuck: false };
  const server = createServer((inner) => {
    const outer = connect(target, "127.0.0.1");
    for (const [from, to] of [
      [inner, outer],
      [outer, inner],
    ] as const) {
      sockets.add(from);
      from.on("error", () => undefined);
      from.on("close", () => {
        if (!state.stuck) to.destroy();
      });
      from.on("data", (data) => {
        if (state.stuck) from.pause();
        else to.write(data);
      });
    }
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  state.port = typeof address === "object" && address !== null ? address.port : 0;
  running.push({
    stop: () => {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  });
  return state;
}
