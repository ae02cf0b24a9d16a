// Generates Lua scripts that apply one library function or operator to many kinds of argument, and
// describe the results exactly.

import { Random } from "../../../src/base/random.js";

/** Lua source for each argument. A probe runs with every combination. */
export type Probe = { readonly body: string; readonly domains: readonly (readonly string[])[] };

const words = (text: string): string[] => text.split(" ");
const quoted = (text: string): string[] => text.split("|").map((one) => `'${one}'`);

/** C truncates the large integers to small counts, so Redis does not run out of memory. */
const numbers = words("0 1 2 -1 -3 10 0.1 2.5 3.5 -1.5 tonumber('-0') 2^32+2 2^53 '3' '2.5' '-2'");
const others = words("nil true false {} {3,1,2} {a=1} {'a',nil,'c'} type");
const kinds = [...numbers, ...quoted("|abc|a,b 1| 0x10 |on|a\\0\\200"), ...others];
const few = words("nil 0 2 -1 5 '1' 2.5 2^32+2");
/** Converting some of these to an integer is undefined in C, so they are never positions. */
const extremes = [
  ...numbers,
  ...words("1/0 -1/0 0/0 2^31 -2^31 2^62 2^63 1e15 1e21 1e100 1e-5 1.5e-7 1/3 0.5 12.34 0.01"),
  ...words("1798761600123 1798761600123456 1798761600123e6 -1798761600.123 0.000123456789"),
];
const numerals = quoted(
  "1e3|1E+2|.5|5.|+1|-0|007|0x1F|-0x1|0x|0x.8|0x1p4|1e|1 2|inf|-Infinity|nan|NaN|1e999|-|zz|-ff|" +
    "9007199254740993|4294967296|-2147483649|\\t1\\n|-0.0|-00",
);
const lists = words("{} {1} {'a','b','c'} {1,nil,3} {[0]=0,1,[5]=5} 'abc'");
const proxies = [
  "setmetatable({1, nil, 3}, {__index = function() return 7 end, __newindex = type})",
];
const texts = [...quoted("|abc|a,b,,c| f(a(b)) 12|a\\0b"), "1001"];
const patterns = quoted("|b|^a|.|%w*|[^,]*|(%a)(,?)|()|%b()|%f[%w]%w+|%z|.-,|c$|[%d-]+|(.)%1|^");
const formats = quoted(
  "%d|%5d|%-5d|%+.3d|% d|%05i|%u|%x|%#X|%#o|%#.3o|%c|%3c|%e|%#.0e|%.0f|%#.0f|%08.2f|%g|%#g|%.17g|" +
    "%G|%s|%5s|%.2s|%q|%9q",
);
const layouts = quoted("b|B|>h|<H|i|>I3|l|L|T|i8|i16|f|>d|s|c0|c2|x|!4 bi|bc0");
const documents = [
  ...numerals,
  ...quoted(
    String.raw`[]|{}|[1,null,3]|{"a":{"1":[true]}}|"a\nb\t"|"\\u00e9\\ud83d\\ude00\\u0000"`,
  ),
  ...quoted(String.raw`[-inf,"nan\n\\"",+2,null]|{"__proto__":1}|{"a":1,"a":2}|"\200\\/"| [1] `),
];
const messages = quoted("|LOCKED|LIMIT too many|no funds|-BUSY later|-x|a b\\r\\n|a\\nb| a|ERR");
const raised = [...kinds, "{err='QUOTA exceeded'}", "{err=5}", "{ok='fine'}"];

const call = (name: string, ...domains: Probe["domains"]): Probe => ({
  body: `return show(${name}(${["a", "b", "c", "d"].slice(0, domains.length)}))`,
  domains,
});
const script = (body: string, ...domains: Probe["domains"]): Probe => ({ body, domains });

/** Calls a function with up to two arguments of every kind. */
export function functionProbes(name: string): Probe[] {
  return [call(name), call(name, kinds), call(name, kinds, kinds)];
}

const operands = [...new Set([...kinds, ...extremes])];
const operatorProbes = [
  ...words("+ - * / % ^ .. == ~= < <= > >= and or").map((operator) =>
    script(`return show(a ${operator} b)`, operands, operands),
  ),
  ...words("- # not").map((operator) => script(`return show(${operator} a)`, operands)),
  script("return show(1 % 0.1, -5 % 3, 5.5 % -2, 2 ^ -1, -2 ^ 2, 0xffffffffff, 1e15 .. '')"),
  script("local t = {} t[a] = 1 return show(t[b], #t)", kinds, kinds),
  script(
    "local t = {} for i = a, b, c do t[#t + 1] = i if #t > 5 then break end end return show(t)",
    few,
    few,
    few,
  ),
];

const numberProbes = [
  ...words("abs ceil floor modf frexp sqrt deg rad log log10").map((name) =>
    call(`math.${name}`, extremes),
  ),
  ...words("fmod min max pow").map((name) => call(`math.${name}`, extremes, extremes)),
  ...words("tostring bit.tobit bit.tohex cjson.encode cmsgpack.pack").map((name) =>
    call(name, extremes),
  ),
  call("tonumber", numerals, words("nil 10 '10' 2 16 '16' 36 16.5")),
  script("return show(a + 0)", numerals),
  script(
    "return show(10 ^ math.abs(a), 2 ^ a, math.log10(10 ^ a))",
    Array.from({ length: 41 }, (_, at) => `${at - 20}`),
  ),
  call("redis.call", ["'echo'"], operands),
];

const stringProbes = [
  ...words("sub byte rep").map((name) => call(`string.${name}`, texts, few, few)),
  call("string.find", texts, patterns, few, ["nil", "true"]),
  call("string.match", texts, patterns, few),
  call(
    "string.gsub",
    texts,
    patterns,
    words("'-' '%0%1' '%%%.' '%' 2.5 {a=1,b=false} string.upper"),
  ),
  call("string.gsub", texts, ["'.'"], ["'x'"], few),
  script(
    "local t = {} for x, y in string.gmatch(a, b) do t[#t + 1] = {x, y} end return show(t)",
    texts,
    patterns,
  ),
  call("string.format", formats, [...kinds, "1798761600123", "1e-5"]),
  call("struct.pack", layouts, kinds, ["1"]),
  call("struct.unpack", layouts, [String.raw`'\1\2\0' .. ('\200'):rep(20)`], few),
  call("struct.size", layouts),
  call("cmsgpack.unpack_limit", ["cmsgpack.pack(1, 'a', {2.5}, -200)"], few, few),
];

const tableProbes = [
  script("table.insert(a, b, c) return show(a)", [...lists, ...proxies], few, ["'x'", "nil"]),
  script("table.insert(a, b) return show(a)", [...lists, ...proxies], few),
  script("return show(a, table.remove(a, b))", [...lists, ...proxies], few),
  call("table.concat", lists, words("nil ',' 0.5"), few, few),
  call("unpack", [...lists, ...proxies], few, few),
  script("local t = {} table.foreachi(a, function(i) t[#t + 1] = i end) return show(t)", lists),
  script(
    "local t = {} for k in pairs(setmetatable(a, {__pairs = next})) do t[k] = 1 end return show(t)",
    lists,
  ),
  script(
    "local t = {} for i = 1, a do t[i] = i end t[math.min(a, b)] = nil t[math.min(a, c)] = nil return #t",
    ...Array.from({ length: 3 }, () => words("1 2 3 4 5 7 8 9")),
  ),
  script(
    `local t = {} for i = 1, a do t[i] = i end
     table.sort(t, function(x, y) return x * 7 % b < y * 7 % b end) return t`,
    words("2 3 12 150"),
    words("1 3 10"),
  ),
];

const jsonProbes = [
  call("cjson.decode", documents),
  script(
    "cjson.decode_invalid_numbers(false) return show((pcall(cjson.decode, a)))",
    quoted("1|nan|0x1|+1|01"),
  ),
  call("cjson.encode", words("{[2]=1} {[1.5]=1} {[-1]=1} {{},{{}}} {cjson.null} '\\127/\\1'")),
  script(
    "cjson.encode_invalid_numbers(a) return show(cjson.encode({b}))",
    words("true 'on' 'null'"),
    extremes,
  ),
  script("cjson.encode_number_precision(a) return cjson.encode(b)", few, extremes),
  script(
    "cjson.encode_sparse_array(a, b, c) return cjson.encode({[12] = 1})",
    words("nil true 'off'"),
    few,
    few,
  ),
  script(
    "cjson.decode_array_with_array_mt(a) return cjson.encode(cjson.decode(b))",
    ["true", "false"],
    quoted("[]|{}|[[],{},[1]]"),
  ),
  script(
    "local own = cjson.new() own.encode_number_precision(3) return {own.encode(1 / 3), cjson.encode(1 / 3)}",
  ),
];

const replyProbes = [
  script("return {a}", raised),
  script("return {redis.error_reply(a), redis.status_reply(a), {err = a}}", messages),
  call("redis.error_reply", messages),
  script("return show(pcall(function() error(a, b) end))", raised, words("nil 0 1 2 '1'")),
  script("return show(pcall(function() assert(false, a) end))", [...messages, "nil", "2.5"]),
  script("return show(xpcall(function() error(a) end, type))", raised),
  script("return show(pcall(a, 'fail'))", words("redis.call redis.pcall")),
];

/** Doubles of many magnitudes, for the functions that format or round them. */
function randomNumbers(): string[] {
  const random = new Random(1);
  return Array.from({ length: 200 }, (_, at) =>
    ((random.float() - 0.5) * 10 ** ((at % 35) - 16)).toPrecision(1 + (at % 13)),
  );
}

/** Probes with more arguments, or with arguments that have a syntax of their own. */
export const specificProbes: Readonly<Record<string, readonly Probe[]>> = {
  operators: operatorProbes,
  numbers: [
    ...numberProbes,
    script("return show(a .. '', a % 0.01, bit.tobit(a), redis.call('echo', a))", randomNumbers()),
  ],
  strings: stringProbes,
  tables: tableProbes,
  JSON: jsonProbes,
  "replies and errors": replyProbes,
};

/** Redis keeps the settings of cjson between scripts, so each starts by resetting them. */
const resetJson = `cjson.encode_sparse_array(false, 2, 10) cjson.encode_number_precision(14)
  cjson.encode_max_depth(1000) cjson.decode_max_depth(1000) cjson.encode_keep_buffer(true)
  cjson.encode_invalid_numbers(false) cjson.decode_invalid_numbers(true)
  cjson.decode_array_with_array_mt(false)`;

const show = `
  local function describe(value)
    local kind = type(value)
    if kind == 'number' then return string.format('%.17g', value) end
    if kind == 'string' then return '"' .. value .. '"' end
    if kind ~= 'table' then return kind == 'boolean' and tostring(value) or kind end
    local fields = {}
    for key, one in next, value do
      local isInternal = key == 'ignore_error_stats_update' or key == '_NAME' or key == '_VERSION'
      if not isInternal then fields[#fields + 1] = describe(key) .. '=' .. describe(one) end
    end
    table.sort(fields)
    return '{' .. table.concat(fields, ',') .. '}'
  end
  local function show(...)
    local all = {}
    for at = 1, select('#', ...) do all[at] = describe((select(at, ...))) end
    return table.concat(all, ' ')
  end
  local function argument(at) return ARGV[at] and loadstring('return ' .. ARGV[at])() end
  local a, b, c, d = argument(1), argument(2), argument(3), argument(4)`;

export function sourceOf({ body }: Probe): string {
  return `${body.includes("cjson") ? resetJson : ""} ${show}\n${body}`;
}

/** The `ARGV` of each run of a probe. */
export function combinationsOf({ domains }: Probe): string[][] {
  return domains.reduce<string[][]>(
    (all, domain) => all.flatMap((head) => domain.map((one) => [...head, one])),
    [[]],
  );
}
