// Redis parity cases: HyperLogLog, GEO, hash field expiry and keyspace notifications. See
// requests.ts.

export const extraCases: Readonly<Record<string, string>> = {
  hyperloglogs: `
    PFADD {h}a
    PFADD {h}a
    PFCOUNT {h}a
    PFADD {h}a a b c ""
    PFADD {h}a a
    PFADD {h}b c d e
    PFCOUNT {h}a {h}b {h}none
    EXPIRE {h}b 100
    PFMERGE {h}b {h}a {h}none
    TTL {h}b
    PFCOUNT {h}b
    PFMERGE {h}empty
    PFCOUNT {h}empty
    TYPE {h}a
    SET {h}text hello
    PFADD {h}text a
    PFCOUNT {h}a {h}text
    LPUSH {h}list a
    PFMERGE {h}a {h}list
    PFADD {h}broken a b c
    APPEND {h}broken hello
    PFCOUNT {h}broken`,
  subsequences: `
    MSET {s}a ohmytext {s}b mynewtext
    LCS {s}a {s}b
    LCS {s}a {s}b LEN
    LCS {s}a {s}b IDX MINMATCHLEN 4 WITHMATCHLEN
    LCS {s}a {s}none IDX
    LCS {s}a {s}b IDX LEN
    LCS {s}a {s}b MINMATCHLEN
    LPUSH {s}list a
    LCS {s}a {s}list`,
  "searches in lists": `
    RPUSH l ${"a b c d e f g ".repeat(300)}
    LPOS l c RANK -7 COUNT 9
    LPOS l c RANK 6 COUNT 0 MAXLEN 70
    LREM l -11 d
    LREM l 12 e
    LINSERT l AFTER e x
    LRANGE l 0 -1`,
};

export const geoCases: Readonly<Record<string, string>> = {
  places: `
    GEOADD {g}a 13.361389 38.115556 Palermo 15.087269 37.502669 Catania
    GEOADD {g}a NX CH 13 38 Palermo 12.758489 38.788135 edge
    GEOADD {g}a XX NX 13 38 Palermo
    GEOADD {g}a 13 86 pole
    GEOADD {g}a 13 38 a 14
    GEOADD {g}a 179.9999 0 east -179.9999 0.01 west
    ZRANGE {g}a 0 -1 WITHSCORES
    GEODIST {g}a Palermo Catania
    GEODIST {g}a Palermo Catania MI
    GEODIST {g}a Palermo none
    GEODIST {g}a Palermo Catania miles
    GEOHASH {g}a Palermo none west
    GEOPOS {g}a Palermo none
    GEOPOS {g}none a
    GEORADIUS {g}a 15 37 200 km WITHDIST WITHCOORD WITHHASH ASC
    GEORADIUS_RO {g}a 15 37 200 km COUNT 1 DESC
    GEORADIUS_RO {g}a 15 37 200 km STORE {g}b
    GEORADIUS {g}a 15 37 200 km STORE {g}b WITHDIST
    GEORADIUS {g}a 15 37 200 km STORE {g}b
    ZRANGE {g}b 0 -1 WITHSCORES
    GEORADIUS {g}a 15 37 -1 km
    GEORADIUS {g}a 15 37 1 km ANY
    GEORADIUSBYMEMBER {g}a east 5 km ASC
    GEORADIUSBYMEMBER_RO {g}a none 5 km
    GEORADIUSBYMEMBER {g}none none 5 km
    GEOSEARCH {g}a FROMLONLAT 15 37 BYBOX 400 400 km ASC WITHDIST
    GEOSEARCH {g}a FROMMEMBER Palermo BYRADIUS 0 m
    GEOSEARCH {g}a FROMMEMBER Palermo BYRADIUS 50000 km DESC
    GEOSEARCH {g}a FROMMEMBER Palermo FROMLONLAT 1 1 BYRADIUS 1 m
    GEOSEARCH {g}a FROMMEMBER Palermo ASC WITHDIST WITHHASH
    GEOSEARCH {g}a BYRADIUS 1 m ASC WITHDIST
    GEOSEARCH {g}a FROMMEMBER Palermo BYRADIUS 1 m COUNT 0
    GEOSEARCHSTORE {g}b {g}a FROMLONLAT 15 37 BYRADIUS 200 km STOREDIST
    ZCOUNT {g}b 56.44 56.45
    GEOSEARCHSTORE {g}b {g}none FROMLONLAT 15 37 BYRADIUS 200 km
    EXISTS {g}b`,
};

/** Needs Redis 7.4. */
export const fieldExpiryCase = `
  HSET {h}a a 1 b 2 c 3 d 4
  HEXPIRE {h}none 10 FIELDS 1 a
  HEXPIREAT {h}a 4000000000 FIELDS 3 a b none
  HEXPIREAT {h}a 4000000001 NX FIELDS 2 a c
  HEXPIREAT {h}a 4000000002 XX FIELDS 2 a d
  HEXPIREAT {h}a 4000000001 GT FIELDS 4 a b c d
  HPEXPIREAT {h}a 4000000001500 LT FIELDS 4 a b c d
  HEXPIRETIME {h}a FIELDS 5 a b c d none
  HPEXPIRETIME {h}a FIELDS 2 a b
  TTL {h}a
  EXPIRE {h}a 1000
  COPY {h}a {h}b
  RENAME {h}b {h}c
  TTL {h}c
  HPEXPIRETIME {h}c FIELDS 1 a
  PERSIST {h}c
  PERSIST {h}c
  HINCRBY {h}a a 1
  HSET {h}a b 5
  HPERSIST {h}a FIELDS 3 b c none
  HPEXPIRETIME {h}a FIELDS 3 a b c
  TTL {h}a
  HEXPIRE {h}a 0 FIELDS 2 a a
  HLEN {h}a
  HPEXPIREAT {h}a 1 FIELDS 3 b c d
  EXISTS {h}a
  HEXPIRE {h}c -1 FIELDS 1 a
  HEXPIRE {h}c 99999999999999 FIELDS 1 a
  HEXPIRE {h}c 1 FIELDS 2 a
  HEXPIRE {h}c 1 FIELDS 0 a
  HEXPIRE {h}c 1 NX XX FIELDS 1 a
  HTTL {h}c FIELD 1 a
  HTTL {h}c FIELDS x a
  SET {h}s a
  HTTL {h}s FIELDS 1 a`;

/** The last event is the expiry of `{k}last`. */
export const eventCase = `
  SET {k}s a
  SET {k}s b NX
  SET {k}s 1 EX 100
  INCR {k}s
  PERSIST {k}s
  GETEX {k}s EX 100
  RENAME {k}s {k}t
  COPY {k}t {k}s
  GETDEL {k}t
  EXPIRE {k}s -1
  DEL {k}s
  MSET {k}a 1 {k}b 2
  UNLINK {k}a {k}b {k}none
  RPUSH {k}l a b c
  RPUSH {k}m z
  LMOVE {k}l {k}m LEFT RIGHT
  BRPOP {k}l 1
  LMPOP 1 {k}l LEFT COUNT 5
  SORT {k}m ALPHA STORE {k}n
  LTRIM {k}m 1 0
  SADD {k}set a
  SREM {k}set b
  SUNIONSTORE {k}n {k}none
  SPOP {k}set
  ZADD {k}z 1 a 2 b
  ZINCRBY {k}z 1 a
  ZMPOP 1 {k}z MAX
  HSET {k}h a 1
  HINCRBY {k}h a 1
  HDEL {k}h a
  XADD {k}x 1 a b
  XGROUP CREATE {k}x g 0
  PFADD {k}p a
  EVAL "redis.call('SET', KEYS[1], 1) redis.call('DEL', KEYS[1])" 1 {k}e
  PSETEX {k}last 20 a`;
