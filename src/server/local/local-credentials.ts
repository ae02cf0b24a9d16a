// The credentials of a secure local cluster: the CA and the administrator's certificate and token
// in DATA/credentials, and a certificate in each node's directory.

import { createHash, randomBytes, X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { ChannelCredentials } from "@grpc/grpc-js";
import { adminServiceDefinition as admin } from "../../gen/services.js";
import { adminName, tokenIdOf, tokenText } from "../../model/user.js";
import { credentialsFor } from "../../platform/peer/peer-credentials.js";
import { TlsMaterial } from "../../platform/tls-material.js";
import { createNodeClient, NoResponse, queryNode } from "../node/query-node.js";
import type { PlannedNode } from "./cluster-plan.js";
import { credentialsFolder, isSecured } from "./credential-paths.js";

const dayMs = 24 * 3_600_000;
/** Certificates that expire within this many days are renewed at startup. */
const renewalDays = 60;
/** Milliseconds for one request, and for the whole cluster to accept a token. */
const requestMsMax = 2000;
const tokenMsMax = 20_000;
const pauseMs = 100;

/** Creates credentials that are missing or about to expire. The node directories must exist. */
export async function prepareCredentials(
  data: string,
  nodes: readonly PlannedNode[],
): Promise<void> {
  // Loaded only here, since clusters without TLS need none of it.
  const { defaultDays, initAuthority, writeCertificate } = await import(
    "../certificates/certificate-files.js"
  );
  const folder = credentialsFolder(data);
  if (!isSecured(data)) await initAuthority(folder, defaultDays.authority);
  const days = defaultDays.certificate;
  const hosts = ["localhost", "127.0.0.1", "::1"];
  for (const { id, directory } of nodes) {
    if (isFresh(join(directory, "node.pem"))) continue;
    const subject = { kind: "node", name: id, hosts } as const;
    await writeCertificate(folder, subject, { days, to: directory, file: "node" });
  }
  if (isFresh(join(folder, "client.pem"))) return;
  await writeCertificate(folder, { kind: "user", name: adminName }, { days, file: "client" });
}

function isFresh(path: string): boolean {
  if (!existsSync(path)) return false;
  const { validTo } = new X509Certificate(readFileSync(path));
  return Date.parse(validTo) - Date.now() > renewalDays * dayMs;
}

/** Connects as the administrator, by certificate. */
export async function adminCredentials(data: string): Promise<ChannelCredentials> {
  const folder = credentialsFolder(data);
  const [cert, key] = [join(folder, "client.pem"), join(folder, "client.key")];
  return credentialsFor(await TlsMaterial.open({ cert, key, ca: join(folder, "ca.pem") }));
}

/**
 * Creates the administrator's token, unless its file already holds a valid one.
 * @throws {Error} when the cluster does not accept it in time
 */
export async function ensureToken(data: string, addresses: readonly string[]): Promise<void> {
  const { writeSecret } = await import("../certificates/certificate-files.js");
  const path = join(credentialsFolder(data), "admin.token");
  const id = randomBytes(6).toString("hex");
  const token = tokenText(id, randomBytes(32).toString("base64url"));
  const hash = createHash("sha256").update(token).digest("hex");
  const request = { name: adminName, id, hash, requestId: randomBytes(16).toString("hex") };
  const credentials = await adminCredentials(data);
  const clients = addresses.map((address) => createNodeClient(address, credentials));
  const deadline = Date.now() + tokenMsMax;
  let reason = "no node responded";
  try {
    for (let attempt = 0; Date.now() < deadline; attempt++) {
      const client = clients[attempt % clients.length];
      if (client === undefined) break;
      const listed = await queryNode(client, admin.listUsers, {}, requestMsMax);
      if (!(listed instanceof NoResponse)) {
        const existingId = existsSync(path)
          ? tokenIdOf(readFileSync(path, "utf8").trim())
          : undefined;
        const tokens = listed.users.find(({ name }) => name === adminName)?.tokens ?? [];
        if (tokens.some((one) => one.id === existingId)) return;
        const added = await queryNode(
          client,
          admin.addToken,
          { ...request, basisIndex: 0 },
          requestMsMax,
        );
        if (!(added instanceof NoResponse)) {
          writeSecret(path, `${token}\n`);
          return;
        }
        reason = added.reason;
      } else reason = listed.reason;
      await delay(pauseMs);
    }
  } finally {
    for (const client of clients) client.close();
  }
  throw new Error(`cannot set up the administrator's token: ${reason}`);
}
