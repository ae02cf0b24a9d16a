// Draws read latency by phase as an SVG image: one bar per path, on a logarithmic axis.

import type { Latency } from "./reader.js";

export type Row = { readonly phase: string; readonly path: string; readonly latency: Latency };

const [left, decade, rowHeight, top] = [230, 125, 18, 44];
const axisMs = [0.1, 1, 10, 100, 1000];
const shades = [
  ["p999", "p99.9", "#c6dbef"],
  ["p99", "p99", "#6baed6"],
  ["p50", "p50", "#08519c"],
] as const;

const xOf = (ms: number): number => Math.round(left + decade * Math.log10(Math.max(1, ms / 0.05)));
const label = (x: number, y: number, text: string): string =>
  `<text x="${x}" y="${y}">${text}</text>`;
const bar = (x: number, y: number, width: number, color: string): string =>
  `<rect x="${x}" y="${y - 11}" width="${width}" height="13" fill="${color}"/>`;

export function plot(rows: readonly Row[]): string {
  const parts = shades.flatMap(([, name, color], at) => {
    const x = left + 160 - 80 * at;
    return [bar(x, 18, 13, color), label(x + 18, 18, name)];
  });
  let y = top - rowHeight;
  for (const [at, { phase, path, latency }] of rows.entries()) {
    const isFirst = phase !== rows[at - 1]?.phase;
    y += isFirst ? 1.5 * rowHeight : rowHeight;
    if (isFirst) parts.push(label(10, y, phase));
    parts.push(label(110, y, path));
    for (const [field, , color] of shades) {
      parts.push(bar(left, y, xOf(latency[field]) - left, color));
    }
  }
  const grid = axisMs.flatMap((ms) => [
    `<path d="M${xOf(ms)} ${top - 10}V${y + 8}" stroke="#ccc"/>`,
    label(xOf(ms) - 16, y + 24, `${ms} ms`),
  ]);
  const size = `width="${xOf(3000)}" height="${y + 36}"`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" ${size} font-family="sans-serif" font-size="12">`,
    "<title>Read latency by phase</title>",
    `<rect ${size} fill="white"/>`,
    ...grid,
    ...parts,
    "</svg>\n",
  ].join("\n");
}
