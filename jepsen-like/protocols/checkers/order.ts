// Order: a connection's commands on one slot take effect in order and at most once, and WATCH
// admits no lost update.

import { countCheck } from "../../../src/drill/checkers/violation.js";
import { type Call, errorOf, succeeded, wasRejected } from "../call.js";
import type { Command, Reply } from "../ports.js";
import { labelOf } from "../values.js";
import { type Finding, finding } from "./finding.js";

/** A data command and its result, without the transaction or script that `call` wrapped it in. */
export type Step = { readonly command: Command; readonly reply: Reply; readonly call: Call };

/** Compares the steps of the only client of some new keys with a sequential execution. */
export function checkSequence(steps: readonly Step[]): Finding[] {
  const items = new Map<unknown, Reply>();
  for (const [at, { command, reply, call }] of steps.entries()) {
    if (wasRejected({ reply })) continue;
    // This command may take effect at any later time, so the state is unknown from here on.
    if (errorOf(reply) !== undefined) break;
    countCheck("order");
    const expected = execute(items, command);
    if (reply === expected) continue;
    const onKey = (step: Step): boolean => step.command[1] === command[1];
    const earlier = steps.slice(0, at).filter(onKey).slice(-4);
    const source = steps.slice(at + 1).filter((step) => onKey(step) && step.command[2] === reply);
    const isAbsent = reply === null || reply === 0;
    const hasDeleted = [command, ...earlier.map((step) => step.command)].some(([f]) => f === "DEL");
    let symptom = "wrong-result";
    if (source.length > 0) symptom = "later-write-seen";
    else if (command[0] === "DEL" || (isAbsent && hasDeleted)) symptom = "delete-repeated";
    const message = `${command.join(" ")} returned ${reply} instead of ${expected}`;
    const calls = [...earlier, ...source].map((step) => ({ ...step.call, ...step }));
    return [finding(`order/${symptom}`, message, [...calls, call])];
  }
  return [];
}

function execute(items: Map<unknown, Reply>, [name, key, value = ""]: Command): Reply {
  const before = items.get(key) ?? null;
  switch (name) {
    case "GET":
      return before;
    case "SET":
      items.set(key, value);
      return "OK";
    case "GETSET":
      items.set(key, value);
      return before;
    case "GETDEL":
      items.delete(key);
      return before;
    case "DEL":
      return Number(items.delete(key));
    case "INCR":
      items.set(key, Number(before) + 1);
      return Number(before) + 1;
    default:
      throw new Error(`the sequential model has no command ${name}`);
  }
}

/** @param reads one pipeline, on keys that are only written together, with increasing numbers */
export function checkMonotonicReads(reads: readonly Call[]): Finding[] {
  countCheck("order");
  const versions = reads.filter(succeeded).map(({ reply }) => Number(labelOf(String(reply ?? 0))));
  if (versions.every((version, at) => version >= (versions[at - 1] ?? 0))) return [];
  return [finding("order/reads-go-back", "a later read saw an older state", reads)];
}

/** Reads a watched key, and replaces it by a unique value in a transaction that ends with EXEC. */
export type Update = { readonly read: Call; readonly transaction: readonly Call[] };

export function checkUpdates(form: string, updates: readonly Update[]): Finding[] {
  const replaced = new Map<Reply, Update>();
  for (const update of updates) {
    const exec = update.transaction.at(-1);
    if (exec === undefined || exec.reply === null || !succeeded(exec)) continue;
    countCheck("order");
    const rival = replaced.get(update.read.reply);
    if (rival !== undefined) {
      const calls = [rival, update].flatMap(({ read, transaction }) => [read, ...transaction]);
      const message = `two transactions replaced the watched value ${update.read.reply}`;
      return [finding(`order/lost-update-${form}`, message, calls)];
    }
    replaced.set(update.read.reply, update);
  }
  return [];
}

/** @param sent what a client sent just before it closed; `read` gets the counter it increments */
export function checkDisconnect(sent: readonly Call[], read: Call, mustRun: boolean): Finding[] {
  countCheck("order");
  const increments = sent.filter(({ command }) => command[0] === "INCR").length;
  const applied = Number(read.reply);
  if (applied === increments || (applied < increments && !mustRun)) return [];
  const check = applied < increments ? "order/dropped-at-close" : "order/repeated-at-close";
  return [finding(check, `${applied} of ${increments} increments ran`, [...sent, read])];
}
