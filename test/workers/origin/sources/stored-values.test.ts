// Generated ISO 8601 values count as unaltered exactly if PostgreSQL stores them without loss.
import { expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { isStoredAsGiven } from "../../../../src/workers/origin/sources/stored-values.js";
import { noPostgresMessage, postgresBinDir, TestPostgres } from "../own-postgres.js";

const isMissing = postgresBinDir() === undefined;
if (isMissing) process.stderr.write(`skipped: spellings of times; ${noPostgresMessage}\n`);

const random = new Random(8601);
const oneOf = (...texts: string[]) => random.pick(texts);
const twoDigits = (max: number) => `${1 + (random.u32() % max)}`.padStart(2, "0");
const fraction = () => oneOf("", ".0", ".5", ".120", ".000001", ".123456000");
const zone = () =>
  oneOf("", "Z", "-00:00", oneOf("+", "-") + twoDigits(12) + oneOf("", "45", ":30"));

function time(colon = ":"): string {
  const parts = [twoDigits(23), twoDigits(59), twoDigits(59) + fraction()];
  return parts.slice(0, random.pick([2, 3])).join(colon) + zone();
}

function instant(): string {
  const dash = oneOf("-", "");
  const day = [oneOf("0099", "1969", "2031"), twoDigits(12), twoDigits(28)].join(dash);
  // PostgreSQL rejects some negative offsets after a time without colons.
  const compact = time("").replace("-", "+");
  return day + oneOf("", `T${dash ? time(":") : compact}`, ` ${time(":")}`);
}

function duration(): string {
  const amount = () => oneOf("", "", "-") + twoDigits(99);
  const some = (units: string) => [...units].map((unit) => oneOf("", amount() + unit)).join("");
  return oneOf(
    `P${some("YMWD")}T${some("HM")}${amount()}${fraction()}S`,
    `P${some("YM")}${amount()}D`,
    `PT${amount()}.5H`,
    `P00${twoDigits(9)}-${twoDigits(11)}-${twoDigits(28)}T${twoDigits(23)}:00:${twoDigits(59)}`,
  );
}

it.skipIf(isMissing)("agrees with a comparison in the most precise type", async () => {
  await using postgres = await TestPostgres.start({ timezone: "UTC" });
  for (const [generate, kind, types] of [
    [instant, "time", ["timestamptz", "timestamptz(1)", "timestamp", "date"]],
    [time, "time", ["timetz", "time", "time(0)"]],
    [duration, "duration", ["interval", "interval(1)", "interval day"]],
  ] as const) {
    for (const type of types) {
      const rows = await postgres.sql<{ given: string; stored: string; same: boolean }>(
        `SELECT to_json(v)::text AS given, to_json(v::${type})::text AS stored,
          v::${type}::${types[0]} = v::${types[0]} AS same FROM unnest($1::text[]) v`,
        [Array.from({ length: 500 }, () => generate())],
      );
      const wrong = rows.filter((row) => isStoredAsGiven(row.given, row.stored, kind) !== row.same);
      expect(wrong.slice(0, 5), type).toEqual([]);
      expect(rows.some(({ same }) => same)).toBe(true);
    }
  }
});

it.each([
  ["time", "09:00:00.0000001", "09:00:00"],
  ["time", "2031-01-01T09:00", "09:00:00"],
  ["time", "2016-12-31T23:59:60Z", "2017-01-01T00:00:00+00:00"],
  ["time", 20310101, "2031-01-01"],
  ["duration", "PT1.0000001S", "00:00:01"],
  ["duration", "P0.5M", "15 days"],
  ["duration", 60, "00:01:00"],
  ["duration", "1:00:1.2.3", "infinity"],
  ["other", "09:00", "09:00:00"],
] as const)("counts the %s %j as altered", (kind, given, stored) => {
  expect(isStoredAsGiven(JSON.stringify(given), JSON.stringify(stored), kind)).toBe(false);
});
