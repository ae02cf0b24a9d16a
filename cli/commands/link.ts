// `cachectl link`: shows and removes the links that forward invalidations between this cluster and
// those of other regions.

import type { Command } from "commander";
import type { IncomingLinkView, LinkView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { durationText, table } from "../output/table.js";
import { argument, type RegisterVerb } from "../verb.js";

const noLinksText =
  "This cluster forwards invalidations to no other clusters. `holdfast link` adds them when " +
  "it starts.";

export function addLink(program: Command, register: RegisterVerb): void {
  const link = program
    .command("link")
    .description("manage the links (`holdfast link`) to and from other regions' clusters");
  const status = link
    .command("status")
    .description("show the state and lag of each link")
    .option("--incoming", "only links from other clusters, which JSON output otherwise omits");
  register<{ readonly incoming?: boolean }>(status, async (context, call) => {
    const incoming = await context.query("links", (admin, options) => admin.incomingLinks(options));
    const incomingText = incoming.length === 0 ? [] : [incomingTable(context, incoming)];
    if (call.options.incoming) {
      return context.emit(
        incoming,
        () => incomingText[0] ?? "No other cluster is linked to this one.",
      );
    }
    const links = await context.query("links", (admin, options) => admin.links(options));
    return context.emit(links, () => [outgoingTable(context, links), ...incomingText].join("\n\n"));
  });
  const remove = link
    .command("remove")
    .description("end the links to and from a cluster; stop their workers first")
    .argument("<name>", "a name from `link status`");
  register(remove, async (context, call) => {
    const name = argument(call, 0);
    await context.change("removing the link", context.client.admin.removeLink(name));
    return context.emit({ removed: name }, () => `removed link ${name}`);
  });
  const dismiss = link
    .command("dismiss")
    .description("stop reporting a flush that was skipped during an import; keep the items")
    .argument("<namespace>", "the namespace that `health` names");
  register(dismiss, async (context, call) => {
    const name = argument(call, 0);
    await context.change("dismissing the flush", context.client.admin.dismissFlush(name));
    return context.emit({ dismissed: name }, () => `namespace ${name} reports no skipped flush`);
  });
}

function outgoingTable({ colours: { green, red } }: Context, links: readonly LinkView[]): string {
  if (links.length === 0) return noLinksText;
  return table(
    [
      { head: "LINK" },
      { head: "STATE" },
      { head: "LAG", align: "right" },
      { head: "PENDING", align: "right" },
      { head: "ERROR" },
    ],
    links.map(({ name, isConnected, lagMs, pending, error }) => {
      const failure = isConnected ? "stalled" : "no worker";
      const state = error === null ? green("ok") : red(failure);
      return [name, state, durationText(lagMs), pending, error ?? ""];
    }),
  );
}

function incomingTable({ colours }: Context, links: readonly IncomingLinkView[]): string {
  return table(
    [{ head: "INCOMING" }, { head: "STATE" }, { head: "LAG", align: "right" }, { head: "SOURCE" }],
    links.map(({ name, isConnected, lagMs, address }) => {
      const state = isConnected ? colours.green("connected") : colours.red("no heartbeat");
      return [name, state, durationText(lagMs), address];
    }),
  );
}
