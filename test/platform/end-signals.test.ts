// One Ctrl-C that arrives twice, as under npm with bash, is one request to stop.
import { EventEmitter } from "node:events";
import { afterEach, expect, it, vi } from "vitest";
import { processTerminal } from "../../cli/terminal.js";
import { repeatedSignalMs } from "../../src/base/repeated-signals.js";
import { onStopRequest } from "../../src/platform/end-signals.js";

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

/** Returns a function that delivers SIGINT, and tells whether the process would survive it. */
function fakeSignals(): () => boolean {
  vi.useFakeTimers();
  const signals = new EventEmitter();
  for (const method of ["on", "off"] as const) {
    vi.spyOn(process, method).mockImplementation(signals[method].bind(signals) as never);
  }
  for (const stream of [process.stdout, process.stderr]) vi.spyOn(stream, "on").mockReturnThis();
  return () => signals.emit("SIGINT", "SIGINT");
}

it("a server sees a second signal only after a pause", () => {
  const [interrupt, stop] = [fakeSignals(), vi.fn()];
  onStopRequest(stop);
  interrupt();
  interrupt();
  expect(stop).toHaveBeenCalledTimes(1);
  vi.advanceTimersByTime(repeatedSignalMs);
  interrupt();
  expect(stop).toHaveBeenCalledTimes(2);
});

it("cachectl is killed by a second signal only after a pause", () => {
  const [interrupt, stop] = [fakeSignals(), vi.fn()];
  const release = processTerminal().onInterrupt(stop);
  interrupt();
  release();
  expect(interrupt()).toBe(true);
  vi.advanceTimersByTime(repeatedSignalMs);
  expect(interrupt()).toBe(false);
  expect(stop).toHaveBeenCalledTimes(1);
});
