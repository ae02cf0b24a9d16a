// Sets up a node's certificates, TLS listeners and access control from its configuration.

import { Guard } from "../../api/admission/guard.js";
import type { NodeDriver } from "../../driver/node.js";
import { type CertifiedName, certifies } from "../../model/certified-name.js";
import { systemClock } from "../../platform/system-clock.js";
import { TlsListener } from "../../platform/tls-listener.js";
import { TlsFileError, TlsMaterial } from "../../platform/tls-material.js";
import type { Logger } from "../../ports/logger.js";
import type { Metrics } from "../../ports/metrics.js";
import { UsageError } from "./flags.js";
import type { NodeConfig } from "./node-config.js";

/** A node's TLS. Absent means that it has none. */
export type NodeTls = {
  readonly material: TlsMaterial;
  readonly tlsListener: TlsListener;
  /** Whether connections without TLS are accepted, too. */
  readonly plainToo: boolean;
};

export type SecurityParts = { readonly logger: Logger; readonly metrics: Metrics };

/** @throws {UsageError} when the certificates cannot be used, or name another node */
export async function openMaterial(config: Pick<NodeConfig, "id" | "tls">): Promise<TlsMaterial> {
  const { id, tls } = config;
  if (tls === undefined) throw new UsageError("--tls-cert, --tls-key and --tls-ca are missing");
  let material: TlsMaterial;
  try {
    material = await TlsMaterial.open(tls);
  } catch (error) {
    throw error instanceof TlsFileError ? new UsageError(error.message) : error;
  }
  const { name } = material;
  if (name?.kind === "node" && certifies(name, id)) return material;
  const shared =
    name?.kind === "node" && id.startsWith(`${name.name}-`)
      ? `, or one for all processes with \`holdfast cert node ${name.name} --processes N\``
      : "";
  throw new UsageError(
    `${tls.cert} is for ${nameText(name)}, not for node ${id}; ` +
      `create a certificate with \`holdfast cert node ${id}\`${shared}`,
  );
}

export async function openTls(
  config: NodeConfig,
  parts: SecurityParts,
): Promise<NodeTls | undefined> {
  if (config.tls === undefined) return undefined;
  const material = await openMaterial(config);
  const { defect } = material;
  const { join, voters, founders } = config;
  const hasPeers = join !== undefined || voters.length > 1 || founders.length > 1;
  if (defect !== undefined && hasPeers) throw new UsageError(defect);
  if (defect !== undefined)
    parts.logger.warn("certificate is unusable for connections between nodes", { flaw: defect });
  material.watch(parts);
  const plainToo = config.tls.optional;
  return {
    material,
    plainToo,
    tlsListener: new TlsListener({ material, plainToo, logger: parts.logger }),
  };
}

/**
 * The access guard for all listeners. Without TLS it requires no tokens, which would be exposed.
 */
export function guardOf(
  tls: NodeTls | undefined,
  node: Pick<NodeDriver, "state" | "machine" | "onTick">,
  parts: SecurityParts,
): Guard {
  const demand = tls === undefined ? "nobody" : tls.plainToo ? "willing" : "all";
  const guard = new Guard({ ...parts, demand, users: () => node.state.users, clock: systemClock });
  node.machine.listen(() => guard.refresh());
  node.onTick(() => guard.refresh());
  return guard;
}

/** The startup warning about an insecure configuration, if any. */
export function insecurityOf({ tls, insecureListen }: NodeConfig): string | undefined {
  if (tls?.optional === true) {
    return "--tls-optional: unauthenticated plaintext connections still have full access";
  }
  if (tls !== undefined || !insecureListen) return undefined;
  return "INSECURE: anyone who can reach this node has full access (--insecure)";
}

function nameText(name: CertifiedName | undefined): string {
  return name === undefined ? "an unrecognized identity" : `${name.kind} ${name.name}`;
}
