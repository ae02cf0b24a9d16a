// A real node survives some internal errors. In the simulator each one ends the run, with the
// original exception, which may be a checker's violation.

import { ApplyError } from "../../../src/base/assert.js";
import type { NodeDriver } from "../../../src/driver/node.js";
import { CacheError } from "../../../src/model/cache-error.js";

export function withStrictErrors(driver: NodeDriver): NodeDriver {
  driver.errors.report = (error) => {
    if (error instanceof CacheError) return error;
    let cause = error;
    while (cause instanceof ApplyError) cause = cause.cause;
    // A promise handler would swallow an exception that is thrown here.
    driver.options.ports.timers.soon(() => {
      throw cause;
    });
    return new CacheError("INTERNAL", String(cause));
  };
  return driver;
}
