// Reads the YAML configuration files of workers. Strings may refer to environment variables.

import { readFileSync } from "node:fs";
import { parse, YAMLParseError } from "yaml";
import { decodeTextFile } from "../../base/text-files.js";
import { UsageError } from "./flags.js";
import { withVariables } from "./variables.js";

/** @throws {UsageError} naming the file, when it cannot be read or has no fields */
export function readYaml(
  path: string,
  environment: Readonly<Record<string, string | undefined>>,
): object {
  const value = withVariables(parseYamlFile(path), path, environment);
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return value;
  throw new UsageError(`${path} must contain a YAML mapping, such as cache: 127.0.0.1:7401`);
}

function parseYamlFile(path: string): unknown {
  let text: string;
  try {
    text = decodeTextFile(readFileSync(path));
  } catch (error) {
    throw new UsageError(`cannot read ${path}: ${(error as Error).message}`);
  }
  try {
    // The parser's warnings quote lines of the file, which may hold passwords.
    return parse(text, { logLevel: "error" });
  } catch (error) {
    // So do its errors, after a colon.
    const [problem = ""] = (error as Error).message.split(/: |:?\n| at line \d/, 1);
    const [start] = error instanceof YAMLParseError ? (error.linePos ?? []) : [];
    const location = start === undefined ? "" : ` at line ${start.line}, column ${start.col}`;
    throw new UsageError(`cannot read ${path}: it is not valid YAML; ${problem}${location}`);
  }
}
