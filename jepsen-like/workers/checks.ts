// Applies a model's two checks over time.

import { setTimeout as delay } from "node:timers/promises";
import { demand } from "../../src/drill/checkers/violation.js";
import type { WorkerModel } from "./model.js";

type Checked = Pick<WorkerModel, "checkSafety" | "backlog" | "progressMs">;

const pollMs = 250;
const examplesMax = 5;

/** Checks safety repeatedly for this long. @throws {Violation} */
export async function watchSafety(model: Checked, ms: number): Promise<void> {
  const end = performance.now() + ms;
  do {
    await delay(Math.min(pollMs, ms));
    await model.checkSafety();
  } while (performance.now() < end);
}

/**
 * Waits until the backlog has drained, and checks safety meanwhile. Returns its initial size.
 * @param when the situation, for the message
 * @throws {Violation}
 */
export async function awaitProgress(model: Checked, when: string): Promise<number> {
  const start = performance.now();
  let left = await model.backlog();
  const size = left.length;
  const allowedMs = model.progressMs.fixed + size * model.progressMs.each;
  while (left.length > 0 && performance.now() - start < allowedMs) {
    await watchSafety(model, pollMs);
    left = await model.backlog();
  }
  await model.checkSafety();
  demand(left.length === 0, "worker-progress", () => {
    const summary = `${when}, ${left.length} of a backlog of ${size} remain after ${allowedMs} ms`;
    return [summary, ...left.slice(0, examplesMax)].join("\n  ");
  });
  return size;
}
