// Reads and writes connection profiles: named sets of endpoints and credentials, stored in one file
// that only its owner can read.

import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { decodeTextFile } from "../src/base/text-files.js";
import { UsageError } from "./exit-code.js";

export type Profile = {
  readonly endpoints?: readonly string[] | undefined;
  readonly endpointsOnly?: boolean | undefined;
  /** Absolute paths of files in PEM form. */
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly token?: string | undefined;
};

type Env = Readonly<Record<string, string | undefined>>;

/** The path of the profiles file in the user's configuration directory. */
export function profilesPath(env: Env): string {
  const folder = env["XDG_CONFIG_HOME"] || join(env["HOME"] || homedir(), ".config");
  return join(folder, "holdfast", "profiles.json");
}

/** All profiles by name. @throws {UsageError} when the file is malformed */
export function readProfiles(env: Env): Readonly<Record<string, Profile>> {
  const path = profilesPath(env);
  if (!existsSync(path)) return {};
  try {
    const content: unknown = JSON.parse(decodeTextFile(readFileSync(path)));
    if (typeof content === "object" && content !== null && !Array.isArray(content)) {
      return content as Record<string, Profile>;
    }
  } catch (error) {
    if (!(error instanceof SyntaxError)) {
      throw new UsageError(`cannot read ${path}: ${(error as Error).message}`);
    }
    // The parser's error message would reveal part of the file.
  }
  throw new UsageError(`cannot parse ${path}; delete it and add the profiles again`);
}

/** @throws {UsageError} when there is no such profile */
export function getProfile(env: Env, name: string): Profile {
  const profiles = readProfiles(env);
  const profile = Object.hasOwn(profiles, name) ? profiles[name] : undefined;
  if (profile !== undefined) return profile;
  const names = Object.keys(profiles).join(", ") || "none";
  throw new UsageError(`profile "${name}" not found; available profiles: ${names}`);
}

export function writeProfiles(env: Env, profiles: Readonly<Record<string, Profile>>): void {
  const path = profilesPath(env);
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const tempFile = `${path}.new`;
  rmSync(tempFile, { force: true });
  writeFileSync(tempFile, `${JSON.stringify(profiles, undefined, 2)}\n`, {
    mode: 0o600,
    flag: "wx",
  });
  chmodSync(tempFile, 0o600);
  renameSync(tempFile, path);
}
