// A simulated operator: one command of the control plane after the other, each repeated under one
// request id through other nodes until it ends, sometimes through two nodes at once.

import type { Random } from "../../../src/base/random.js";
import type { NodeId } from "../../../src/model/ids.js";
import type { AdminChangeOptions, ChangeResult } from "../../../src/service/admin/admin-service.js";
import {
  type AdminAction,
  type AdminHistory,
  type AdminOperation,
  configWithMark,
  isStateError,
} from "../../admin-history.js";
import type { Scheduler } from "./scheduler.js";
import type { Attempt, OperatorReply, SimListener } from "./sim-listener.js";
import type { RunningNode, SimNode } from "./sim-node.js";

export type SimOperatorOptions = {
  readonly id: number;
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly listener: SimListener;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly history: AdminHistory;
  /** Chooses its next command. */
  readonly next: (random: Random) => AdminAction;
  readonly ended: (operation: AdminOperation) => void;
  /** Longest pause between two commands, in true milliseconds. */
  readonly thinkMsMax: number;
};

const operationMs = 4000;
const retryPauseMs = 80;

export class SimOperator {
  readonly #options: SimOperatorOptions;
  #stopped = false;
  #busy = false;

  constructor(options: SimOperatorOptions) {
    this.#options = options;
  }

  get busy(): boolean {
    return this.#busy;
  }

  /** Begins with the first command after a pause. */
  start(): void {
    this.#think();
  }

  /** Finishes its current command and begins no more. */
  stop(): void {
    this.#stopped = true;
  }

  #think(): void {
    const { scheduler, random, thinkMsMax } = this.#options;
    scheduler.after(random.float() * thinkMsMax, () => {
      if (!this.#stopped) this.#begin();
    });
  }

  #begin(): void {
    const { scheduler, random, history, id, next } = this.#options;
    const requestId = `operator-${id}-${random.u32()}`;
    const started = { operator: id, action: next(random), requestId, invokedAt: scheduler.now };
    const operation = history.begin(started);
    this.#busy = true;
    const deadline = scheduler.now + operationMs;
    this.#attempt({
      operation,
      deadline,
      basisIndex: 0,
      uncertain: false,
      pending: 0,
      isDone: false,
    });
  }

  #attempt(run: Run): void {
    const { random, nodes } = this.#options;
    const isRead = run.operation.action.f === "read";
    const first = random.pick([...nodes.keys()]);
    // The same request at two nodes at once must have one effect.
    const second = random.pick([...nodes.keys()]);
    const both = !isRead && second !== first && random.chance(0.25);
    const targets = both ? [first, second] : [first];
    // The basis is what the first node had applied; a repeated request keeps it.
    run.basisIndex ||= nodes.get(first)?.running?.driver.state.appliedIndex ?? 0;
    run.pending += targets.length;
    for (const node of targets) this.#send(run, node);
  }

  #send(run: Run, node: NodeId): void {
    const { scheduler, random, listener } = this.#options;
    run.operation.attempts++;
    const left = Math.max(1, run.deadline - scheduler.now);
    const timeoutMs = Math.min(left, 50 + random.float() * 2500);
    const { action, requestId } = run.operation;
    const ask = adminCall(action, { requestId, basisIndex: run.basisIndex });
    listener.ask(node, { kind: "admin", ask }, timeoutMs, (attempt) =>
      this.#onResponse(run, attempt),
    );
  }

  #onResponse(run: Run, attempt: Attempt): void {
    run.pending--;
    const { operation } = run;
    if (attempt.kind === "replied") {
      const { reply } = attempt;
      if (reply.kind === "seen") operation.seen = reply.namespace;
      else operation.replies.push(reply);
      this.#end(run, "ok", "");
      return;
    }
    if (attempt.kind !== "error") {
      this.#retry(run, attempt.kind !== "unreachable");
      return;
    }
    const { code, outcome, retryable } = attempt.error;
    if (retryable) {
      this.#retry(run, outcome === "indeterminate");
    } else if (run.uncertain || run.pending > 0) {
      // Another attempt's effect may be the reason for this refusal.
      this.#retry(run, true);
    } else {
      const isDefinite = isStateError(operation.action, code);
      this.#end(run, isDefinite ? "ok" : "fail", code);
    }
  }

  #retry(run: Run, uncertain: boolean): void {
    const { scheduler, random } = this.#options;
    run.uncertain ||= uncertain;
    if (run.isDone || run.pending > 0) return;
    const pause = random.float() * retryPauseMs;
    if (scheduler.now + pause >= run.deadline) {
      this.#end(run, run.uncertain ? "info" : "fail", "");
      return;
    }
    scheduler.after(pause, () => this.#attempt(run));
  }

  #end(run: Run, ending: AdminOperation["ending"], code: string): void {
    if (run.isDone) return;
    run.isDone = true;
    const { operation } = run;
    operation.ending = ending;
    operation.code = code;
    if (ending !== "info") operation.endedAt = this.#options.scheduler.now;
    this.#busy = false;
    this.#options.ended(operation);
    this.#think();
  }
}

type Run = {
  readonly operation: AdminOperation;
  readonly deadline: number;
  basisIndex: number;
  /** Whether some attempt may have taken effect. */
  uncertain: boolean;
  /** Attempts that have not ended. */
  pending: number;
  isDone: boolean;
};

type AdminHandler = Extract<Parameters<SimListener["ask"]>[1], { kind: "admin" }>["ask"];

/** Turns an action into a call of the admin service. */
function adminCall(
  action: AdminAction,
  request: Pick<AdminChangeOptions, "requestId" | "basisIndex">,
): AdminHandler {
  return (node, deadline, respond) => {
    const options = { ...request, deadline };
    const changed = (result: ChangeResult): void => respond(attemptOf(result));
    const { admin } = node;
    switch (action.f) {
      case "create":
        admin.createNamespace(
          { name: action.name, config: configWithMark(action.mark) },
          options,
          changed,
        );
        return;
      case "set": {
        const { name, expectVersion } = action;
        admin.setNamespace(
          { name, config: configWithMark(action.mark), expectVersion },
          options,
          changed,
        );
        return;
      }
      case "flush":
        admin.change({ kind: "flush-namespace", name: action.name }, options, changed);
        return;
      case "drop":
        admin.change({ kind: "delete-namespace", name: action.name }, options, changed);
        return;
      case "hand-over": {
        const wanted = { shard: action.shard, to: "", reason: "an operator asks" };
        admin.failoverShard(wanted, options, changed);
        return;
      }
      case "read":
        admin.read(deadline, () =>
          respond({ kind: "replied", reply: readNamespace(node, action.name) }),
        );
        return;
    }
  };
}

function attemptOf(changed: ChangeResult): Attempt {
  if (!changed.ok) return { kind: "error", error: changed.error };
  const { index, value } = changed.result;
  return { kind: "replied", reply: { kind: "changed", index, value } };
}

function readNamespace({ driver }: RunningNode, name: string): OperatorReply {
  const record = driver.state.namespaces.get(name);
  if (record === undefined) return { kind: "seen", namespace: undefined };
  const { version, generation, config } = record;
  return { kind: "seen", namespace: { version, generation, mark: config.maxStalenessMs } };
}
