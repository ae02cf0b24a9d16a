// Runs a generator as a coroutine over callback-based I/O. This layer uses no promises, so that the
// simulator can run it deterministically.

/** Yields functions that start an operation and call back when it has ended. */
export type Task<T> = Generator<(resume: () => void) => void, T, void>;

/** Waits for the result of an operation. It must not call back synchronously. */
export function* awaitResult<T>(start: (done: (result: T) => void) => void): Task<T> {
  let result: T | undefined;
  yield (resume) => {
    start((value) => {
      result = value;
      resume();
    });
  };
  return result as T;
}

/** Runs a task to completion and reports its result or error. */
export function runToCompletion<T>(
  task: Task<T>,
  done: (result: T) => void,
  fail: (error: unknown) => void,
): void {
  function* guarded(): Task<void> {
    try {
      done(yield* task);
    } catch (error) {
      fail(error);
    }
  }
  runTask(guarded());
}

/** Runs a task until it ends or the returned function cancels it, which runs its `finally`. */
export function runTask(task: Task<void>): () => void {
  const step = (): void => {
    const next = task.next();
    if (next.done !== true) next.value(step);
  };
  step();
  return () => void task.return();
}
