// `cachectl node list`, and the node table and JSON format shared with other commands.

import type { Command } from "commander";
import type { NodeView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { fencedAdvice } from "../hints.js";
import { stateColour } from "../output/colour.js";
import { table } from "../output/table.js";
import type { RegisterVerb } from "../verb.js";
import { addNodeChanges } from "./node-change.js";

export function addNode(program: Command, register: RegisterVerb): void {
  const node = program
    .command("node")
    .alias("member")
    .description("list, add, drain and remove nodes");
  register(node.command("list").description("list nodes"), async (context) => {
    const nodes = await context.query("nodes", (admin, options) => admin.nodes(options));
    return context.emit(nodes.map(nodeRecord), () => nodeTable(context, nodes));
  });
  addNodeChanges(node, register);
}

/** A node as documented for `--output json`. */
export function nodeRecord(node: NodeView) {
  const { id, address, httpAddress, pid, region, zone, state, incarnation } = node;
  const { raftRole, primaries, backups } = node;
  return {
    id,
    address,
    httpAddress,
    pid,
    region,
    zone,
    state,
    incarnation,
    raftRole,
    primaries,
    backups,
  };
}

export function nodeTable(context: Context, nodes: readonly NodeView[]): string {
  const { colours } = context;
  const location = (node: NodeView) =>
    [node.region, node.zone].filter((part) => part !== "").join("/") || "–";
  const rows = table(
    [
      { head: "NODE" },
      { head: "STATE" },
      { head: "RAFT" },
      { head: "ADDRESS" },
      { head: "HTTP" },
      { head: "PID", align: "right" },
      { head: "LOCATION" },
      { head: "PRIMARIES", align: "right" },
      { head: "BACKUPS", align: "right" },
    ],
    nodes.map((node) => [
      node.id,
      isUnresponsive(node) ? colours.red("unreachable") : stateColour(colours, node.state),
      isUnresponsive(node) ? "–" : stateColour(colours, node.raftRole),
      node.address,
      node.httpAddress === "" ? "–" : node.httpAddress,
      node.pid ?? "–",
      location(node),
      isServing(node) ? node.primaries : colours.red(`${node.serving ?? 0} of ${node.primaries}`),
      isUnresponsive(node) && node.backups > 0 ? colours.red(`0 of ${node.backups}`) : node.backups,
    ]),
  );
  const notes = nodes
    .filter((node) => node.state === "FENCED" && !isUnresponsive(node))
    .map(({ id }) => `FENCED: ${fencedAdvice(id)}`);
  return notes.length === 0 ? rows : [rows, "", ...notes].join("\n");
}

/** Whether the node is unresponsive, so that its last known state is stale. */
function isUnresponsive({ pid, state }: NodeView): boolean {
  return pid === null && state !== "GONE";
}

/** Whether the node reports that it serves all its primaries. */
function isServing({ pid, primaries, serving }: NodeView): boolean {
  return primaries === 0 || serving === primaries || (serving === null && pid !== null);
}
