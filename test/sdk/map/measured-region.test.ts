// Region detection while the nearest region's node is down.
import { afterEach, expect, it, vi } from "vitest";
import { MeasuredRegion } from "../../../src/sdk/map/measured-region.js";

afterEach(() => void vi.useRealTimers());

it("pings only a silent region again, until it responds", async () => {
  vi.useFakeTimers();
  const latencies = new Map([["eu", 150]]);
  const ping = vi.fn(async (address: string) => latencies.get(address));
  const regions: string[] = [];
  const onRegion = (region: string): void => void regions.push(region);
  const measured = new MeasuredRegion({ ping, now: () => 0, configured: "", onRegion });
  const nodes = new Map(["eu", "us"].map((region) => [region, { region, address: region }]));
  measured.follow({ nodes } as never);
  await vi.advanceTimersByTimeAsync(20_000);
  ping.mockClear();
  latencies.set("us", 1);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(regions).toEqual(["eu", "us"]);
  expect(new Set(ping.mock.calls.flat())).toEqual(new Set(["us"]));
  expect(vi.getTimerCount()).toBe(0);
});
