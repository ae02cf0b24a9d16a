// A TCP proxy that can stop forwarding, as a paused process or a dead link does.
import { connect, createServer, type Socket } from "node:net";

/**
 * Adds itself to `running`, for the caller to stop. A direction that has forwarded more than
 * `bytesMax` stalls for good, even within a frame.
 */
export async function stallingProxy(
  target: number,
  running: { stop(): void }[],
): Promise<{ port: number; stuck: boolean; bytesMax: number }> {
  const sockets = new Set<Socket>();
  const state = { port: 0, stuck: false, bytesMax: Number.POSITIVE_INFINITY };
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
      let limitedBytes = 0;
      from.on("data", (data: Buffer) => {
        if (state.stuck) return void from.pause();
        to.write(data.subarray(0, Math.max(0, state.bytesMax - limitedBytes)));
        if (Number.isFinite(state.bytesMax)) limitedBytes += data.length;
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
