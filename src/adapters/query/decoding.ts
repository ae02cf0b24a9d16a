// Describes how this process turns PostgreSQL's text into values: time zone, type parsers and
// decoded samples. The query cache adds the description to the keys of decoded results, so that
// processes which decode differently do not share them.

import { createHash } from "node:crypto";
import { inspect } from "node:util";

/** The `types` of the `pg` driver. */
export type TypeParsers = {
  getTypeParser(oid: number, format?: string): (text: string) => unknown;
};

/** The part of the driver's configuration that an adapter can access. */
export type Decoders = { readonly types?: TypeParsers | undefined; readonly others?: unknown };

/** Sample values, since a parser's source omits its closure. Prisma supports all these types. */
const samples = String.raw`1::int2 1::int4 1::int8 1.50::numeric 1.5::float4 1.5::float8 true
  'Ab'::text 'Ab'::varchar 'Ab'::char(3) '\x00'::bytea md5('')::uuid '03:04'::time
  '2000-01-02'::date '2000-07-02'::timestamp '2000-01-02'::timestamptz
  '{"a_b":["2000-01-02T03:04:05.000Z",1]}'::json '{"a_b":["2000-01-02T03:04:05.000Z",1]}'::jsonb
  '{1}'::int4[] '{1}'::int8[] '{1.50}'::numeric[] '{Ab}'::text[] '{2000-01-02}'::date[]
  '{2000-01-02}'::timestamp[] '{2000-01-02}'::timestamptz[] NULL::text`.split(/\s+/);

/** A select list. The underscore reveals drivers that rename columns. */
export const decodingColumns = `${samples.map((one, at) => `${one} AS "sample_v${at}"`).join(", ")},
  (SELECT string_agg(oid || ' ' || typarray, ' ' ORDER BY oid) FROM pg_type
    WHERE typrelid = 0 AND typarray <> 0
      OR typrelid IN (SELECT oid FROM pg_class WHERE relkind = 'c')) AS "types"`;

/** @param row has the {@link decodingColumns} */
export function decodingHash(
  row: Readonly<Record<string, unknown>>,
  { types, others }: Decoders,
): string {
  const decoded = Object.entries(row).filter(([name]) => name.startsWith("sample"));
  const sourceOf = (oid: number): string => `${types?.getTypeParser(oid, "text")}`;
  const fallback = sourceOf(0);
  // Types without a parser are left out, so that creating one does not change any key.
  const parsers = `${row["types"]}`
    .split(" ")
    .map((oid) => [oid, sourceOf(Number(oid))])
    .filter(([, source]) => source !== fallback);
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions();
  const classes = decoded.map(([, value]) => value?.constructor?.name);
  const all = [timeZone, inspect(decoded, { depth: 5 }), classes, fallback, parsers, others];
  const text = JSON.stringify(all, (_name, one) => (typeof one === "function" ? `${one}` : one));
  return createHash("sha256").update(text).digest("base64url");
}
