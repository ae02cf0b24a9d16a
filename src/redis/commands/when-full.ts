// The write commands that still run when a namespace is full and nothing can be evicted. Consumers
// need them to drain a backlog, although some use more memory at first.

/**
 * The commands that Redis runs at `maxmemory`, and the list moves, with which queues claim a job.
 */
export const allowedWhenFull: ReadonlySet<string> = new Set([
  ...["del", "unlink", "getdel", "getex", "rename", "renamenx"],
  ...["expire", "pexpire", "expireat", "pexpireat", "persist"],
  ...["hdel", "hgetdel", "hgetex", "hpersist", "hexpire", "hpexpire", "hexpireat", "hpexpireat"],
  ...["lpop", "rpop", "lmpop", "blpop", "brpop", "blmpop", "lrem", "ltrim"],
  ...["lmove", "blmove", "rpoplpush", "brpoplpush"],
  ...["spop", "srem", "smove"],
  ...["zrem", "zremrangebyrank", "zremrangebyscore", "zremrangebylex"],
  ...["zpopmin", "zpopmax", "zmpop", "bzpopmin", "bzpopmax", "bzmpop"],
  ...["xreadgroup", "xack", "xclaim", "xautoclaim", "xdel", "xtrim", "xackdel", "xdelex"],
]);
