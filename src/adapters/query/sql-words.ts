// Conservative lexical checks of raw SQL: whether it may read other tables, write, change settings
// or be nondeterministic. Tables are never guessed: if the SQL or its functions may read any, the
// result is cached only when the application lists them.

/** Functions that depend on nothing but their operands, and words that stand before a bracket. */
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
  ts_headline similarity word_similarity`.split(/\s+/),
);

/** Other words before a table, words that change or lock rows, and functions without brackets. */
const unsafeWords = new Set(
  `table into insert update delete merge share nowait skip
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

/** In the text of a raw expression, stands for a table, query or call that the walker checks. */
export const sourceMark = "\u0001";
/** Stands for any other interpolated part: a value, a column or a name. */
export const valueMark = "\u0002";

/** The same as `pieces`, with commas, brackets and marks. */
const tokens = new RegExp(
  String.raw`${pieces.source}|[${sourceMark}${valueMark}]\s*\(|[,()[\]]`,
  "giu",
);
/** An item of a FROM list that is no table's name: a mark, a subquery or a call. */
const checkedSource = new RegExp(String.raw`^[\s(]*(?:${sourceMark}|select\b(?!\$)|\w+\s*\()`, "i");
const endsFromList = /^(?:select|where|group|having|order|limit|offset|union|intersect|except)$/;

/**
 * Why a raw expression may depend on something else than its operands; undefined = it does not.
 * @param whole the whole expression, with marks for the parts that are not text
 */
export function troubleIn(whole: string): string | undefined {
  // DISTINCT FROM compares, and LATERAL changes nothing about what follows it.
  const text = whole.replace(/\bdistinct\s+from\b/gi, "=").replace(/\blateral\b/gi, " ");
  /** For each open bracket, whether a comma there continues a FROM list. */
  const inFromList = [false];
  for (const { 0: token, 1: name, 2: bracket, index } of text.matchAll(tokens)) {
    const word = name?.toLowerCase() ?? "";
    const depth = inFromList.length - 1;
    if (word === "from" || word === "join" || (token === "," && inFromList[depth])) {
      const rest = text.slice(index + (name ?? token).length);
      if (!checkedSource.test(rest)) {
        return name && index > 0 ? `it contains the SQL ${name}` : "it names a table in SQL";
      }
      inFromList[depth] = true;
    } else if (name !== undefined) {
      if (unsafeWords.has(word)) return `it contains the SQL ${name}`;
      if (bracket !== undefined && !safeCalls.has(word)) return `it calls ${name}`;
      if (endsFromList.test(word) && text[index - 1] !== ".") inFromList[depth] = false;
    } else if (token.startsWith("'")) {
      if (isMoment(token.slice(1, -1))) return `it contains ${token}`;
    } else if (token.length > 1) {
      const isCall = token.endsWith("(");
      return isCall ? "it calls a function whose name is interpolated" : `it contains ${token}`;
    }
    if (/[([]$/.test(token)) inFromList.push(false);
    else if (/^[)\]]$/.test(token) && depth > 0) inFromList.pop();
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

/** The functions that a statement names, besides those that depend on their operands only. */
export function unknownCallsIn(text: string): string[] {
  // The body of a DO block may be a literal.
  const code = isDoBlock(text) ? text.replaceAll("'", " ") : text;
  return callsIn(code).filter((name) => !safeCalls.has(name));
}

function isDoBlock(text: string): boolean {
  return /\bdo\b/i.test(text) && /(?:^|;)\s*do\b/i.test(wordsOf(text));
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
  if (isDoBlock(text) && codeChangesSettings(text)) return true;
  return isInTransaction ? hasLastingSetConfig(text) : /\bset_config"?\s*\(/i.test(text);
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
  return new RegExp(setCommand, "i").test(code) || hasLastingSetConfig(code);
}

/** A `set_config` ends with the transaction only if its third argument is literally true. */
function hasLastingSetConfig(text: string): boolean {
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

/** Whether a part of a condition may loosen what stands beside it: `id = 1 and a or b`. */
export function hasAlternative(text: string): boolean {
  return /\b(?:or|case)\b/i.test(wordsOf(text));
}
