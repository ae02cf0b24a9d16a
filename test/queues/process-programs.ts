// Debian's Celery, RQ and Sidekiq, each as a worker and a producer. The producer reads one job
// number per line and prints "added N" or "unsure N". The worker prints "done N".

import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import type { Program } from "./program.js";

type CommandLine = readonly [program: string, ...words: string[]];
type Processes = Pick<Program, "name" | "perDisconnect" | "toleratesRestarts"> & {
  /** Debian's package, and a command that fails without it. */
  readonly needs: readonly [name: string, check: CommandLine];
  readonly worker: CommandLine;
  readonly producer: CommandLine;
};

const python = "/usr/bin/python3";
const folder = fileURLToPath(new URL("apps", import.meta.url));

function processProgram({ needs, worker, producer, ...metadata }: Processes): Program {
  return {
    ...metadata,
    missing() {
      const [name, [program, ...args]] = needs;
      return spawnSync(program, args).status === 0 ? undefined : name;
    },
    async start({ host, port, db }, reports) {
      const url = `redis://${host}:${port}/${db}`;
      const env = { ...process.env, REDIS_URL: url, PYTHONDONTWRITEBYTECODE: "1" };
      const pendingAdds = new Map<number, (isAdded: boolean) => void>();
      const receive = (line: string): void => {
        const [, event, job] = /^(done|added|unsure) (\d+)$/.exec(line) ?? [];
        if (event === "done") reports.done(Number(job));
        else if (event !== undefined) pendingAdds.get(Number(job))?.(event === "added");
        else if (/^\S.*error/i.test(line)) reports.error(line);
      };
      let isStopping = false;
      const launch = ([program, ...args]: CommandLine): ChildProcessWithoutNullStreams => {
        const child = spawn(program, args, { cwd: folder, env, detached: true });
        // A worker's child processes would outlive it, so kill the whole process group.
        const killGroup = (): void => {
          process.off("exit", killGroup);
          try {
            if (child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
          } catch {
            // All have already exited.
          }
        };
        process.on("exit", killGroup);
        child.stdin.on("error", (error) => reports.error(error.message));
        child.once("exit", killGroup);
        for (const input of [child.stdout, child.stderr])
          createInterface({ input }).on("line", receive);
        return child;
      };
      // RQ's worker can exit when its connection drops, and expects a supervisor.
      const superviseWorker = (): ChildProcessWithoutNullStreams =>
        launch(worker).once("exit", () => {
          if (isStopping) return;
          reports.error("the worker has ended, and was started again");
          children.worker = superviseWorker();
        });
      const children = { worker: superviseWorker(), producer: launch(producer) };
      return {
        add: (job) =>
          new Promise((resolve, reject) => {
            pendingAdds.set(job, (isAdded) => (isAdded ? resolve() : reject(new Error("unsure"))));
            children.producer.stdin.write(`${job}\n`);
          }),
        async [Symbol.asyncDispose]() {
          isStopping = true;
          const running = Object.values(children).filter((child) => child.exitCode === null);
          for (const child of running) child.kill("SIGKILL");
          await Promise.all(running.map((child) => once(child, "exit")));
        },
      };
    },
  };
}

/**
 * All three pop a job before they record it as claimed, so each fetching connection may lose one.
 * Producers retry unanswered requests.
 */
export const processPrograms: readonly Program[] = [
  processProgram({
    name: "Celery",
    perDisconnect: { lost: 1, repeated: 2 },
    needs: ["python3-celery", [python, "-c", "import celery, redis"]],
    worker: [python, "celery_app.py", "worker"],
    producer: [python, "celery_app.py", "producer"],
  }),
  processProgram({
    name: "RQ",
    perDisconnect: { lost: 1, repeated: 1 },
    needs: ["python3-rq", [python, "-c", "import rq"]],
    worker: [python, "rq_app.py", "worker"],
    producer: [python, "rq_app.py", "producer"],
  }),
  processProgram({
    name: "Sidekiq",
    perDisconnect: { lost: 2, repeated: 1 },
    toleratesRestarts: true,
    needs: ["ruby-sidekiq", ["ruby", "-e", "require 'sidekiq'"]],
    worker: ["sidekiq", "--require", "./sidekiq_app.rb", "--concurrency", "2"],
    producer: ["ruby", "sidekiq_app.rb"],
  }),
];
