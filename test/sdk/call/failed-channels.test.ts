// What failed connection attempts leave behind, with real gRPC channels and a fake clock.
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { setImmediate } from "node:timers/promises";
import { connectivityState } from "@grpc/grpc-js";
import { expect, it, onTestFinished, vi } from "vitest";
import { ChannelPool, channelTo } from "../../../src/sdk/call/channel-pool.js";
import { PortBlock } from "../../support/port-block.js";

it.each(["open", "closed"])("a pool that is %s releases them, and never redials", async (state) => {
  await using ports = await PortBlock.reserve();
  const signals: AbortSignal[] = [];
  const pool = new ChannelPool({
    now: () => Date.now(),
    isMember: () => false,
    make: (address, signal) => {
      signals.push(signal);
      return channelTo(address, { proxy: false, signal });
    },
  });
  const onSocket = vi.fn();
  subscribe("net.client.socket", onSocket);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"] });
  onTestFinished(() => {
    pool.close();
    vi.useRealTimers();
    unsubscribe("net.client.socket", onSocket);
  });
  for (let attempt = 0; attempt < 5; attempt++) {
    const channel = pool.channel(`127.0.0.1:${ports.base}`).getChannel();
    while (channel.getConnectivityState(true) !== connectivityState.TRANSIENT_FAILURE) {
      await setImmediate();
    }
    await vi.advanceTimersByTimeAsync(5000);
  }
  expect(onSocket).toHaveBeenCalledTimes(5);
  if (state === "closed") pool.close();
  await vi.advanceTimersByTimeAsync(10 * 60_000);
  expect(vi.getTimerCount()).toBe(0);
  expect(signals.map(({ aborted }) => aborted)).toEqual(Array(5).fill(true));
  expect(onSocket).toHaveBeenCalledTimes(5);
});
