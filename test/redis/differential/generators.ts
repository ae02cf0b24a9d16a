// The argument syntax of every data command, in the notation of syntax.ts.

/** More than any generated collection holds, so that one call scans it all. */
export const fullScan = "5000";

const expiry = "EX seconds | PX millis | EXAT date | PXAT datems";
const set = `(string | counter) value [NX | XX | (IFEQ | IFNE) value] [GET] [${expiry} | KEEPTTL]`;
const condition = "[NX | XX | GT | LT]";
const fields = "FIELDS #{element}";
const scan = `0 [MATCH glob] COUNT ${fullScan}`;
const side = "(LEFT | RIGHT)";
const limit = "[LIMIT index index]";
const zrange = `(zset index index [REV] | zset bound bound BYSCORE [REV] ${limit}
  | lexset lex lex BYLEX [REV] ${limit})`;
const inputs = "#{zset | zset | set}";
const combined = `(${inputs} | 2 zset (zset | set) WEIGHTS weight weight)
  [AGGREGATE (SUM | MIN | MAX)]`;
const sort = `(list | set | zset) ${limit} [GET '# ] [GET '{k}* ] [ASC | DESC] [ALPHA]
  | ( '{k}list | '{k}zset ) BY 'nosort ${limit} [DESC] [GET '{k}hash*->m1 ]`;
const nearest = "(ASC | DESC) [COUNT count]";
const details = "[WITHCOORD] [WITHDIST] [WITHHASH]";
const area = `(FROMMEMBER element | FROMLONLAT lon lat)
  (BYRADIUS distance unit | BYBOX distance distance unit) ${nearest}`;
const radius = `distance unit ${nearest}`;
const trim = "(MAXLEN [=] count | MINID [=] id)";
const bitRange = "index index [BYTE | BIT]";

export const generators: Readonly<Record<string, string>> = {
  get: "string | counter",
  set,
  setnx: "string value",
  setex: "string seconds value",
  psetex: "string millis value",
  getset: "string value | counter integer",
  getdel: "string | counter",
  delex: "string [(IFEQ | IFNE) value]",
  delifeq: "string value",
  getex: `string [${expiry} | PERSIST]`,
  append: "string value",
  strlen: "string | counter",
  getrange: "string index index",
  substr: "string index index",
  setrange: "string offset value",
  incr: "counter",
  decr: "counter",
  incrby: "counter integer",
  decrby: "counter integer",
  // Redis rounds a fraction that is added to an integer of 19 digits.
  incrbyfloat: "float fraction | counter 0",
  mget: "{string | counter}",
  mset: "{string (text | value)}",
  msetex: `(1 string value | 2 string value string text) [NX | XX] [${expiry} | KEEPTTL]`,
  msetnx: "{string value}",
  lcs: "string string [LEN | IDX [MINMATCHLEN count] [WITHMATCHLEN]]",
  "holdfast.set": set,

  setbit: "string offset bit",
  getbit: "string offset",
  bitcount: `string [${bitRange}]`,
  bitpos: `string bit [index | ${bitRange}]`,
  bitop: "(AND | OR | XOR) string {string} | NOT string string",
  bitfield: `string {GET bittype bitoffset
    | [OVERFLOW (WRAP | SAT | FAIL)] (SET | INCRBY) bittype bitoffset integer}`,
  bitfield_ro: "string {GET bittype bitoffset}",

  pfadd: "hll [{element} | <element>]",
  pfcount: "{hll}",
  pfmerge: "{hll}",

  del: "{key}",
  unlink: "{key}",
  exists: "{key}",
  touch: "{key}",
  type: "key",
  expire: `key seconds ${condition} [XX]`,
  pexpire: `key millis ${condition}`,
  expireat: `key date ${condition}`,
  pexpireat: `key datems ${condition}`,
  persist: "key",
  ttl: "key",
  pttl: "key",
  expiretime: "key",
  pexpiretime: "key",
  rename: "own own",
  renamenx: "own own",
  dump: "key",
  restore: "string 0 payload [REPLACE]",
  copy: "own own [REPLACE]",
  object: "(ENCODING | REFCOUNT) key",
  memory: "USAGE key [SAMPLES 0]",
  sort: `(${sort}) [STORE list]`,
  sort_ro: sort,

  hset: "hash {element value}",
  hmset: "hash {element value}",
  hsetnx: "hash element value",
  hget: "hash element",
  hmget: "hash {element}",
  hgetall: "hash",
  hdel: "hash ({element} | <element>)",
  hlen: "hash",
  hexists: "hash element",
  hkeys: "hash",
  hvals: "hash",
  hstrlen: "hash element",
  hincrby: "hash element integer",
  hincrbyfloat: "hash ('float fraction | element 0)",
  hrandfield: "hash [sample [WITHVALUES]]",
  hscan: `hash ${scan} [NOVALUES]`,
  hexpire: `hash seconds ${condition} ${fields}`,
  hpexpire: `hash millis ${condition} ${fields}`,
  hexpireat: `hash date ${condition} ${fields}`,
  hpexpireat: `hash datems ${condition} ${fields}`,
  hpersist: `hash ${fields}`,
  hgetdel: `hash ${fields}`,
  hgetex: `hash [${expiry} | PERSIST] ${fields}`,
  hsetex: `hash [FNX | FXX] [${expiry} | KEEPTTL]
    FIELDS (1 element value | 2 element value element value)`,
  httl: `hash ${fields}`,
  hpttl: `hash ${fields}`,
  hexpiretime: `hash ${fields}`,
  hpexpiretime: `hash ${fields}`,

  sadd: "set {element}",
  srem: "set ({element} | <element>)",
  smembers: "set",
  scard: "set",
  sismember: "set element",
  smismember: "set {element}",
  spop: "set [count]",
  srandmember: "set [sample]",
  sscan: `set ${scan}`,
  sinter: "{set}",
  sinterstore: "set {set}",
  sintercard: "#{set} [LIMIT count]",
  sunion: "{set}",
  sunionstore: "set {set}",
  sdiff: "{set}",
  sdiffstore: "set {set}",
  smove: "set set element",

  lpush: "list {element}",
  rpush: "list {element}",
  lpushx: "list {element}",
  rpushx: "list {element}",
  lpop: "list [count]",
  rpop: "list [count]",
  lmpop: `#{list} ${side} [COUNT count]`,
  lmove: `list list ${side} ${side}`,
  rpoplpush: "list list",
  llen: "list",
  lrange: "list index index",
  lindex: "list index",
  // Redis truncates the index to 32 bits in a short list.
  lset: "list sample element",
  linsert: "list (BEFORE | AFTER) element element",
  lrem: "list index element",
  ltrim: "list index index",
  lpos: "list element [RANK index] [COUNT count] [MAXLEN count]",
  blpop: "{list} timeout",
  brpop: "{list} timeout",
  blmove: `list list ${side} ${side} timeout`,
  brpoplpush: "list list timeout",
  blmpop: `timeout #{list} ${side} [COUNT count]`,

  zadd: "zset [NX | XX] [GT | LT] [CH] [INCR] {score element}",
  zincrby: "zset score element",
  zrem: "(zset | lexset) ({element} | <element>)",
  zcard: "zset",
  zscore: "zset element",
  zmscore: "zset {element}",
  zrank: "(zset | lexset) element [WITHSCORE]",
  zrevrank: "(zset | lexset) element [WITHSCORE]",
  zcount: "zset bound bound",
  zlexcount: "lexset lex lex",
  zrange: `${zrange} [WITHSCORES]`,
  zrangestore: `zset ${zrange}`,
  zrevrange: "zset index index [WITHSCORES]",
  zrangebyscore: `zset bound bound [WITHSCORES] ${limit}`,
  zrevrangebyscore: `zset bound bound [WITHSCORES] ${limit}`,
  zrangebylex: `lexset lex lex ${limit}`,
  zrevrangebylex: `lexset lex lex ${limit}`,
  zremrangebyrank: "zset index index",
  zremrangebyscore: "zset bound bound",
  zremrangebylex: "lexset lex lex",
  zpopmin: "zset [count]",
  zpopmax: "zset [count]",
  zmpop: "#{zset} (MIN | MAX) [COUNT count]",
  zrandmember: "zset [sample [WITHSCORES]]",
  zscan: `zset ${scan}`,
  bzpopmin: "{zset} timeout",
  bzpopmax: "{zset} timeout",
  bzmpop: "timeout #{zset} (MIN | MAX) [COUNT count]",
  zinter: `${combined} [WITHSCORES]`,
  zinterstore: `zset ${combined}`,
  zintercard: `${inputs} [LIMIT count]`,
  zunion: `${combined} [WITHSCORES]`,
  zunionstore: `zset ${combined}`,
  zdiff: `${inputs} [WITHSCORES]`,
  zdiffstore: `zset ${inputs}`,

  geoadd: "geo [NX | XX] [CH] {lon lat element}",
  geodist: "geo element element [unit]",
  geohash: "geo {element}",
  geopos: "geo {element}",
  geosearch: `geo ${area} ${details}`,
  geosearchstore: `geo geo ${area}`,
  georadius: `geo lon lat ${radius} (${details} | STORE geo)`,
  georadius_ro: `geo lon lat ${radius} ${details}`,
  georadiusbymember: `geo element (${radius} ${details} | 200 KM ASC STORE geo)`,
  georadiusbymember_ro: `geo element ${radius} ${details}`,

  xadd: `stream [NOMKSTREAM] [${trim}] newid {element value}`,
  xlen: "stream",
  xrange: "stream from to [COUNT count]",
  xrevrange: "stream to from [COUNT count]",
  xdel: "stream ({id} | <oldid>)",
  xtrim: `stream ${trim}`,
  xsetid: "stream id [ENTRIESADDED count] [MAXDELETEDID id]",
  xread: "[COUNT count] [BLOCK 2] STREAMS (stream (id | $ | +) | stream stream id id)",
  xreadgroup: `GROUP group consumer [COUNT count] [BLOCK 2] [NOACK]
    STREAMS stream ( '> | '> | 0 | id)`,
  xgroup: `CREATE stream group (id | 0 | $) [MKSTREAM] [ENTRIESREAD count]
    | SETID stream group (id | 0 | $) [ENTRIESREAD count] | DESTROY stream group
    | (CREATECONSUMER | DELCONSUMER) stream group consumer`,
  xack: "stream group {id}",
  xackdel: "stream group [KEEPREF | DELREF | ACKED] IDS #{id}",
  xdelex: "stream [KEEPREF | DELREF | ACKED] IDS #{id}",
  xpending: "stream group [[IDLE idle] from to count [consumer]]",
  xclaim: "stream group consumer idle {oldid} [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID id]",
  xautoclaim: "stream group consumer idle from [COUNT count] [JUSTID]",
  xinfo: "STREAM stream [FULL [COUNT count]] | GROUPS stream | CONSUMERS stream group",
};

export type Family = {
  /** The placeholder of its keys. */
  readonly kind: string;
  /** Complete commands that grow its keys, since most others keep them small. */
  readonly fills: readonly string[];
};

/** Keyed by command group. Commands of any other group run in all families. */
export const families: Readonly<Record<string, Family>> = {
  string: { kind: "string", fills: ["MSET string text string value counter integer"] },
  bitmap: { kind: "string", fills: ["SET string (text | value)"] },
  hyperloglog: { kind: "hll", fills: ["PFADD hll <element>"] },
  hash: { kind: "hash", fills: ["HSET hash <element value>"] },
  set: { kind: "set", fills: ["SADD set <plain>"] },
  list: { kind: "list", fills: ["(LPUSH | RPUSH) list <plain>"] },
  "sorted-set": {
    kind: "zset",
    fills: ["ZADD zset <number element>", "ZADD lexset <0 element>", "SADD set <element>"],
  },
  geo: { kind: "geo", fills: ["GEOADD geo <east north element>"] },
  stream: {
    kind: "stream",
    fills: [
      "XGROUP CREATE stream 'g 0 MKSTREAM",
      ...Array.from({ length: 6 }, () => "XADD stream nextid {element value}"),
      "XREADGROUP GROUP 'g consumer COUNT 3 STREAMS stream '>",
    ],
  },
};
