// `holdfast controller`: the process that the Helm chart runs beside its StatefulSet.

import { openPinoLogger } from "../platform/pino-logger.js";
import { KubernetesApi } from "../workers/kubernetes/api.js";
import { CertificateSecrets } from "../workers/kubernetes/certificate-secrets.js";
import { Controller } from "../workers/kubernetes/controller.js";
import { RollingUpdate } from "../workers/kubernetes/rolling-update.js";
import { ScaleDown } from "../workers/kubernetes/scale-down.js";
import { issue, makeAuthority } from "./certificates/authority.js";
import { defaultDays } from "./certificates/certificate-files.js";
import { type FlagSpecs, type Flags, UsageError } from "./config/flags.js";
import { runProgram } from "./worker-program.js";

const specs: FlagSpecs = {
  name: { value: "NAME", help: "name of the StatefulSet and its headless service" },
  namespace: { value: "NAME", help: "Kubernetes namespace" },
  domain: { value: "NAME", help: "cluster DNS domain, for certificates (default: cluster.local)" },
  credentials: {
    value: "DIR",
    help: "directory with ca.pem, client-admin.pem and client-admin.key (default: no TLS)",
  },
  issue: { help: "issue certificates into the secrets NAME-authority, NAME-tls and NAME-admin" },
};
const summary = "Issue certificates, roll out updates and remove scaled-down nodes in Kubernetes.";

async function run(flags: Flags): Promise<void> {
  const [name, namespace] = [requireDnsLabel(flags, "name"), requireDnsLabel(flags, "namespace")];
  const logger = openPinoLogger({ onLost: () => undefined });
  const api = new KubernetesApi({
    url: process.env["KUBERNETES_API_URL"] || "https://kubernetes.default.svc",
    namespace,
    accountDir:
      process.env["KUBERNETES_ACCOUNT_DIR"] || "/var/run/secrets/kubernetes.io/serviceaccount",
  });
  const certificates = new CertificateSecrets({
    api,
    name,
    namespace,
    domain: flags.get("domain") ?? "cluster.local",
    makeAuthority: () => makeAuthority(defaultDays.authority),
    issue: (authority, subject) => issue(authority, subject, defaultDays.certificate),
    now: Date.now,
    onWritten: (secret, files) => logger.info("wrote a secret", { secret, files: files.join() }),
  });
  await new Controller({
    api,
    name,
    endpoints: [0, 1, 2].map((pod) => `${name}-${pod}.${name}.${namespace}.svc:7401`),
    credentials: flags.get("credentials"),
    certificates: flags.has("issue") ? certificates : undefined,
    scaleDown: new ScaleDown({
      name,
      onStep: (step, node) => logger.info(step, { node }),
      onLoss: (node, warning) => logger.warn("removal may have lost data", { node, warning }),
    }),
    rollingUpdate: new RollingUpdate({
      api,
      name,
      onReplace: (pod) => logger.info("replacing outdated pod", { pod }),
    }),
    onProblem: (task, reason) => {
      if (reason === undefined) logger.info(`recovered: can ${task} again`);
      else logger.warn(`cannot ${task}`, { reason });
    },
  }).run();
}

/** @throws {UsageError} unless the flag is set and is a valid Kubernetes name */
function requireDnsLabel(flags: Flags, flag: string): string {
  const text = flags.get(flag);
  if (text === undefined) throw new UsageError(`--${flag} NAME is required; see --help`);
  if (/^[a-z0-9][a-z0-9-]{0,62}$/.test(text)) return text;
  throw new UsageError(`--${flag} "${text}" is not 1-63 characters of a-z 0-9 -`);
}

void runProgram({ usage: "controller", summary, flags: specs, run });
