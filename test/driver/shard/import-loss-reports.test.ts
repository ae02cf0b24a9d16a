// A primary reports the losses of an importing namespace, and serves again once they are recorded.

import { expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { instant } from "../../../src/base/time.js";
import type { Command } from "../../../src/core/control/commands/command.js";
import type { NamespaceRecord } from "../../../src/core/control/state/control-state.js";
import { ReplicaReports } from "../../../src/driver/shard/replica-reports.js";
import { namespaceId } from "../../../src/model/ids.js";
import { slotOf } from "../../../src/model/slot.js";
import { systemClock } from "../../../src/platform/system-clock.js";
import { backup, self, shard, standaloneDriver, state } from "./single-primary.js";

const key = utf8("jobs");
const keySlots = [{ lo: slotOf(key), hi: slotOf(key) }];

/** A serving primary whose former primary has just reported a lost write of the key. */
function afterLostWrite(phase: "switched" | "none") {
  const loose = state.namespaces.get("loose") ?? expect.unreachable();
  const moved: NamespaceRecord = { ...loose, config: { ...loose.config, import: phase } };
  const namespaces = new Map([["loose", moved]]);
  const current = { ...state, namespaces };
  const submitted: Command[] = [];
  const time = { now: instant(0) };
  const clock = { ...systemClock, now: () => time.now };
  const submit = (command: Command): void => void submitted.push(command);
  const driver = standaloneDriver({ clock, submit, state: () => current, hasLease: () => true });
  driver.configure(shard(1, [self]), current, time.now);
  expect(driver.mayServe()).toBe(true);
  const quiet = {
    logger: {} as never,
    metrics: { count: () => undefined, gauge: () => undefined },
  };
  const reports = new ReplicaReports({
    self,
    clock,
    submit,
    confirmedRecently: () => true,
    ...quiet,
  });
  const records = [{ kind: "delete", namespace: namespaceId(2), key } as const];
  const events = [{ kind: "lost-keys-invalidated", by: backup, records } as const];
  reports.handle(driver, { proposals: [], lossReports: [], dropped: [], events } as never);
  const record = (slots: typeof keySlots): void =>
    void namespaces.set("loose", { ...moved, importLoss: { at: state.appliedIndex + 1, slots } });
  return { driver, submitted, time, record };
}

it("serves nothing until the slot of a lost write is recorded", () => {
  const { driver, submitted, record } = afterLostWrite("switched");
  expect(submitted).toEqual([{ kind: "report-import-loss", name: "loose", slots: keySlots }]);
  expect(driver.mayServe()).toBe(false);
  record([{ lo: slotOf(utf8("other")), hi: slotOf(utf8("other")) }]);
  expect(driver.mayServe()).toBe(false);
  record(keySlots);
  expect(driver.mayServe()).toBe(true);
});

it("does not wait for the record forever", () => {
  const { driver, time } = afterLostWrite("switched");
  time.now = instant(10_000);
  expect(driver.mayServe()).toBe(true);
});

it("reports nothing without an import", () => {
  const { driver, submitted } = afterLostWrite("none");
  expect([submitted, driver.mayServe()]).toEqual([[], true]);
});
