"""RQ with its scheduler: plain and delayed jobs, and jobs that depend on another."""

import os
import sys
import time
import traceback
from datetime import timedelta

from redis import Redis, RedisError
from rq import Queue, Worker
from rq.scheduler import RQScheduler

queue = Queue(connection=Redis.from_url(os.environ["REDIS_URL"]))


def work(job):
    os.write(1, f"done {job}\n".encode())


def add(job):
    if job % 10 == 0:
        queue.enqueue("rq_app.work", job, depends_on=queue.enqueue("os.getpid"))
    elif job % 3 == 0:
        queue.enqueue_in(timedelta(seconds=1), "rq_app.work", job)
    else:
        queue.enqueue("rq_app.work", job)


def supervise_scheduler():
    """RQ's scheduler exits on any error and leaves its lock. A worker would replace it only after
    ten minutes, and the delayed jobs would count as lost."""
    scheduler = RQScheduler([queue], connection=queue.connection, logging_level="WARNING")
    while True:
        try:
            # This is the only scheduler, so any lock is stale.
            scheduler.release_locks()
            scheduler.acquire_locks()
            return scheduler.work()
        except RedisError:
            traceback.print_exc()
            time.sleep(scheduler.interval)


if __name__ == "__main__" and sys.argv[1] == "worker":
    import rq_app  # Once, and not in the process of each job.

    if os.fork() == 0:
        supervise_scheduler()
    else:
        Worker([queue], connection=queue.connection).work(logging_level="WARNING")
elif __name__ == "__main__":
    for line in sys.stdin:
        try:
            add(int(line))
            print("added", line.strip(), flush=True)
        except Exception as error:
            print(f"error: {error!r}\nunsure", line.strip(), flush=True)
