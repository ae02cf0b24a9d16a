"""RQ with its scheduler: plain and delayed jobs, and jobs that depend on another."""

import os
import sys
from datetime import timedelta

from redis import Redis
from rq import Queue, Worker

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


if __name__ == "__main__" and sys.argv[1] == "worker":
    import rq_app  # Once, and not in the process of each job.

    Worker([queue], connection=queue.connection).work(with_scheduler=True, logging_level="WARNING")
elif __name__ == "__main__":
    for line in sys.stdin:
        try:
            add(int(line))
            print("added", line.strip(), flush=True)
        except Exception as error:
            print(f"error: {error!r}\nunsure", line.strip(), flush=True)
