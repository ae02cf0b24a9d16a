// Issues and renews a StatefulSet's TLS certificates in three Secrets: NAME-authority (the CA),
// NAME-tls (the pods) and NAME-admin. Helm cannot do this: its certificates have no URI SANs, and
// tools that render the chart on every sync would create a new CA each time.

import { X509Certificate } from "node:crypto";
import type { KubernetesApi, Secret, SecretFiles } from "./api.js";

type KeyPair = { readonly cert: string; readonly key: string };
type Subject =
  | { readonly kind: "node"; readonly name: string; readonly hosts: readonly string[] }
  | { readonly kind: "user"; readonly name: string };

export type CertificateSecretsOptions = {
  readonly api: Pick<KubernetesApi, "secret">;
  readonly name: string;
  readonly namespace: string;
  /** The cluster's DNS domain, such as `cluster.local`. */
  readonly domain: string;
  readonly makeAuthority: () => Promise<KeyPair>;
  readonly issue: (authority: KeyPair, subject: Subject) => Promise<KeyPair>;
  /** The wall clock in milliseconds. */
  readonly now: () => number;
  readonly onWritten: (secret: string, files: readonly string[]) => void;
};

/** Certificates for pods that do not exist yet: a Secret can take a minute to propagate. */
const sparePods = 8;
/** The time for a new CA to reach all pods before any pod presents a certificate signed by it. */
const propagationMs = 300_000;

/** The trusted CAs. The first one signs. */
type Authority = KeyPair & {
  readonly bundle: string;
  readonly trusted: readonly X509Certificate[];
  /** Whether every pod trusts the first one by now. */
  readonly isPropagated: boolean;
};

export class CertificateSecrets {
  readonly #options: CertificateSecretsOptions;
  /** The latest `ca.pem`, and when this process first published it. */
  #published = { bundle: "", at: 0 };

  constructor(options: CertificateSecretsOptions) {
    this.#options = options;
  }

  /**
   * Issues certificates that are missing, lack a host name or are in the last third of their
   * lifetime.
   */
  async step(replicas: number): Promise<void> {
    const { api, name } = this.#options;
    const authority = await this.#loadAuthority(await api.secret(`${name}-authority`));
    const admin = new Map<string, Subject>([["client-admin", { kind: "user", name: "admin" }]]);
    await this.#updateSecret(await api.secret(`${name}-admin`), admin, authority);
    const pods = await api.secret(`${name}-tls`);
    // Pods beyond `replicas` may still be handing over.
    const issued = Object.keys(pods.files).filter((file) => file.endsWith(".key")).length;
    const count = Math.max(issued, replicas + sparePods);
    const nodes = Array.from({ length: count }, (_, pod) => this.#subjectOfPod(pod));
    await this.#updateSecret(
      pods,
      new Map(nodes.map((node) => [`node-${node.name}`, node])),
      authority,
    );
    const { bundle } = authority;
    if (this.#published.bundle !== bundle) this.#published = { bundle, at: this.#options.now() };
  }

  async #loadAuthority(secret: Secret): Promise<Authority> {
    let { "ca.pem": bundle, "ca.key": key } = secret.files;
    if (Object.keys(secret.files).length === 0) {
      ({ cert: bundle, key } = await this.#options.makeAuthority());
      await secret.replace({ "ca.pem": bundle, "ca.key": key });
      this.#options.onWritten(secret.name, ["ca.pem", "ca.key"]);
    }
    const trusted = parseCertificates(bundle);
    const [first] = trusted;
    if (bundle === undefined || key === undefined || first === undefined) {
      throw new Error(`secret ${secret.name} must be empty, or contain ca.pem and ca.key as PEM`);
    }
    const { bundle: published, at } = this.#published;
    const isPropagated = published === bundle && this.#options.now() >= at + propagationMs;
    return { cert: first.toString(), key, bundle, trusted, isPropagated };
  }

  async #updateSecret(
    secret: Secret,
    subjects: ReadonlyMap<string, Subject>,
    authority: Authority,
  ): Promise<void> {
    const changes: Record<string, string> = {};
    if (secret.files["ca.pem"] !== authority.bundle) changes["ca.pem"] = authority.bundle;
    for (const [file, subject] of subjects) {
      if (this.#isValid(secret.files, file, subject, authority)) continue;
      const { cert, key } = await this.#options.issue(authority, subject);
      changes[`${file}.pem`] = cert;
      changes[`${file}.key`] = key;
    }
    if (Object.keys(changes).length === 0) return;
    await secret.replace({ ...secret.files, ...changes });
    this.#options.onWritten(secret.name, Object.keys(changes));
  }

  #isValid(
    files: SecretFiles,
    file: string,
    subject: Subject,
    { trusted, isPropagated }: Authority,
  ): boolean {
    const [certificate] = parseCertificates(files[`${file}.pem`]);
    if (certificate === undefined || files[`${file}.key`] === undefined) return false;
    const signer = trusted.find((one) => certificate.verify(one.publicKey));
    if (signer === undefined) return false;
    if (signer !== trusted[0]) return !isPropagated;
    const names = certificate.subjectAltName?.split(", ") ?? [];
    const hosts = subject.kind === "node" ? subject.hosts : [];
    if (!hosts.every((host) => names.includes(`DNS:${host}`))) return false;
    const [from, to] = [Date.parse(certificate.validFrom), Date.parse(certificate.validTo)];
    // No certificate outlives its CA, so a new one would gain nothing.
    return to >= Date.parse(signer.validTo) || this.#options.now() < to - (to - from) / 3;
  }

  #subjectOfPod(pod: number): Subject {
    const { name, namespace, domain } = this.#options;
    const services = [`${name}-${pod}.${name}`, name, `${name}-redis`];
    const hosts = services.flatMap((host) => {
      const inNamespace = `${host}.${namespace}`;
      return [host, inNamespace, `${inNamespace}.svc`, `${inNamespace}.svc.${domain}`];
    });
    return { kind: "node", name: `${name}-${pod}`, hosts };
  }
}

/** Returns an empty list if the text is missing or malformed. */
function parseCertificates(text = ""): readonly X509Certificate[] {
  try {
    const blocks = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
    return blocks.map((block) => new X509Certificate(block));
  } catch {
    return [];
  }
}
