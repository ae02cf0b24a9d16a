// Commands to which Redis and Holdfast must give the same replies, in inline syntax. Each group
// starts with an empty database and a new connection.

import { collectionCases } from "./collections.js";
import { largeCases } from "./large.js";
import { listingCases } from "./listings.js";
import { scriptCases } from "./scripts.js";

export const parityCases: Readonly<Record<string, string>> = {
  ...largeCases,
  "SET and its options": `
    SET k v
    GET k
    SET k v2 NX
    SET k v2 XX GET
    SET k v3 GET NX
    SET none v3 GET XX
    SET free v GET NX
    GET free
    SET k v NX XX
    SET k v EX 10 PX 10
    SET k v EX 10 KEEPTTL
    SET k v KEEPTTL EX 10
    SET k v EX
    SET k v EX 0
    SET k v EX -1
    SET k v EX x
    SET k v EX 10000000000000000
    SET k v EX -9999999999999999
    SET k v PX 9223372036854775807
    SET k v EX 9223372036854775
    SET k v PXAT 1
    GET k
    SET k v EXAT 1 NX
    SET k v EXAT 0
    SET k v ex 100 nx
    set k v xx px 100000
    TTL k
    SET k v KEEPTTL
    TTL k
    SET k v NX NX
    SET k v bogus
    SET k v GET GET
    SET k "" 
    GET k
    STRLEN k
    SET k
    SET
    SET k v XX EX 10 GET
    SETNX k v
    SETNX n v
    SETNX n
    SETEX k 10 v
    TTL k
    SETEX k 0 v
    SETEX k -10 v
    SETEX k x v
    SETEX k 9223372036854776 v
    PSETEX k 0 v
    PSETEX k 10000 v
    PSETEX k 9223372036854775807 v
    SETEX k 10`,
  "other commands on strings": `
    SET k "Hello World"
    GETRANGE k 0 3
    GETRANGE k 0 -1
    GETRANGE k -4 -1
    GETRANGE k 5 3
    GETRANGE k 5 5000
    GETRANGE k -5000 10000
    GETRANGE k 0 4294967297
    GETRANGE k -1 -5
    GETRANGE k -100 -50
    GETRANGE k 11 12
    GETRANGE k 0 -12
    GETRANGE k 0 -11
    GETRANGE k a 1
    GETRANGE k 0 99999999999999999999
    GETRANGE none 0 -1
    SUBSTR k 0 3
    SETRANGE k 6 Redis
    GET k
    SETRANGE k -1 x
    SETRANGE k 9223372036854775807 x
    SETRANGE k 9223372036854775807 ""
    SETRANGE k 4294967295 x
    SETRANGE none 0 ""
    EXISTS none
    SETRANGE new 3 abc
    GET new
    APPEND k !
    APPEND a ""
    EXISTS a
    TYPE a
    APPEND a x
    APPEND a
    STRLEN k
    STRLEN none
    GETSET k new
    GETSET fresh 1
    GET fresh
    GETDEL k
    GETDEL k
    GETDEL
    GETEX fresh EX 100
    TTL fresh
    GETEX fresh
    TTL fresh
    GETEX fresh PERSIST
    TTL fresh
    GETEX fresh PXAT 1
    GETEX fresh
    GETEX none EX 0
    SET fresh 1
    GETEX fresh EX 0
    GETEX fresh EX 10 PERSIST
    GETEX fresh KEEPTTL
    GETEX fresh EX
    GETEX fresh EX 10000000000000000
    GETEX fresh PERSIST PERSIST
    GETEX
    GETEX fresh bogus
    MGET fresh none new
    MGET
    MSET a 1 b
    MSET a 1 b 2 a 3
    MGET a b
    MSETNX {t}x 1 {t}y 2 {t}x 3
    MSETNX {t}x 1 {t}z 2
    MGET {t}x {t}z
    MSETNX {t}x 1 {t}y
    GETRANGE k 0`,
  counters: `
    INCR n
    INCR n
    INCRBY n 40
    DECRBY n 2
    DECR n
    GET n
    DECR d
    SET n " 11"
    INCR n
    SET n "11 "
    INCR n
    SET n " 11 "
    INCR n
    SET n 17179869184
    INCR n
    INCRBY n 17179869184
    SET n 9223372036854775807
    INCR n
    DECRBY n -1
    INCRBY n x
    INCRBY n 1.5
    INCRBY n 9223372036854775808
    SET n -9223372036854775808
    DECR n
    DECRBY n -9223372036854775808
    DECRBY x -9223372036854775808
    SET n 007
    INCR n
    SET n -0
    INCR n
    SET n +5
    INCR n
    SET n ""
    INCR n
    SET n 1.5
    INCR n
    INCR
    INCRBY n
    SET n 10 EX 100
    INCR n
    TTL n
    INCRBYFLOAT n 0.5
    TTL n`,
  "floating-point increments": `
    INCRBYFLOAT f 1
    INCRBYFLOAT f 0.25
    SET f 3
    INCRBYFLOAT f 1.1
    SET f 17179869184
    INCRBYFLOAT f 1.5
    SET f 17179869184
    INCRBYFLOAT f 17179869184
    SET f "    11"
    INCRBYFLOAT f 1.0
    SET f "11    "
    INCRBYFLOAT f 1.0
    SET f 1
    INCRBYFLOAT f -1.1
    INCRBYFLOAT f +inf
    INCRBYFLOAT f nan
    INCRBYFLOAT f -infinity
    INCRBYFLOAT f x
    INCRBYFLOAT f ""
    SET f 5.0e3
    INCRBYFLOAT f 2.0e2
    SET f 0.1
    INCRBYFLOAT f 0.2
    INCRBYFLOAT f -0.3
    INCRBYFLOAT f 1e-17
    SET f 10.50
    INCRBYFLOAT f 0.1
    INCRBYFLOAT f -5
    INCRBYFLOAT f 3.0
    SET f .5
    INCRBYFLOAT f 5.
    SET f inf
    INCRBYFLOAT f 1
    SET f -0
    INCRBYFLOAT f 0
    HSET h a 5.0e3
    HINCRBYFLOAT h a 2.0e2
    HINCRBYFLOAT h b -1.1
    HINCRBYFLOAT h a x
    HSET h a x
    HINCRBYFLOAT h a 1
    HINCRBYFLOAT h b inf
    HINCRBYFLOAT h b nan`,
  "times to live": `
    SET k v
    TTL k
    PTTL k
    EXPIRETIME k
    PEXPIRETIME k
    TTL none
    PTTL none
    EXPIRETIME none
    PEXPIRETIME none
    EXPIRE none 10
    EXPIRE k ""
    EXPIRE k x
    EXPIRE k 10 AB
    EXPIRE k 10 ab
    EXPIRE k 10 XX AB
    EXPIRE k 10 NX GT
    EXPIRE k 10 NX XX
    EXPIRE k 10 NX LT
    EXPIRE k 10 GT LT
    EXPIRE k 10 XX
    EXPIRE k 10 GT
    EXPIRE k 100 LT
    EXPIRE k 200 NX
    EXPIRE k 50 GT
    EXPIRE k 200 xx gt
    EXPIRE k 100 XX LT
    TTL k
    EXPIRE k 100 NX NX
    PERSIST k
    PERSIST k
    PERSIST none
    EXPIRE k 9223370399119966
    EXPIRE k 9223372036854776
    EXPIRE k 10000000000000000
    EXPIRE k 18446744073709561
    PEXPIRE k 9223372036854770000
    EXPIRE k -9223372036854776
    EXPIRE k -9999999999999999
    TTL k
    PEXPIREAT k 9223372036854770000
    EXPIREAT k 9223372036854776
    PERSIST k
    PEXPIREAT k -9223372036854770000
    TTL k
    SET k v
    EXPIRE k -1
    EXISTS k
    SET k v
    EXPIRE k 0
    EXISTS k
    SET k v
    PEXPIRE k 100000
    TTL k
    EXPIREAT k 1
    EXISTS k
    SET k v
    EXPIREAT k 33177117420
    EXPIRE k
    EXPIRE
    TTL
    PERSIST`,
  "generic key commands": `
    SET {t}a 1
    RENAME {t}a {t}b
    RENAME {t}a {t}b
    RENAMENX {t}a {t}b
    RENAMENX {t}b {t}b
    RENAME {t}b {t}b
    GET {t}b
    SET {t}c 3 EX 100
    RENAMENX {t}b {t}c
    RENAME {t}c {t}b
    TTL {t}b
    GET {t}b
    DEL {t}b {t}b none
    DEL
    EXISTS
    SET a 1
    EXISTS a a none
    TOUCH a none
    UNLINK a none
    TYPE none
    HSET h f v
    TYPE h
    SADD s m
    TYPE s
    TYPE
    SET a 1
    OBJECT ENCODING a
    OBJECT REFCOUNT none
    OBJECT ENCODING none
    OBJECT bogus a
    OBJECT
    OBJECT ENCODING
    SET a text
    OBJECT ENCODING a
    SET a 00000000000000000000000000000000000000000000000000000000
    OBJECT ENCODING a
    MEMORY USAGE none
    MEMORY bogus a
    MEMORY USAGE
    KEYS
    DBSIZE
    DBSIZE 1
    RANDOMKEY x
    FLUSHDB bogus
    FLUSHDB ASYNC
    DBSIZE
    FLUSHALL SYNC
    RANDOMKEY`,
  "WRONGTYPE errors": `
    HSET h f v
    SADD s m
    SET k v
    GET h
    SET h v GET
    SET h v NX GET
    GETSET h v
    GETDEL h
    GETEX h
    GETRANGE h 0 1
    SETRANGE h 0 x
    APPEND h x
    STRLEN h
    INCR h
    INCRBYFLOAT h 1
    MGET h k s
    HGET k f
    HSET k f v
    HGETALL s
    SADD h m
    SADD k m
    SMEMBERS k
    SCARD h
    HLEN k
    HDEL k f
    HKEYS k
    HINCRBY k f 1
    SISMEMBER k m
    SRANDMEMBER k
    SPOP k
    HSCAN k 0
    SSCAN k 0
    HSCAN s 0
    SETNX h v
    SET h v
    GET h`,
  hashes: `
    HSET h a 1 b 2
    HSET h a 1 c 3
    HSET h a
    HSET h a 1 b
    HMSET h a 1 b
    HMSET h a 1
    HMSET h
    HSETNX h a 9
    HSETNX h d 4
    HGET h a
    HGET h none
    HGET none a
    HMGET h a none b
    HMGET h
    HMGET none a b
    HDEL h d none
    HDEL none a
    HDEL h
    HLEN h
    HEXISTS h a
    HEXISTS h none
    HSTRLEN h a
    HSTRLEN h none
    HINCRBY h a 5
    HINCRBY h a x
    HINCRBY h new -3
    HSET h big 9223372036854775807
    HINCRBY h big 1
    HSET h text abc
    HINCRBY h text 1
    HINCRBYFLOAT h text 1
    HSET h space " 11"
    HINCRBY h space 1
    HINCRBYFLOAT h space 1
    HDEL h a b c new big text space
    EXISTS h
    HGETALL none
    HKEYS none
    HVALS none
    HSCAN none 0
    HSCAN h x
    HSCAN h 0 COUNT 0
    HSCAN h 0 COUNT x
    HSCAN h 0 bogus 1
    HSCAN h 0 MATCH
    HSET one f v
    HGETALL one
    HSCAN one 0 MATCH f* COUNT 10
    HSCAN one 0 MATCH x*
    HRANDFIELD one
    HRANDFIELD one 1 WITHVALUES
    HRANDFIELD one -2
    HRANDFIELD none
    HRANDFIELD none 5`,
  sets: `
    SADD s a
    SADD s a b c
    SADD s
    SCARD s
    SISMEMBER s a
    SISMEMBER s x
    SMISMEMBER s a x
    SMISMEMBER none a x
    SMISMEMBER s
    SREM s b x
    SREM none a
    SMEMBERS none
    SCARD none
    SPOP none
    SPOP none 1
    SPOP s -1
    SPOP s x
    SPOP s 0
    SPOP s 1 2
    SRANDMEMBER none
    SRANDMEMBER none 5
    SRANDMEMBER s 0
    SRANDMEMBER s x
    SRANDMEMBER s 1 2
    SREM s a c
    EXISTS s
    SADD one m
    SRANDMEMBER one
    SRANDMEMBER one -3
    SSCAN one 0
    SSCAN one 0 MATCH x*
    SSCAN one x
    SPOP one
    EXISTS one`,
  ...collectionCases,
  ...listingCases,
  ...scriptCases,
};
