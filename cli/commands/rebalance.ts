// `cachectl rebalance plan|apply`: previews or performs the shard moves that spread replicas and
// primaries evenly over the nodes.

import type { Command } from "commander";
import type { OperationView, RebalanceView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import type { ExitCode } from "../exit-code.js";
import { bytesText, sizeText, table } from "../output/table.js";
import type { Call, RegisterVerb } from "../verb.js";
import { followToGoal, type Goal, type StartOptions, withStartOptions } from "./operation.js";

type OntoOption = { readonly onto?: string };

export function addRebalance(program: Command, register: RegisterVerb): void {
  const rebalance = program.command("rebalance").description("spread shards evenly over the nodes");
  const plan = rebalance
    .command("plan")
    .description("show the planned moves without applying them")
    .option("--onto <node>", "move shards only to this node");
  register<OntoOption>(plan, async (context, call) => {
    const { onto } = call.options;
    const planned = await context.query("the rebalance plan", (admin, options) =>
      admin.planRebalance({ onto }, options),
    );
    return showPlan(context, planned);
  });
  const apply = withStartOptions(
    rebalance
      .command("apply")
      .description("perform the moves while serving traffic")
      .option("--onto <node>", "move shards only to this node"),
  );
  register<OntoOption & StartOptions>(apply, (context, call) => {
    const result = { value: { moves: 0 }, text: "nothing to move among the active nodes" };
    return runRebalance(context, call, { onto: call.options.onto, ...result });
  });
}

/**
 * Moves shards until every node, or `onto`, has its share.
 * @param options `value` and `text` are the output when there is nothing to move
 */
export async function runRebalance(
  context: Context,
  call: Call<StartOptions>,
  options: { readonly onto?: string | undefined } & Pick<Goal, "value" | "text">,
): Promise<ExitCode> {
  const { onto, value, text } = options;
  const { reason, requestId } = call.options;
  const { admin } = context.client;
  const request = context.change(
    onto === undefined ? "starting to rebalance" : `moving shards to ${onto}`,
    admin.rebalance({ onto, reason }, { requestId }),
  );
  const goal = {
    // Any rebalance that is already running satisfies the request.
    matchesOperation: ({ kind }: OperationView) => kind === "rebalance",
    isReached: async () => (await admin.planRebalance({ onto })).moves.length === 0,
    value: { kind: "rebalance", ...value },
    text,
  };
  return followToGoal(context, call, { request, goal });
}

export function showPlan(context: Context, plan: RebalanceView): ExitCode {
  const bytes = plan.moves.reduce((sum, move) => sum + move.bytes, 0);
  return context.emit({ ...plan, bytes }, () => {
    const balance = table(
      [
        { head: "NODE" },
        { head: "REPLICAS", align: "right" },
        { head: "AFTER", align: "right" },
        { head: "PRIMARIES", align: "right" },
        { head: "AFTER", align: "right" },
      ],
      plan.nodes.map(({ node, copies, primaries }) => [node, ...copies, ...primaries]),
    );
    if (plan.moves.length === 0) return `nothing to move among the active nodes\n\n${balance}`;
    const moves = table(
      [
        { head: "SHARD", align: "right" },
        { head: "FROM" },
        { head: "TO" },
        { head: "TYPE" },
        { head: "ITEMS", align: "right" },
        { head: "BYTES", align: "right" },
      ],
      plan.moves.map((move) => [
        move.shard,
        move.from,
        move.to,
        move.what === "role" ? "primary role" : "replica",
        move.items,
        sizeText(move.bytes),
      ]),
    );
    const count = `${plan.moves.length} ${plan.moves.length === 1 ? "move" : "moves"}`;
    return `${count}, ${bytesText(bytes)} to copy\n\n${moves}\n\n${balance}`;
  });
}
