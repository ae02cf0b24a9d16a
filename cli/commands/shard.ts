// `cachectl shard list|show|move|split|merge|failover`: shows which nodes host which slots, and
// performs online resharding and planned failovers.

import { setTimeout as delay } from "node:timers/promises";
import type { Command } from "commander";
import { slotCount } from "../../src/model/slot.js";
import type { AdminClient, OperationView, ShardStatus } from "../../src/sdk/index.js";
import { CacheError } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { NotFoundError } from "../exit-code.js";
import { stateColour } from "../output/colour.js";
import { propertyTable, table } from "../output/table.js";
import { argument, integerOption, type RegisterVerb, shardArgument } from "../verb.js";
import { findNode } from "./node-change.js";
import {
  follow,
  followToGoal,
  type StartOptions,
  unlessApplied,
  withStartOptions,
} from "./operation.js";
import { showPlan } from "./rebalance.js";
import { addRepair, addVerify } from "./shard-verify.js";

export function addShard(program: Command, register: RegisterVerb): void {
  const shard = program
    .command("shard")
    .description("list, move, split, merge, fail over and verify shards");
  register(shard.command("list").description("list shards"), async (context) => {
    const shards = await currentShards(context, []);
    return context.emit(shards.map(shardRecord), () => shardTable(context, shards));
  });
  const show = shard
    .command("show")
    .alias("describe")
    .description("show a shard")
    .argument("<id>", "shard ID");
  register(show, async (context, call) => {
    const id = shardArgument(argument(call, 0));
    const [view] = await currentShards(context, [id]);
    if (view === undefined) throw new NotFoundError(`shard ${id} not found`);
    return context.emit(shardDetail(view), () => shardText(context, view));
  });
  addMove(shard, register);
  addSplit(shard, register);
  addMerge(shard, register);
  addFailover(shard, register);
  addVerify(shard, register);
  addRepair(shard, register);
}

function addMove(shard: Command, register: RegisterVerb): void {
  const move = withStartOptions(
    shard
      .command("move")
      .description("move a shard's replica to another node while serving traffic")
      .argument("<id>", "shard ID")
      .requiredOption("--to <node>", "destination node")
      .option("--from <node>", "source node (default: the primary)")
      .option("--dry-run", "show the move without starting it"),
  );
  register<{ to: string; from?: string; dryRun?: boolean } & StartOptions>(
    move,
    async (context, call) => {
      const id = shardArgument(argument(call, 0));
      const { to, from, reason, requestId } = call.options;
      const request = { shard: id, to, from, reason };
      const { admin } = context.client;
      const goal = {
        matchesOperation: (one: OperationView) =>
          one.kind === "move" &&
          one.shard === id &&
          one.to === to &&
          (from ?? one.from) === one.from,
        isReached: async () => {
          const { primary, backups } = (await fetchShard(admin, id)).record;
          if (from === undefined) return primary?.node === to;
          await findNode(context, from);
          const holders: unknown[] = [primary, ...backups].map((member) => member?.node);
          return holders.includes(to) && !holders.includes(from);
        },
        value: { kind: "move", shard: id, to, moves: 0 },
        text: `shard ${id} is already on ${to}`,
      };
      if (call.options.dryRun) {
        const plan = await unlessApplied(admin.planMove(request), goal.isReached);
        context.note("dry run; nothing was changed");
        return plan ? showPlan(context, plan) : context.emit(goal.value, () => goal.text);
      }
      const work = admin.moveShard(request, { requestId });
      const starting = context.change(`starting to move shard ${id}`, work);
      return followToGoal(context, call, { request: starting, goal });
    },
  );
}

function addSplit(shard: Command, register: RegisterVerb): void {
  const split = withStartOptions(
    shard
      .command("split")
      .description("split a shard in two while serving traffic")
      .argument("<id>", "shard ID")
      .option(
        "--at <slot>",
        "the first slot of the new shard (default: the middle)",
        integerOption(1, slotCount - 1),
      ),
  );
  register<{ at?: number } & StartOptions>(split, async (context, call) => {
    const { at, reason, requestId } = call.options;
    const shard = shardArgument(argument(call, 0));
    const work = context.client.admin.splitShard({ shard, at, reason }, { requestId });
    return follow(context, await context.change(`starting to split shard ${shard}`, work), call);
  });
}

function addMerge(shard: Command, register: RegisterVerb): void {
  const merge = withStartOptions(
    shard
      .command("merge")
      .description("merge two shards with adjacent slots; the last shard takes the freed ID")
      .argument("<id>", "shard ID")
      .argument("<other>", "ID of the adjacent shard"),
  );
  register<StartOptions>(merge, async (context, call) => {
    const { reason, requestId } = call.options;
    const [shard, other] = [shardArgument(argument(call, 0)), shardArgument(argument(call, 1))];
    const work = context.client.admin.mergeShards({ shard, other, reason }, { requestId });
    const activity = `starting to merge shards ${shard} and ${other}`;
    return follow(context, await context.change(activity, work), call);
  });
}

function addFailover(shard: Command, register: RegisterVerb): void {
  const failover = shard
    .command("failover")
    .description("promote a backup to primary without data loss (planned failover)")
    .argument("<id>", "shard ID")
    .option("--to <node>", "node to promote (default: the best in-sync backup)")
    .option("--reason <text>", "reason to record in the history")
    .option("--wait", "wait until the new primary is installed");
  register<{ to?: string; reason?: string; wait?: boolean }>(failover, async (context, call) => {
    const { admin } = context.client;
    const id = shardArgument(argument(call, 0));
    const { to, reason, wait } = call.options;
    const before = await fetchShard(admin, id);
    const work = admin.failover({ shard: id, to, reason });
    const change = await unlessApplied(
      context.change(`failing over shard ${id}`, work),
      async () => {
        return to !== undefined && primaryOf(await fetchShard(admin, id)) === to;
      },
    );
    if (change === undefined) {
      const result = shardRecord(await fetchShard(admin, id));
      return context.emit({ shard: id, index: null, operation: null, result }, () => {
        return `${to} is already the primary of shard ${id}`;
      });
    }
    if (change.conflicts.includes(id)) {
      throw new CacheError("CONFLICT", `shard ${id} changed concurrently; check it and retry`);
    }
    const epoch = before.record.epoch;
    const after = wait ? await awaitNewPrimary(context, { id, epoch }) : undefined;
    const record = { index: change.index, operation: change.id };
    return context.emit(
      { shard: id, ...record, ...(after ? { result: shardRecord(after) } : {}) },
      () =>
        after === undefined
          ? `failover of shard ${id} started (operation ${change.id})`
          : failoverText(id, primaryOf(before), primaryOf(after)),
    );
  });
}

/** An aborted handover also starts a new epoch, with the same primary. */
function failoverText(id: number, from: string, to: string): string {
  if (from !== to) return `failed over shard ${id}: ${from} → ${to}`;
  return `shard ${id} did not fail over and stays on ${from}; \`cachectl history\` has the cause`;
}

/** Waits until the shard has a primary of a later epoch. */
async function awaitNewPrimary(
  context: Context,
  before: { readonly id: number; readonly epoch: number },
): Promise<ShardStatus> {
  const deadline = performance.now() + context.waitMs;
  const check = async (): Promise<ShardStatus> => {
    for (;;) {
      const view = await fetchShard(context.client.admin, before.id);
      const { epoch, primary } = view.record;
      if (epoch > before.epoch && primary !== undefined) return view;
      if (performance.now() > deadline) {
        const text = `shard ${before.id} has no new primary yet; see \`cachectl shard show\``;
        throw new CacheError("DEADLINE_EXCEEDED", text);
      }
      await delay(50);
    }
  };
  return context.withProgress(
    `waiting for the new primary of shard ${before.id}`,
    check(),
    `the failover of shard ${before.id} continues; see \`cachectl shard show ${before.id}\``,
  );
}

/**
 * The shards' current state. The map lists each primary; the nodes report whether it is serving.
 */
async function currentShards(
  context: Context,
  ids: readonly number[],
): Promise<readonly ShardStatus[]> {
  const [shards, status] = await context.query("shards", (admin, options) =>
    Promise.all([admin.shards(ids, options), admin.status()]),
  );
  const unserved = new Set(status.shards.unserved);
  return shards.map((shard) => {
    const isUnserved = shard.state === "serving" && unserved.has(shard.record.id);
    return isUnserved ? { ...shard, state: "not-serving" } : shard;
  });
}

async function fetchShard(admin: AdminClient, id: number): Promise<ShardStatus> {
  const view = (await admin.shards([id])).find((one) => one.record.id === id);
  if (view === undefined) throw new NotFoundError(`shard ${id} not found`);
  return view;
}

function primaryOf(shard: ShardStatus): string {
  return shard.record.primary?.node ?? "none";
}

/** A shard as documented for `--output json`. */
function shardRecord({ record, state }: ShardStatus) {
  return {
    id: record.id,
    slots: [record.slots.lo, record.slots.hi],
    epoch: record.epoch,
    configVersion: record.configVersion,
    primary: record.primary?.node ?? null,
    backups: record.backups.map((member) => member.node),
    inSync: record.inSync.map((member) => member.node),
    ...(record.followers && { followers: record.followers.map((member) => member.node) }),
    state,
  };
}

function shardDetail(shard: ShardStatus) {
  const { record } = shard;
  return {
    ...shardRecord(shard),
    joining: record.joining.map((member) => member.node),
    takeover: record.takeover,
    primaryAddress: record.primaryAddress === "" ? null : record.primaryAddress,
  };
}

function shardTable(context: Context, shards: readonly ShardStatus[]): string {
  const hasReadReplicas = shards.some(({ record }) => record.followers !== undefined);
  return table(
    [
      { head: "SHARD", align: "right" },
      { head: "SLOTS", align: "right" },
      { head: "STATE" },
      { head: "PRIMARY" },
      { head: "BACKUPS" },
      { head: "IN SYNC" },
      ...(hasReadReplicas ? [{ head: "READ REPLICAS" }] : []),
      { head: "EPOCH", align: "right" },
      { head: "CONFIG", align: "right" },
    ],
    shards.map(({ record, state }) => [
      record.id,
      `${record.slots.lo}–${record.slots.hi}`,
      stateColour(context.colours, state),
      record.primary?.node ?? context.colours.red("none"),
      nodeNames(record.backups),
      nodeNames(record.inSync),
      ...(hasReadReplicas ? [nodeNames(record.followers ?? [])] : []),
      record.epoch,
      record.configVersion,
    ]),
  );
}

function shardText(context: Context, { record, state }: ShardStatus): string {
  const primary = record.primary;
  return propertyTable([
    ["shard", record.id],
    ["state", stateColour(context.colours, state)],
    ["slots", `${record.slots.lo}–${record.slots.hi}`],
    ["epoch", `${record.epoch} (${record.takeover} takeover)`],
    ["config version", record.configVersion],
    ["primary", primary === undefined ? "none" : `${primary.node} at ${record.primaryAddress}`],
    ["backups", nodeNames(record.backups)],
    ["joining", nodeNames(record.joining)],
    ["in sync", nodeNames(record.inSync)],
  ]);
}

function nodeNames(members: readonly { readonly node: string }[]): string {
  return members.map((member) => member.node).join(", ") || "–";
}
