// Well-formed Redis requests in any order, with mostly valid arguments.

import { allCommands } from "../../../src/api/resp/all-commands.js";
import type { Random } from "../../../src/base/random.js";

const names = allCommands.flatMap(({ name, arity, parts }) =>
  [...(parts === undefined ? [""] : Object.keys(parts))].map((part) => ({ name, arity, part })),
);
const scripts = [
  "return redis.call('SET', KEYS[1], ARGV[1])",
  "local t = {} for i = 1, 1000 do t[i] = i end return t",
  "while true do end",
  "local s = 'x' while true do s = s .. s end",
  "return cjson.decode(ARGV[1])",
];
const argv = [
  ..."{t}a {t}b {t}hash other user:1 * ? [a-z] 0 1 -1 2 10 100 65536 9223372036854775807".split(
    " ",
  ),
  ..."1.5 1e308 nan inf -inf NX XX GT LT EX PX EXAT KEEPTTL GET COUNT MATCH TYPE string".split(" "),
  ..."WITHVALUES TAGS red ON OFF BCAST PREFIX REDIRECT SKIP 2 3 SETNAME news n* SYNC ASYNC".split(
    " ",
  ),
  "",
  "\0\x01\xff",
  '[1,{"a":null}]',
  "v".repeat(3000),
  "[".repeat(20_000),
  ...scripts,
];
/** Headers that declare more data than follows. */
const truncatedHeaders = [
  "*1\r\n$536870912\r\n",
  "*1048576\r\n",
  "*2\r\n$3\r\nGET\r\n$8388608\r\n",
  "*-1\r\n",
  "*0\r\n",
  "*1\r\n*1\r\n*1\r\n",
  "$5\r\nhello\r\n",
];

function request(random: Random): Buffer {
  const { name, arity, part } = random.pick(names);
  const minArgs = Math.abs(arity) - 1;
  const count = random.chance(0.8) ? minArgs + (arity < 0 ? random.between(0, 4) : 0) : 12;
  const args = Array.from({ length: count }, () => random.pick(argv));
  if (part !== "") args[0] = part;
  if (name.startsWith("eval") && random.chance(0.7))
    args.splice(0, 3, random.pick(scripts), "1", "{t}a");
  if (random.chance(0.05)) return Buffer.from(`${name} ${args.join(" ")}\r\n`, "latin1");
  const bulks = [name, ...args].map((arg) => `$${arg.length}\r\n${arg}\r\n`);
  return Buffer.from(`*${bulks.length}\r\n${bulks.join("")}`, "latin1");
}

/** A random pipeline, which starts with AUTH if a token is given. */
export function redisPipeline(random: Random, token: string | undefined): Buffer {
  const first = token === undefined ? "" : `AUTH ${token}\r\nSELECT 1\r\n`;
  const requests = Array.from({ length: random.between(1, 30) }, () => request(random));
  if (random.chance(0.1)) requests.push(Buffer.from(random.pick(truncatedHeaders)));
  return Buffer.concat([Buffer.from(first), ...requests]);
}
