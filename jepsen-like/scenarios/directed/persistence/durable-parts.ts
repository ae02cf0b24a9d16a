// Helpers for the scenarios that test durable namespaces (PROTOCOL §21).

import { fromUtf8 } from "../../../../src/base/bytes.js";
import type { LossRecord } from "../../../../src/core/control/state/control-state.js";
import type { SettingsChange } from "../../../../src/model/cluster-settings.js";
import type { DataRequest } from "../../../../src/model/data-request.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import type { PowerCut } from "../../../world/sim/sim-journal.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { durableNamespace } from "../../durable-workload.js";
import {
  call,
  getRequest,
  type PendingCall,
  send,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

export const jobs = "jobs";

/** A cluster with one shard and the given replication factor. */
export function knobsWith(copies: number) {
  return { shards: 1, settings: { ...settingsForLease(1000), copies } };
}

export function createDurable(stage: Stage, name = jobs, more: Record<string, string> = {}): void {
  const { config } = durableNamespace({ oneSlot: false, onLoss: "restore" });
  const isCreated = stage.admin(stage.leader(), "a namespace", (admin, options, done) => {
    admin.createNamespace({ name, config: { ...config, ...more } }, options, done);
  });
  stage.assume(isCreated, `${name} can be created`);
  stage.runFor(300);
}

function runningNode(stage: Stage): SimNode {
  return stage.others().find(({ running }) => running !== undefined) ?? stage.node(1);
}

function writeOf(key: string, value: string, namespace = jobs): DataRequest {
  // Long enough for a base to take several chunks.
  return setRequest(key, value.padEnd(200), { namespace, writeConcern: "insync" });
}

/** Sends a write, and does not wait for it. */
export function beginPut(stage: Stage, to: SimNode, key: string, value: string): PendingCall {
  return send(stage, to, { kind: "data", request: writeOf(key, value), epoch: 0 });
}

export function isStored({ response }: PendingCall): boolean {
  return statusText(response) === "STORED";
}

/** Retries a request until it gets a reply. */
export function retry(stage: Stage, request: DataRequest) {
  for (const until = stage.now + 15_000; ; stage.runFor(50)) {
    const answer = call(stage, runningNode(stage), request);
    if (answer.kind === "reply") return answer.reply;
    stage.demand(stage.now < until, "I22", `${request.namespace} returned ${statusText(answer)}`);
  }
}

export function read(stage: Stage, key: string, namespace = jobs): string | undefined {
  const reply = retry(stage, getRequest(key, "linearizable", namespace));
  const isHit = reply.kind === "get" && reply.status === "HIT";
  return isHit ? fromUtf8(reply.value).trim() : undefined;
}

/** The acknowledged writes of a script. */
export class AckedWrites {
  readonly values = new Map<string, string | undefined>();
  readonly #stage: Stage;
  readonly #namespace: string;

  constructor(stage: Stage, namespace = jobs) {
    this.#stage = stage;
    this.#namespace = namespace;
  }

  put(key: string): void {
    const value = this.#stage.value();
    retry(this.#stage, writeOf(key, value, this.#namespace));
    this.values.set(key, value);
  }

  fill(count: number): this {
    for (let at = 0; at < count; at++) this.put(`key-${at}`);
    return this;
  }

  check(): void {
    for (const [key, value] of this.values) {
      const found = read(this.#stage, key, this.#namespace);
      this.#stage.demand(found === value, "I44", `${key} is ${found}, but ${value} was written`);
    }
  }
}

/** Creates the durable namespace with some items. */
export function prepare(stage: Stage, settings: Partial<SettingsChange> = {}): AckedWrites {
  createDurable(stage);
  stage.changeSettings({ journal: "written", ...settings });
  const written = new AckedWrites(stage).fill(24);
  stage.runFor(1500);
  return written;
}

export type Outcome = LossRecord["durable"];

/** Waits until the shards have reopened after this log index. Returns the worst outcome. */
export function reopened(stage: Stage, index: number, withinMs?: number): Outcome {
  const outcomes = (): Outcome[] =>
    stage.cluster.control.newest.losses.flatMap(({ toEpoch, durable }) =>
      toEpoch > index && durable !== "closed" ? (durable ?? []) : [],
    );
  const isOpen = (): boolean =>
    outcomes().length >= stage.cluster.shardCount &&
    stage.cluster.control.newest.shards.every(({ recovery }) => recovery === undefined);
  stage.eventually("the end of the recovery", isOpen, withinMs);
  return outcomes().find((outcome) => outcome !== "exact") ?? "exact";
}

export function indexOf(stage: Stage): number {
  return stage.cluster.control.newest.appliedIndex;
}

type Crash = {
  readonly power?: PowerCut;
  /** The only node that keeps its journal. */
  readonly survivor?: SimNode;
};

/** Kills all processes at once, starts them again, and waits for the recovery. */
export function crashAll(stage: Stage, { power, survivor }: Crash = {}): Outcome {
  const index = indexOf(stage);
  for (const node of stage.others()) {
    if (power === undefined) stage.kill(node);
    else node.cutPower(power);
    if (survivor !== undefined && node !== survivor) node.disk.journal.wipe();
  }
  stage.runFor(50);
  stage.cluster.bootAll();
  return reopened(stage, index);
}

export function requireOutcome(stage: Stage, outcome: Outcome, expected: Outcome): void {
  const invariant = expected === "exact" ? "I45" : "I44";
  stage.demand(outcome === expected, invariant, `the recovery is ${outcome}, not ${expected}`);
}

export function awaitHealthy(stage: Stage): void {
  stage.eventually("a healthy cluster", () => stage.isHealthy());
}
