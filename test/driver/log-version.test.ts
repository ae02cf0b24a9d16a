// Which version a log demands as entries come and go at its end.
import { expect, it } from "vitest";
import { LogVersion } from "../../src/driver/raft/log-version.js";

it("demands the greatest version of its entries, and forgets those that were truncated", () => {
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

it("never forgets what its beginning demands", () => {
  const log = new LogVersion(2);
  log.truncated(1);
  expect(log.needed).toBe(2);
});
