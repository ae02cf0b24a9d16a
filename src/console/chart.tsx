// A small SVG time series chart of up to one hour. Hovering shows the value at that time.

import { useState } from "preact/hooks";
import { ageText, latestIndex } from "./traffic-log.js";

type Values = readonly (number | null)[];

const [width, height] = [300, 72];

export type ChartProps = {
  readonly title: string;
  readonly note?: string;
  readonly values: Values;
  /** A second line, drawn thinner. */
  readonly secondary?: { readonly name: string; readonly values: Values };
  readonly text: (value: number | null) => string;
  /** The maximum of the y axis. Default: the largest value. */
  readonly max?: number;
  readonly stepMs: number;
};

export function Chart({ title, note, values, secondary, text, max, stepMs }: ChartProps) {
  const [hovered, setHovered] = useState<number>();
  const present = [...values, ...(secondary?.values ?? [])].filter((one) => one !== null);
  const top = Math.max(max ?? 0, ...present) * 1.08 || 1;
  const at = hovered === undefined ? undefined : Math.min(hovered, values.length - 1);
  const last = latestIndex(values);
  const value = values[at ?? last] ?? null;
  const x = (index: number): number => (index / Math.max(1, values.length - 1)) * width;
  const when = ageText(values, at ?? last, stepMs);
  const maximum = present.length === 0 ? null : Math.max(...present);
  const label = `${title} in the last ${spanText(values, stepMs)}: ${ageText(values, last, stepMs)} ${text(values[last] ?? null)}, maximum ${text(maximum)}`;
  return (
    <figure class="chart">
      <figcaption>
        <span>{title}</span>
        <strong>{text(value)}</strong>
        <small>{when}</small>
      </figcaption>
      <svg
        viewBox={`0 0 ${width} ${height}`}
        preserveAspectRatio="none"
        role="img"
        aria-label={label}
        onPointerMove={(event) => {
          const box = event.currentTarget.getBoundingClientRect();
          const share = (event.clientX - box.left) / box.width;
          setHovered(Math.max(0, Math.round(share * (values.length - 1))));
        }}
        onPointerLeave={() => setHovered(undefined)}
      >
        <path class="area" d={pathOf(values, x, top, true)} />
        {secondary && <path class="beside" d={pathOf(secondary.values, x, top, false)} />}
        <path class="line" d={pathOf(values, x, top, false)} />
        <path class="point" d={pointsOf(values, x, top)} />
        {at !== undefined && <line class="pointer" x1={x(at)} x2={x(at)} y1={0} y2={height} />}
      </svg>
      <div class="scale" aria-hidden="true">
        <span>
          {spanText(values, stepMs) === "hour" ? "an hour" : spanText(values, stepMs)} ago
        </span>
        {secondary && <span class="thin">thin line: {secondary.name}</span>}
        {note && <span class="thin">{note}</span>}
        <span>{text(maximum)} max</span>
      </div>
    </figure>
  );
}

/** A line through the known values, with gaps; closed at the bottom if it is an area. */
function pathOf(
  values: Values,
  x: (index: number) => number,
  top: number,
  isArea: boolean,
): string {
  let path = "";
  let from: number | undefined;
  const close = (to: number): void => {
    if (from !== undefined && isArea)
      path += `L${x(to).toFixed(1)} ${height}L${x(from)} ${height}Z`;
    from = undefined;
  };
  for (const [at, value] of values.entries()) {
    if (value === null) close(at - 1);
    else {
      const y = (height - (value / top) * height).toFixed(1);
      path += `${from === undefined ? "M" : "L"}${x(at).toFixed(1)} ${y}`;
      from ??= at;
    }
  }
  close(values.length - 1);
  return path;
}

/** Isolated values are drawn as points, since they form no line. */
function pointsOf(values: Values, x: (index: number) => number, top: number): string {
  return values
    .map((value, at) => {
      const isIsolated = (values[at - 1] ?? null) === null && (values[at + 1] ?? null) === null;
      if (value === null || !isIsolated) return "";
      return `M${x(at).toFixed(1)} ${(height - (value / top) * height).toFixed(1)}h0`;
    })
    .join("");
}

function spanText(values: Values, stepMs: number): string {
  const minutes = Math.round((values.length * stepMs) / 60_000);
  return minutes >= 60 ? "hour" : `${minutes} min`;
}
