// The cluster version that a Raft log requires as entries are appended and truncated.
import { expect, it } from "vitest";
import { LogVersion } from "../../../src/driver/raft/log-version.js";

it("requires the highest version of its entries, excluding truncated ones", () => {
  const log = new LogVersion(1);
  log.appended(5, 1);
  log.appended(6, 2);
  log.appended(7, 2);
  log.appended(8, 1);
  expect(log.needed).toBe(2);
  log.truncated(7);
  expect(log.needed).toBe(2);
  log.truncated(6);
  expect(log.needed).toBe(1);
});

it("always requires the version of its base", () => {
  const log = new LogVersion(2);
  log.truncated(1);
  expect(log.needed).toBe(2);
});
