// Expands environment variables in configuration files, as in `"zone": "${ZONE}"`.

import { UsageError } from "./flags.js";

/**
 * Replaces `${NAME}` in every string.
 * @throws {UsageError} naming the file and a variable that the environment lacks
 */
export function withVariables(
  value: unknown,
  path: string,
  environment: Readonly<Record<string, string | undefined>>,
): unknown {
  if (typeof value === "string") {
    return value.replace(/\$\{([A-Za-z_]\w*)\}/g, (_, name: string) => {
      const value = environment[name];
      if (value !== undefined && value !== "") return value;
      throw new UsageError(
        `${path} needs ${name}, but that environment variable is unset or empty`,
      );
    });
  }
  if (Array.isArray(value)) return value.map((one) => withVariables(one, path, environment));
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.entries(value);
  return Object.fromEntries(fields.map(([k, v]) => [k, withVariables(v, path, environment)]));
}
