// `holdfast cert …`: creates a private CA and issues certificates. It needs no running node.

import { resolve } from "node:path";
import { isNodeId } from "../../model/ids.js";
import { userNameProblem } from "../../model/user.js";
import {
  type FlagSpecs,
  helpText,
  parseFlags,
  UsageError,
  wholeNumberFlag,
} from "../config/flags.js";
import {
  defaultDays,
  initAuthority,
  renewAuthority,
  retireAuthorities,
  writeCertificate,
} from "./certificate-files.js";

const dir = { value: "DIR", help: "folder of the authority and its files (default ./certs)" };
const daysMax = 36_500;

const verbs: Readonly<Record<string, { readonly summary: string; readonly flags: FlagSpecs }>> = {
  init: {
    summary: "holdfast cert init: makes the authority that signs a cluster's certificates.",
    flags: {
      dir,
      days: { value: "N", help: `days that it is valid (default ${defaultDays.authority})` },
      renew: { value: undefined, help: "add a new authority; ca.pem keeps the old one, too" },
      retire: { value: undefined, help: "remove the old authorities from ca.pem" },
    },
  },
  node: {
    summary: "holdfast cert node NAME: makes node-NAME.pem and node-NAME.key.",
    flags: {
      dir,
      hosts: {
        value: "HOST,…",
        help: "names and addresses of the node, for programs that check them",
      },
      days: { value: "N", help: `days that it is valid (default ${defaultDays.certificate})` },
    },
  },
  client: {
    summary: "holdfast cert client USER: makes client-USER.pem and client-USER.key.",
    flags: {
      dir,
      days: { value: "N", help: `days that it is valid (default ${defaultDays.certificate})` },
    },
  },
};

/**
 * Runs the words after `holdfast cert`. Returns what to print.
 * @throws {UsageError} naming the mistake
 */
export async function runCertificates(words: readonly string[]): Promise<string> {
  const [verb = "", ...rest] = words;
  const spec = Object.hasOwn(verbs, verb) ? verbs[verb] : undefined;
  if (spec === undefined) {
    if (verb !== "--help") throw new UsageError("say holdfast cert init, node or client");
    return Object.values(verbs)
      .map(({ summary, flags }) => helpText(summary, flags))
      .join("\n");
  }
  const takesName = verb !== "init";
  const name = takesName && rest[0]?.startsWith("--") === false ? rest[0] : undefined;
  const flags = parseFlags(name === undefined ? rest : rest.slice(1), {
    ...spec.flags,
    help: { value: undefined, help: "print this text and exit" },
  });
  if (flags.has("help")) return helpText(spec.summary, spec.flags);
  const folder = resolve(flags.get("dir") ?? "certs");
  const days = (fallback: number): number =>
    wholeNumberFlag("--days", flags.get("days") ?? String(fallback), 1, daysMax);
  if (!takesName) {
    if (flags.has("retire")) return `${retireAuthorities(folder)}\n`;
    const make = flags.has("renew") ? renewAuthority : initAuthority;
    return `${await make(folder, days(defaultDays.authority))}\n`;
  }
  if (name === undefined) throw new UsageError(`holdfast cert ${verb} needs a name`);
  const how = { days: days(defaultDays.certificate), file: `${verb}-${name}` };
  if (verb === "client") {
    const problem = userNameProblem(name);
    if (problem !== undefined) throw new UsageError(problem);
    return `${await writeCertificate(folder, { kind: "user", name }, how)}\n`;
  }
  if (!isNodeId(name)) throw new UsageError(`"${name}" is not 1-64 of a-z 0-9 -`);
  const hosts = hostsOf(flags.get("hosts") ?? "");
  return `${await writeCertificate(folder, { kind: "node", name, hosts }, how)}\n`;
}

const hostPattern = /^(?:\*\.)?[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?$|^[0-9A-Fa-f:.]+$/;

/** The hosts, and this machine's own names for programs beside the node. */
function hostsOf(text: string): string[] {
  const given = text.split(",").flatMap((one) => one.trim() || []);
  const wrong = given.find((one) => !hostPattern.test(one));
  if (wrong !== undefined) throw new UsageError(`--hosts: "${wrong}" is no host name or address`);
  return [...new Set([...given, "localhost", "127.0.0.1", "::1"])];
}
