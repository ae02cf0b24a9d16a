// The commands that `holdfast dev` suggests, in the syntax of the user's platform. On Windows,
// simple commands work in every shell, and the others are for PowerShell.

import { join, relative } from "node:path";
import { packagePath } from "../../platform/release.js";
import { credentialsFolder } from "./credential-paths.js";

const isWindows = process.platform === "win32";

export const shellName: string = isWindows ? "PowerShell window" : "shell";

/** Runs cachectl directly, since npx takes longer to start than most commands take to run. */
export function cachectlCommand(): string {
  const program = packagePath("dist/cli/cachectl.js");
  return `node ${shellQuote(displayPath(program))}`;
}

/** The token is read from its file, so that it stays out of the terminal's history. */
function credentialAssignments(data: string): string[] {
  const ca = join(credentialsFolder(data), "ca.pem");
  const token = join(credentialsFolder(data), "admin.token");
  return isWindows
    ? [`$env:HOLDFAST_CA = ${literal(ca)};`, `$env:HOLDFAST_TOKEN = Get-Content ${literal(token)};`]
    : [`HOLDFAST_CA=${shellQuote(ca)}`, `HOLDFAST_TOKEN="$(cat ${shellQuote(token)})"`];
}

export function exportCredentials(data: string): string[] {
  return credentialAssignments(data).map((line) => (isWindows ? line : `export ${line}`));
}

export function withCredentials(data: string, command: string): string {
  return [...credentialAssignments(data), command].join(" ");
}

export const secureRedisCli: string = isWindows
  ? "$env:REDISCLI_AUTH = $env:HOLDFAST_TOKEN; redis-cli --tls --cacert $env:HOLDFAST_CA"
  : 'REDISCLI_AUTH="$HOLDFAST_TOKEN" redis-cli --tls --cacert "$HOLDFAST_CA"';

/** Moves a node's directory aside, keeps its configuration, and then runs `command`. */
export function withEmptyDirectory(path: string, command: string): string {
  if (isWindows) {
    const [directory, old] = [path, `${path}.${Date.now()}`].map(literal);
    const moveAside = `Move-Item ${directory} ${old} -ErrorAction Stop; mkdir ${directory}`;
    return `${moveAside}; Copy-Item (Join-Path ${old} config.json) ${directory}; ${command}`;
  }
  const directory = shellQuote(path);
  const moveAside = `old=${directory}.$(date +%s) && mv ${directory} "$old" && mkdir ${directory}`;
  return `${moveAside} && cp "$old"/config.json ${directory}/ && ${command}`;
}

/** Quotes a path for a shell if necessary. */
export function shellQuote(path: string): string {
  if (!isWindows) return /[^\w@%+=:,./-]/.test(path) ? literal(path) : path;
  if (/[$`%]/.test(path)) return literal(path);
  return /[^\w:.\\-]/.test(path) ? `"${path}"` : path;
}

/** A string in which the shell expands nothing. */
function literal(text: string): string {
  return `'${text.replaceAll("'", isWindows ? "''" : "'\\''")}'`;
}

/** The path relative to the working directory if it lies inside it, otherwise unchanged. */
export function displayPath(path: string): string {
  const short = relative(process.cwd(), path);
  return short.startsWith("..") || short === "" ? path : short;
}
