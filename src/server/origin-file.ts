// Reads the YAML file of `holdfast origin`. Its texts may name variables of the environment.

import { CacheError } from "../model/cache-error.js";
import { type OriginOptions, originSettings } from "../origin/origin-options.js";
import { address } from "./config/address.js";
import { UsageError } from "./config/flags.js";
import { readYaml } from "./config/yaml-file.js";

export type OriginFile = {
  readonly options: OriginOptions;
  /** The address of health and metrics, "host:port"; undefined = none. */
  readonly http: string | undefined;
};

/** @throws {UsageError} naming the file, and what is wrong in it */
export function readOriginFile(
  path: string,
  environment: Readonly<Record<string, string | undefined>>,
): OriginFile {
  const value = typed(readYaml(path, environment));
  const { http, ...options } = value as OriginOptions & { readonly http?: unknown };
  if (http !== undefined && typeof http !== "string") {
    throw new UsageError(`${path}: http is an address, as 127.0.0.1:7601`);
  }
  try {
    originSettings(options);
  } catch (error) {
    if (error instanceof CacheError) throw new UsageError(`${path}: ${error.message}`);
    throw error;
  }
  return { options, http: http === undefined ? undefined : address(http, `http in ${path}`) };
}

/** Fields that are no texts, although a variable of the environment is one. */
const isTyped = /^(?:connections|inspect|follow|queries)$/;

function numberOrFlag(text: string): unknown {
  if (text === "true" || text === "false") return text === "true";
  return /^\d+$/.test(text) ? Number(text) : text;
}

/** Reads the variables of such fields as YAML would. */
function typed(value: unknown, depth = 0): unknown {
  if (Array.isArray(value)) return value.map((one) => typed(one, depth));
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.entries(value).map(([name, field]) => {
    if (typeof field === "string" && isTyped.test(name)) return [name, numberOrFlag(field)];
    // Services and credentials have texts only.
    return [name, depth > 0 || name === "tables" ? typed(field, depth + 1) : field];
  });
  return Object.fromEntries(fields);
}
