// The cluster version that a Raft log requires as entries are appended and truncated.
import { expect, it } from "vitest";
import { LogVersion } from "../../../src/driver/raft/log-version.js";

it("requires the highest version of its entries, excluding truncated ones", () => {
  const log = new LogVersion(1);
  log.onAppend(5, 1);
  log.onAppend(6, 2);
  log.onAppend(7, 2);
  log.onAppend(8, 1);
  expect(log.required).toBe(2);
  log.onTruncate(7);
  expect(log.required).toBe(2);
  log.onTruncate(6);
  expect(log.required).toBe(1);
});

it("always requires the version of its base", () => {
  const log = new LogVersion(2);
  log.onTruncate(1);
  expect(log.required).toBe(2);
});
