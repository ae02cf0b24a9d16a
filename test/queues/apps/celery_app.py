"""Celery with Redis as broker and for results: plain and delayed tasks, and chords."""

import os
import sys

from celery import Celery, chord

url = os.environ["REDIS_URL"]
app = Celery("celery_app", broker=url, backend=url)
app.conf.update(
    task_acks_late=True,
    # A task whose worker lost its connection is sent again after so many seconds.
    broker_transport_options={"visibility_timeout": 60},
    result_backend_always_retry=True,
    worker_redirect_stdouts=False,
)


@app.task(name="work")
def work(job):
    os.write(1, f"done {job}\n".encode())


@app.task(name="part")
def part():
    return 1


def add(job):
    if job % 10 == 0:
        chord([part.s(), part.s()])(work.si(job))
    else:
        work.apply_async([job], countdown=0.3 if job % 3 == 0 else None)


if sys.argv[1] == "worker":
    app.worker_main(["--quiet", "worker", "--concurrency=2", "--loglevel=WARNING"])
else:
    for line in sys.stdin:
        try:
            add(int(line))
            print("added", line.strip(), flush=True)
        except Exception as error:
            print(f"error: {error!r}\nunsure", line.strip(), flush=True)
