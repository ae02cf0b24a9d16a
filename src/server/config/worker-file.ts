// Reads the YAML file of `holdfast origin`, `purge` or `link`: the worker's options, and the
// address of its HTTP listener.

import { CacheError } from "../../model/cache-error.js";
import { address } from "./address.js";
import { UsageError } from "./flags.js";
import { readYaml } from "./yaml-file.js";

export type WorkerFile<Options> = {
  readonly options: Options;
  /** The address for health checks and metrics, "host:port"; undefined means none. */
  readonly http: string | undefined;
};

/** @throws {UsageError} naming the file and the invalid field */
export function readWorkerFile<Options>(
  path: string,
  environment: Readonly<Record<string, string | undefined>>,
  validate: (options: Options) => unknown,
): WorkerFile<Options> {
  const { http, ...fields } = readYaml(path, environment) as { readonly http?: unknown };
  const options = fields as Options;
  try {
    validate(options);
  } catch (error) {
    if (error instanceof CacheError) throw new UsageError(`${path}: ${error.message}`);
    throw error;
  }
  return { options, http: http === undefined ? undefined : address(`${http}`, `${path}: http`) };
}
