// Random commands, generated as plain numbers and resolved against the current state. Many are
// valid, some are slightly invalid, and failing sequences can be shrunk.
import fc from "fast-check";
import type { Command } from "../../../../src/core/control/commands/command.js";
import { firstVersionOf } from "../../../../src/core/control/commands/command.js";
import type { ControlState } from "../../../../src/core/control/state/control-state.js";
import {
  activeMerge,
  handOverOf,
  splitsByShard,
} from "../../../../src/core/control/state/operation.js";
import { supportedVersions } from "../../../../src/model/cluster-version.js";
import type { Incarnation, NodeId } from "../../../../src/model/ids.js";
import { defaultNamespaceConfig } from "../../../../src/model/namespace-config.js";
import {
  expectationOf,
  followersOf,
  type Member,
  replicasOf,
  type Shard,
  sameMember,
} from "../../../../src/model/shard-map.js";
import { roles } from "../../../../src/model/user.js";
import { registerOf } from "../machine.js";

/** These need checkpoints, closed shards, lost locks or other clusters, as in the simulator. */
type SimulatorOnlyKind =
  | "activate"
  | "settle-returns"
  | "raise-lock-ttl"
  | "end-lock-wait"
  | "report-stale"
  | "end-standby"
  | "promote-standby"
  | "report-promotion"
  | "offer"
  | "add-links"
  | "remove-link"
  | "miss-flush"
  | "dismiss-flush"
  | "report-import-loss"
  | "accept-import-loss"
  | "register-jobs"
  | "forget-jobs"
  | "put-incoming-link"
  | "restore"
  | "recover-namespace";

/** One step of a sequence, before it is resolved. */
export type Step = {
  /** Policies have their own generator, in apply-policy.test.ts. A note changes no state. */
  readonly kind: Exclude<Command["kind"], "apply-policy" | "note-request" | SimulatorOnlyKind>;
  /** Random choices, each taken modulo the number of options. */
  readonly choices: readonly number[];
  /** Makes the expectation of every item stale. */
  readonly stale: boolean;
  readonly requestId: string | undefined;
};

const weights: Readonly<Record<Exclude<Step["kind"], "bootstrap">, number>> = {
  register: 3,
  failover: 8,
  unfence: 3,
  "set-node-state": 2,
  "change-copies": 5,
  "change-in-sync": 8,
  "begin-hand-over": 4,
  "hand-over-shard": 2,
  transfer: 4,
  "abort-hand-over": 2,
  "begin-moves": 6,
  "begin-split": 4,
  split: 5,
  "begin-merge": 2,
  merge: 4,
  "begin-drain": 2,
  "cancel-operation": 3,
  "create-namespace": 1,
  "set-namespace": 1,
  "flush-namespace": 1,
  "move-memory": 1,
  "delete-namespace": 2,
  effective: 1,
  "report-loss": 2,
  "raise-version": 2,
  "change-settings": 2,
  "step-lease": 3,
  "leave-regions-out": 1,
  "settle-newcomers": 1,
  "note-change": 2,
  "create-user": 1,
  "delete-user": 1,
  "change-grants": 1,
  "add-token": 2,
  "revoke-access": 1,
  "change-followers": 5,
  "promote-followers": 4,
};

export const stepArbitrary: fc.Arbitrary<Step> = fc.record({
  kind: fc.oneof(
    ...Object.entries(weights).map(([kind, weight]) => ({
      weight,
      arbitrary: fc.constant(kind as Step["kind"]),
    })),
  ),
  choices: fc.array(fc.nat(1000), { minLength: 12, maxLength: 12 }),
  stale: fc.oneof(
    { weight: 9, arbitrary: fc.constant(false) },
    { weight: 1, arbitrary: fc.constant(true) },
  ),
  requestId: fc.oneof(
    { weight: 8, arbitrary: fc.constant(undefined) },
    { weight: 2, arbitrary: fc.constantFrom("r1", "r2", "r3") },
  ),
});

const nodeNames = ["n1", "n2", "n3", "n4"];
const namespaceNames = ["default", "a", "b"];

/** The command that a step stands for in this state. */
export function resolve(state: ControlState, step: Step): Command {
  return new Resolver(state, step).command();
}

class Resolver {
  readonly #state: ControlState;
  readonly #step: Step;
  #at = 0;

  constructor(state: ControlState, step: Step) {
    this.#state = state;
    this.#step = step;
  }

  #number(below: number): number {
    const choice = this.#step.choices[this.#at % this.#step.choices.length] ?? 0;
    this.#at += 1;
    return choice % below;
  }

  #pick<T>(values: readonly T[]): T {
    return values[this.#number(values.length)] as T;
  }

  /** Usually a node's current process; sometimes a nonexistent or former one. */
  #member(): Member {
    const node = this.#pick(nodeNames) as NodeId;
    const current = this.#state.nodes.get(node)?.incarnation ?? 1;
    const incarnation = this.#number(10) === 0 ? current - 1 : current;
    return { node, incarnation: Math.max(1, incarnation) as Incarnation };
  }

  #expect(shard: Shard) {
    const expectation = expectationOf(shard);
    if (!this.#step.stale) return expectation;
    return { ...expectation, configVersion: (expectation.configVersion - 1) as never };
  }

  /** Some shards, each at most once except for an occasional duplicate. */
  #shards(): Shard[] {
    const count = 1 + this.#number(3);
    return Array.from({ length: count }, () => this.#pick(this.#state.shards));
  }

  /** One of these members or, rarely or if there are none, an arbitrary one. */
  #oneOf(members: readonly Member[]): Member {
    return members.length === 0 || this.#number(10) === 0 ? this.#member() : this.#pick(members);
  }

  command(): Command {
    if (firstVersionOf(this.#step.kind) > this.#state.clusterVersion) {
      return this.#raiseVersion();
    }
    switch (this.#step.kind) {
      case "bootstrap":
      case "register":
        return registerOf(this.#pick(nodeNames), {
          bootId: `boot${this.#number(1000)}`,
          storeId: `disk${this.#number(2)}`,
          zone: this.#pick(["a", "b"]),
          region: this.#pick(["eu", "us"]),
        });
      case "failover":
        return this.#failover();
      case "promote-followers": {
        const items = this.#shards().map((shard) => {
          const to = this.#oneOf(followersOf(shard));
          return { expect: this.#expect(shard), to, keptThrough: this.#number(99) };
        });
        return { kind: "promote-followers", items, reason: "random" };
      }
      case "unfence":
        return { kind: "unfence", node: this.#member() };
      case "set-node-state": {
        const state = this.#pick(["ACTIVE", "DRAINING", "DRAINING", "GONE"] as const);
        const resting = this.#pick([false, true] as const);
        return { kind: "set-node-state", node: this.#member(), state, resting, reason: "" };
      }
      case "report-loss":
        return this.#reportLoss();
      case "begin-moves":
        return this.#beginMoves();
      case "begin-split":
        return this.#beginSplit();
      case "split": {
        const [shard] = this.#inHandover(this.#shards());
        if (shard === undefined) throw new Error("no shard");
        return { kind: "split", expect: this.#expect(shard), lastSequence: 1 };
      }
      case "begin-merge":
        return {
          kind: "begin-merge",
          at: this.#pick(this.#state.shards).slots.lo,
          reason: "random",
        };
      case "merge":
        return this.#merge();
      case "hand-over-shard": {
        const [shard] = this.#shards();
        if (shard === undefined) throw new Error("no shard");
        const to = this.#number(2) === 0 ? undefined : this.#oneOf(replicasOf(shard)).node;
        return { kind: "hand-over-shard", shard: shard.id, to, reason: "random" };
      }
      case "begin-drain":
        return { kind: "begin-drain", node: this.#member(), reason: "random" };
      case "cancel-operation":
        return { kind: "cancel-operation", id: this.#operation(), reason: "random" };
      case "change-copies":
      case "change-followers":
      case "change-in-sync":
      case "begin-hand-over":
      case "transfer":
      case "abort-hand-over":
        return this.#shardCommand(this.#step.kind);
      case "raise-version":
        return this.#raiseVersion();
      case "change-settings":
        return this.#changeSettings();
      case "step-lease":
        return this.#state.settings.leaseGoalMs === undefined
          ? this.#changeSettings()
          : { kind: "step-lease", expect: this.#state.settings };
      case "leave-regions-out":
        return { kind: "leave-regions-out", regions: "us", reason: "random" };
      case "settle-newcomers":
        return { kind: "settle-newcomers", nodes: [this.#member()] };
      case "note-change":
        return { kind: "note-change", of: "leader", to: "n1", reason: "random" };
      case "create-user":
      case "delete-user":
      case "change-grants":
      case "add-token":
      case "revoke-access":
        return this.#userCommand(this.#step.kind);
      default:
        return this.#namespaceCommand(this.#step.kind);
    }
  }

  /** Raises to the next version, or repeats the newest. */
  #raiseVersion(): Command {
    const to = Math.min(this.#state.clusterVersion + 1, supportedVersions.newest);
    return { kind: "raise-version", to, reason: "random" };
  }

  #userCommand(
    kind: "create-user" | "delete-user" | "change-grants" | "add-token" | "revoke-access",
  ): Command {
    const name = this.#pick(["admin", "ana", "ben"]);
    const grant = { role: this.#pick(roles), namespaces: this.#pick(["*", "a", "b*", "?"]) };
    const id = String(this.#number(3)).repeat(12);
    switch (kind) {
      case "create-user":
        return { kind, name, grants: [grant] };
      case "change-grants":
        return { kind, name, add: [grant], remove: [{ role: "reader", namespaces: "*" }] };
      case "add-token":
        return { kind, name, id, hash: "0".repeat(64), expiresAt: undefined };
      case "revoke-access":
        return { kind, name, tokens: [id], allTokens: false, certificatesBefore: this.#number(9) };
      default:
        return { kind, name };
    }
  }

  #changeSettings(): Command {
    const leaseMs = this.#pick([undefined, 200, 1000, 3000, 10]);
    const change = {
      leaseMs,
      copies: this.#pick([undefined, 2, 3]),
      autoUpgrade: undefined,
      home: this.#pick([undefined, "", "eu", "us"]),
    };
    return { kind: "change-settings", change };
  }

  #beginMoves(): Command {
    const items = this.#shards().map((shard) => {
      const from = this.#oneOf(replicasOf(shard));
      return { shard: shard.id, from, to: this.#member() };
    });
    const together = this.#number(3) === 0;
    return { kind: "begin-moves", items, together, parent: 0, reason: "random" };
  }

  #beginSplit(): Command {
    const [shard] = this.#shards();
    if (shard === undefined) throw new Error("no shard");
    const { lo, hi } = shard.slots;
    const at = lo + this.#number(hi - lo + 3);
    return { kind: "begin-split", shard: shard.id, at: at as never, reason: "random" };
  }

  #merge(): Command {
    const items = this.#state.shards.map((shard) => {
      const release = { lastSequence: 1 as never, time: (1 + this.#number(99)) as never };
      return { expect: this.#expect(shard), ...release };
    });
    return { kind: "merge", items };
  }

  /** An operation in progress, if there is one. */
  #operation(): number {
    const open = [...this.#state.operations.values()].filter((one) => one.endedAt === undefined);
    return open.length === 0 ? this.#number(9) : this.#pick(open).id;
  }

  #failover(): Command {
    const shards = this.#shards();
    const fence = this.#number(3) === 0 ? undefined : (shards[0]?.primary ?? this.#member());
    const items = shards.map((shard) => {
      const others = shard.inSync.filter((member) => !sameMember(member, shard.primary));
      const cold = others.length === 0;
      const to = cold ? this.#member() : this.#oneOf(others);
      return { expect: this.#expect(shard), to, cold, keptThrough: this.#number(99) };
    });
    return { kind: "failover", fence, items, reason: "random" };
  }

  #shardCommand(
    kind:
      | "change-copies"
      | "change-followers"
      | "change-in-sync"
      | "begin-hand-over"
      | "transfer"
      | "abort-hand-over",
  ): Command {
    const shards = this.#shards();
    const reason = "random";
    switch (kind) {
      case "change-copies": {
        const items = shards.map((shard) => {
          const drop = this.#number(3) === 0 ? [this.#oneOf(replicasOf(shard))] : [];
          return { expect: this.#expect(shard), join: [this.#member()], drop };
        });
        return { kind, items };
      }
      case "change-followers": {
        const items = shards.map((shard) => {
          const drop = this.#number(3) === 0 ? [this.#oneOf(followersOf(shard))] : [];
          return { expect: this.#expect(shard), join: [this.#member()], drop };
        });
        return { kind, items };
      }
      case "change-in-sync": {
        const [shard] = shards;
        if (shard === undefined) throw new Error("no shard");
        const by = shard.primary ?? this.#member();
        const backups = [...shard.backups, ...shard.joining];
        const chosen = backups.filter(() => this.#number(3) > 0);
        return { kind, expect: this.#expect(shard), by, inSync: [by, ...chosen] };
      }
      case "begin-hand-over": {
        const items = shards.map((shard) => {
          const others = shard.inSync.filter((member) => !sameMember(member, shard.primary));
          const { primary } = shard;
          const isSplit =
            primary !== undefined &&
            (splitsByShard(this.#state.operations).has(shard.id) ||
              activeMerge(this.#state.inProgress));
          return { expect: this.#expect(shard), to: isSplit ? primary : this.#oneOf(others) };
        });
        return { kind, items, reason };
      }
      case "transfer": {
        const items = this.#inHandover(shards).map((shard) => {
          const to = handOverOf(this.#state.operations, shard)?.to;
          return { expect: this.#expect(shard), to: to ?? this.#member(), lastSequence: 1 };
        });
        return { kind, items };
      }
      case "abort-hand-over": {
        const items = this.#inHandover(shards).map((shard) => ({ expect: this.#expect(shard) }));
        return { kind, items, reason };
      }
    }
  }

  /** A shard with a handover in progress, where there is one. */
  #inHandover(fallback: Shard[]): Shard[] {
    const pending = this.#state.shards.filter((shard) => shard.pendingOp !== undefined);
    return pending.length === 0 ? fallback : [this.#pick(pending)];
  }

  #reportLoss(): Command {
    const loss = this.#pick([...this.#state.losses, undefined]);
    const [shard] = this.#shards();
    if (shard === undefined) throw new Error("no shard");
    return {
      kind: "report-loss",
      shard: loss?.shard ?? shard.id,
      fromEpoch: loss?.fromEpoch ?? shard.epoch,
      toEpoch: loss?.toEpoch ?? shard.epoch,
      by: loss?.from ?? this.#member(),
      lostCount: this.#number(100),
    };
  }

  #namespaceCommand(
    kind:
      | "create-namespace"
      | "set-namespace"
      | "flush-namespace"
      | "move-memory"
      | "delete-namespace"
      | "effective",
  ): Command {
    const name = this.#pick(namespaceNames);
    const config = { ...defaultNamespaceConfig, maxBytes: 1 + this.#number(1000) * 1_000_000 };
    const record = this.#state.namespaces.get(name);
    switch (kind) {
      case "set-namespace":
        return { kind, name, config, expectVersion: this.#pick([undefined, record?.version]) };
      case "move-memory": {
        const [to, bytes] = [this.#pick(namespaceNames), config.maxBytes >>> 4];
        return { kind, from: name, to, bytes, expectVersions: [], reason: "" };
      }
      case "effective": {
        const version = Math.max(0, (record?.version ?? 0) + this.#number(3) - 1);
        return { kind, items: [{ namespace: record?.id ?? (0 as never), version }] };
      }
      case "create-namespace":
        return { kind, name, config };
      default:
        return { kind, name };
    }
  }
}
