// `cachectl node add|drain|remove|reload`: rebalances shards onto a node, drains or decommissions
// it, or reloads its configuration. The cluster keeps serving throughout.

import { setTimeout as delay } from "node:timers/promises";
import type { Command } from "commander";
import { CacheError, type ChangeView, type NodeView } from "../../src/sdk/index.js";
import { mayHoldOnlyCopies, sendAccepting, withYesOption, type YesOption } from "../accept-loss.js";
import type { Context } from "../context.js";
import { NotFoundError } from "../exit-code.js";
import { awaitSpareVote, queryVoteNeed } from "../needed-vote.js";
import { argument, type RegisterVerb, withDefaultWait } from "../verb.js";
import { awaitCompletion, follow, type StartOptions, withStartOptions } from "./operation.js";
import { runRebalance, showPlan } from "./rebalance.js";

/** Milliseconds that a newly started node may take to register. */
const registrationMs = 15_000;
/** How long a removal waits for the change of voters. */
const voteWaitMs = 30_000;

export function addNodeChanges(node: Command, register: RegisterVerb): void {
  const add = node.command("add").description("rebalance shards onto a new or drained node");
  register<StartOptions>(withName(withStartOptions(add)), async (context, call) => {
    const name = argument(call, 0);
    const { admin } = context.client;
    const node = await context.withProgress(
      `waiting for node ${name}`,
      awaitRegistration(context, name),
    );
    const { reason } = call.options;
    if (node.state !== "ACTIVE") {
      const activation = admin.setNodeState({ node: name, state: "ACTIVE", reason });
      await context.change(`reactivating ${name}`, activation);
    }
    const result = {
      value: { node: name, moves: 0 },
      text: `${name} already has its share of the shards`,
    };
    return runRebalance(context, call, { onto: name, ...result });
  });
  addDrain(node, register);
  addReload(node, register);
  addRemove(node, register);
}

type RemoveOptions = YesOption & { readonly reason?: string };

function addRemove(node: Command, register: RegisterVerb): void {
  const remove = node.command("remove").description("drain a node and remove it permanently");
  withDefaultWait(remove).option("--reason <text>", "reason to record in the history");
  register<RemoveOptions>(withName(withYesOption(remove)), async (context, call) => {
    const name = argument(call, 0);
    // The topology supplies other addresses, in case the only endpoint is the node that leaves.
    const { admin } = await context.connected();
    const { reason, yes } = call.options;
    const target = await findNode(context, name);
    if (target.pid !== null && target.state === "ACTIVE" && !yes) {
      await context.confirm(`${name} is healthy. Remove it from the cluster permanently?`);
    }
    if (target.state === "ACTIVE" || target.state === "DRAINING") {
      const drain = admin.setNodeState({ node: name, state: "DRAINING", reason });
      const { id } = await context.change(`starting to drain ${name}`, drain);
      await awaitCompletion(context, id, {
        isRequested: true,
        nextStep: `; ${name} is not removed yet: run \`node remove\` again to finish`,
      });
    }
    const { awaitedNodes = [] } = await admin.status();
    const { index } = await removeNode(context, name, call.options);
    if (awaitedNodes.some(({ node, hasNewStore }) => node === name && hasNewStore)) {
      const result = { node: name, removed: true, index, canStop: false, rejoins: true };
      return context.emit(result, () => rejoinText(name));
    }
    const warning =
      `keep ${name} running: the Raft quorum may still need its vote. ` +
      "It exits by itself once it has none; see `cachectl raft status`";
    const canStop = await context.withProgress(
      `waiting for a quorum without ${name}`,
      awaitSpareVote(admin, name, Math.min(context.options.timeout ?? voteWaitMs, voteWaitMs)),
      `${name} was removed, but ${warning}`,
    );
    if (!canStop) context.note(`warning: ${warning}`);
    return context.emit({ node: name, removed: true, index, canStop }, () => {
      return `${name} was removed from the cluster${canStop ? "; its process can be stopped" : ""}`;
    });
  });
}

function rejoinText(name: string): string {
  return (
    `${name} was removed with its previous data directory; keep its process running, ` +
    "which now joins with the new one"
  );
}

/** Call this after the drain, during which the node or its peers may have failed. */
async function removeNode(
  context: Context,
  node: string,
  { reason, yes }: RemoveOptions,
): Promise<ChangeView> {
  const { admin } = context.client;
  const { removalWarning } = await findNode(context, node);
  const change = await sendAccepting(context, {
    yes,
    send: (acceptLoss) => {
      const work = admin.setNodeState({ node, state: "GONE", reason }, { acceptLoss });
      return context.change(`removing ${node}`, work);
    },
    estimate: async () => ((await mayHoldOnlyCopies(context)) ? removalWarning : undefined),
  });
  if (removalWarning !== undefined) context.note(`warning: ${removalWarning}`);
  return change;
}

function addDrain(node: Command, register: RegisterVerb): void {
  const drain = node.command("drain").description("move all replicas off a node");
  withStartOptions(drain).option("--dry-run", "show the moves without starting them");
  register<StartOptions & { readonly dryRun?: boolean }>(withName(drain), async (context, call) => {
    const { reason, requestId, dryRun } = call.options;
    const name = argument(call, 0);
    if (dryRun) {
      const plan = await context.query("the drain plan", (admin, options) =>
        admin.planDrain({ node: name }, options),
      );
      context.note("dry run; nothing was changed");
      return showPlan(context, plan);
    }
    const change = { node: name, state: "DRAINING", reason } as const;
    const work = context.client.admin.setNodeState(change, { requestId });
    const drain = await context.change(`starting to drain ${name}`, work);
    const code = await follow(context, drain, call);
    const need = await queryVoteNeed(context.client.admin, name);
    if (need === "needed" || need === "unknown") {
      const verb = need === "needed" ? "needs" : "may need";
      context.note(
        `warning: the Raft quorum ${verb} the vote of ${name}: ` +
          `run \`cachectl node remove ${name}\` before you stop it`,
      );
    }
    return code;
  });
}

/** `cachectl node reload`: reloads a node's configuration. */
function addReload(node: Command, register: RegisterVerb): void {
  const reload = node.command("reload").description("reload a node's configuration");
  register(withName(reload), async (context, call) => {
    const { id, address } = await findNode(context, argument(call, 0));
    const work = context.client.admin.reloadNode(address, { timeoutMs: context.options.timeout });
    const { inEffect, needRestart } = await context.withProgress(`reloading ${id}`, work);
    return context.emit({ node: id, inEffect, needRestart }, () => {
      const parts = [
        inEffect.length === 0 ? "no changes applied" : `applied ${inEffect.join(", ")}`,
        ...(needRestart.length === 0 ? [] : [`restart required for ${needRestart.join(", ")}`]),
      ];
      return `${id}: ${parts.join("; ")}`;
    });
  });
}

function withName(command: Command): Command {
  return command.argument("<node>", "node ID");
}

/**
 * Finds a current or removed node by name.
 * @throws {NotFoundError} if the node is unknown
 */
export async function findNode(context: Context, name: string): Promise<NodeView> {
  const nodes = await context.client.admin.nodes();
  const match = nodes.find(({ id }) => id === name);
  if (match !== undefined) return match;
  const ids = nodes.map(({ id }) => id).join(", ");
  throw new NotFoundError(`node "${name}" not found; known nodes: ${ids}`);
}

/** Waits for a newly started node to join the cluster. */
async function awaitRegistration(context: Context, name: string): Promise<NodeView> {
  const deadline = performance.now() + (context.options.timeout ?? registrationMs);
  let hasAdvised = false;
  for (;;) {
    try {
      const node = await findNode(context, name);
      const isResponsive = node.state !== "FENCED";
      if (node.pid !== null && isResponsive) return node;
      if (performance.now() > deadline) throw new CacheError("CONFLICT", unavailableReason(node));
    } catch (error) {
      if (!(error instanceof NotFoundError)) throw error;
      if (!hasAdvised) context.note(await joinAdvice(context, name));
      hasAdvised = true;
      if (performance.now() > deadline) throw error;
    }
    await delay(100);
  }
}

async function joinAdvice(context: Context, name: string): Promise<string> {
  const nodes = await context.client.admin.nodes();
  const seed = nodes.find(({ pid }) => pid !== null)?.address ?? "HOST:PORT";
  return (
    `waiting for ${name} to join; if it is not running yet, start it with\n` +
    `  holdfast --id ${name} --data DIR --listen HOST:PORT --http HOST:PORT --join ${seed}`
  );
}

/** Explains why a node cannot accept shards. */
function unavailableReason({ id, state, pid }: NodeView): string {
  if (state === "GONE") {
    return `${id} was removed from the cluster; to rejoin, start it with a new data directory`;
  }
  const what = pid === null ? `${id} is not responding` : `the leader cannot reach ${id}`;
  return `${what}; start it or check its log`;
}
