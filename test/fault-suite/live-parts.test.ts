// Components of the live fault suite: the partitioned primary checker, failover timing and the
// fault proxy.
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { checkCutOff } from "../../jepsen-like/invariants/cut-off.js";
import { availabilityOf, type Episode } from "../../jepsen-like/scenarios/live/availability.js";
import { LinkProxy } from "../../jepsen-like/world/live/link-proxy.js";
import { LivePorts } from "../../jepsen-like/world/live/live-ports.js";
import { Violation } from "../../src/drill/checkers/violation.js";
import { type Action, History } from "../../src/drill/history/history.js";

const leaseMs = 1000;

/** A history of responses `[invoked, ended, epoch]` of shard 3. */
function historyOf(...responses: readonly (readonly [number, number, number])[]): History {
  const history = new History();
  const action: Action = { f: "get" };
  for (const [invokedAt, endedAt, epoch] of responses) {
    const common = { namespace: "strict", key: "k", action, insync: true, linearizable: true };
    const operation = history.begin({ client: 1, ...common, invokedAt });
    const answer = { value: "v", version: 1, sequence: 1, shard: 3, epoch };
    Object.assign(operation, { endedAt, ending: "ok", answer });
  }
  return history;
}

describe("the partitioned primary checker", () => {
  const partition = {
    node: "n1",
    shards: new Map([[3, 7]]),
    from: 5000,
    to: 9000,
    leaseMs,
    probes: [1],
  };

  it("accepts responses within the lease, from the successor and after healing", () => {
    const history = historyOf([5900, 5950, 7], [6500, 6510, 8], [8990, 9010, 7], [9100, 9110, 7]);
    expect(checkCutOff(history, [partition])).toEqual({ answered: 1, refused: 0 });
  });

  it("detects an old-epoch response to a request sent after the lease expired", () => {
    const history = historyOf([5900, 5950, 7], [6100, 6110, 7]);
    expect(() => checkCutOff(history, [partition])).toThrow(Violation);
    expect(() => checkCutOff(history, [partition])).toThrow(/I7: n1 answered 30 ms after/);
  });
});

describe("availability", () => {
  it("measures the longest gap in responses and the time to the next epoch's first", () => {
    const history = historyOf([900, 1000, 7], [1090, 1100, 7], [2400, 2500, 9], [2600, 2700, 9]);
    const episode: Episode = {
      name: "kill-primary",
      whom: "n1",
      from: 1200,
      undoneAt: 2600,
      wholeAt: 3000,
      hit: new Map([[3, 7]]),
    };
    const { nemeses, failovers, longestGapMsByShard } = availabilityOf(history.operations, [
      episode,
    ]);
    expect(nemeses).toMatchObject([{ name: "kill-primary", episodes: 1, longestGapMs: 1300 }]);
    expect(failovers).toEqual({ count: 1, p50: 1300, p99: 1300, max: 1300 });
    expect(longestGapMsByShard).toEqual({ "3": 1400 });
  });
});

describe("a proxy", () => {
  let ports: LivePorts;
  let echo: Server;
  let proxy: LinkProxy;
  beforeAll(async () => {
    ports = await LivePorts.reserve(2);
    echo = createServer((socket) => socket.on("error", () => undefined).pipe(socket));
    echo.listen(ports.node(0), "127.0.0.1");
    await once(echo, "listening");
    proxy = await LinkProxy.listen(ports.link(0, 1), ports.node(0));
  });
  afterAll(async () => {
    proxy.close();
    echo.close();
    await ports[Symbol.asyncDispose]();
  });

  it("listens in the configured port range", async () => {
    await using moved = await LivePorts.reserve(3, 14_000);
    expect(moved.base).toBeGreaterThanOrEqual(14_000);
    expect(Math.max(moved.clientLink(2), moved.node(2) + 100)).toBeLessThan(15_000);
  });

  async function open(): Promise<Socket> {
    const socket = connect(ports.link(0, 1), "127.0.0.1");
    await once(socket, "connect");
    return socket;
  }

  it("forwards bytes, holds them while blackholed and delivers them later", async () => {
    const socket = await open();
    socket.write("one");
    expect(String((await once(socket, "data"))[0])).toBe("one");
    proxy.setShape({ kind: "blackhole" });
    const received: string[] = [];
    socket.on("data", (bytes: Buffer) => received.push(String(bytes)));
    socket.write("two");
    // A later message through an open link is answered first.
    const other = connect(ports.node(0), "127.0.0.1");
    other.write("direct");
    await once(other, "data");
    expect(received).toEqual([]);
    proxy.setShape({ kind: "open" });
    await expect.poll(() => received.join("")).toBe("two");
    socket.destroy();
    other.destroy();
  });

  it("resets open connections and refuses new ones while cut", async () => {
    const socket = await open();
    socket.write("one");
    await once(socket, "data");
    proxy.setShape({ kind: "cut" });
    const [error] = await once(socket, "error");
    expect(error).toMatchObject({ code: "ECONNRESET" });
    const later = connect(ports.link(0, 1), "127.0.0.1");
    await expect(once(later, "close")).rejects.toMatchObject({ code: "ECONNRESET" });
    proxy.setShape({ kind: "open" });
    (await open()).destroy();
  });

  it("adds latency and limits bandwidth", async () => {
    proxy.setShape({ kind: "delay", delayMs: 100 });
    const socket = await open();
    const startedAt = performance.now();
    socket.write("one");
    await once(socket, "data");
    expect(performance.now() - startedAt).toBeGreaterThan(190);
    proxy.setShape({ kind: "throttle", bytesPerSecond: 10 });
    socket.write("two");
    await once(socket, "data");
    const sentAt = performance.now();
    socket.write("end");
    await once(socket, "data");
    expect(performance.now() - sentAt).toBeGreaterThan(250);
    proxy.setShape({ kind: "open" });
    socket.destroy();
  });
});
