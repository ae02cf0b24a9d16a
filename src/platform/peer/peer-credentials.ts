// Mutual TLS for outgoing peer connections: presents this node's certificate and accepts only that
// of the expected peer.

import type { DetailedPeerCertificate } from "node:tls";
import type { ChannelCredentials } from "@grpc/grpc-js";
import { coversNodeId, parseCertificateIdentity } from "../../model/certificate-identity.js";
import type { NodeId } from "../../model/ids.js";
import type { DialSecurity } from "../../protocol/stream/dialed-stream.js";
import { channelCredentials } from "../../protocol/stream/grpc-stream.js";
import type { TlsMaterial } from "../tls-material.js";

/**
 * The TLS options for one connection, from the current certificates.
 * @param peer the node; undefined means any node of the cluster
 * @param onVerified receives the peer's certificate
 */
export function tlsOptionsFor(
  material: TlsMaterial,
  peer?: NodeId,
  onVerified?: (certificate: DetailedPeerCertificate) => void,
): DialSecurity {
  return {
    secureContext: material.context,
    // Node certificates identify nodes rather than hosts, so addresses may change.
    checkServerIdentity: (_host, certificate) => {
      const identity = parseCertificateIdentity(certificate.subjectaltname ?? "", 0);
      if (identity?.kind === "node" && (peer === undefined || coversNodeId(identity, peer))) {
        // Node.js passes the whole chain.
        onVerified?.(certificate as DetailedPeerCertificate);
        return undefined;
      }
      const subject = identity === undefined ? "no node" : `${identity.kind} ${identity.name}`;
      return new Error(`its certificate names ${subject}, not ${peer ?? "a node"}`);
    },
  };
}

/** The equivalent credentials for a gRPC channel. */
export function credentialsFor(material: TlsMaterial, peer?: NodeId): ChannelCredentials {
  return channelCredentials(tlsOptionsFor(material, peer));
}

/** Channel options for TLS. Without them, TLS would get an IP address as the server name. */
export const tlsChannelOptions = { "grpc.ssl_target_name_override": "holdfast" } as const;
