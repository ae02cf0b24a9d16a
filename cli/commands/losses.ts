// `cachectl losses`: lists the writes that were, or may have been, lost in failovers.

import type { Command } from "commander";
import type { LossView } from "../../src/sdk/index.js";
import { countText, table, timeText } from "../output/table.js";
import type { RegisterVerb } from "../verb.js";

const unknownText =
  "unknown: recent writes that had not been replicated may be lost. " +
  "The count is known only if the old primary rejoins with its data intact.";

const durableTexts = {
  closed:
    "closed: durable namespaces were unavailable during recovery; a later row has the outcome.",
  exact: "exact: durable namespaces were recovered with every acknowledged insync write.",
  lossy: "lossy: durable namespaces may lack recent writes, and deleted items may be back.",
  lost: "lost: no node had the data of the durable namespaces, so they restarted empty.",
};

const unconfirmedText =
  "unconfirmed: another in-sync replica was absent or damaged, so the journals were not compared.";

function staleText(namespaces: readonly string[]): string {
  const names = namespaces.join(", ");
  return `outage: the downtime exceeded trusted_outage, so items of ${names} became stale.`;
}

function deletionText(losses: readonly LossView[]): string | false {
  const deletions = losses.filter(({ deletedOn }) => deletedOn);
  const nodes = [...new Set(deletions.map(({ deletedOn }) => deletedOn))].join(", ");
  const names = namespacesOf(deletions).join(", ");
  return nodes !== "" && `${nodes} deleted old checkpoints with items of ${names} for disk space`;
}

const promotionText =
  "promotion: a read replica may have missed deletes, so its items were dropped. " +
  "Namespaces with durable=true on_loss=restore keep theirs.";

const standbyText =
  "standby: a backup that was out of sync took over, and dropped the items that had changed " +
  "without it. In unevictable namespaces, it also dropped locks and keys with a hash tag.";

function standbyLossText({ keptItems, droppedItems }: NonNullable<LossView["standby"]>): string {
  return droppedItems === null ? "changed items" : `${droppedItems} dropped, ${keptItems} kept`;
}

function namespacesOf(losses: readonly LossView[]): string[] {
  return [...new Set(losses.flatMap(({ staleNamespaces }) => staleNamespaces ?? []))];
}

const unflushedText =
  "write-behind: changes that had not been flushed never reach the database. " +
  "If a node had them in a checkpoint, `cachectl status` shows where it set that aside. " +
  "Export it with `cachectl export rdb FILE --from-data DIR`, and compare the rows.";

function unflushedIn(losses: readonly LossView[]): string {
  return [...new Set(losses.flatMap((loss) => loss.unflushedNamespaces ?? []))].join(", ");
}

function totalOf(losses: readonly LossView[]): number {
  return losses.reduce((sum, { lostCount }) => sum + (lostCount === "unknown" ? 0 : lostCount), 0);
}

function isUncounted({ lostCount, isEmptied, standby }: LossView): boolean {
  return lostCount === "unknown" && !isEmptied && !standby;
}

function takeoverText(loss: LossView): string {
  const { promotion, staleNamespaces, standby, clean, deletedOn } = loss;
  if (deletedOn) return "checkpoint";
  if (standby) return "standby";
  if (staleNamespaces) return promotion ? "promotion" : "outage";
  return clean ? "clean" : "unclean";
}

function outOfSyncText(regions: readonly string[]): string {
  const names = regions.join(", ");
  return `Region ${names} is out of sync: new writes may not survive a region failure.`;
}

function summaryText(losses: readonly LossView[]): string {
  if (losses.length === 0) return "no losses recorded";
  const shardsWith = (matches: (loss: LossView) => boolean): number =>
    new Set(losses.filter(matches).map(({ shard }) => shard)).size;
  const promotions = losses.filter(({ promotion }) => promotion);
  const dropped = totalOf(promotions);
  // A standby's former primary counts the same changes again.
  const lost = totalOf(losses.filter(({ standby }) => !standby)) - dropped;
  const standbys = losses.flatMap(({ standby }) => standby ?? []);
  const sumOf = (field: "keptItems" | "droppedItems"): number =>
    standbys.reduce((sum, one) => sum + (one[field] ?? 0), 0);
  const emptied = shardsWith(({ isEmptied }) => isEmptied);
  const unknown = shardsWith(isUncounted);
  const durable = shardsWith((loss) => loss.durable === "lossy" || loss.durable === "lost");
  const unflushed = unflushedIn(losses);
  const parts = [
    unflushed !== "" && `database writes of ${unflushed} may be lost`,
    durable > 0 && `${countText(durable, "shard")} did not fully recover durable data`,
    dropped > 0 &&
      `${countText(dropped, "item")} of ${namespacesOf(promotions).join(", ")} dropped`,
    lost > 0 && `${countText(lost, "write")} lost`,
    standbys.length > 0 &&
      `${countText(standbys.length, "standby promotion")} dropped ` +
        `${countText(sumOf("droppedItems"), "item")} and kept ${sumOf("keptItems")}`,
    emptied > 0 && `${countText(emptied, "shard")} lost all items in memory`,
    unknown > 0 && `${countText(unknown, "shard")} may have lost recent writes`,
    deletionText(losses),
  ];
  return parts.filter(Boolean).join("; ") || "no writes were lost in these events";
}

export function addLosses(program: Command, register: RegisterVerb): void {
  const losses = program
    .command("losses")
    .description("list writes that were or may have been lost in failovers");
  register(losses, async (context) => {
    const losses = await context.query("losses", (admin, options) => admin.losses(options));
    const { green, red, yellow } = context.colours;
    const lostText = (loss: LossView): string => {
      const { isEmptied, durable, standby, lostCount, deletedOn } = loss;
      if (deletedOn) return red("saved items");
      if (isEmptied) return red(durable ? "other items" : "all items");
      if (standby) return yellow(standbyLossText(standby));
      if (lostCount === "unknown") return yellow(lostCount);
      return lostCount === 0 ? green("0") : red(`${lostCount}`);
    };
    // This is not a loss yet, so the JSON output omits it.
    const isText = context.options.output === "table";
    const regions = isText ? (await context.client.admin.status()).regions : null;
    const leftOut = regions?.leftOut ?? [];
    const outcomes = new Set(losses.flatMap(({ durable }) => durable ?? []));
    return context.emit(losses, () => {
      const rows = table(
        [
          { head: "TIME" },
          { head: "SHARD", align: "right" },
          { head: "FROM EPOCH", align: "right" },
          { head: "TO EPOCH", align: "right" },
          { head: "TAKEOVER" },
          { head: "LOST", align: "right" },
          ...(outcomes.size > 0 ? [{ head: "DURABLE" }] : []),
        ],
        losses.map((loss) => [
          loss.time === null ? "–" : timeText(loss.time),
          loss.shard,
          loss.fromEpoch,
          loss.toEpoch,
          takeoverText(loss),
          lostText(loss),
          ...(outcomes.size > 0
            ? [loss.unconfirmed ? "exact, unconfirmed" : (loss.durable ?? "–")]
            : []),
        ]),
      );
      const notes = losses.some(isUncounted) ? [unknownText] : [];
      if (unflushedIn(losses) !== "") notes.push(unflushedText);
      const stale = namespacesOf(losses.filter((one) => !one.promotion && !one.deletedOn));
      if (stale.length > 0) notes.push(staleText(stale));
      if (losses.some(({ promotion }) => promotion)) notes.push(promotionText);
      if (losses.some(({ standby }) => standby)) notes.push(standbyText);
      if (outcomes.size > 0) notes.push([...outcomes].map((one) => durableTexts[one]).join("\n"));
      if (losses.some(({ unconfirmed }) => unconfirmed)) notes.push(unconfirmedText);
      if (leftOut.length > 0) notes.push(yellow(outOfSyncText(leftOut)));
      return [summaryText(losses), ...(losses.length > 0 ? [rows] : []), ...notes].join("\n\n");
    });
  });
}
