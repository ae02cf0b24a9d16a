// Values of any size with a short notation: histories hold `label*5000`, and the wire carries the
// label padded to 5,000 bytes. A truncated or damaged value does not map back to its notation.

import type { Reply } from "./ports.js";

const padding = "~";

export function sized(label: string, bytes: number): string {
  return bytes > label.length ? `${label}*${bytes}` : label;
}

export function labelOf(value: string): string {
  return value.replace(/\*\d+$/, "");
}

export function sizeOf(value: string): number {
  return Number(/\*(\d+)$/.exec(value)?.[1] ?? value.length);
}

export function expand(arg: string | number): string {
  return typeof arg === "number" ? String(arg) : labelOf(arg).padEnd(sizeOf(arg), padding);
}

export function abbreviate(reply: Reply): Reply {
  if (Array.isArray(reply)) return reply.map(abbreviate);
  if (typeof reply !== "string" || !reply.endsWith(padding)) return reply;
  // A plain slice would keep the whole value in memory.
  const label = [...reply.slice(0, reply.indexOf(padding))].join("");
  return reply === label.padEnd(reply.length, padding) ? sized(label, reply.length) : reply;
}
