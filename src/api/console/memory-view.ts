// Converts a memory report into the view that the console's Memory page displays.

import {
  type ItemGroup,
  type MemoryReport,
  type NamespaceMemory,
  savedPartOf,
  unreadFractionOf,
} from "../../model/statistics/memory-report.js";
import type { GroupView, MemoryView, NamespaceMemoryView } from "./view.js";
import { keyText } from "./views.js";

export function memoryView({ namespaces, advice, silentNodes }: MemoryReport): MemoryView {
  const limitOf = (name: string) => namespaces.find((one) => one.namespace === name)?.maxBytes;
  return {
    namespaces: namespaces.map(namespaceView),
    advice: advice.flatMap((one) => {
      const { from, to, bytes } = one;
      const [fromLimit, toLimit] = [limitOf(from), limitOf(to)];
      // The report of a single namespace lacks the other's limit.
      if (fromLimit === undefined || toLimit === undefined) return [];
      const limits = { from: fromLimit, to: toLimit };
      return { from, to, bytes, savedPart: savedPartOf(one), limits };
    }),
    silentNodes,
  };
}

function namespaceView(memory: NamespaceMemory): NamespaceMemoryView {
  const { namespace: name, maxBytes, items, bytes, curve, observedMs, contents } = memory;
  const patternView = (one: ItemGroup & { readonly pattern: Uint8Array }) =>
    groupView(keyText(one.pattern), one);
  return {
    ...{ name, maxBytes, items, bytes, curve, observedMs },
    contents:
      contents === undefined
        ? null
        : {
            sampledItems: contents.sampledItems,
            live: groupView("", contents.live),
            deadBytes: contents.deadBytes,
            prefixes: contents.prefixes.map(patternView),
            tags: contents.tags.map(patternView),
            ages: contents.ages
              .filter((one) => one.bytes > 0)
              .map((one) => groupView(ageText(one.belowMs), one)),
            largest: contents.largest.map(({ key, keyLength, bytes, ageMs, ttlMs, unread }) => {
              return { key: keyText(key, keyLength), bytes, ageMs, ttlMs, unread };
            }),
          },
  };
}

function groupView(name: string, group: ItemGroup): GroupView {
  const { items, bytes, lastingBytes } = group;
  const lastingPart = bytes === 0 ? null : lastingBytes / bytes;
  return { name, items, bytes, unreadPart: unreadFractionOf(group) ?? null, lastingPart };
}

function ageText(belowMs: number): string {
  const minutes = belowMs / 60_000;
  if (minutes === 0) return "earlier";
  if (minutes < 60) return `within ${minutes} min`;
  return minutes <= 24 * 60 ? `within ${minutes / 60} h` : `within ${minutes / (24 * 60)} days`;
}
