// Redis parity cases: key listings and connection commands. See requests.ts.

export const listingCases: Readonly<Record<string, string>> = {
  "SCAN and KEYS": `
    SCAN 0
    SET k v
    SCAN 0
    SCAN 0 COUNT 0
    SCAN 0 COUNT -1
    SCAN 0 COUNT x
    SCAN 0 MATCH
    SCAN 0 bogus x
    SCAN x
    SCAN
    SCAN 0 TYPE string COUNT 1000
    SCAN 0 TYPE STRING COUNT 1000
    SCAN 0 TYPE hash COUNT 1000
    SCAN 0 TYPE list COUNT 1000
    SCAN 0 MATCH k COUNT 1000
    SCAN 0 MATCH x* COUNT 1000
    SCAN 0 count 1000 match *
    KEYS *
    KEYS x*
    KEYS [a-z]
    KEYS [^a-z]
    KEYS \\\\k`,
  transactions: `
    EXEC
    DISCARD
    MULTI
    EXEC
    MULTI
    SET k 1
    INCR k
    GET k
    HGET k f
    EXEC
    MULTI
    MULTI
    EXEC
    MULTI
    WATCH k
    EXEC
    MULTI
    SET k
    SET k 2
    EXEC
    GET k
    MULTI
    bogus
    EXEC
    MULTI
    SET k 3
    DISCARD
    GET k
    WATCH
    WATCH k
    SET k 4
    MULTI
    PING
    EXEC
    WATCH k none
    UNWATCH
    SET k 5
    MULTI
    GET k
    EXEC
    WATCH k
    EXPIRE k 100
    MULTI
    PING
    EXEC
    WATCH none
    SET none 1
    MULTI
    EXEC
    WATCH k
    FLUSHALL
    MULTI
    PING
    EXEC
    WATCH k
    FLUSHALL
    MULTI
    PING
    EXEC
    SET k 1
    WATCH k
    SET k 2
    MULTI
    DISCARD
    MULTI
    PING
    EXEC
    MULTI
    UNWATCH
    ECHO hi
    SELECT 0
    DBSIZE
    CLIENT GETNAME
    EXEC
    MULTI
    SUBSCRIBE
    EXEC
    EXEC x
    MULTI x`,
  scripts: `
    EVAL "return 1" 0
    EVAL "return {1,2,{3,'a'},false,nil,4}" 0
    EVAL "return 3.99" 0
    EVAL "return -3.99" 0
    EVAL "return true" 0
    EVAL "return false" 0
    EVAL "return 'text'" 0
    EVAL "return {ok='fine'}" 0
    EVAL "return {err='My Err'}" 0
    EVAL "return redis.error_reply('MY ERR')" 0
    EVAL "return redis.error_reply('text')" 0
    EVAL "return redis.status_reply('fine')" 0
    EVAL "return {KEYS[1],KEYS[2],ARGV[1],ARGV[2]}" 2 {t}a {t}b c d
    EVAL "return #KEYS" 1 a b
    EVAL "return redis.call('SET',KEYS[1],ARGV[1])" 1 k v
    EVAL "return redis.call('GET',KEYS[1])" 1 k
    EVAL "return redis.call('GET',KEYS[1])" 1 none
    EVAL "return redis.call('INCR',KEYS[1])" 1 k
    EVAL "return redis.pcall('INCR',KEYS[1])" 1 k
    EVAL "return redis.call('bogus')" 0
    EVAL "return redis.call('GET')" 1 k
    EVAL "return redis.call()" 0
    EVAL "return redis.call({})" 0
    EVAL "return type(redis.call('TTL',KEYS[1]))" 1 k
    EVAL "return redis.call('HGETALL',KEYS[1])" 1 none
    EVAL "return redis.call('EXISTS',KEYS[1])" 1 k
    EVAL "return tonumber('12') + 1" 0
    EVAL "return tostring(5/2)" 0
    EVAL "return tostring(10/2)" 0
    EVAL "return 10 % 3" 0
    EVAL "return unpack({1,2,3})" 0
    EVAL "return string.format('%d %s %.2f', 3, 'x', 1.234)" 0
    EVAL "return cjson.encode({1,2,3})" 0
    EVAL "return cjson.encode({a=1})" 0
    EVAL "return cjson.decode('[1,2,3]')" 0
    EVAL "return cjson.decode('{\\"a\\":null}').a == cjson.null" 0
    EVAL "return cjson.encode({})" 0
    EVAL "return redis.sha1hex('')" 0
    EVAL "local t = redis.call('TIME') return #t" 0
    EVAL "return table.concat({'a','b'}, ',')" 0
    EVAL "return math.floor(3.7)" 0
    EVAL "return #ARGV" 0 a b c
    EVAL "return 1" x
    EVAL "return 1" -1
    EVAL "return 1" 3 a
    EVAL "return 1"
    EVAL_RO "return redis.call('GET',KEYS[1])" 1 k
    SCRIPT LOAD "return 7"
    EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0
    EVALSHA ffffffffffffffffffffffffffffffffffffffff 0
    EVALSHA short 0
    SCRIPT EXISTS e0e1f9fabfc9d4800c877a703b823ac0578ff8db ffffffffffffffffffffffffffffffffffffffff
    SCRIPT bogus
    SCRIPT EXISTS
    SCRIPT FLUSH
    SCRIPT FLUSH ASYNC
    SCRIPT FLUSH bogus
    SCRIPT KILL`,
  messages: `
    PUBLISH c m
    PUBLISH c
    SUBSCRIBE
    SUBSCRIBE c d
    SUBSCRIBE c
    PSUBSCRIBE c*
    PING
    PING hi
    GET k
    SET k
    PUBLISH c m
    bogus
    UNSUBSCRIBE c
    UNSUBSCRIBE none other
    PUNSUBSCRIBE none
    PUNSUBSCRIBE
    PUNSUBSCRIBE
    UNSUBSCRIBE
    UNSUBSCRIBE
    GET k
    PUBSUB CHANNELS
    PUBSUB NUMSUB c d
    PUBSUB NUMSUB
    PUBSUB NUMPAT
    PUBSUB SHARDCHANNELS
    PUBSUB SHARDNUMSUB c
    PUBSUB bogus
    SSUBSCRIBE c
    SPUBLISH c m
    SUNSUBSCRIBE
    SUNSUBSCRIBE c`,
  "Pub/Sub in RESP3": `
    HELLO 3 AUTH
    CLIENT TRACKING OFF
    SUBSCRIBE c
    GET k
    PING
    PUBLISH c m
    PSUBSCRIBE c*
    PUBLISH c m
    UNSUBSCRIBE
    PUNSUBSCRIBE
    HSET h f v
    HGETALL h
    HGET h none
    SADD s m
    SMEMBERS s
    INCRBYFLOAT f 1.5
    MULTI
    GET none
    EXEC
    WATCH k
    SET k 1
    MULTI
    EXEC
    EVAL "return {1,false}" 0
    SPOP s 1
    CONFIG GET save
    SCAN 0 MATCH none COUNT 1000`,
  "connection commands": `
    PING
    PING a b
    ping hello
    ECHO hi
    ECHO
    SELECT 0
    SELECT x
    SELECT
    CLIENT GETNAME
    CLIENT SETNAME me
    CLIENT GETNAME
    CLIENT SETNAME "a b"
    CLIENT SETNAME
    CLIENT SETNAME ""
    CLIENT GETNAME
    CLIENT bogus
    CLIENT
    CLIENT NO-EVICT on
    CLIENT NO-EVICT bogus
    CLIENT REPLY ON
    CLIENT REPLY bogus
    CLIENT REPLY SKIP
    PING skipped
    PING heard
    CLIENT REPLY OFF
    PING unheard
    CLIENT REPLY ON
    CLIENT KILL 1.1.1.1:1
    CLIENT KILL ID 999999
    CLIENT KILL ID x
    CLIENT KILL bogus x
    CLIENT KILL
    CLIENT UNBLOCK 999999
    CLIENT GETREDIR
    CLIENT TRACKINGINFO
    CLIENT CACHING YES
    CLIENT TRACKING bogus
    CLIENT TRACKING ON REDIRECT 999999
    CLIENT TRACKING ON PREFIX a
    CLIENT TRACKING ON OPTIN OPTOUT
    CLIENT TRACKING ON BCAST OPTIN
    CLIENT TRACKING ON BCAST PREFIX foo PREFIX f
    CLIENT TRACKING ON BCAST
    HELLO 4
    HELLO x
    HELLO 2 bogus
    AUTH
    AUTH a b c
    bogus
    bogus a "b c" 12
    "get" k
    READONLY x
    RESET
    ASKING x
    TIME x
    CONFIG GET
    CONFIG bogus
    CONFIG GET none
    COMMAND COUNT x
    COMMAND GETKEYS GET k
    COMMAND GETKEYS MSET a 1 b 2
    COMMAND GETKEYS EVAL x 2 a b c
    COMMAND GETKEYS PING
    COMMAND GETKEYS bogus
    COMMAND GETKEYS GET
    COMMAND INFO bogus
    COMMAND bogus
    COMMAND DOCS bogus
    FUNCTION FLUSH
    FUNCTION LIST`,
  tracking: `
    HELLO 3 x
    CLIENT TRACKING ON
    CLIENT TRACKINGINFO
    CLIENT GETREDIR
    CLIENT TRACKING ON BCAST
    CLIENT TRACKING OFF
    CLIENT TRACKING ON OPTIN NOLOOP
    CLIENT CACHING YES
    CLIENT TRACKINGINFO
    CLIENT CACHING NO
    CLIENT CACHING bogus
    CLIENT TRACKING ON OPTOUT
    CLIENT TRACKING OFF
    CLIENT TRACKING ON OPTOUT
    CLIENT CACHING YES
    CLIENT CACHING NO
    CLIENT TRACKINGINFO
    CLIENT TRACKING OFF
    CLIENT TRACKING ON BCAST PREFIX foo PREFIX bar
    CLIENT TRACKING ON BCAST PREFIX foobar
    CLIENT TRACKING ON BCAST PREFIX baz
    CLIENT TRACKINGINFO
    CLIENT TRACKING OFF
    CLIENT TRACKINGINFO`,
};
