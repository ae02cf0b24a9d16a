// Redis parity cases with cross-slot keys in a single-slot database.

export const singleSlotCases: Readonly<Record<string, string>> = {
  "commands on several keys": `
    MSET a 1 b 2 c 3
    MSETNX d 4 a 5
    MSETNX d 4 e 5
    MGET a b c d e none
    RENAME a f
    RENAMENX f b
    COPY b g
    COPY b c
    COPY b c REPLACE
    EXISTS a b c d e f g
    DEL a b none
    BITOP OR h c d
    GET h
    SADD s 1 2 3
    SADD t 2 3 4
    SINTER s t
    SUNIONSTORE u s t
    SCARD u
    SMOVE s t 1
    RPUSH l 3 1 2
    RPOPLPUSH l m
    LMOVE l m LEFT RIGHT
    LMPOP 3 none m l LEFT
    ZADD z 1 a 2 b
    ZADD y 3 b 4 c
    ZUNIONSTORE x 2 z y
    ZRANGE x 0 -1 WITHSCORES
    MSET w_1 30 w_2 10 w_3 20
    RPUSH o 1 2 3
    SORT o BY w_* GET w_* GET #
    SORT o STORE sorted
    LRANGE sorted 0 -1
    DBSIZE`,
  transactions: `
    SET a 1
    WATCH a b
    MULTI
    INCR a
    SET b 2
    RENAME b c
    MGET a b c
    EXEC
    WATCH a
    SET a 5
    MULTI
    SET d 1
    EXEC
    EXISTS d
    UNWATCH`,
  scripts: `
    EVAL "local c,K=redis.call,KEYS c('MSET',K[1],'1',K[2],'2') return c('MGET',K[1],K[2])" 2 a b
    EVAL "redis.call('SET','free','1') return redis.call('GET',KEYS[1])" 1 a
    EVAL "return redis.call('RENAME','free','other')" 0
    EVAL "return {redis.call('EXISTS','free','other'), redis.call('GET','other')}" 0
    EVAL "redis.call('SET',KEYS[1],'3') error('x')" 1 a
    KEYS o*
    KEYS *e*
    SCAN 0 MATCH oth* COUNT 1000
    KEYS {*`,
  names: `
    SET {x}a 1
    SET {a 2
    SET {}b 3
    MGET {x}a {a {}b
    KEYS {x*
    KEYS {[a]*
    OBJECT ENCODING {x}a
    TYPE {x}a
    FLUSHDB
    DBSIZE
    MGET {x}a {a {}b`,
};
