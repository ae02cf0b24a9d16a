// Redis parity cases: small lists and sorted sets, set algebra and bitmaps. See requests.ts.

export const collectionCases: Readonly<Record<string, string>> = {
  lists: `
    RPUSH l a b c
    LPUSH l z y
    LRANGE l 0 -1
    LRANGE l -2 100
    LRANGE l 3 1
    LRANGE none 0 -1
    LRANGE l x 1
    LPUSHX none a
    RPUSHX l d
    LLEN l
    LLEN none
    LINDEX l 0
    LINDEX l -1
    LINDEX l 99
    LINDEX none x
    LSET l 0 Y
    LSET l 99 x
    LSET none 0 x
    LINSERT l BEFORE a 1
    LINSERT l AFTER none 1
    LINSERT none AFTER a 1
    LINSERT l BESIDE a 1
    LREM l 1 1
    RPUSH l a x a
    LREM l -1 a
    LREM l 0 a
    LREM none 0 a
    LPOS l x
    LPOS l none
    LPOS l none COUNT 0
    RPUSH p a b a b a
    LPOS p a RANK 2
    LPOS p a RANK -1
    LPOS p a COUNT 0
    LPOS p a COUNT 2 RANK -2
    LPOS p a COUNT 0 MAXLEN 3
    LPOS p a RANK 0
    LPOS p a COUNT -1
    LPOS p a MAXLEN -1
    LPOS p a RANK
    LTRIM l 1 -2
    LRANGE l 0 -1
    LTRIM l 5 1
    EXISTS l
    RPUSH l a b c d e
    LPOP l
    RPOP l
    LPOP l 2
    RPOP l 0
    RPOP l 9
    LPOP l
    LPOP l 2
    LPOP l -1
    RPUSH {t}a 1 2 3
    RPOPLPUSH {t}a {t}b
    LMOVE {t}a {t}b LEFT RIGHT
    LMOVE {t}b {t}b LEFT RIGHT
    LMOVE {t}none {t}b LEFT RIGHT
    LMOVE {t}a {t}b UP RIGHT
    LRANGE {t}b 0 -1
    LMPOP 2 {t}none {t}b LEFT COUNT 5
    LMPOP 1 {t}none LEFT
    LMPOP 0 {t}none LEFT
    LMPOP 1 {t}a LEFT COUNT 0
    EXPIRE {t}a 100
    RPUSH {t}a 9
    TTL {t}a
    TYPE {t}a
    SCAN 0 TYPE list COUNT 1000 MATCH p
    SET {t}s v
    LPUSH {t}s a
    LMOVE {t}a {t}s LEFT LEFT
    LLEN {t}a
    GET {t}a
    HGET {t}a f`,
  "sorted sets": `
    ZADD z 1 a 2 b 3 c
    ZADD z 5 a 4 d
    ZADD z CH 6 a 4 d
    ZADD z NX 1 a 7 e
    ZADD z XX 8 e 1 f
    ZADD z GT CH 1 e 9 a
    ZADD z LT CH 1 e
    ZADD z INCR 2.5 b
    ZADD z NX INCR 1 b
    ZADD z XX NX 1 b
    ZADD z GT LT 1 b
    ZADD z GT NX 1 b
    ZADD z INCR 1 a 2 b
    ZADD z 1
    ZADD z 1 a 2
    ZADD z x a
    ZADD z 1 a nan b
    ZADD z inf top -inf low
    ZINCRBY z -inf top
    ZINCRBY z 1.5 new
    ZSCORE z new
    ZSCORE z none
    ZMSCORE z a none low
    ZCARD z
    ZRANGE z 0 -1 WITHSCORES
    ZRANGE z 0 1 REV
    ZREVRANGE z 0 1 WITHSCORES
    ZRANGE z (1.5 +inf BYSCORE LIMIT 1 2
    ZRANGE z 9 2 BYSCORE REV WITHSCORES
    ZRANGE z 0 1 LIMIT 0 1
    ZRANGE z x 1
    ZRANGE z x 1 BYSCORE
    ZRANGEBYSCORE z -inf (4
    ZRANGEBYSCORE z 1 5 WITHSCORES LIMIT 1 1
    ZREVRANGEBYSCORE z 5 1 LIMIT 0 -1
    ZCOUNT z (1.5 5
    ZCOUNT none 0 1
    ZRANK z a
    ZREVRANK z a
    ZRANK z none
    ZREM z top low none
    ZREMRANGEBYSCORE z 9 9
    ZREMRANGEBYRANK z 0 0
    ZPOPMIN z
    ZPOPMAX z 2
    ZPOPMIN z 0
    ZPOPMIN z -1
    ZPOPMIN none
    ZPOPMIN none 2
    DEL z
    ZADD z 0 a 0 b 0 c 0 d
    ZRANGEBYLEX z [b +
    ZRANGEBYLEX z - (c LIMIT 1 1
    ZREVRANGEBYLEX z + [c
    ZRANGE z [b [c BYLEX
    ZRANGE z [b [c BYLEX WITHSCORES
    ZLEXCOUNT z - +
    ZLEXCOUNT z b +
    ZREMRANGEBYLEX z [a (c
    ZSCAN z 0
    ZSCAN z 0 MATCH d
    ZRANDMEMBER none
    ZRANDMEMBER none 2
    ZREM z c d
    EXISTS z
    ZADD {t}a 1 x 2 y
    ZADD {t}b 10 y 20 z
    SADD {t}s y
    ZUNION 2 {t}a {t}b WITHSCORES
    ZUNION 2 {t}a {t}b WEIGHTS 2 1 AGGREGATE MAX WITHSCORES
    ZINTER 3 {t}a {t}b {t}s WITHSCORES
    ZDIFF 2 {t}a {t}b
    ZINTERCARD 2 {t}a {t}b
    ZINTERCARD 2 {t}a {t}b LIMIT -1
    ZUNIONSTORE {t}c 2 {t}a {t}b
    ZINTERSTORE {t}c 2 {t}a {t}b AGGREGATE MIN
    ZRANGE {t}c 0 -1 WITHSCORES
    ZDIFFSTORE {t}c 2 {t}a {t}a
    EXISTS {t}c
    ZUNION 0 {t}a
    ZUNION 5 {t}a
    ZUNION 1 {t}a WEIGHTS x
    ZRANGESTORE {t}c {t}b 0 0
    ZRANGE {t}c 0 -1
    ZMPOP 2 {t}none {t}b MAX COUNT 2
    ZMPOP 1 {t}none MIN
    TYPE {t}a
    ZADD {t}s 1 a
    GET {t}a
    SCAN 0 TYPE zset COUNT 1000 MATCH {t}a`,
  "set algebra": `
    SADD {t}a 1 2 3
    SADD {t}b 2 3 4
    SINTER {t}a {t}b
    SUNION {t}a {t}b
    SDIFF {t}a {t}b
    SINTER {t}a {t}none
    SINTERCARD 2 {t}a {t}b
    SINTERCARD 2 {t}a {t}b LIMIT 1
    SINTERCARD 0 {t}a
    SINTERCARD 9 {t}a
    SINTERSTORE {t}c {t}a {t}b
    SUNIONSTORE {t}c {t}none
    EXISTS {t}c
    SDIFFSTORE {t}c {t}a {t}b
    SMEMBERS {t}c
    SMOVE {t}a {t}c 2
    SMOVE {t}a {t}c none
    SMOVE {t}none {t}c 2
    SMOVE {t}a {t}a 1
    SMEMBERS {t}c
    SET {t}s v
    SINTER {t}a {t}s
    SMOVE {t}a {t}s 1
    SMOVE {t}none {t}s 1`,
  bits: `
    SETBIT k 7 1
    SETBIT k 7 0
    SETBIT k 15 1
    GET k
    GETBIT k 15
    GETBIT k 9999
    GETBIT none 1
    SETBIT k -1 1
    SETBIT k 1 2
    SETBIT k 68719476736 1
    SET k foobar
    BITCOUNT k
    BITCOUNT k 0 0
    BITCOUNT k 5 30 BIT
    BITCOUNT k -2 -1
    BITCOUNT k 1
    BITCOUNT k 0 1 HALF
    BITPOS k 1
    BITPOS k 0 2
    BITPOS k 1 7 15 BIT
    BITPOS k 2
    BITPOS none 0
    BITPOS none 1
    SET {t}a "abc"
    SET {t}b "ab"
    BITOP AND {t}c {t}a {t}b
    BITOP XOR {t}c {t}a {t}b
    GET {t}c
    BITOP NOT {t}c {t}a {t}b
    BITOP OR {t}c {t}none
    EXISTS {t}c
    BITOP NOR {t}c {t}a
    BITFIELD n SET u8 0 255 GET u8 0 INCRBY u8 0 10
    BITFIELD n OVERFLOW SAT INCRBY u8 0 300 OVERFLOW FAIL INCRBY u8 0 300
    BITFIELD n GET i8 #0 SET i5 4 -3 GET i64 0
    BITFIELD n GET u64 0
    BITFIELD n OVERFLOW NONE
    BITFIELD_RO n GET u4 0
    BITFIELD_RO n SET u4 0 1
    HSET h f v
    SETBIT h 0 1
    BITCOUNT h`,
  "SORT and COPY": `
    RPUSH {t}l 3 1 2 10
    SORT {t}l
    SORT {t}l DESC LIMIT 1 2
    SORT {t}l ALPHA
    SORT {t}l BY none GET #
    MSET {t}w1 9 {t}w2 8 {t}w3 7 {t}w10 6
    SORT {t}l BY {t}w* GET # GET {t}w*
    SORT {t}l STORE {t}m
    LRANGE {t}m 0 -1
    SORT {t}none STORE {t}m
    EXISTS {t}m
    RPUSH {t}l x
    SORT {t}l
    SORT_RO {t}l ALPHA
    SORT {t}w1
    SORT {t}l LIMIT 1
    SET {t}a v EX 100
    COPY {t}a {t}b
    COPY {t}a {t}b
    COPY {t}l {t}b REPLACE
    TYPE {t}b
    COPY {t}a {t}b REPLACE
    TTL {t}b
    COPY {t}a {t}a
    COPY {t}none {t}b
    COPY {t}a {t}b DB x`,
  "CONFIG and HELP": `
    CONFIG GET hash-max-listpack-entries
    CONFIG SET hash-max-ziplist-entries 64 hash-max-listpack-value 32
    CONFIG GET hash-max-listpack-entries
    CONFIG SET hash-max-listpack-entries 512 hash-max-listpack-value 64
    CONFIG SET hash-max-listpack-entries x
    CONFIG SET activerehashing maybe
    CONFIG SET none 1
    CONFIG SET save
    CONFIG RESETSTAT
    CONFIG REWRITE
    OBJECT HELP more`,
  "transactions with keyless commands": `
    WATCH k
    MULTI
    SET k 1
    PING
    INCR k
    ECHO hi
    GET k
    EXEC
    WATCH k k
    WATCH k
    SET k 2
    MULTI
    PING
    EXEC`,
};
