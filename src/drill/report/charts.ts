// Draws a run's faults, latency and throughput as one static SVG with a common time axis. Each kind
// of fault has its own row, so labels cannot overlap however many faults coincide.

import { type Resource, type ResourceSeries, resources } from "../checkers/growth.js";
import type { Ending, Timing } from "../history/history.js";
import { escapeHtml } from "./page.js";
import type { RunData } from "./run-data.js";

const width = 1200;
const left = 220;
const right = width - 30;
const rowHeight = 15;
const plotHeight = 150;
const titleHeight = 32;
const axisHeight = 20;
const labelLengthMax = 33;
/** In drawing order: the rarer outcomes lie on top. */
const endings: readonly Ending[] = ["ok", "fail", "info"];

type Timeline = Pick<RunData, "from" | "to" | "faults" | "illegalAt">;

export function chartsSvg(run: Timeline, operations: readonly Timing[]): string {
  const names = [...new Set(run.faults.map(({ name }) => name))];
  const latencyTop = titleHeight;
  const throughputTop = latencyTop + plotHeight + axisHeight + titleHeight;
  const faultsTop = throughputTop + plotHeight + axisHeight + titleHeight;
  const height = faultsTop + names.length * rowHeight;
  return [
    `<svg id="charts" viewBox="0 0 ${width} ${height}" role="img" aria-label="Charts">`,
    ...frame(run, "Latency", latencyTop),
    ...latencyPoints(run, operations, latencyTop),
    ...frame(run, "Throughput (operations per second)", throughputTop),
    ...throughputLines(run, operations, throughputTop),
    ...(names.length === 0 ? [] : [text("heading", left, faultsTop - 6, "Faults")]),
    ...names.flatMap((name, row) => faultRow(run, name, faultsTop + row * rowHeight)),
    "</svg>",
  ].join("\n");
}

/** One plot for each resource, with a line for each node. */
export function resourcesSvg(series: ResourceSeries): string {
  const all = [...series.values()].flat();
  const run = { from: 0, to: Math.max(1, ...all.map(({ at }) => at)), faults: [], illegalAt: null };
  const height = titleHeight + plotHeight + axisHeight;
  const plots = (Object.keys(resources) as Resource[]).map((resource, row) => {
    const top = titleHeight + row * height;
    const { yOf, shapes } = linearAxis(
      all.map((sample) => sample[resource]),
      top,
    );
    const lines = [...series].flatMap(([node, samples], at) => {
      const points = samples.map((one) => `${xOf(run, one.at)} ${yOf(one[resource])}`);
      const colour = `hsl(${(360 * at) / series.size} 65% 45%)`;
      const y = top + at * rowHeight;
      const path = `<path class="rate" stroke="${colour}" d="M80 ${y}h30M${points.join("L")}"/>`;
      return [path, text("end", 74, y + 3, node)];
    });
    return [...frame(run, resources[resource].title, top), ...shapes, ...lines].join("\n");
  });
  const box = `viewBox="0 0 ${width} ${plots.length * height}"`;
  return `<svg id="resources" ${box} role="img" aria-label="Resources">${plots.join("")}</svg>`;
}

function faultRow(run: Timeline, name: string, top: number): string[] {
  const bars = run.faults
    .filter((fault) => fault.name === name)
    .map((fault) => {
      const box = `${spanOf(run, fault)} y="${top + 3}" height="${rowHeight - 5}"`;
      const title = escapeHtml(`${name} ${fault.whom}`);
      return `<rect class="fault-bar" ${box}><title>${title}</title></rect>`;
    });
  return [...level(name.slice(0, labelLengthMax), top + 8), ...bars];
}

/** The title, fault bands, time axis and first violation of a plot. */
function frame(run: Timeline, title: string, top: number): string[] {
  const bottom = top + plotHeight;
  const vertical = (kind: string, at: number): string =>
    `<path class="${kind}" d="M${xOf(run, at)} ${top}V${bottom}"/>`;
  const shapes = [
    text("heading", left, top - 10, title),
    '<g class="bands">',
    ...run.faults.map((fault) => `<rect ${spanOf(run, fault)} y="${top}" height="${plotHeight}"/>`),
    "</g>",
  ];
  // External histories may count from any origin, whose labels would be too long.
  const origin = run.from > 1e7 ? run.from : 0;
  const step = roundUp((run.to - run.from) / 10);
  for (let tick = Math.ceil((run.from - origin) / step); tick * step <= run.to - origin; tick++) {
    const at = origin + tick * step;
    const label = `${tidy((tick * step) / 1000)} s`;
    shapes.push(vertical("grid", at), text("middle", xOf(run, at), bottom + 17, label));
  }
  if (run.illegalAt !== null) shapes.push(vertical("illegal", run.illegalAt));
  return shapes;
}

/** One point per operation at its start, on a logarithmic scale. */
function latencyPoints(run: Timeline, operations: readonly Timing[], top: number): string[] {
  const powerOf = (one: Timing): number => Math.log10(Math.max(one.endedAt - one.invokedAt, 0.01));
  const powers = operations.map(powerOf).filter(Number.isFinite);
  const low = Math.floor(powers.reduce((a, b) => Math.min(a, b), powers[0] ?? 0));
  const high = Math.ceil(powers.reduce((a, b) => Math.max(a, b), low + 1));
  const scale = (plotHeight - 20) / (high - low);
  const yOf = (power: number): number =>
    Number.isFinite(power) ? Math.round(top + plotHeight - (power - low) * scale) : top + 3;
  const shapes = level("no result", yOf(Number.POSITIVE_INFINITY));
  for (let power = low; power <= high; power += Math.ceil(rowHeight / scale)) {
    const label = power < 3 ? `${tidy(10 ** power)} ms` : `${10 ** (power - 3)} s`;
    shapes.push(...level(label, yOf(power)));
  }
  for (const ending of endings) {
    // One point per pixel bounds the size of the drawing.
    const points = new Set<string>();
    for (const one of operations) {
      if (one.ending === ending) points.add(`M${xOf(run, one.invokedAt)} ${yOf(powerOf(one))}h0`);
    }
    shapes.push(`<path class="points ${ending}" d="${[...points].join("")}"/>`);
  }
  return shapes;
}

/** Operations count when they end, and those without an end when they start. */
function throughputLines(run: Timeline, operations: readonly Timing[], top: number): string[] {
  // Clients act in bursts, which shorter buckets would show as outages.
  const buckets = Math.max(5, Math.min(60, Math.round((run.to - run.from) / 500)));
  const bucketMs = (run.to - run.from) / buckets;
  const series = endings.map((ending) => {
    const rates = new Array<number>(buckets).fill(0);
    for (const { invokedAt, endedAt } of operations.filter((one) => one.ending === ending)) {
      const at = Number.isFinite(endedAt) ? endedAt : invokedAt;
      const bucket = Math.min(buckets - 1, Math.floor((at - run.from) / bucketMs));
      rates[bucket] = (rates[bucket] ?? 0) + 1000 / bucketMs;
    }
    return { ending, rates };
  });
  const { yOf, shapes } = linearAxis(
    series.flatMap(({ rates }) => rates),
    top,
  );
  for (const { ending, rates } of series) {
    if (rates.every((rate) => rate === 0)) continue;
    const points = rates.map(
      (rate, i) => `${xOf(run, run.from + (i + 0.5) * bucketMs)} ${yOf(rate)}`,
    );
    shapes.push(`<path class="rate ${ending}" d="M${points.join("L")}"/>`);
  }
  return shapes;
}

function linearAxis(values: readonly number[], top: number) {
  const peak = Math.max(0, ...values) || 1;
  const step = roundUp(peak / 5);
  const steps = Math.ceil(peak / step);
  const yOf = (value: number): number => Math.round(top + plotHeight * (1 - value / step / steps));
  const shapes: string[] = [];
  for (let i = 0; i <= steps; i++) shapes.push(...level(String(tidy(i * step)), yOf(i * step)));
  return { yOf, shapes };
}

function xOf({ from, to }: Timeline, at: number): number {
  return Math.round(left + ((Math.min(at, to) - from) / (to - from)) * (right - left));
}

function spanOf(run: Timeline, { at, until }: RunData["faults"][number]): string {
  const x = xOf(run, at);
  return `x="${x}" width="${Math.max(2, xOf(run, until ?? run.to) - x)}"`;
}

/** A horizontal grid line with its label. */
function level(label: string, y: number): string[] {
  return [`<path class="grid" d="M${left} ${y}H${right}"/>`, text("end", left - 8, y + 3, label)];
}

function text(kind: string, x: number, y: number, content: string): string {
  return `<text class="${kind}" x="${x}" y="${y}">${escapeHtml(content)}</text>`;
}

/** Rounds up to 1, 2 or 5 times a power of ten. */
function roundUp(value: number): number {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 5].find((factor) => factor * power >= value) ?? 10);
}

/** Removes floating-point noise from a label. */
function tidy(value: number): number {
  return Number(value.toPrecision(10));
}
