// Draws a run in the browser: each key's operations as bars, grouped by shard below its epochs and
// primaries, faults as bands, and a line at the first violation. `timelineSvg` is a pure function;
// `connect` attaches it to the page.

const left = 190;
const laneHeight = 7;
const labelHeight = 13;
/** An upper bound for the monospace font of the labels, in pixels. */
const characterWidth = 6.2;
/** The width of an indeterminate operation, in pixels. */
const openWidth = 18;

function escapeText(text) {
  return String(text).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** The lane of each span, so that none overlaps another in its lane; spans are sorted by begin. */
function lanesOf(spans) {
  const ends = [];
  return spans.map(({ from, to }) => {
    let lane = ends.findIndex((end) => end <= from);
    if (lane < 0) lane = ends.length;
    ends[lane] = to;
    return lane;
  });
}

/** Times at which lines are drawn: at most about twelve, at round numbers. */
function ticksOf({ from, to }) {
  const rough = (to - from) / 12;
  const power = 10 ** Math.floor(Math.log10(Math.max(rough, 0.001)));
  const step = [1, 2, 5, 10].map((by) => by * power).find((by) => by >= rough) ?? power;
  const ticks = [];
  for (let at = Math.ceil(from / step) * step; at <= to; at += step) ticks.push(at);
  return ticks;
}

/** The part of a span that the view shows, in pixels, or undefined when it shows nothing of it. */
function clip(view, from, to) {
  const end = to ?? view.to;
  if (end < view.from || from > view.to) return undefined;
  const scale = (view.width - left) / (view.to - view.from);
  const x = left + (Math.max(from, view.from) - view.from) * scale;
  const until = left + (Math.min(end, view.to) - view.from) * scale;
  return { x, width: Math.max(until - x, 1.5) };
}

function bar({ x, width }, y, kind, title) {
  const box = `x="${x.toFixed(1)}" y="${y}" width="${width.toFixed(1)}" height="${laneHeight - 1}"`;
  return `<rect class="${kind}" ${box}><title>${escapeText(title)}</title></rect>`;
}

function label(x, y, text, kind = "") {
  return `<text class="${kind}" x="${x.toFixed(1)}" y="${y}">${escapeText(text)}</text>`;
}

function shortened(text, pixels) {
  const length = Math.floor(pixels / characterWidth);
  return text.length <= length ? text : `${text.slice(0, length - 1)}…`;
}

/** Labels on one line. Omits those that would run into a later label or out of the view. */
function labelRow(items, y, view, kind) {
  let limit = view.width;
  return items
    .sort((a, b) => a.x - b.x)
    .reverse()
    .flatMap(({ x, text }) => {
      if (x + (text.length + 1) * characterWidth > limit) return [];
      limit = x;
      return label(x + 2, y, text, kind);
    });
}

/** The faults: a band down to the bottom each, its name in a lane at the top. */
function faultRows(run, view, shapes, bands) {
  const shown = run.faults.filter(({ at, until }) => clip(view, at, until) !== undefined);
  const labels = shown.map(({ name, whom, at, until }) => {
    const { x, width } = clip(view, at, until);
    const text = shortened(`${name} ${whom}`, 360);
    const textWidth = (text.length + 1) * characterWidth;
    const from = Math.min(x, view.width - textWidth);
    return { text, from, to: Math.max(x + width, from + textWidth) };
  });
  const lanes = lanesOf(labels);
  shown.forEach(({ name, whom, at, until }, index) => {
    const place = clip(view, at, until);
    const y = 18 + lanes[index] * labelHeight;
    const end = until === null ? "the end" : `${until.toFixed(0)} ms`;
    const title = `${name} ${whom}, ${at.toFixed(0)} ms to ${end}`;
    bands.push({ ...place, title });
    shapes.push(label(labels[index].from, y + 10, labels[index].text));
  });
  return 18 + (lanes.reduce((most, lane) => Math.max(most, lane), -1) + 1) * labelHeight + 6;
}

/** A shard's epochs and primaries. Simultaneous primaries are drawn in separate lanes. */
function shardRows(run, view, shard, y, shapes) {
  shapes.push(label(4, y + 10, shard < 0 ? "no shard" : `shard ${shard}`));
  const spans = run.serving
    .filter((span) => span.shard === shard)
    .map((span) => ({ ...span, until: span.until ?? run.to }))
    .filter(({ at, until }) => clip(view, at, until) !== undefined);
  const lanes = lanesOf(spans.map(({ at, until }) => ({ from: at, to: until })));
  const labels = [];
  spans.forEach(({ node, epoch, at, until }, index) => {
    const place = clip(view, at, until);
    const top = y + 14 + lanes[index] * laneHeight;
    shapes.push(bar(place, top, "serving", `${node} is primary at epoch ${epoch}`));
    // Its epoch began before the view.
    if (at < view.from) labels.push({ x: place.x, text: `e${epoch} ${node}` });
  });
  const height = 24 + Math.max(0, ...lanes) * laneHeight;
  for (const { shard: of, epoch, primary, how, at } of run.epochs) {
    const place = of === shard ? clip(view, at, at) : undefined;
    if (place === undefined) continue;
    const line = `x1="${place.x}" x2="${place.x}" y1="${y}" y2="${y + height - 2}"`;
    const title = `epoch ${epoch}: ${primary || "no primary"} (${how}), ${at.toFixed(0)} ms`;
    shapes.push(`<line class="epoch" ${line}><title>${escapeText(title)}</title></line>`);
    labels.push({ x: place.x, text: `e${epoch} ${primary}` });
  }
  shapes.push(...labelRow(labels, y + 9, view));
  return y + height;
}

/** The operations on one key. */
function keyRows(run, view, key, y, shapes) {
  const shown = key.operations.filter(({ at, until }) => clip(view, at, until ?? at) !== undefined);
  if (shown.length === 0) return y;
  shapes.push(label(12, y + 8, shortened(key.name, left - 16), "faint"));
  const places = shown.map(({ at, until }) => {
    const place = clip(view, at, until ?? at);
    return until === null ? { ...place, width: openWidth } : place;
  });
  const lanes = lanesOf(places.map(({ x, width }) => ({ from: x, to: x + width })));
  shown.forEach((operation, index) => {
    const { id, ending, text } = operation;
    const kind = run.named.includes(id) ? `${ending} named` : ending;
    shapes.push(bar(places[index], y + 2 + lanes[index] * laneHeight, kind, text));
  });
  return y + labelHeight + Math.max(...lanes) * laneHeight;
}

/** The picture of what a view shows: `{from, to}` in milliseconds, `width` in pixels. */
function timelineSvg(run, view) {
  const shapes = [];
  const bands = [];
  let y = faultRows(run, view, shapes, bands);
  for (const shard of run.shards) {
    if (view.shard !== undefined && view.shard !== shard.id) continue;
    y = shardRows(run, view, shard.id, y, shapes);
    for (const key of shard.keys) y = keyRows(run, view, key, y, shapes);
    y += 6;
  }
  const height = y + 8;
  const ticks = ticksOf(view).map((at) => {
    return { x: clip(view, at, at).x, text: `${Number((at / 1000).toFixed(4))} s` };
  });
  const grid = ticks.map(({ x }) => `<path class="grid" d="M${x.toFixed(1)} 14V${height}"/>`);
  shapes.push(...labelRow(ticks, 10, view, "faint"));
  const back = bands.map(({ x, width, title }) => {
    const box = `x="${x.toFixed(1)}" y="14" width="${width.toFixed(1)}" height="${height - 14}"`;
    return `<rect class="fault" ${box}><title>${escapeText(title)}</title></rect>`;
  });
  const illegal = run.illegalAt === null ? undefined : clip(view, run.illegalAt, run.illegalAt);
  if (illegal !== undefined) {
    const line = `x1="${illegal.x.toFixed(1)}" x2="${illegal.x.toFixed(1)}" y1="0" y2="${height}"`;
    const title = `first violation, ${run.illegalAt.toFixed(1)} ms`;
    shapes.push(`<line class="illegal" ${line}><title>${title}</title></line>`);
  }
  const size = `width="${view.width}" height="${height}"`;
  const parts = ['<g class="bands">', ...back, "</g>", ...grid, ...shapes].join("\n");
  return `<svg xmlns="http://www.w3.org/2000/svg" ${size}>\n${parts}\n</svg>`;
}

/** The initial view: around the first violation, or else the first 30 seconds. */
function firstView(run) {
  const whole = { from: run.from, to: run.to };
  if (run.illegalAt !== null) {
    return { from: Math.max(run.from, run.illegalAt - 3000), to: run.illegalAt + 500 };
  }
  return run.to - run.from > 30_000 ? { from: run.from, to: run.from + 30_000 } : whole;
}

function connect() {
  const run = JSON.parse(document.getElementById("run").textContent);
  const drawing = document.getElementById("timeline");
  const view = { ...firstView(run), width: 0, shard: undefined };
  const draw = () => {
    view.width = Math.max(600, drawing.clientWidth - 2);
    drawing.innerHTML = timelineSvg(run, view);
  };
  const move = (from, to) => {
    const length = Math.max(20, Math.min(to - from, run.to - run.from));
    view.from = Math.max(run.from, Math.min(from, run.to - length));
    view.to = view.from + length;
    draw();
  };
  const actions = {
    earlier: () => move(view.from - (view.to - view.from) / 2, view.to - (view.to - view.from) / 2),
    later: () => move(view.from + (view.to - view.from) / 2, view.to + (view.to - view.from) / 2),
    zoomIn: () => move(view.from + (view.to - view.from) / 4, view.to - (view.to - view.from) / 4),
    zoomOut: () => move(view.from - (view.to - view.from) / 2, view.to + (view.to - view.from) / 2),
    whole: () => move(run.from, run.to),
    illegal: () => move(run.illegalAt - 300, run.illegalAt + 100),
  };
  for (const [name, action] of Object.entries(actions)) {
    document.getElementById(name)?.addEventListener("click", action);
  }
  const chosen = document.getElementById("shard");
  chosen.addEventListener("change", () => {
    view.shard = chosen.value === "" ? undefined : Number(chosen.value);
    draw();
  });
  // A double click centers that moment and zooms in.
  drawing.addEventListener("dblclick", (event) => {
    const share =
      (event.clientX - drawing.getBoundingClientRect().left - left) / (view.width - left);
    const at = view.from + share * (view.to - view.from);
    const half = (view.to - view.from) / 4;
    move(at - half, at + half);
  });
  addEventListener("resize", draw);
  draw();
}

if (typeof document !== "undefined") connect();
