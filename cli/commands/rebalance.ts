// `cachectl rebalance plan|apply`: shows which shards would move, how much data that is and how it
// improves the balance, and moves them.

import type { Command } from "commander";
import type { OperationView, RebalanceView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import type { ExitCode } from "../exit-code.js";
import { bytesText, sizeText, table } from "../output/table.js";
import type { Call, RegisterVerb } from "../verb.js";
import { type BeginOptions, type Goal, pursue, withBeginOptions } from "./operation.js";

type Onto = { readonly onto?: string };

export function addRebalance(program: Command, register: RegisterVerb): void {
  const rebalance = program.command("rebalance").description("gives every node its share");
  const plan = rebalance
    .command("plan")
    .description("shows what would move, and changes nothing")
    .option("--onto <node>", "give shards to this node and to no other");
  register<Onto>(plan, async (context, call) => {
    const { onto } = call.options;
    const planned = await context.ask("for a plan", (admin, how) =>
      admin.planRebalance({ onto }, how),
    );
    return showPlan(context, planned);
  });
  const apply = withBeginOptions(
    rebalance
      .command("apply")
      .description("moves the shards, with traffic on")
      .option("--onto <node>", "give shards to this node and to no other"),
  );
  register<Onto & BeginOptions>(apply, (context, call) => {
    const result = { value: { moves: 0 }, text: "the load is even: nothing to move" };
    return evenOut(context, call, { onto: call.options.onto, ...result });
  });
}

/**
 * Moves shards until every node, or `onto`, has its share.
 * @param wish `value` and `text` are the output when there is nothing to move
 */
export async function evenOut(
  context: Context,
  call: Call<BeginOptions>,
  wish: { readonly onto?: string | undefined } & Pick<Goal, "value" | "text">,
): Promise<ExitCode> {
  const { onto, value, text } = wish;
  const { reason, requestId } = call.options;
  const { admin } = context.client;
  const begun = context.change(
    onto === undefined ? "beginning to rebalance" : `giving shards to ${onto}`,
    admin.rebalance({ onto, reason }, { requestId }),
  );
  const goal = {
    // Shards that are already moving there count.
    isPursuedBy: ({ kind }: OperationView) => kind === "rebalance",
    isReached: async () => (await admin.planRebalance({ onto })).moves.length === 0,
    value,
    text,
  };
  return pursue(context, call, { begun, goal });
}

function showPlan(context: Context, plan: RebalanceView): ExitCode {
  const bytes = plan.moves.reduce((sum, move) => sum + move.bytes, 0);
  return context.emit({ ...plan, bytes }, () => {
    const balance = table(
      [
        { head: "NODE" },
        { head: "COPIES", align: "right" },
        { head: "AFTER", align: "right" },
        { head: "PRIMARIES", align: "right" },
        { head: "AFTER", align: "right" },
      ],
      plan.nodes.map(({ node, copies, primaries }) => [node, ...copies, ...primaries]),
    );
    if (plan.moves.length === 0) return `${balance}\n\nthe load is even: nothing to move`;
    const moves = table(
      [
        { head: "SHARD", align: "right" },
        { head: "FROM" },
        { head: "TO" },
        { head: "WHAT" },
        { head: "ITEMS", align: "right" },
        { head: "BYTES", align: "right" },
      ],
      plan.moves.map((move) => [
        move.shard,
        move.from,
        move.to,
        move.what === "role" ? "primary's role" : "copy",
        move.items,
        sizeText(move.bytes),
      ]),
    );
    const count = `${plan.moves.length} ${plan.moves.length === 1 ? "move" : "moves"}`;
    return `${moves}\n\n${balance}\n\n${count}, ${bytesText(bytes)}`;
  });
}
