// Recognizes a point in time that is given for a duration, such as `ttl: Date.now() + 60_000`.
// `holdfast/fetch` shares this file, so it must not use Node.js modules.

/** About 400 days. Round durations near the Unix time, such as 50 or 100 years, stay legal. */
const marginMs = 35e9;

/** Why this is not a duration; undefined if it may be one. A string's unit says that it is. */
export function pointInTimeProblem(name: string, ms: number | string): string | undefined {
  if (typeof ms === "string") return undefined;
  // A test may set the clock to 1970.
  const isNow = ms > 1e12 && Math.abs(ms - Date.now()) < marginMs;
  return isNow ? `${name} is a point in time, not a duration; subtract Date.now()` : undefined;
}
