// Redis parity cases for blocking commands: with data available, on timeout, and where blocking is
// not allowed.

export const blockingCases: Readonly<Record<string, string>> = {
  "blocking commands that return promptly": `
    RPUSH l 1 2 3 4 5 6 7 8
    BLPOP l 0
    BRPOP l 1
    BLPOP none 0.01
    BLPOP l x
    BLPOP l -1
    BLPOP l
    SET s v
    BLPOP s 0
    BRPOP s 0
    BLMOVE l {l}m LEFT RIGHT 0
    BLMOVE l {l}m UP RIGHT 0
    BLMOVE {l}none {l}m LEFT RIGHT 0.01
    BRPOPLPUSH l {l}m 0
    BRPOPLPUSH {l}none {l}m 0.01
    BLMPOP 0 1 l LEFT COUNT 2
    BLMPOP 0.01 1 none LEFT
    BLMPOP 0 0 l LEFT
    BLMPOP 0 1 l UP
    BLMPOP 0 1 l LEFT COUNT 0
    LRANGE {l}m 0 -1
    ZADD z 1 a 2 b 3 c 4 d
    BZPOPMIN z 0
    BZPOPMAX z 0
    BZPOPMIN none 0.01
    BZPOPMIN l 0
    BZMPOP 0 1 z MIN COUNT 5
    BZMPOP 0.01 1 z MAX
    BZMPOP -1 1 z MAX`,
  "blocking commands in transactions": `
    MULTI
    BLPOP none 0
    BLMOVE {n}a {n}b LEFT LEFT 0
    BZPOPMIN none 0
    BLMPOP 0 1 none LEFT
    EXEC
    CLIENT UNBLOCK 99999
    CLIENT UNBLOCK 1 NOW`,
};
