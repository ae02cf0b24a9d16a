// Redis parity cases for streams. See requests.ts.

export const streamCases: Readonly<Record<string, string>> = {
  "stream entries": `
    XADD s 1-1 a 1 b 2
    XADD s 1-1 a 1
    XADD s 0-0 a 1
    XADD s 1-* a 2
    XADD s 2 a 3
    XADD s 1 a 3
    XADD s x a 3
    XADD s 5-5 a
    XADD none NOMKSTREAM * a 1
    XADD s MAXLEN 2 3-0 a 4
    XADD s MAXLEN = 2 4-0 a 5
    XADD s MINID 4-0 5-0 a 6
    XADD s MAXLEN 1 MINID 2 * a 6
    XADD s MAXLEN 1 LIMIT 5 * a 6
    XADD s MAXLEN -1 * a 6
    XLEN s
    XLEN none
    XRANGE s - +
    XRANGE s 5 5
    XRANGE s (4-0 +
    XRANGE s - + COUNT 1
    XRANGE s - + COUNT 0
    XREVRANGE s + - COUNT 1
    XREVRANGE s + (4-0
    XRANGE s x +
    XRANGE none - +
    XDEL s 4-0 9-9
    XINFO STREAM s
    XTRIM s MAXLEN 0
    XTRIM s MAXLEN ~ 0
    XLEN s
    EXISTS s
    TYPE s
    OBJECT ENCODING s
    XADD s 5-0 a 1
    XADD s 6-0 a 1
    XSETID s 5-0
    XSETID s 7-0 ENTRIESADDED 20 MAXDELETEDID 6-0
    XSETID none 7-0
    XINFO STREAM s
    SET t x
    XADD t * a 1
    XLEN t`,
  "stream readers": `
    XADD s 1-0 a 1
    XADD s 2-0 a 2
    XADD {s}b 1-0 b 1
    XREAD STREAMS s 0
    XREAD COUNT 1 STREAMS s {s}b 0 0
    XREAD STREAMS s $
    XREAD STREAMS none 0
    XREAD BLOCK 10 STREAMS s $
    XREAD BLOCK 10 STREAMS s 1-0
    XREAD BLOCK -1 STREAMS s 0
    XREAD BLOCK x STREAMS s 0
    XREAD STREAMS s >
    XREAD COUNT 1 s 0
    XREAD GROUP g c STREAMS s 0
    EVAL "return redis.call('XREAD', 'STREAMS', KEYS[1], '0')" 1 s`,
  "stream groups": `
    XGROUP CREATE none g $
    XGROUP CREATE none g $ MKSTREAM
    XLEN none
    XADD s 1-0 a 1
    XADD s 2-0 a 2
    XADD s 3-0 a 3
    XGROUP CREATE s g 0
    XGROUP CREATE s g 0
    XREADGROUP GROUP g c1 COUNT 2 STREAMS s >
    XREADGROUP GROUP g c2 STREAMS s >
    XREADGROUP GROUP g c2 STREAMS s >
    XREADGROUP GROUP g c2 BLOCK 10 STREAMS s >
    XREADGROUP GROUP g c1 STREAMS s 0
    XREADGROUP GROUP g c1 STREAMS s 1-0
    XREADGROUP GROUP g c3 STREAMS s 0
    XREADGROUP GROUP no c1 STREAMS s >
    XREADGROUP GROUP g c1 STREAMS s $
    XPENDING s g
    XPENDING s no
    XACK s g 1-0 9-0
    XPENDING s g
    XPENDING s g IDLE 100000 - + 10
    XINFO GROUPS s
    XCLAIM s g c2 0 2-0 JUSTID
    XCLAIM s g c2 100000 2-0
    XCLAIM s g c2 0 2-0 9-0 IDLE 5 RETRYCOUNT 7
    XCLAIM s g c2 0 2-0 RETRYCOUNT 9223372036854775807
    XCLAIM s g c2 0 2-0 RETRYCOUNT -1
    XCLAIM s g c2 0 2-0 RETRYCOUNT 7
    XCLAIM s g c2 0 1-0 FORCE JUSTID
    XCLAIM s g c2 x 1-0
    XPENDING s g
    XDEL s 2-0
    XREADGROUP GROUP g c2 STREAMS s 0
    XAUTOCLAIM s g c4 0 0
    XAUTOCLAIM s g c4 0 0 COUNT 1 JUSTID
    XAUTOCLAIM s g c4 0 0 COUNT 0
    XPENDING s g
    XINFO GROUPS s
    XGROUP CREATECONSUMER s g c9
    XGROUP CREATECONSUMER s g c9
    XGROUP DELCONSUMER s g c4
    XGROUP SETID s g 1-0
    XREADGROUP GROUP g c5 NOACK COUNT 1 STREAMS s >
    XINFO GROUPS s
    XGROUP SETID s no 1-0
    XGROUP DESTROY s g
    XGROUP DESTROY s g
    XINFO GROUPS s
    XINFO STREAM none
    XACK s g 1-0`,
};
