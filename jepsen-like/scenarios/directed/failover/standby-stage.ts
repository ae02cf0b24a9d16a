// A fixture for the scenarios of standbys: one shard whose primary, backup and keeper are three
// different nodes, none of which leads the control plane.

import { fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import { chooseKeeper } from "../../../../src/core/control/state/standby-rules.js";
import type { ReplicationTuning } from "../../../../src/core/replication/settings.js";
import type { DataRequest, SetRequest } from "../../../../src/model/data-request.js";
import type { ShardId } from "../../../../src/model/ids.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import type { Member, NodeState, Shard } from "../../../../src/model/shard-map.js";
import type { ClusterKnobs } from "../../../world/sim/sim-cluster.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { fixedTuning } from "../../../world/sim/tuning.js";
import {
  awaitSuccessor,
  call,
  getRequest,
  type PendingCall,
  send,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import type { Rule } from "../fixture/wire.js";

/** No replica is rebuilt during a script, since that would end the standby. */
export const standbySettings = { ...settingsForLease(1000), copies: 2, restoreAfterMs: 60_000 };

export function standbyKnobs(replication?: ReplicationTuning): Partial<ClusterKnobs> {
  const tuning = replication && { tuning: { ...fixedTuning, replication } };
  return { nodes: 5, voters: 5, shards: 10, settings: standbySettings, ...tuning };
}

export class StandbyStage {
  readonly shard: ShardId;
  readonly leader: SimNode;
  readonly primary: SimNode;
  readonly backup: SimNode;
  readonly keeper: SimNode;
  readonly #stage: Stage;

  constructor(stage: Stage, matches: (shard: Shard) => boolean = () => true) {
    this.#stage = stage;
    this.leader = stage.leader();
    const nodesOf = (shard: Shard): SimNode[] => {
      const backup = shard.backups[0] as Member;
      const keeper = chooseKeeper(stage.cluster.control.newest.nodes, shard, backup, new Set());
      return [shard.primary, backup, keeper].map((one) => stage.node(Number(one?.node.slice(1))));
    };
    const shard = stage.shardWhere((one) => matches(one) && !nodesOf(one).includes(this.leader));
    this.shard = shard.id;
    [this.primary, this.backup, this.keeper] = nodesOf(shard) as [SimNode, SimNode, SimNode];
  }

  /** The shard in the newest control state. */
  get record(): Shard {
    return this.#stage.shard(this.shard);
  }

  /** A key in the shard. Names such as `{queue}job` that have the same hash tag share a slot. */
  key(name: string): string {
    const [, tag, rest] = /^\{(.+)\}(.*)$/.exec(name) ?? [];
    if (tag !== undefined) return `{${this.key(tag)}}${rest}`;
    return this.#stage.keyIn(this.shard, name);
  }

  /** Runs a request at the current primary, and requires a reply. */
  run(request: DataRequest): void {
    const response = call(this.#stage, this.#stage.primary(this.shard), request);
    this.#stage.assume(response.kind === "reply", `a ${request.kind} ends ${statusText(response)}`);
  }

  /** Sets a key of the namespace `strict`, unless another is given. */
  set(name: string, value = "old", more: Partial<Omit<SetRequest, "key" | "value">> = {}): void {
    this.run(setRequest(this.key(name), value, more));
  }

  /** Writes enough records to displace others from a small log, without waiting for any replica. */
  churn(count = 40): void {
    for (let at = 0; at < count; at++) this.set(`churn${at}`, "new", { namespace: "loose" });
  }

  beginDelete(name: string): PendingCall {
    const request = { kind: "delete", namespace: "strict", key: utf8(this.key(name)) } as const;
    return send(this.#stage, this.primary, { kind: "data", request, epoch: 0 }, 10_000);
  }

  /** Its acknowledgement covers all earlier records. */
  delete(name: string): void {
    this.run({ kind: "delete", namespace: "strict", key: utf8(this.key(name)) });
  }

  get(name: string, namespace = "strict"): string | undefined {
    const request = getRequest(this.key(name), "linearizable", namespace);
    const response = call(this.#stage, this.#stage.primary(this.shard), request);
    const reply = response.kind === "reply" ? response.reply : undefined;
    this.#stage.assume(reply?.kind === "get", `a get ends ${statusText(response)}`);
    return reply?.kind === "get" && reply.status === "HIT" ? fromUtf8(reply.value) : undefined;
  }

  requireKept(name: string, namespace = "strict", value = "old"): void {
    const actual = this.get(name, namespace);
    this.#stage.demand(actual === value, "I60", `${namespace}/${name} is ${actual}, not ${value}`);
  }

  requireDropped(name: string, namespace = "strict"): void {
    const actual = this.get(name, namespace);
    this.#stage.demand(actual === undefined, "I59", `${namespace}/${name} is back as ${actual}`);
  }

  /** Repeats a write whose effect the promotion has dropped. */
  requireRefused(write: DataRequest): void {
    const status = statusText(call(this.#stage, this.#stage.primary(this.shard), write));
    this.#stage.demand(
      status === "REQUEST_EXPIRED",
      "I16",
      `a dropped write's retry ends ${status}`,
    );
  }

  /** Returns the new namespace's id. */
  createNamespace(name: string, config: Record<string, string>): number {
    const stage = this.#stage;
    const isCreated = stage.admin(this.leader, name, (admin, ...rest) => {
      admin.createNamespace({ name, config: { max_bytes: "1mb", ...config } }, ...rest);
    });
    stage.assume(isCreated, "the namespace can be created");
    stage.runFor(300);
    return stage.cluster.control.newest.namespaces.get(name)?.id ?? 0;
  }

  /** Cuts the backup off from its primary until it has left the in-sync set. */
  stall(meanwhile?: () => void): void {
    const stage = this.#stage;
    stage.runFor(200);
    stage.cut([this.primary], [this.backup]);
    meanwhile?.();
    stage.eventually("the backup's removal", () => this.record.inSync.length === 1);
    stage.runFor(50);
  }

  /** Kills the primary, and waits until another node serves the shard. */
  crash(): void {
    this.#stage.kill(this.primary);
    this.awaitSuccessor();
  }

  awaitSuccessor(): void {
    awaitSuccessor(this.#stage, this.shard, this.primary);
  }

  /** Cuts the primary off from all but the backup, and holds the standby's proposal back. */
  holdPromotion(): Rule {
    const stage = this.#stage;
    const proposals = stage.hold({ from: this.backup, to: this.leader, kind: "call" });
    stage.cut([this.primary], stage.others(this.primary, this.backup));
    const replica = stage.running(this.backup).driver.shard(this.shard)?.replica;
    stage.until("the standby's proposal", () => replica?.takeover?.stage === "ready");
    stage.runFor(20);
    return proposals;
  }

  awaitPrimary(expected: NodeState): void {
    const { control } = this.#stage.cluster;
    const state = (): NodeState | undefined => control.newest.nodes.get(this.primary.id)?.state;
    this.#stage.until(`the primary is ${expected}`, () => state() === expected);
  }
}
