// Two operators who change and read the same namespaces through different nodes. Their history is
// checked like that of the simulated operators.

import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { Random } from "../../../src/base/random.js";
import { demand } from "../../../src/drill/checkers/violation.js";
import { adminServiceDefinition as admin } from "../../../src/gen/services.js";
import { CacheError } from "../../../src/model/cache-error.js";
import {
  type AdminAction,
  AdminHistory,
  type AdminOperation,
  configWithMark,
  isStateError,
  operatorNamespaces,
} from "../../admin-history.js";
import { checkAdminHistory } from "../../invariants/admin-model.js";
import { OperatorWorkload } from "../../scenarios/operators.js";
import type { LiveCluster } from "./live-cluster.js";

const operators = [0, 1];
const thinkMsMax = 600;
const retryPauseMs = 100;
/** Long enough to outlast a fault: each unknown outcome doubles the checker's search. */
const operationMs = 60_000;

export class RacingOperators {
  readonly history = new AdminHistory();
  readonly #workload = new OperatorWorkload(0);
  readonly #cluster: LiveCluster;
  readonly #random: Random;
  readonly #now: () => number;
  #running: Promise<void> = Promise.resolve();
  #isStopped = false;

  constructor(cluster: LiveCluster, random: Random, now: () => number) {
    this.#cluster = cluster;
    this.#random = random;
    this.#now = now;
  }

  start(): void {
    this.#running = this.#race();
    // `stop` reports errors; until then they must not count as unhandled.
    this.#running.catch(() => undefined);
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#running;
  }

  /** Call this on a healthy cluster. @throws {Violation} */
  async check(): Promise<void> {
    const final = new Map<string, AdminOperation["seen"]>();
    for (const name of operatorNamespaces) {
      const { isConfirmed, seen } = await this.#perform(0, { f: "read", name }, 0);
      demand(isConfirmed === true, "I22", () => `no leader confirms a read of namespace ${name}`);
      final.set(name, seen);
    }
    checkAdminHistory(this.history, { namespace: (name) => final.get(name), handOvers: new Map() });
  }

  /** Both begin at once on one namespace, since requests at random times would rarely overlap. */
  async #race(): Promise<void> {
    const random = this.#random;
    while (!this.#isStopped) {
      const name = random.pick(operatorNamespaces);
      const first = random.between(0, this.#cluster.nodes.size - 1);
      const work = async (id: number): Promise<void> => {
        await this.#perform(id, this.#workload.next(random, name), first + id);
        await this.#perform(id, { f: "read", name }, first + id + 1);
      };
      await Promise.all(operators.map(work));
      await delay(random.float() * thinkMsMax);
    }
  }

  /** Each retry goes to the next node, with the same request ID. */
  async #perform(operator: number, action: AdminAction, first: number): Promise<AdminOperation> {
    const invokedAt = this.#now();
    const operation = this.history.begin({ operator, action, requestId: randomUUID(), invokedAt });
    const nodes = [...this.#cluster.nodes.keys()];
    let isUncertain = false;
    while (this.#now() < invokedAt + operationMs) {
      try {
        await this.#send(nodes[(first + operation.attempts++) % nodes.length] ?? "", operation);
        if (action.f !== "read" || operation.isConfirmed) return this.#end(operation, "ok", "");
      } catch (error) {
        if (!(error instanceof CacheError)) throw error;
        const { code, outcome } = error;
        const isFinal = !error.retryable || code === "CONFLICT";
        isUncertain ||= outcome === "indeterminate";
        // An earlier attempt's effect may be the reason for this refusal.
        if (isFinal && isUncertain) break;
        if (isFinal) return this.#end(operation, isStateError(action, code) ? "ok" : "fail", code);
      }
      await delay(retryPauseMs);
    }
    return operation;
  }

  #end(operation: AdminOperation, ending: "ok" | "fail", code: string): AdminOperation {
    this.#workload.ended(Object.assign(operation, { ending, code, endedAt: this.#now() }));
    return operation;
  }

  async #send(node: string, operation: AdminOperation): Promise<void> {
    const { action, requestId } = operation;
    if (action.f !== "read") {
      const { index, id } = await this.#change(node, action, requestId);
      operation.replies.push({ index, value: id });
      return;
    }
    const { namespaces, asOf } = await this.#cluster.operator.call(node, admin.listNamespaces, {});
    const found = namespaces.find(({ name }) => name === action.name);
    operation.isConfirmed = asOf?.confirmed === true;
    operation.seen = found && {
      version: found.configVersion ?? 0,
      generation: found.generation ?? 0,
      mark: found.config?.maxStalenessMs ?? 0,
    };
  }

  #change(node: string, action: AdminAction, requestId: string) {
    const { operator } = this.#cluster;
    const config = "mark" in action ? configWithMark(action.mark) : {};
    const request = { requestId, config, ...action };
    if (request.f === "create") return operator.call(node, admin.createNamespace, request);
    if (request.f === "set") return operator.call(node, admin.setNamespace, request);
    if (request.f === "flush") return operator.call(node, admin.flushNamespace, request);
    return operator.call(node, admin.deleteNamespace, request);
  }
}
