// Helpers for results that may be synchronous or asynchronous. A request that this node can serve
// completes within its call, so a pipeline needs no promises and its replies share one socket
// write.

export type MaybeAsync<T> = T | Promise<T>;

/** Like `Promise.then`, but synchronous if the value is already available. */
export function andThen<T, U>(
  value: MaybeAsync<T>,
  next: (value: T) => MaybeAsync<U>,
): MaybeAsync<U> {
  return value instanceof Promise ? value.then(next) : next(value);
}

/** Like `Promise.all`, but synchronous if all values are already available. */
export function allOf<T>(values: readonly MaybeAsync<T>[]): MaybeAsync<T[]> {
  return values.some((one) => one instanceof Promise) ? Promise.all(values) : (values as T[]);
}

/** Calls `run` with 0 to `count` − 1 in sequence, until it returns a value, and returns that. */
export function inSequence<T>(
  count: number,
  run: (index: number) => MaybeAsync<T | undefined>,
  from = 0,
): MaybeAsync<T | undefined> {
  for (let index = from; index < count; index++) {
    const result = run(index);
    if (result instanceof Promise) {
      return result.then((resolved) =>
        resolved === undefined ? inSequence(count, run, index + 1) : resolved,
      );
    }
    if (result !== undefined) return result;
  }
  return undefined;
}

/** Like `try` with `finally`, for a result that may be asynchronous. */
export function withCleanup<T>(run: () => MaybeAsync<T>, cleanup: () => void): MaybeAsync<T> {
  let result: MaybeAsync<T> | undefined;
  try {
    result = run();
    return result instanceof Promise ? result.finally(cleanup) : result;
  } finally {
    if (!(result instanceof Promise)) cleanup();
  }
}
