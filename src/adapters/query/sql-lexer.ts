// Conservative lexical checks of SQL: whether a statement may write, change settings or be
// nondeterministic. What a query reads is left to the server; see statement-analysis.ts.

import type { Write } from "./query-types.js";
import { TextMap } from "./text-map.js";

/** Pure functions, and keywords that can precede a parenthesis. */
const safeCalls = new Set(
  `select distinct on where and or not in is as by when then else end between like ilike similar to
  escape exists any some all filter over partition within case array cast having union intersect
  except limit offset returning values using for at zone with ordinality materialized
  varchar character varying char bit numeric decimal float time timestamp timestamptz interval
  count sum avg min max coalesce nullif greatest least lower upper initcap trim btrim ltrim rtrim
  length char_length octet_length substring substr position strpos left right concat concat_ws
  replace translate split_part lpad rpad repeat reverse md5 format starts_with
  regexp_replace regexp_match
  abs ceil ceiling floor round trunc sign sqrt power mod exp ln log div width_bucket
  date_trunc date_part date_bin extract to_char to_date to_number to_timestamp
  make_date make_interval
  json_agg jsonb_agg json_build_object jsonb_build_object json_build_array jsonb_build_array
  json_object_agg jsonb_object_agg row_to_json to_json to_jsonb jsonb_set jsonb_array_length
  json_array_length jsonb_typeof json_extract_path_text jsonb_extract_path_text jsonb_path_exists
  json_array_elements jsonb_array_elements json_strip_nulls jsonb_strip_nulls row
  array_agg string_agg bool_and bool_or every unnest generate_series array_length cardinality
  array_position array_to_string string_to_array array_append array_remove
  row_number rank dense_rank percent_rank cume_dist ntile lag lead first_value last_value nth_value
  percentile_cont percentile_disc mode stddev variance
  to_tsvector to_tsquery plainto_tsquery phraseto_tsquery websearch_to_tsquery ts_rank ts_rank_cd
  ts_headline similarity word_similarity unaccent date timetz timezone text int4 int8 money
  make_timestamptz overlaps array_to_json json_to_record jsonb_to_record json_to_recordset
  jsonb_to_recordset convert_from convert_to quote_literal quote_nullable from join lateral`.split(
    /\s+/,
  ),
);

/** Volatile functions: nondeterministic ones, and those with side effects. */
const volatileCalls = anyOf(String.raw`now age timeofday (?:clock|statement|transaction)_timestamp
  random\w* gen_random_\w+ gen_salt uuid_generate_v[14]\w* uuidv[47] array_sample array_shuffle
  nextval currval lastval setval set_config txid_\w+ inet_\w+_(?:addr|port) pg_\w+`);
/** SQL keywords that make a statement nondeterministic, or that lock rows. */
const volatileKeywords = anyOf(String.raw`current_(?:date|time|timestamp) localtime(?:stamp)?
  tablesample for\s+(?:(?:no\s+)?key\s+)?(?:update|share)`);

/** Builds a regular expression that matches any of the space-separated patterns as a whole word. */
function anyOf(patterns: string): RegExp {
  return new RegExp(String.raw`\b(?:${patterns.split(/\s+/).join("|")})\b`, "i");
}

const anyName = String.raw`"(?:[^"]|"")*"|[a-z_\u0080-\uffff][\w$\u0080-\uffff]*`;
const stringLiteral = String.raw`e'[^'\\]*(?:(?:\\.|'')[^'\\]*)*'|'[^']*(?:''[^']*)*'`;
const dollarQuoted = String.raw`(?<tag>\$(?:[a-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$).*?\k<tag>`;
const comment = String.raw`--[^\n\r]*|/\*.*?\*/`;
/** Everything between two tokens is white space, numbers, operators or punctuation. */
const tokens = new RegExp(
  String.raw`(?<literal>${stringLiteral}|${dollarQuoted})|${comment}|\$\d+|(?<name>${anyName})`,
  "gis",
);
/** Literals that PostgreSQL interprets relative to the current time, such as "today 10:00". */
const relativeTimes =
  /^[\s\d:.[({",-]*(?:now|today|tomorrow|yesterday)(?:[\s\d:.\])}"+-]*$|,|\s+\d)/i;

/** The properties of a statement that can be derived from its text. */
export type Classification = {
  /** Whether it is a single query that does not write, except through functions. */
  readonly isQuery: boolean;
  /** Why such a query is never cached. */
  readonly bypass: string | undefined;
  /** Undefined if the statement is read-only. */
  readonly write: Write | undefined;
  readonly unknownCalls: readonly string[];
  /** Includes the tables and views that such a query names. */
  readonly names: readonly string[];
  readonly mayChangeSettings: boolean;
};

const classifications = new TextMap((text): Classification => {
  const calls = unknownCallsIn(text);
  const writes = mayWrite(text);
  const isQuery = !writes && /^[\s(]*(?:select|with|values|table)\b/i.test(stripQuoted(text));
  const byCalls = calls.length > 0 ? { tables: [], calls } : undefined;
  return {
    isQuery,
    bypass: isQuery ? (unsupportedSyntax(text) ?? volatileReason(text)) : undefined,
    write: writes ? { tables: targetOf(text), calls, redefines: redefinedBy(text) } : byCalls,
    unknownCalls: calls,
    names: isQuery ? namesIn(text) : [],
    mayChangeSettings: changesSettings(text, false),
  };
});

export function classify(text: string): Classification {
  return classifications.get(text);
}

/** Syntax that {@link tokens} would misread. */
function unsupportedSyntax(text: string): string | undefined {
  const isNested = text.match(tokens)?.some((one) => one.startsWith("/*") && one.includes("/*", 2));
  if (isNested) return "it contains a nested comment";
  return /\bu&['"]/i.test(text) ? "it contains a Unicode escape" : undefined;
}

const dmlTarget = new RegExp(
  String.raw`^\s*(?:insert\s+into|update|delete\s+from)\s+(?:only\s+)?` +
    String.raw`(?:(?:${anyName})\s*\.\s*)*(${anyName})`,
  "i",
);

/** The table of a plain INSERT, UPDATE or DELETE. */
function targetOf(text: string): string[] | undefined {
  const [, name] = dmlTarget.exec(withoutComments(text)) ?? [];
  return name === undefined || /;\s*\S/.test(stripQuoted(text)) ? undefined : [identifierOf(name)];
}

/** See {@link Write.redefines}. */
function redefinedBy(text: string): Write["redefines"] {
  const isBlock = isDoBlock(text);
  const start = isBlock ? String.raw`\b` : String.raw`(?:^|;)\s*`;
  const words = isBlock ? text : stripQuoted(text);
  const has = (command: string): boolean => new RegExp(start + command, "i").test(words);
  if (has(String.raw`alter\s+(?:type|schema)\b[^;]*\brename\b`)) return "any";
  if (!has(String.raw`(?:alter|drop|truncate|create\s+(?:or|policy))\b`)) return undefined;
  return namesIn(text);
}

/** Every word that may be an identifier. */
export function namesIn(text: string): string[] {
  return [...new Set(withoutComments(text).match(new RegExp(anyName, "gi"))?.map(identifierOf))];
}

/** A name as PostgreSQL stores it. */
function identifierOf(name: string): string {
  if (name.startsWith('"')) return truncateName(name.slice(1, -1).replaceAll('""', '"'));
  return truncateName(name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()));
}

const nameBytesMax = 63;

/** PostgreSQL silently truncates long names, at a character boundary. */
export function truncateName(name: string): string {
  if (Buffer.byteLength(name) <= nameBytesMax) return name;
  return name.slice(0, new TextEncoder().encodeInto(name, new Uint8Array(nameBytesMax)).read);
}

/** Adds `offset` to the number of each parameter. */
export function shiftParameters(text: string, offset: number): string {
  return text.replace(tokens, (token) =>
    /^\$\d+$/.test(token) ? `$${Number(token.slice(1)) + offset}` : token,
  );
}

/** Whether the built-in functions of this name depend only on arguments and session settings. */
export function isSafeCall(name: string): boolean {
  return safeCalls.has(name);
}

/** Whether a value may be a relative time, whose meaning changes. */
export function isRelativeTime(value: unknown): boolean {
  return typeof value === "string" && value.length < 60 && relativeTimes.test(value);
}

/** All names that precede a parenthesis: functions, but also keywords and aliases. */
export function callsIn(text: string): string[] {
  const code = withoutComments(text);
  const parenthesis = /\s*\(/y;
  const names = new Set<string>();
  for (const { 0: token, index, groups } of code.matchAll(tokens)) {
    parenthesis.lastIndex = index + token.length;
    if (groups?.["name"] !== undefined && parenthesis.test(code)) names.add(identifierOf(token));
  }
  return [...names];
}

function withoutComments(text: string): string {
  if (!/--|\/\*/.test(text)) return text;
  return text.replace(tokens, (token) => (/^[-/]/.test(token) ? " " : token));
}

/** The functions that a statement calls, excluding pure ones. */
function unknownCallsIn(text: string): string[] {
  // The body of a DO block is a literal.
  const code = isDoBlock(text) ? text.replace(/['$]/g, " ") : text;
  return callsIn(code)
    .map((name) => name.toLowerCase())
    .filter((name) => !safeCalls.has(name));
}

function isDoBlock(text: string): boolean {
  return /\bdo\b/i.test(text) && /(?:^|;)\s*do\b/i.test(stripQuoted(text));
}

/** The first of these functions that may return a different result for the same rows. */
export function firstVolatile(calls: readonly string[]): string | undefined {
  return calls.find((name) => volatileCalls.test(name));
}

/** Why a statement may return a different result for the same rows; undefined if it does not. */
export function volatileReason(text: string): string | undefined {
  const call = firstVolatile(callsIn(text));
  if (call !== undefined) return `it calls ${call}`;
  const [words] = volatileKeywords.exec(stripQuoted(text)) ?? [];
  if (words !== undefined) return /^for/i.test(words) ? "it locks rows" : `it contains ${words}`;
  const literals = [...text.matchAll(tokens)].flatMap(({ groups }) => groups?.["literal"] ?? []);
  const relativeTime = literals.find((literal) =>
    isRelativeTime(literal.replace(/^e?'|'$|\$\w*\$/gi, "")),
  );
  return relativeTime && `it contains ${relativeTime}`;
}

/** A statement without its literals, quoted names and comments: a column may be called `update`. */
function stripQuoted(text: string): string {
  return text.replace(tokens, (token) => (/^(?:e?'|["$/-])/i.test(token) ? " " : token));
}

/** Whether a statement may change rows or tables, judging by its text alone. */
export function mayWrite(text: string): boolean {
  // Locking rows does not modify them.
  const words = stripQuoted(text).replace(/\bfor\s+(?:no\s+key\s+)?update\b/gi, "");
  if (!/^[\s(]*(?:select|with|values|table|show)\b/i.test(words)) {
    const control = /^\s*(?:begin|start|commit|end|rollback|savepoint|release|(?:re)?set)\b/i;
    return !control.test(words) || /;\s*\S/.test(words);
  }
  return /\b(?:insert|update|delete|merge|into)\b|;\s*\S/i.test(words);
}

export function beginsTransaction(text: string): boolean {
  return /^\s*(?:begin|start\s+transaction)\b/i.test(text);
}

/** Whether the last command of a statement commits the transaction. */
export function endsWithCommit(text: string): boolean {
  const commit = /(?:^|;)\s*(?:commit|end)(?:\s+(?:work|transaction))?[\s;]*$/i;
  if (!/\b(?:commit|end)\b/i.test(text)) return false;
  return commit.test(stripQuoted(text).replace(/\bbegin\s+atomic\b.*\bend\b/is, ""));
}

/** Settings for limits, planning, durability and logging, which cannot change a query's rows. */
const neutralSetting = String.raw`\w+_timeout \w*work_mem hash_mem_multiplier temp_buffers
  temp_file_limit enable_\w+ \w+_cost \w+_collapse_limit effective_\w+ max_parallel_\w+ jit\w*
  plan_cache_mode synchronous_commit application_name client_min_messages log_\w+ tcp_\w+`
  .split(/\s+/)
  .join("|");
const neutralCommands = new RegExp(
  String.raw`\b(?:re)?set\s+(?:session\s+)?("?)(?:${neutralSetting})\1` +
    String.raw`(?=\s*(?:[=;]|$)|\s+to\b)`,
  "gi",
);
const neutralCalls = new RegExp(
  String.raw`\bset_config(?="?\s*\(\s*'(?:${neutralSetting})'(?:::text)?\s*,)`,
  "gi",
);

function withoutNeutralSettings(text: string): string {
  return text.replace(neutralCommands, "neutral").replace(neutralCalls, "neutral");
}

/** Whether a statement leaves its connection with settings that may change results. */
export function changesSettings(statement: string, isInTransaction: boolean): boolean {
  if (!/set|discard|temp/i.test(statement)) return false;
  const text = withoutNeutralSettings(statement);
  const words = stripQuoted(text);
  const isSet = /(?:^|;)\s*(?:set\s+(?!\s|local\b|transaction\b|constraints\b)|reset\b|discard\b)/i;
  if (isSet.test(words)) return true;
  // A temporary table shadows any other table with the same name.
  if (/\bcreate\s+temp/i.test(words) && !/\bon\s+commit\s+drop\b/i.test(words)) return true;
  if (isDoBlock(text) && codeChangesSettings(text)) return true;
  return isInTransaction ? hasPersistentSetConfig(text) : /\bset_config"?\s*\(/i.test(text);
}

/**
 * Commands in procedural code that change a setting which results depend on. `SET name =` counts at
 * the beginning of a statement only, since it may belong to an UPDATE.
 */
export const setCommand = [
  String.raw`\b(?:re)?set\s+(?:session\s+)?"?(?:search_path|time\s+zone)`,
  String.raw`\bset\s+(?:session\s+)?(?:schema|role|authorization)\s+[^=\s]`,
  String.raw`(?:^|[;$]|\b(?:begin|then|else|loop))\s*(?:re)?set\s+(?:session\s+)?"?` +
    String.raw`(?:all|role|authorization|timezone|datestyle|intervalstyle|\w+\.\w+)\b`,
].join("|");

/** Whether the body of a function or DO block changes a setting beyond its transaction. */
export function codeChangesSettings(code: string): boolean {
  return (
    new RegExp(setCommand, "i").test(code) || hasPersistentSetConfig(withoutNeutralSettings(code))
  );
}

/** A `set_config` ends with the transaction only if its third argument is literally true. */
function hasPersistentSetConfig(text: string): boolean {
  const isLocal = /^\s*(?:is_local\s*=>\s*)?(?:true|'t(?:rue)?')(?:::bool(?:ean)?)?\s*$/i;
  return text
    .split(/\bset_config"?\s*\(/i)
    .slice(1)
    .some((rest) => !isLocal.test(lastArgumentIn(rest)));
}

/** @param rest the text after the opening bracket of a call */
function lastArgumentIn(rest: string): string {
  let [depth, start] = [0, 0];
  for (const { 0: token, index } of rest.matchAll(/'(?:[^']|'')*'|[,()]/g)) {
    if (token === "(") depth++;
    else if (token === "," && depth === 0) start = index + 1;
    else if (token === ")" && depth-- === 0) return rest.slice(start, index);
  }
  return "";
}
