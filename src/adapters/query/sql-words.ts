// Parts of queries that are written as SQL text. Nobody guesses which tables they read: where they
// may read any, or call functions that may, the result is not cached unless the application names
// them.

/** Functions that depend on nothing but their operands, and words that stand before a bracket. */
const safeCalls = new Set(
  `select distinct on where and or not in is as by when then else end between like ilike similar to
  escape exists any some all filter over partition within case array cast having union intersect
  except returning values using for at zone with ordinality materialized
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
  ts_headline similarity word_similarity`.split(/\s+/),
);

/** Words after which a table may follow, that change or lock rows, or that are functions alone. */
const unsafeWords = new Set(
  `from join table into insert update delete merge share nowait skip
  current_date current_time current_timestamp localtime localtimestamp current_user session_user
  system_user user current_role current_catalog current_schema`.split(/\s+/),
);

/** Functions whose results change although no row does, or that are called for their effect. */
const changingCalls = anyOf(String.raw`now age timeofday (?:clock|statement|transaction)_timestamp
  random\w* gen_random_\w+ gen_salt uuid_generate_v[14]\w* uuidv[47] array_sample array_shuffle
  nextval currval lastval setval set_config txid_\w+ inet_\w+_(?:addr|port) pg_\w+`);
/** The same as words of SQL. */
const changingWords = anyOf(String.raw`current_(?:date|time|timestamp) localtime(?:stamp)?
  tablesample for\s+(?:(?:no\s+)?key\s+)?(?:update|share)`);

/** Finds whole words by one of several patterns, with spaces between them. */
function anyOf(patterns: string): RegExp {
  return new RegExp(String.raw`\b(?:${patterns.split(/\s+/).join("|")})\b`, "i");
}

const anyName = String.raw`"(?:[^"]|"")*"|[a-z_\u0080-\uffff][\w$\u0080-\uffff]*`;
/** Literals, comments, and names with the bracket that makes them calls. */
const pieces = new RegExp(String.raw`'(?:[^']|'')*'|--|/\*|\$[$a-z_]|(${anyName})(\s*\()?`, "giu");
/** Texts that PostgreSQL reads as the present time. */
const moments = /^\s*(?:now|today|tomorrow|yesterday)\s*$/i;

/** What stands around a part of the text, by the ORM's own description. */
export type Around = {
  /** Whether a table, or a query in its place, stands before or after it. */
  readonly isAfterTable?: boolean;
  readonly isBeforeTable?: boolean;
  /** Whether any interpolated part stands before it. */
  readonly isAfterPart?: boolean;
};

/** Why the text may depend on something else than its operands; undefined = it does not. */
export function troubleIn(
  text: string,
  { isAfterTable = false, isBeforeTable = false, isAfterPart = false }: Around = {},
): string | undefined {
  // Another table may follow the one that is known.
  if (isAfterTable && /^[\s)]*(?:as\s+)?[\w"]*\s*,/i.test(text)) return "it lists tables in SQL";
  if (isAfterPart && /^\s*\(/.test(text)) return "it calls a function whose name is interpolated";
  const body = isBeforeTable ? text.replace(/(?:\bfrom|\bjoin)(?:\s+lateral)?[\s(]*$/i, "") : text;
  // It compares, and reads nothing.
  for (const [piece, name, bracket] of body.replace(/\bdistinct\s+from\b/gi, "").matchAll(pieces)) {
    const word = name?.toLowerCase();
    if (word === undefined) {
      const isText = piece.startsWith("'");
      if (!isText || isMoment(piece.slice(1, -1))) return `it contains ${piece}`;
    } else if (unsafeWords.has(word)) return `it contains the SQL ${name}`;
    else if (bracket !== undefined && !safeCalls.has(word)) return `it calls ${name}`;
  }
  return undefined;
}

/** Why a function that the ORM names may depend on something else; undefined = it does not. */
export function troubleWithCall(name: string): string | undefined {
  return troubleIn(`${name}(`);
}

/** Whether a value may mean another time tomorrow. */
export function isMoment(value: unknown): boolean {
  return typeof value === "string" && value.length < 30 && moments.test(value);
}

/** The names of all functions that a statement calls, in lower case. */
export function callsIn(text: string): string[] {
  const calls = [...text.matchAll(pieces)].filter(([, name, bracket]) => name && bracket);
  return calls.map(([, name = ""]) => name.replaceAll('"', "").toLowerCase());
}

/** The functions that a SELECT or CALL names, besides those that depend on their operands only. */
export function unknownCallsIn(text: string): string[] {
  if (!/\b(?:select|call)\b/i.test(text)) return [];
  return callsIn(text).filter((name) => !safeCalls.has(name));
}

/** The first of these functions that may give something else for the same rows. */
export function changingOf(calls: readonly string[]): string | undefined {
  return calls.find((name) => changingCalls.test(name));
}

/** Why a statement may give something else for the same rows; undefined = it does not. */
export function changingIn(text: string): string | undefined {
  const call = changingOf(callsIn(text));
  if (call !== undefined) return `it calls ${call}`;
  const [words] = changingWords.exec(wordsOf(text)) ?? [];
  if (words !== undefined) return /^for/i.test(words) ? "it locks rows" : `it contains ${words}`;
  const moment = text.match(/'(?:[^']|'')*'/g)?.find((literal) => isMoment(literal.slice(1, -1)));
  return moment && `it contains ${moment}`;
}

/** A statement without its literals, quoted names and comments: a column may be called `update`. */
function wordsOf(text: string): string {
  return text.replace(/"(?:[^"]|"")*"|'(?:[^']|'')*'|--[^\n]*|\/\*[\s\S]*?\*\//g, " ");
}

/** Whether a statement may change rows or tables, by what it says itself. */
export function mayWrite(text: string): boolean {
  // Rows that are locked stay what they are.
  const words = wordsOf(text).replace(/\bfor\s+(?:no\s+key\s+)?update\b/gi, "");
  if (!/^[\s(]*(?:select|with|values|table|show)\b/i.test(words)) {
    return !/^\s*(?:begin|start|commit|end|rollback|savepoint|release|set)\b[^;]*;?\s*$/i.test(
      words,
    );
  }
  return /\b(?:insert|update|delete|merge|into)\b|;\s*\S/i.test(words);
}

/** Whether a statement only asks. */
export function isQuestion(text: string): boolean {
  return /^[\s(]*(?:select|with|values|table)\b/i.test(wordsOf(text)) && !mayWrite(text);
}

/** Whether a statement leaves its connection with other settings than before. */
export function changesSettings(text: string, isInTransaction: boolean): boolean {
  if (!/set|discard|temp/i.test(text)) return false;
  const words = wordsOf(text);
  const isSet = /(?:^|;)\s*(?:set\s+(?!\s|local\b|transaction\b|constraints\b)|reset\b|discard\b)/i;
  if (isSet.test(words)) return true;
  // A temporary table hides another one of its name.
  if (/\bcreate\s+temp/i.test(words) && !/\bon\s+commit\s+drop\b/i.test(words)) return true;
  // The third argument says whether the setting ends with the transaction.
  const isLocal = (rest: string) => isInTransaction && /,\s*(?:true|'t(?:rue)?')\s*\)/i.test(rest);
  return !text
    .split(/\bset_config"?\s*\(/i)
    .slice(1)
    .every(isLocal);
}

/** Whether a part of a condition may loosen what stands beside it: `id = 1 and a or b`. */
export function hasAlternative(text: string): boolean {
  return /\b(?:or|case)\b/i.test(wordsOf(text));
}

/** Whether text that stands after FROM has a second source, which may be a table. */
export function listsSources(text: string): boolean {
  let depth = 0;
  for (const sign of wordsOf(text).match(/[,()[\]]/g) ?? []) {
    if (sign !== ",") depth += "([".includes(sign) ? 1 : -1;
    else if (depth === 0) return true;
  }
  return false;
}

/** Whether text that stands after FROM or JOIN begins with a table's name, not with a call. */
export function namesTable(text: string): boolean {
  return !/^\s*(?:lateral\s+)?[\w.]*\s*\(/i.test(text);
}
