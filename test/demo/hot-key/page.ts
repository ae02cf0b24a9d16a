// The output page of demo:hotkey: for each cache a small chart of how busy its servers are.

/** One cache before and after a key became hot. */
export type Panel = {
  readonly name: string;
  /** Each server's CPU samples, as fractions of one core. */
  readonly busy: readonly (readonly number[])[];
  readonly sampleMs: number;
  readonly hotAtMs: number;
  /** Summed over all servers, once the key has been hot for a while. */
  readonly usPerRead: number;
  readonly mostToMean: number;
  /** When clients were notified of the hot key; null if never. */
  readonly toldMs: number | null;
};

const width = 360;
const height = 180;
const colours = ["#0b7285", "#e8590c", "#5f3dc4"];

/** The page as self-contained HTML. */
export function pageOf(panels: readonly Panel[], perSecond: number): string {
  const peak = Math.max(0.1, ...panels.flatMap(({ busy }) => busy.flat()));
  const top = Math.ceil(peak * 10) / 10;
  const reads = perSecond.toLocaleString("en");
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>One hot key</title>
<style>
  body { font: 15px/1.5 system-ui, sans-serif; margin: 2rem; color: #212529; }
  main { display: flex; flex-wrap: wrap; gap: 2rem; }
  h2 { font-size: 1rem; margin: 0; }
  svg { border-left: 1px solid #adb5bd; border-bottom: 1px solid #adb5bd; }
  polyline { fill: none; stroke-width: 2; }
  text { font-size: 11px; fill: #495057; }
</style>
<h1>One key gets 90 of 100 reads</h1>
<p>Each line is one server: how much of a processor it uses, from 0 to ${Math.round(100 * top)} %.
All caches answer the same ${reads} reads a second, from eight processes.</p>
<main>
${panels.map((panel) => figureOf(panel, top)).join("\n")}
</main>
</html>
`;
}

function figureOf(panel: Panel, top: number): string {
  const { name, busy, sampleMs, hotAtMs, usPerRead, mostToMean } = panel;
  const samples = Math.max(2, ...busy.map(({ length }) => length));
  const x = (at: number): string => ((at / (samples - 1)) * width).toFixed(1);
  const y = (share: number): string => (height - (share / top) * height).toFixed(1);
  const lines = busy.map((series, server) => {
    const points = series.map((share, at) => `${x(at)},${y(share)}`).join(" ");
    return `    <polyline stroke="${colours[server % colours.length]}" points="${points}"/>`;
  });
  const hotAt = x(hotAtMs / sampleMs);
  return `<section>
  <h2>${name}</h2>
  <svg width="${width}" height="${height}" role="img" aria-label="${name}">
    <line x1="${hotAt}" x2="${hotAt}" y1="0" y2="${height}" stroke="#ced4da"/>
    <text x="${Number(hotAt) + 4}" y="12">the key becomes hot</text>
${lines.join("\n")}
  </svg>
  <p>${usPerRead.toFixed(2)} µs of the servers for each read;
  the busiest does ${mostToMean.toFixed(2)} times the mean.</p>
</section>`;
}
