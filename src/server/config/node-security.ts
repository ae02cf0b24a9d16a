// Sets up a node's certificates, TLS listeners and access control from its configuration.

import { Guard } from "../../api/admission/guard.js";
import type { NodeDriver } from "../../driver/node.js";
import { replayStoredLog } from "../../driver/raft/recover-cluster.js";
import type { DataDirectory } from "../../driver/raft/start-decision.js";
import { CacheError } from "../../model/cache-error.js";
import { type CertificateIdentity, coversNodeId } from "../../model/certificate-identity.js";
import { systemClock } from "../../platform/system-clock.js";
import { TlsListener } from "../../platform/tls-listener.js";
import { TlsFileError, TlsMaterial } from "../../platform/tls-material.js";
import type { Logger } from "../../ports/logger.js";
import type { Metrics } from "../../ports/metrics.js";
import { isLocalOnly } from "./address.js";
import { UsageError } from "./flags.js";
import type { NodeConfig } from "./node-config.js";

/** A node's TLS. Absent means that it has none. */
export type NodeTls = {
  readonly material: TlsMaterial;
  readonly tlsListener: TlsListener;
  /** Whether connections without TLS are accepted, too. */
  readonly allowPlaintext: boolean;
};

export type SecurityDeps = { readonly logger: Logger; readonly metrics: Metrics };

/** @throws {UsageError} when the certificates cannot be used, or name another node */
export async function loadTlsMaterial(
  config: Pick<NodeConfig, "id" | "tls">,
): Promise<TlsMaterial> {
  const { id, tls } = config;
  if (tls === undefined) throw new UsageError("--tls-cert, --tls-key and --tls-ca are missing");
  let material: TlsMaterial;
  try {
    material = await TlsMaterial.open(tls);
  } catch (error) {
    throw error instanceof TlsFileError ? new UsageError(error.message) : error;
  }
  const { name } = material;
  if (name?.kind === "node" && coversNodeId(name, id)) return material;
  const hint =
    name?.kind === "node" && id.startsWith(`${name.name}-`)
      ? `, or one for all processes with \`holdfast cert node ${name.name} --processes N\``
      : "";
  throw new UsageError(
    `${tls.cert} is for ${nameText(name)}, not for node ${id}; ` +
      `create a certificate with \`holdfast cert node ${id}\`${hint}`,
  );
}

/**
 * Without TLS a node ignores users and serves everybody, which a forgotten flag must not cause. The
 * log is replayed here, since the node itself applies it only after it has begun to listen.
 * @throws {UsageError} when the cluster has users, and the node neither TLS nor `--insecure`
 */
export function requireTlsForUsers(config: NodeConfig, { stored }: DataDirectory): void {
  if (config.tls !== undefined || config.insecureListen || !hasUsers(stored)) return;
  throw new UsageError(
    "this cluster has users, but without TLS the node would give everyone full access; " +
      "pass --tls-cert, --tls-key and --tls-ca, or --insecure to run without authentication",
  );
}

function hasUsers(stored: DataDirectory["stored"]): boolean {
  try {
    return replayStoredLog(stored).state.users.size > 0;
  } catch (error) {
    // The node stops at the same entry, with a better explanation.
    if (error instanceof CacheError) return false;
    throw error;
  }
}

export async function openTls(
  config: NodeConfig,
  deps: SecurityDeps,
): Promise<NodeTls | undefined> {
  if (config.tls === undefined) return undefined;
  const material = await loadTlsMaterial(config);
  const { peerProblem } = material;
  const { join, voters, founders } = config;
  const hasPeers = join !== undefined || voters.length > 1 || founders.length > 1;
  if (peerProblem !== undefined && hasPeers) throw new UsageError(peerProblem);
  if (peerProblem !== undefined)
    deps.logger.warn("certificate is unusable for connections between nodes", {
      flaw: peerProblem,
    });
  material.watch(config.id, deps);
  const allowPlaintext = config.tls.optional;
  return {
    material,
    allowPlaintext,
    tlsListener: new TlsListener({ material, allowPlaintext, logger: deps.logger }),
  };
}

/**
 * The access guard for all listeners. Without TLS it requires no tokens, which would be exposed.
 */
export function createGuard(
  tls: NodeTls | undefined,
  node: Pick<NodeDriver, "state" | "machine" | "onTick" | "warnings" | "member">,
  deps: SecurityDeps,
): Guard {
  const authMode = tls === undefined ? "nobody" : tls.allowPlaintext ? "willing" : "all";
  const guard = new Guard({
    ...deps,
    authMode,
    warnings: node.warnings,
    users: () => node.state.users,
    mayLackUsers: () => node.member === undefined,
    clock: systemClock,
  });
  node.machine.listen(() => guard.refresh());
  node.onTick(() => guard.refresh());
  return guard;
}

/** The startup warning about an insecure configuration, if any. */
export function securityWarning({
  tls,
  listen,
  http,
  redis,
  redisProxy,
}: NodeConfig): string | undefined {
  if (tls?.optional === true) {
    return "--tls-optional: unauthenticated plaintext connections still have full access";
  }
  if (tls !== undefined || [listen, http, redis, redisProxy].every(isLocalOnly)) return undefined;
  return "INSECURE: anyone who can reach this node has full access (--insecure)";
}

function nameText(name: CertificateIdentity | undefined): string {
  return name === undefined ? "an unrecognized identity" : `${name.kind} ${name.name}`;
}
