// `cachectl node add|drain|remove|reload`: gives a node its share of the shards, empties it,
// removes it for good, or lets it read its configuration again. The cluster keeps serving
// meanwhile.

import type { Command } from "commander";
import { CacheError, type NodeView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { NotFoundError } from "../exit-code.js";
import { argument, type RegisterVerb } from "../verb.js";
import { type BeginOptions, follow, untilEnded, withBeginOptions } from "./operation.js";
import { evenOut } from "./rebalance.js";

/** Milliseconds that a newly started node may take to register. */
const registrationMs = 15_000;

export function addNodeChanges(node: Command, register: RegisterVerb): void {
  const add = node.command("add").description("gives a node its share of the shards");
  register<BeginOptions>(withName(withBeginOptions(add)), async (context, call) => {
    const name = argument(call, 0);
    const { admin } = context.client;
    const node = await context.during(`waiting for ${name}`, registered(context, name));
    const { reason } = call.options;
    if (node.state !== "ACTIVE") {
      const back = admin.setNodeState({ node: name, state: "ACTIVE", reason });
      await context.change(`taking ${name} back`, back);
    }
    const result = { value: { node: name, moves: 0 }, text: `${name} has its share already` };
    return evenOut(context, call, { onto: name, ...result });
  });
  const drain = node.command("drain").description("moves everything off a node");
  register<BeginOptions>(withName(withBeginOptions(drain)), async (context, call) => {
    const { reason, requestId } = call.options;
    const name = argument(call, 0);
    const change = { node: name, state: "DRAINING", reason } as const;
    const work = context.client.admin.setNodeState(change, { requestId });
    return follow(context, await context.change(`beginning to drain ${name}`, work), call);
  });
  addReload(node, register);
  const remove = node.command("remove").description("drains a node and removes it for good");
  remove.option("--reason <text>", "for the history");
  register<{ reason?: string }>(withName(remove), async (context, call) => {
    const name = argument(call, 0);
    const { admin } = context.client;
    const { reason } = call.options;
    const present = await nodeNamed(context, name);
    if (present.pid !== null && present.state === "ACTIVE") {
      await context.confirmed(`${name} is healthy. Remove it from the cluster for good?`);
    }
    if (present.state === "ACTIVE" || present.state === "DRAINING") {
      const drain = admin.setNodeState({ node: name, state: "DRAINING", reason });
      const { id } = await context.change(`beginning to drain ${name}`, drain);
      await untilEnded(
        context,
        id,
        `; ${name} is not removed yet: run \`node remove\` again for that`,
      );
    }
    const work = admin.setNodeState({ node: name, state: "GONE", reason });
    const { index } = await context.change(`striking ${name} off`, work);
    return context.emit({ node: name, removed: true, index }, () => {
      return `${name} has left the cluster; its process can be stopped`;
    });
  });
}

/** `cachectl node reload`: a node reads its configuration again. */
function addReload(node: Command, register: RegisterVerb): void {
  const reload = node.command("reload").description("lets a node read its configuration again");
  register(withName(reload), async (context, call) => {
    const { id, address } = await nodeNamed(context, argument(call, 0));
    const work = context.client.admin.reloadNode(address, { timeoutMs: context.options.timeout });
    const { inEffect, needRestart } = await context.during(`asking ${id}`, work);
    return context.emit({ node: id, inEffect, needRestart }, () => {
      const parts = [
        inEffect.length === 0 ? "nothing new is in effect" : `${inEffect.join(", ")} is in effect`,
        ...(needRestart.length === 0 ? [] : [`after a restart also ${needRestart.join(", ")}`]),
      ];
      return `${id}: ${parts.join("; ")}`;
    });
  });
}

function withName(command: Command): Command {
  return command.argument("<node>", "its name");
}

/**
 * A node of the cluster, or one that was removed.
 * @throws {NotFoundError} when there never was such a node
 */
export async function nodeNamed(context: Context, name: string): Promise<NodeView> {
  const nodes = await context.client.admin.nodes();
  const match = nodes.find(({ id }) => id === name);
  if (match !== undefined) return match;
  const ids = nodes.map(({ id }) => id).join(", ");
  throw new NotFoundError(`there is no node "${name}"; there are ${ids}`);
}

/** Waits for a newly started node to join the cluster. */
async function registered(context: Context, name: string): Promise<NodeView> {
  const deadline = performance.now() + (context.options.timeout ?? registrationMs);
  for (;;) {
    try {
      const node = await nodeNamed(context, name);
      const isHeard = node.state !== "FENCED";
      if (node.pid !== null && isHeard) return node;
      if (performance.now() > deadline) throw new CacheError("CONFLICT", absenceOf(node));
    } catch (error) {
      if (!(error instanceof NotFoundError) || performance.now() > deadline) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

/** Why a node cannot take shards. */
function absenceOf({ id, state, pid }: NodeView): string {
  if (state === "GONE") {
    return `${id} was removed from the cluster; it may come back with an empty data directory`;
  }
  const what = pid === null ? `${id} does not answer` : `the leader does not hear ${id}`;
  return `${what}; start it, or see its log`;
}
