// `cachectl raft add|promote|remove|replace|transfer`: Raft membership changes and leadership
// transfer. Each command returns once the change is committed.

import { setTimeout as delay } from "node:timers/promises";
import type { Command } from "commander";
import { CacheError, type NodeView, type RaftView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import type { ExitCode } from "../exit-code.js";
import { argument, type RegisterVerb, withDefaultWait } from "../verb.js";
import { findNode } from "./node-change.js";
import { unlessApplied } from "./operation.js";

type ForceOption = { readonly force?: boolean };

const pollMs = 100;
/** The timeout for a membership change. */
const timeoutMs = 15_000;

export function addVoterChanges(raft: Command, register: RegisterVerb): void {
  const add = raft.command("add").description("wait until a node has caught up with the Raft log");
  register(withDefaultWait(add).argument("<node>", "node ID"), async (context, call) => {
    const name = argument(call, 0);
    const { state } = await findNode(context, name);
    if (state === "GONE") {
      const hint = "to rejoin, start it with a new data directory";
      throw new CacheError("CONFLICT", `${name} was removed from the cluster; ${hint}`);
    }
    // In a quiet cluster, the log of a node that is down is not far behind either.
    const isReady = (view: RaftView, nodes: readonly NodeView[]): boolean =>
      hasCaughtUp(view, name) && nodes.some(({ id, pid }) => id === name && pid !== null);
    return awaitChange(context, `${name} has caught up`, isReady);
  });
  const promote = withForceOption(
    raft.command("promote").description("promote a learner to voter"),
  );
  register<ForceOption>(promote.argument("<node>", "node ID"), async (context, call) => {
    return changeVoters(context, { add: [argument(call, 0)], remove: [], ...call.options });
  });
  const remove = withForceOption(raft.command("remove").description("demote a voter to learner"));
  register<ForceOption>(remove.argument("<node>", "node ID"), async (context, call) => {
    const name = argument(call, 0);
    const { view } = await leaderView(context);
    const remaining = view?.voters.filter((id) => id !== name) ?? [];
    if (remaining.length === 1 && view?.voters.includes(name)) {
      await context.confirm(
        `${remaining[0]} would be the only voter, a single point of failure. Continue?`,
      );
    }
    return changeVoters(context, { add: [], remove: [name], ...call.options });
  });
  const replace = withForceOption(
    raft.command("replace").description("replace a voter with another node"),
  );
  replace.argument("<node>", "voter to demote").requiredOption("--with <node>", "node to promote");
  register<ForceOption & { with: string }>(replace, async (context, call) => {
    const { with: successor, force } = call.options;
    return changeVoters(context, { add: [successor], remove: [argument(call, 0)], force });
  });
  const transfer = raft
    .command("transfer")
    .description("transfer Raft leadership to another voter");
  register(withDefaultWait(transfer).argument("<node>", "node ID"), async (context, call) => {
    const lead = argument(call, 0);
    const work = context.client.admin.changeVoters({ lead });
    await context.change(`transferring leadership to ${lead}`, work);
    const isLeader = (view: RaftView): boolean => view.leader === lead;
    return awaitChange(context, `${lead} is the leader`, isLeader).catch(asIndeterminate);
  });
}

function withForceOption(command: Command): Command {
  return withDefaultWait(command).option(
    "--force",
    "proceed even if the reachable voters would not form a quorum",
  );
}

async function changeVoters(
  context: Context,
  request: {
    readonly add: readonly string[];
    readonly remove: readonly string[];
    readonly force?: boolean | undefined;
  },
): Promise<ExitCode> {
  if (request.force === true) context.note("forced: the reachable voters may not form a quorum");
  // A former voter remains a learner, unless the node was removed altogether.
  const isDone = ({ voters, learners }: RaftView, nodes: readonly NodeView[]): boolean =>
    request.add.every((id) => voters.includes(id) && !learners.includes(id)) &&
    request.remove.every((id) => {
      return !voters.includes(id) && (learners.includes(id) || !nodes.some((one) => one.id === id));
    });
  const work = context.client.admin.changeVoters(request).then(() => true);
  const changed = await unlessApplied(context.change("changing the voters", work), async () => {
    const { view, nodes } = await leaderView(context);
    return view !== undefined && isDone(view, nodes);
  });
  const message =
    changed === undefined ? "the voters are already as requested" : "the voters have changed";
  return awaitChange(context, message, isDone).catch(asIndeterminate);
}

/** The leader has accepted the change, so it may still commit although the wait for it failed. */
function asIndeterminate(error: unknown): never {
  if (!(error instanceof CacheError)) throw error;
  throw new CacheError("INDETERMINATE", error.message, { cause: error });
}

/** Waits until the leader reports the change, then shows the voters. */
async function awaitChange(
  context: Context,
  what: string,
  predicate: (view: RaftView, nodes: readonly NodeView[]) => boolean,
): Promise<ExitCode> {
  const deadline = performance.now() + (context.options.timeout ?? timeoutMs);
  const see = "see `cachectl raft status`";
  const check = async (): Promise<{ readonly leader: string; readonly view: RaftView }> => {
    for (;;) {
      const { leader, view, nodes } = await leaderView(context);
      if (leader !== null && view !== undefined && predicate(view, nodes)) return { leader, view };
      if (performance.now() > deadline) {
        throw new CacheError("DEADLINE_EXCEEDED", `timed out waiting until ${what}; ${see}`);
      }
      await delay(pollMs);
    }
  };
  const backgroundWork = `the membership change continues; ${see}`;
  const { leader, view } = await context.withProgress(
    `waiting until ${what}`,
    check(),
    backgroundWork,
  );
  const { voters, learners } = view;
  return context.emit({ leader, voters, learners }, () => {
    return `${what}: voters ${voters.join(", ")}; leader ${leader}`;
  });
}

/** Errors are ignored because the leader may have changed; the next poll queries the new one. */
const ignoreError = (): undefined => undefined;

/** The Raft status of the leader, if there is one, and all nodes. */
async function leaderView(context: Context): Promise<{
  readonly leader: string | null;
  readonly view: RaftView | undefined;
  readonly nodes: readonly NodeView[];
}> {
  const { admin } = context.client;
  const { nodes, leader } = await admin.status();
  const address = nodes.find(({ id }) => id === leader)?.address;
  const view =
    address === undefined ? undefined : await admin.raftStatus(address).catch(ignoreError);
  return { leader, view, nodes };
}

function hasCaughtUp(view: RaftView, name: string): boolean {
  const peer = view.peers.find(({ node }) => node === name);
  return view.node === name || (peer !== undefined && view.lastIndex - peer.matchIndex < 100);
}
