// Draws all shards on the ring of hash slots. The outer band shows each shard's primary, the inner
// bands its backups.

import { memo } from "preact/compat";
import type { ShardView } from "../api/console/view.js";
import type { ColourOf } from "./colours.js";
import type { NodeSelection } from "./nodes.js";
import { shardText } from "./shard-text.js";

const slots = 16_384;
const centre = 200;
/** Inner and outer radius of each replica's band. */
const bands = [
  [150, 190],
  [133, 146],
  [116, 129],
  [99, 112],
] as const;

/**
 * Above this count, shards are too thin to colour individually. They are then grouped by placement,
 * which shows each location's share.
 */
const singleShardsMax = 300;

type RingProps = {
  readonly shards: readonly ShardView[];
  readonly colourOf: ColourOf;
  /** Shards of other nodes are dimmed. */
  readonly chosen: NodeSelection | undefined;
  readonly hovered: number | undefined;
  readonly selected: ShardView | undefined;
  readonly onHover: (shard: number | undefined) => void;
  readonly onSelect: (shard: number) => void;
};

export function Ring(props: RingProps) {
  const { shards, chosen } = props;
  const unavailable = shards.filter(({ serves }) => !serves).length;
  const hovered = props.hovered === undefined ? undefined : shards[props.hovered];
  const primaries = chosen && shards.filter(({ primary }) => isSelected(chosen, primary));
  const [large, small] = hovered
    ? [`Shard ${hovered.id}`, `on ${hovered.primary ?? "no node"}`]
    : primaries
      ? [`${primaries.length}`, `primaries on ${chosen?.name}`]
      : [
          `${shards.length}`,
          unavailable === 0 ? "shards, all serving" : `shards, ${unavailable} unavailable`,
        ];
  return (
    <svg class="ring" viewBox="0 0 400 400" role="img" aria-label={`${large} ${small}`}>
      <Arcs {...props} />
      <text x={centre} y={centre + 4} class={hovered ? "large named" : "large"}>
        {large}
      </text>
      <text
        x={centre}
        y={centre + 28}
        class={unavailable > 0 && !hovered && !primaries ? "bad" : ""}
      >
        {small}
      </text>
    </svg>
  );
}

function isSelected({ nodes }: NodeSelection, node: string | null): boolean {
  return node !== null && nodes.includes(node);
}

/** A shard and where its arc begins, in slots. */
type ShardArc = { readonly shard: ShardView; readonly at: number };

function arcsOf(shards: readonly ShardView[], colourOf: ColourOf): readonly ShardArc[] {
  if (shards.length <= singleShardsMax) return shards.map((shard) => ({ shard, at: shard.lo }));
  const coloursIn = ({ primary, copies }: ShardView): string =>
    [primary, ...copies].map((node) => colourOf(node) ?? "x").join();
  const sorted = shards
    .map((shard) => ({ shard, colours: coloursIn(shard) }))
    .sort((a, b) => (a.colours < b.colours ? -1 : a.colours > b.colours ? 1 : 0));
  let next = 0;
  return sorted.map(({ shard }) => {
    const at = next;
    next += shard.hi + 1 - shard.lo;
    return { shard, at };
  });
}

/** Memoized, since it renders thousands of shapes. */
const Arcs = memo(
  ({ shards, colourOf, chosen, hovered, selected, onHover, onSelect }: RingProps) => {
    const isThin = shards.length > singleShardsMax;
    const gap = isThin ? 0 : 0.0035;
    return (
      <g class={isThin ? "thin" : ""} onPointerLeave={() => onHover(undefined)}>
        {arcsOf(shards, colourOf).map(({ shard: view, at: begin }) => {
          const { id, lo, hi, primary, copies, joining, serves } = view;
          const from = (2 * Math.PI * begin) / slots;
          const to = from + (2 * Math.PI * (hi + 1 - lo)) / slots - gap;
          const all = [primary, ...copies, ...joining].slice(0, bands.length);
          const isDimmed = chosen !== undefined && !all.some((one) => isSelected(chosen, one));
          return (
            // biome-ignore lint/a11y/noStaticElementInteractions: see ShardDetail
            <g
              key={id}
              class={`${isDimmed ? "dimmed" : ""} ${id === hovered || id === selected?.id ? "chosen" : ""}`}
              onPointerEnter={() => onHover(id)}
              onClick={() => onSelect(id)}
            >
              {all.map((one, at) => {
                const [inner, outer] = bands[at] ?? bands[0];
                const isJoining = at > copies.length;
                const isDown = at === 0 && !serves;
                const isOther = chosen !== undefined && !isSelected(chosen, one);
                const kind = `${isDown ? "down" : `c${colourOf(one) ?? "x"}`} ${isJoining ? "joining" : ""} ${isOther ? "other" : ""}`;
                return (
                  <path key={bands[at]?.[0]} class={kind} d={arc({ from, to, inner, outer })} />
                );
              })}
            </g>
          );
        })}
      </g>
    );
  },
);

function arc({
  from,
  to,
  inner,
  outer,
}: Record<"from" | "to" | "inner" | "outer", number>): string {
  const point = (radius: number, angle: number): string =>
    `${(centre + radius * Math.sin(angle)).toFixed(2)} ${(centre - radius * Math.cos(angle)).toFixed(2)}`;
  // An SVG arc cannot be a full circle, so it is drawn slightly short.
  const end = Math.min(to, from + 2 * Math.PI - 0.001);
  const isLong = end - from > Math.PI ? 1 : 0;
  return (
    `M${point(outer, from)}A${outer} ${outer} 0 ${isLong} 1 ${point(outer, end)}` +
    `L${point(inner, end)}A${inner} ${inner} 0 ${isLong} 0 ${point(inner, from)}Z`
  );
}

/** A text alternative, with keyboard access to every shard. */
export function ShardDetail({
  count,
  typed,
  selected,
  silent,
  onInput,
  onFailOver,
}: {
  readonly count: number;
  /** The text of the field, which need not name a shard. */
  readonly typed: string;
  readonly selected: ShardView | undefined;
  /** Unresponsive nodes. */
  readonly silent: ReadonlySet<string>;
  readonly onInput: (typed: string) => void;
  readonly onFailOver: ((shard: ShardView, to: string) => void) | undefined;
}) {
  const target = selected?.copies.find((node) => !silent.has(node));
  return (
    <div class="detail">
      <label>
        Shard{" "}
        <input
          type="number"
          min={0}
          max={count - 1}
          value={typed}
          onInput={(event) => onInput(event.currentTarget.value)}
        />
      </label>
      <span>{selected ? shardText(selected, silent) : `must be 0 to ${count - 1}`}</span>
      {onFailOver && (
        <button
          type="button"
          disabled={target === undefined}
          onClick={() => selected && target && onFailOver(selected, target)}
        >
          Fail over…
        </button>
      )}
    </div>
  );
}
