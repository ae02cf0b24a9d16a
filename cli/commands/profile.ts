// `cachectl profile add|list|remove`: manages the named connection profiles used by `--profile`.

import { resolve } from "node:path";
import type { Command } from "commander";
import { parseToken } from "../../src/model/user.js";
import type { Context } from "../context.js";
import { UsageError } from "../exit-code.js";
import { table } from "../output/table.js";
import {
  getProfile,
  type Profile,
  profilesPath,
  readProfiles,
  writeProfiles,
} from "../profiles.js";
import { readText } from "../saved-file.js";
import { argument, type RegisterVerb } from "../verb.js";

type AddFlags = {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly tokenFile?: string;
};

export function addProfile(program: Command, register: RegisterVerb): void {
  const profile = program
    .command("profile")
    .description("manage connection profiles (endpoints and credentials) for --profile");
  const add = profile
    .command("add")
    .description("add or replace a profile; also saves --endpoints and --endpoints-only")
    .argument("<name>")
    .option("--ca <file>", "the cluster's CA certificate")
    .option("--cert <file>", "client certificate (mTLS), instead of a token")
    .option("--key <file>", "private key for --cert")
    .option("--token-file <file>", "file containing the token; `-` reads stdin");
  register<AddFlags>(add, async (context, call) => {
    const name = argument(call, 0);
    if (!/^[\w.-]{1,64}$/.test(name)) {
      throw new UsageError(`invalid profile name "${name}": use 1 to 64 letters, digits or . _ -`);
    }
    const { ca, cert, key, tokenFile } = call.options;
    if ((cert === undefined) !== (key === undefined)) {
      throw new UsageError("--cert and --key must be used together");
    }
    const [caPath, certPath, keyPath] = [ca, cert, key].map((path) => path && resolve(path));
    const token = tokenFile === undefined ? undefined : await readToken(context, tokenFile);
    const { endpoints, endpointsOnly } = context.options;
    const files = { ca: caPath, cert: certPath, key: keyPath };
    const added: Profile = { endpoints, endpointsOnly, ...files, token };
    const { env } = context.terminal;
    writeProfiles(env, { ...readProfiles(env), [name]: added });
    return context.emit({ name, file: profilesPath(env) }, () => {
      return `saved profile ${name}; try \`cachectl --profile ${name} status\``;
    });
  });
  register(profile.command("list").description("list profiles"), async (context) => {
    const profiles = Object.entries(readProfiles(context.terminal.env));
    const rows = profiles.map(([name, one]) => ({
      name,
      endpoints: one.endpoints ?? null,
      ca: one.ca ?? null,
      credentials: one.token === undefined ? (one.cert ?? null) : "token",
    }));
    return context.emit(rows, () =>
      table(
        [{ head: "PROFILE" }, { head: "ENDPOINTS" }, { head: "CA" }, { head: "CREDENTIALS" }],
        rows.map((row) => [
          row.name,
          row.endpoints?.join(",") ?? "–",
          row.ca ?? "–",
          row.credentials ?? "–",
        ]),
        "no profiles; create one with `cachectl profile add`",
      ),
    );
  });
  const remove = profile.command("remove").description("remove a profile").argument("<name>");
  register(remove, async (context, call) => {
    const name = argument(call, 0);
    const { env } = context.terminal;
    getProfile(env, name);
    const retained = Object.entries(readProfiles(env)).filter(([other]) => other !== name);
    writeProfiles(env, Object.fromEntries(retained));
    return context.emit({ name }, () => `removed profile ${name}`);
  });
}

async function readToken({ terminal }: Context, path: string): Promise<string> {
  const token = parseToken(await readText(terminal, path));
  if (token !== undefined) return token;
  throw new UsageError("invalid token in --token-file: expected 59 characters starting with hf_");
}
