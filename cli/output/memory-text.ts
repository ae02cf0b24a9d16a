// Formats the report of `cachectl memory` as text tables.

import { largeItemBytes } from "../../src/model/statistics/item-sample.js";
import { savedPartOf, unreadFractionOf } from "../../src/model/statistics/memory-report.js";
import { curveScales } from "../../src/model/statistics/miss-curve.js";
import type {
  ItemGroup,
  MemoryAdvice,
  MemoryReport,
  NamespaceMemory,
} from "../../src/sdk/index.js";
import { keyText } from "./key-text.js";
import { bytesText, type Column, durationText, sizeText, table } from "./table.js";

type ReportOptions = { readonly isSingle: boolean; readonly prefix: string | undefined };

/** Rows of each table when several namespaces are shown. */
const rowsMax = 10;

const right = (head: string): Column => ({ head, align: "right" });
const groupColumns = ["ITEMS", "BYTES", "BYTES NEVER READ", "BYTES WITHOUT TTL"].map(right);

export function memoryText(report: MemoryReport, { isSingle, prefix }: ReportOptions): string {
  const { namespaces } = report;
  const max = isSingle ? Number.POSITIVE_INFINITY : rowsMax;
  const sections = [
    namespacesText(namespaces, prefix === undefined),
    prefix === undefined ? "" : prefixText(namespaces[0], prefix),
    patternsText(namespaces, "prefixes", max),
    patternsText(namespaces, "tags", max),
    agesText(namespaces),
    largestText(namespaces),
    isSingle ? "" : nodesText(report),
    curvesText(namespaces),
    report.advice.map(adviceText).join("\n"),
  ];
  return sections.filter((section) => section !== "").join("\n\n");
}

function namespacesText(namespaces: readonly NamespaceMemory[], isUnfiltered: boolean): string {
  const details = isUnfiltered ? ["BYTES NEVER READ", "BYTES WITHOUT TTL", "RECLAIMABLE"] : [];
  const heads = ["ITEMS", "BYTES", "LIMIT", ...details];
  return table(
    [{ head: "NAMESPACE" }, ...heads.map(right)],
    namespaces.map(({ namespace, items, bytes, maxBytes, contents }) => {
      const parts =
        contents === undefined
          ? ["-", "-", "-"]
          : [...groupCells(contents.live).slice(2), percent(contents.deadBytes / bytes)];
      return [
        namespace,
        items,
        sizeText(bytes),
        sizeText(maxBytes),
        ...(isUnfiltered ? parts : []),
      ];
    }),
  );
}

function prefixText(namespace: NamespaceMemory | undefined, prefix: string): string {
  const { live, sampledItems = 0 } = namespace?.contents ?? {};
  const keys = `"${keyText(Buffer.from(prefix))}"`;
  if (live === undefined || sampledItems === 0) return `No sampled key starts with ${keys}.`;
  const basis = `estimated from ${sampledItems} sampled items`;
  return `About ${live.items} items (${bytesText(live.bytes)}) start with ${keys}, ${basis}.`;
}

function patternsText(
  namespaces: readonly NamespaceMemory[],
  kind: "prefixes" | "tags",
  max: number,
): string {
  const rows = namespaces
    .flatMap(({ namespace, contents }) =>
      (contents?.[kind] ?? []).map((one) => ({ namespace, one })),
    )
    .sort((a, b) => b.one.bytes - a.one.bytes)
    .slice(0, max)
    .map(({ namespace, one }) => [keyText(one.pattern), namespace, ...groupCells(one)]);
  const head = kind === "tags" ? "TAGS" : "KEYS";
  return rows.length === 0 ? "" : table([{ head }, { head: "NAMESPACE" }, ...groupColumns], rows);
}

function agesText(namespaces: readonly NamespaceMemory[]): string {
  const all = namespaces.flatMap(({ contents }) => contents?.ages ?? []);
  const rows = [...new Set(all.map(({ belowMs }) => belowMs))].flatMap((end) => {
    const groups = all.filter(({ belowMs }) => belowMs === end);
    const sum = (field: keyof ItemGroup) => groups.reduce((total, one) => total + one[field], 0);
    const group = {
      items: sum("items"),
      bytes: sum("bytes"),
      unreadBytes: sum("unreadBytes"),
      unobservedBytes: sum("unobservedBytes"),
      lastingBytes: sum("lastingBytes"),
    };
    const name = end === 0 ? "earlier" : `within ${durationText(end)}`;
    return group.bytes === 0 ? [] : [[name, ...groupCells(group)]];
  });
  return rows.length === 0 ? "" : table([{ head: "WRITTEN" }, ...groupColumns], rows);
}

function largestText(namespaces: readonly NamespaceMemory[]): string {
  const largest = namespaces
    .flatMap(({ namespace, items, contents }) => {
      const isSampled = (contents?.sampledItems ?? 0) < items;
      return (contents?.largest ?? []).map((item) => ({ namespace, item, isSampled }));
    })
    .sort((a, b) => b.item.bytes - a.item.bytes)
    .slice(0, rowsMax);
  if (largest.length === 0) return "";
  const text = table(
    [
      { head: "LARGEST" },
      { head: "NAMESPACE" },
      ...["BYTES", "AGE", "TTL"].map(right),
      { head: "" },
    ],
    largest.map(({ namespace, item }) => [
      keyText(item.key, item.keyLength),
      namespace,
      sizeText(item.bytes),
      durationText(item.ageMs),
      item.ttlMs === 0 ? "none" : durationText(item.ttlMs),
      item.unread ? "never read" : "",
    ]),
  );
  const isPartial = largest.some(({ item, isSampled }) => isSampled && item.bytes < largeItemBytes);
  return isPartial
    ? `${text}\nItems smaller than ${sizeText(largeItemBytes)} are listed only if sampled.`
    : text;
}

function nodesText({ nodes }: MemoryReport): string {
  return table(
    [{ head: "NODE" }, ...["USED", "ALLOCATED", "LIMIT"].map(right)],
    nodes.map(({ node, usedBytes, heldBytes, memoryBytes }) => [
      node,
      ...[usedBytes, heldBytes, memoryBytes].map(sizeText),
    ]),
  );
}

function curvesText(namespaces: readonly NamespaceMemory[]): string {
  const measured = namespaces.filter(({ curve }) => curve.length > 0);
  if (measured.length === 0) return "Too few reads so far to estimate hit ratios at other sizes.";
  const sizes = curveScales.map((scale) => (scale === 1 ? "NOW" : `${scale}×`));
  return table(
    [{ head: "HIT RATIO" }, ...[...sizes, "WINDOW", "SAMPLED READS"].map(right)],
    measured.map(({ namespace, curve, observedMs, sampledReads }) => [
      namespace,
      ...curve.map(({ hitRatio }) => `${(100 * hitRatio).toFixed(1)} %`),
      durationText(observedMs),
      sampledReads,
    ]),
  );
}

function adviceText(advice: MemoryAdvice): string {
  const { from, to, bytes } = advice;
  const size = bytes % 2 ** 20 === 0 ? `${bytes / 2 ** 20}mb` : `${bytes / 2 ** 10}kb`;
  // A name may begin with a dash.
  const command = `cachectl memory move --size=${size} --from=${from} --to=${to}`;
  const gain = `${percent(savedPartOf(advice))} fewer misses across both`;
  return `Move ${size} from ${from} to ${to}: ${gain}.\n  ${command}`;
}

function groupCells(group: ItemGroup): (string | number)[] {
  const unread = unreadFractionOf(group);
  const persistent = group.bytes === 0 ? "-" : percent(group.lastingBytes / group.bytes);
  return [
    group.items,
    sizeText(group.bytes),
    unread === undefined ? "?" : percent(unread),
    persistent,
  ];
}

function percent(part: number): string {
  return `${Math.round(100 * part)} %`;
}
