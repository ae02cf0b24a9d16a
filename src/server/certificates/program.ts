// `holdfast cert …`: creates a private CA and issues certificates. It needs no running node.

import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { isNodeId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { userNameProblem } from "../../model/user.js";
import {
  type FlagSpecs,
  helpFlag,
  helpText,
  integerFlag,
  parseFlags,
  UsageError,
} from "../config/flags.js";
import {
  defaultDays,
  initAuthority,
  readCoverage,
  renewAuthority,
  retireAuthorities,
  writeCertificate,
} from "./certificate-files.js";

const dir = { value: "DIR", help: "directory of the CA and certificates (default: ./certs)" };
const daysMax = 36_500;

type Subcommand = { readonly usage: string; readonly summary: string; readonly flags: FlagSpecs };

const subcommands: Readonly<Record<string, Subcommand>> = {
  init: {
    usage: "cert init",
    summary: "Create the CA that signs a cluster's certificates.",
    flags: {
      dir,
      days: { value: "N", help: `validity in days (default: ${defaultDays.authority})` },
      renew: { help: "rotate the CA; ca.pem keeps trusting the old one" },
      retire: { help: "remove the old CAs from ca.pem" },
    },
  },
  node: {
    usage: "cert node NAME",
    summary: "Create node-NAME.pem and node-NAME.key. A renewal keeps --hosts and --processes.",
    flags: {
      dir,
      hosts: {
        value: "HOST,…",
        help: "host names and IP addresses (subject alternative names)",
      },
      processes: { value: "N", help: "also cover NAME-2 to NAME-N, for `holdfast --processes N`" },
      days: { value: "N", help: `validity in days (default: ${defaultDays.certificate})` },
    },
  },
  client: {
    usage: "cert client USER",
    summary: "Create client-USER.pem and client-USER.key.",
    flags: {
      dir,
      days: { value: "N", help: `validity in days (default: ${defaultDays.certificate})` },
    },
  },
};

/**
 * Runs the arguments after `holdfast cert`. Returns what to print.
 * @throws {UsageError} describing the problem
 */
export async function runCertificates(args: readonly string[]): Promise<string> {
  const [verb = "", ...rest] = args;
  const spec = Object.hasOwn(subcommands, verb) ? subcommands[verb] : undefined;
  if (spec === undefined) {
    if (verb !== "--help") throw new UsageError("usage: holdfast cert init, node or client");
    return Object.values(subcommands)
      .map(({ usage, summary, flags }) => helpText(usage, summary, flags))
      .join("\n");
  }
  const takesName = verb !== "init";
  const name = takesName && rest[0]?.startsWith("--") === false ? rest[0] : undefined;
  const flags = parseFlags(name === undefined ? rest : rest.slice(1), {
    ...spec.flags,
    help: helpFlag,
  });
  if (flags.has("help")) return helpText(spec.usage, spec.summary, spec.flags);
  const folder = resolve(flags.get("dir") ?? "certs");
  const days = (fallback: number): number =>
    integerFlag("--days", flags.get("days") ?? String(fallback), 1, daysMax);
  if (!takesName) {
    if (flags.has("retire")) return `${retireAuthorities(folder)}\n`;
    const make = flags.has("renew") ? renewAuthority : initAuthority;
    return `${await make(folder, days(defaultDays.authority))}\n`;
  }
  if (name === undefined) throw new UsageError(`holdfast cert ${verb} needs a name`);
  const options = { days: days(defaultDays.certificate), file: `${verb}-${name}` };
  if (verb === "client") {
    const problem = userNameProblem(name);
    if (problem !== undefined) throw new UsageError(problem);
    // A revocation that has just happened covers the rest of its second.
    await delay(1001 - (Date.now() % 1000));
    return `${await writeCertificate(folder, { kind: "user", name }, options)}\n`;
  }
  if (!isNodeId(name))
    throw new UsageError(`node ID "${name}" is not 1-64 characters of a-z 0-9 -`);
  const isExplicit = flags.has("hosts") && flags.has("processes");
  const replaced = isExplicit ? undefined : readCoverage(join(folder, `${options.file}.pem`));
  const hosts = hostsOf(flags.get("hosts") ?? replaced?.hosts.join(",") ?? "");
  const processes = integerFlag(
    "--processes",
    flags.get("processes") ?? String(replaced?.processes ?? 1),
    1,
    limits.processesMax,
  );
  return `${await writeCertificate(folder, { kind: "node", name, hosts, processes }, options)}\n`;
}

const hostPattern = /^(?:\*\.)?[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?$|^[0-9A-Fa-f:.]+$/;

/** The given hosts, plus this machine's own names for local clients. */
function hostsOf(text: string): string[] {
  const given = text.split(",").flatMap((one) => one.trim() || []);
  const invalid = given.find((one) => !hostPattern.test(one));
  if (invalid !== undefined)
    throw new UsageError(`--hosts: "${invalid}" is not a host name or address`);
  return [...new Set([...given, "localhost", "127.0.0.1", "::1"])];
}
