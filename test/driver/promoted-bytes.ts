// Prints the bytes that reach V8's old generation per finished peer call, with a node's V8 flags
// and after a burst on a cold process.
import "../../src/server/engine-flags.js";
import { GCProfiler } from "node:v8";
import { Reader, Writer } from "../../src/base/binary.js";
import { instant } from "../../src/base/time.js";
import { PeerCalls } from "../../src/driver/peer-calls.js";
import { nodeId } from "../../src/model/ids.js";

const to = nodeId("n2");
const ids: number[] = [];
const calls = new PeerCalls({
  transport: {
    send: (_to, _lane, { payload }) => ids.push(new Reader(payload).varint()) > 0,
    onLoss: () => undefined,
    peerInfo: () => undefined,
  },
  clock: { now: () => instant(0), wall: () => 0 },
  identity: { unique: () => "1" },
});
const payload = new Uint8Array(8);

function callConcurrently(count: number): void {
  for (let at = 0; at < count; at++) {
    const request = Array.from({ length: 40 }, (_, part) => ({ part, at }));
    const decode = () => request;
    calls.call({ to, method: "data", payload, deadline: instant(1), decode }, () => undefined);
  }
  for (const id of ids.splice(0))
    calls.receiveResponse(to, new Writer(8).varint(id).finishPooled());
}

for (let burst = 0; burst < 3; burst++) callConcurrently(16_000);
const [rounds, inFlight] = [3000, 32];
const profiler = new GCProfiler();
profiler.start();
for (let round = 0; round < rounds; round++) callConcurrently(inFlight);
const sizes = profiler
  .stop()
  .statistics.flatMap(({ beforeGC, afterGC }) => [beforeGC, afterGC])
  .map(({ heapSpaceStatistics }) =>
    heapSpaceStatistics.find((one) => one.spaceName === "old_space"),
  )
  .map((space) => space?.spaceUsedSize ?? Number.NaN);
const promotedBytes = sizes.reduce(
  (sum, size, at) => sum + Math.max(0, size - (sizes[at - 1] ?? size)),
  0,
);
process.stdout.write(`${Math.round(promotedBytes / (rounds * inFlight))}\n`);
