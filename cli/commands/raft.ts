// `cachectl raft status`: the control plane's Raft group as each node sees it. Also registers the
// membership and recovery commands.

import type { Command } from "commander";
import { recoveryAdvice } from "../../src/model/cluster-health.js";
import { CacheError, type RaftView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { mixedEndpoints } from "../endpoint-clusters.js";
import { stateColour } from "../output/colour.js";
import { table } from "../output/table.js";
import type { RegisterVerb } from "../verb.js";
import { addRecover } from "./recover.js";
import { addVoterChanges } from "./voters.js";

/** A node that did not respond. */
type Unresponsive = { readonly node: string; readonly address: string; readonly error: string };

/** The timeout per node. */
const nodeTimeoutMs = 1500;

export function addRaft(program: Command, register: RegisterVerb): void {
  const raft = program
    .command("raft")
    .description("inspect and change the control plane's Raft group");
  register(
    raft.command("status").description("show the Raft state of each node"),
    async (context) => {
      const queries = Promise.all([queryAllNodes(context), mixedEndpoints(context)]);
      const [views, mixed] = await context.withProgress("querying every node", queries);
      if (mixed !== undefined) context.note(`cachectl: ${mixed}`);
      if (!views.some(isView)) {
        throw new CacheError("NO_LEADER", `no node responded: ${views.map(errorText).join("; ")}`);
      }
      return context.emit(views, () => {
        const problem = quorumProblem(views);
        const leader = views.find((view) => isView(view) && view.role === "leader")?.node;
        const head =
          problem === undefined
            ? `${leader} is the leader, and all voters respond.`
            : context.colours.red(problem);
        return `${head}\n\n${raftTable(context, views)}`;
      });
    },
  );
  addVoterChanges(raft, register);
  addRecover(raft, register);
}

type Target = { readonly node: string; readonly address: string };

/**
 * Queries every known node. The endpoints are always queried too, since the addresses that nodes
 * use among themselves may not be reachable from here.
 */
async function queryAllNodes(context: Context): Promise<readonly (RaftView | Unresponsive)[]> {
  const endpoints = context.client.endpoints;
  const pending = Promise.all(
    endpoints.map((address) => queryNode(context, { node: address, address })),
  );
  const status = await context.client.admin.status().catch(() => undefined);
  const first = await pending;
  if (status === undefined || status.nodes.length === 0) return first;
  // With the map, the client checks that each address leads to its node.
  await context.connected().catch(() => undefined);
  const members = status.nodes.filter(({ state }) => state !== "GONE");
  return Promise.all(
    members.map(({ id, address }) => {
      const response = first.find((view) => isView(view) && view.node === id);
      const failed = first.find((view) => !isView(view) && view.address === address);
      return (
        response ?? (failed && { ...failed, node: id }) ?? queryNode(context, { node: id, address })
      );
    }),
  );
}

/** Describes a missing leader or unresponsive voters; undefined if the group is healthy. */
function quorumProblem(views: readonly (RaftView | Unresponsive)[]): string | undefined {
  const responses = views.filter(isView);
  const newest = responses.reduce((a, b) => (b.appliedIndex > a.appliedIndex ? b : a));
  const { voters, lostVotes = [] } = newest;
  const hasLeader = responses.some(({ role }) => role === "leader");
  const advice = recoveryAdvice({ voters, lostVotes, hasLeader });
  if (advice !== undefined) return `No leader, and ${advice}.`;
  const responding = voters.filter(
    (id) => !lostVotes.includes(id) && responses.some(({ node }) => node === id),
  );
  const needed = Math.floor(voters.length / 2) + 1;
  const replaced = lostVotes.length === 0 ? "" : " with their original data directory";
  const tally = `${responding.length} of ${voters.length} voters respond${replaced}`;
  if (hasLeader) {
    return responding.length === voters.length
      ? undefined
      : `${tally}; a quorum requires ${needed}.`;
  }
  return responding.length >= needed
    ? `No leader at the moment: ${tally}, which is enough to elect one.`
    : `No leader: ${tally}, but a quorum requires ${needed}.`;
}

async function queryNode(context: Context, target: Target): Promise<RaftView | Unresponsive> {
  const timeoutMs = Math.min(nodeTimeoutMs, context.options.timeout ?? nodeTimeoutMs);
  try {
    return await context.client.admin.raftStatus(target.address, { timeoutMs });
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error);
    return { ...target, error: text };
  }
}

function isView(view: RaftView | Unresponsive): view is RaftView {
  return "role" in view;
}

function errorText(view: RaftView | Unresponsive): string {
  return isView(view) ? "" : view.error;
}

function raftTable(context: Context, views: readonly (RaftView | Unresponsive)[]): string {
  const { colours } = context;
  return table(
    [
      { head: "NODE" },
      { head: "ROLE" },
      { head: "TERM", align: "right" },
      { head: "LEADER" },
      { head: "COMMIT", align: "right" },
      { head: "APPLIED", align: "right" },
      { head: "LAST", align: "right" },
      { head: "SNAPSHOT", align: "right" },
      { head: "STATE HASH" },
    ],
    views.map((view) =>
      isView(view)
        ? [
            view.node,
            stateColour(colours, view.role),
            view.term,
            view.leader ?? colours.red("none"),
            view.commitIndex,
            view.appliedIndex,
            view.lastIndex,
            view.snapshotIndex,
            view.stateHash,
          ]
        : [view.node, colours.red("unreachable"), "–", "–", "–", "–", "–", "–", "–"],
    ),
  );
}
