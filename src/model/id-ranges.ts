// Formats lists of ids compactly, as ranges.

/** Formats all ids in machine-readable form: `0-3,7,9-12`. */
export function idRanges(ids: readonly number[]): string {
  const parts: string[] = [];
  const sorted = [...new Set(ids)].sort((a, b) => a - b);
  for (let at = 0; at < sorted.length; ) {
    const first = sorted[at] ?? 0;
    let last = first;
    while (sorted[++at] === last + 1) last++;
    parts.push(first === last ? `${first}` : `${first}-${last}`);
  }
  return parts.join(",");
}

/** Formats numbers as at most `max` ranges, such as `0–3, 7`. */
export function rangesText(values: readonly number[], max = 6): string {
  const sorted = [...values].sort((a, b) => a - b);
  const pieces: string[] = [];
  let start = 0;
  for (let i = 0; i < sorted.length; i++) {
    if (sorted[i + 1] === (sorted[i] ?? 0) + 1) continue;
    pieces.push(start === i ? `${sorted[i]}` : `${sorted[start]}–${sorted[i]}`);
    start = i + 1;
  }
  const rest = pieces.length > max ? `, … (${values.length})` : "";
  return pieces.slice(0, max).join(", ") + rest;
}
