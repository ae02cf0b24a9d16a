// `cachectl link`: shows the state and lag of invalidation forwarding to the clusters of other
// regions.

import type { Command } from "commander";
import { durationText, table } from "../output/table.js";
import type { RegisterVerb } from "../verb.js";

const noLinksText =
  "This cluster forwards invalidations to no other clusters. `holdfast link` adds them when " +
  "it starts.";

export function addLink(program: Command, register: RegisterVerb): void {
  const status = program
    .command("link")
    .description("inspect the links (`holdfast link`) that invalidate other regions' clusters")
    .command("status")
    .description("show the state and lag of invalidation forwarding to each cluster");
  register(status, async (context) => {
    const links = await context.ask("links", (admin, how) => admin.links(how));
    const { green, red } = context.colours;
    return context.emit(links, () => {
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
    });
  });
}
