// Mutual TLS for outgoing peer connections: presents this node's certificate and accepts only that
// of the expected peer.

import type { ChannelCredentials } from "@grpc/grpc-js";
import { certifiedNameOf, certifies } from "../../model/certified-name.js";
import type { NodeId } from "../../model/ids.js";
import type { DialSecurity } from "../../stream/dialed-stream.js";
import { channelCredentials } from "../../stream/grpc-stream.js";
import type { TlsMaterial } from "../tls-material.js";

/**
 * The TLS options for one connection, from the current certificates.
 * @param peer the node; undefined means any node of the cluster
 */
export function securityFor(material: TlsMaterial, peer?: NodeId): DialSecurity {
  return {
    secureContext: material.context,
    // Node certificates identify nodes rather than hosts, so addresses may change.
    checkServerIdentity: (_host, { subjectaltname }) => {
      const named = certifiedNameOf(subjectaltname ?? "", 0);
      if (named?.kind === "node" && (peer === undefined || certifies(named, peer)))
        return undefined;
      const subject = named === undefined ? "no node" : `${named.kind} ${named.name}`;
      return new Error(`its certificate names ${subject}, not ${peer ?? "a node"}`);
    },
  };
}

/** The equivalent credentials for a gRPC channel. */
export function credentialsFor(material: TlsMaterial, peer?: NodeId): ChannelCredentials {
  return channelCredentials(securityFor(material, peer));
}

/** Channel options for TLS. Without them, TLS would get an IP address as the server name. */
export const tlsChannelOptions = { "grpc.ssl_target_name_override": "holdfast" } as const;
