// A real node with TLS in this process, its CA, and callers of every kind.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  CallCredentials,
  type ChannelCredentials,
  Client,
  credentials,
  Metadata,
} from "@grpc/grpc-js";
import { type CacheClient, connect } from "../../src/sdk/index.js";
import type { Subject } from "../../src/server/certificates/authority.js";
import {
  initAuthority,
  writeCertificate,
} from "../../src/server/certificates/certificate-files.js";
import { eventually } from "../eventually.js";
import { type OneNode, startOneNode } from "../server/one-node.js";

/** A certificate authority in its own directory. */
export class Authority implements Disposable {
  readonly folder = mkdtempSync(join(tmpdir(), "holdfast-certs-"));

  static async make(): Promise<Authority> {
    const authority = new Authority();
    await initAuthority(authority.folder, 10);
    return authority;
  }

  get ca(): string {
    return join(this.folder, "ca.pem");
  }

  /** Issues a certificate, and returns its path and that of its key. */
  async issue(subject: Subject): Promise<{ cert: string; key: string }> {
    const file = `${subject.kind}-${subject.name}`;
    const cert = await writeCertificate(this.folder, subject, { days: 5, file });
    return { cert, key: cert.replace(/pem$/, "key") };
  }

  /** The flags of a node with a certificate of this authority. */
  async flagsOf(name: string): Promise<Record<string, string>> {
    const { cert, key } = await this.issue({ kind: "node", name, hosts: ["localhost"] });
    return { "tls-cert": cert, "tls-key": key, "tls-ca": this.ca };
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** The credentials of a caller. */
export type ClientAuth = {
  readonly token?: string;
  readonly cert?: { readonly cert: string; readonly key: string };
};

export type SecureNode = AsyncDisposable & {
  readonly node: OneNode;
  readonly authority: Authority;
  /** The administrator's client, by certificate. */
  readonly admin: CacheClient;
};

export async function startSecureNode(flags: Record<string, string> = {}): Promise<SecureNode> {
  const authority = await Authority.make();
  const node = await startOneNode({ flags: { ...(await authority.flagsOf("n1")), ...flags } });
  const tls = { ca: authority.ca, ...(await authority.issue({ kind: "user", name: "admin" })) };
  const admin = await connect({ endpoints: [node.address], tls });
  await eventually(() => admin.admin.users.list());
  await eventually(() => admin.admin.users.create("early"));
  return {
    node,
    authority,
    admin,
    [Symbol.asyncDispose]: async () => {
      await admin.close();
      await node[Symbol.asyncDispose]();
      authority[Symbol.dispose]();
    },
  };
}

/** A generic gRPC client that does not use the SDK. */
export function clientAs(address: string, ca: string, { token, cert }: ClientAuth): Client {
  const read = (path: string | undefined): Buffer | null => (path ? readFileSync(path) : null);
  let secured: ChannelCredentials = credentials.createSsl(
    read(ca),
    read(cert?.key),
    read(cert?.cert),
  );
  if (token !== undefined) {
    const metadata = new Metadata();
    metadata.set("authorization", `Bearer ${token}`);
    const call = CallCredentials.createFromMetadataGenerator((_, done) => done(null, metadata));
    secured = secured.compose(call);
  }
  return new Client(address, secured, { "grpc.ssl_target_name_override": "localhost" });
}

/** Sends an HTTPS GET with these credentials. */
export function httpGetAs(
  address: string,
  ca: string,
  path: string,
  { token, cert }: ClientAuth,
): Promise<{ status: number; text: string }> {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const clientCert = cert && { cert: readFileSync(cert.cert), key: readFileSync(cert.key) };
  const options = {
    ca: readFileSync(ca),
    headers,
    servername: "localhost",
    agent: false,
    ...clientCert,
  };
  return new Promise((resolve, reject) => {
    request(`https://${address}${path}`, options, (response) => {
      let text = "";
      response.on("data", (part) => {
        text += part;
      });
      response.on("end", () => resolve({ status: response.statusCode ?? 0, text }));
    })
      .on("error", reject)
      .end();
  });
}

/** A `fetch` for POST requests that trusts this authority. */
export function fetchTrusting(ca: string): typeof fetch {
  return (url, init) =>
    new Promise((resolve, reject) => {
      const headers = init?.headers as Record<string, string>;
      const tls = { ca: readFileSync(ca), servername: "localhost", agent: false };
      request(String(url), { method: "POST", headers, ...tls }, async (response) => {
        const body = Buffer.concat(await response.toArray());
        const type = { "content-type": response.headers["content-type"] ?? "" };
        resolve(new Response(body, { status: response.statusCode ?? 500, headers: type }));
      })
        .on("error", reject)
        .end(init?.body);
    });
}
