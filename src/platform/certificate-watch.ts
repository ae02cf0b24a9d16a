// Ends connections together with the certificate that the other side presented: when it or one of
// its issuers expires, or when its CA is no longer trusted. TLS checks only at the handshake.

import type { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import type { DetailedPeerCertificate } from "node:tls";

export type WatchedConnection = {
  readonly isOpen: () => boolean;
  /** Makes the other side reconnect, with its current certificate, without failing a request. */
  readonly drain: () => void;
  readonly close: () => void;
};

type Entry = {
  readonly connection: WatchedConnection;
  /** The fingerprint of the CA certificate that vouched for the other side. */
  authority: string | undefined;
  /** Unix times in milliseconds. */
  drainAt: number;
  closeAt: number;
};

const checkMs = 500;
/** The time between draining and closing, at least. */
const drainMs = 2000;
/**
 * The periods over which drains are spread. Certificates that were issued together end together,
 * and all their handshakes at once could make a node miss its lease.
 */
const spreadMs = { expiry: 60_000, retirement: 10_000 };
const chainLengthMax = 10;

const drainEvent = Symbol("certificate ends");

/** Tells the server of an accepted socket to drain it; see {@link onCertificateEnding}. */
export function announceCertificateEnding(socket: Socket): void {
  socket.emit(drainEvent);
}

/**
 * Calls `drain` shortly before the socket is closed because of its client's certificate.
 * @returns a function that cancels this
 */
export function onCertificateEnding(socket: EventEmitter, drain: () => void): () => void {
  socket.once(drainEvent, drain);
  return () => void socket.off(drainEvent, drain);
}

export class CertificateWatch implements Disposable {
  readonly #authorities: () => ReadonlySet<string>;
  readonly #entries = new Set<Entry>();
  #timer: NodeJS.Timeout | undefined;

  /** @param authorities the fingerprints of the CA certificates that are trusted now */
  constructor(authorities: () => ReadonlySet<string>) {
    this.#authorities = authorities;
  }

  /** @param certificate the verified certificate of the other side, with its issuers */
  add(certificate: DetailedPeerCertificate, connection: WatchedConnection): void {
    const now = Date.now();
    const { authority, closeAt } = termsOf(certificate, this.#authorities(), now);
    const spread = Math.min(spreadMs.expiry, (closeAt - now) / 10);
    // Whoever connects this late has no newer certificate, and must not be drained in a loop.
    const isLate = closeAt - now < 2 * drainMs;
    const drainAt = isLate ? Number.POSITIVE_INFINITY : closeAt - drainMs - Math.random() * spread;
    this.#entries.add({ connection, authority, drainAt, closeAt });
    // A timer for each connection would miss a step of the clock.
    this.#timer ??= setInterval(() => this.#check(), checkMs).unref();
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#entries.clear();
  }

  #check(): void {
    const [now, authorities] = [Date.now(), this.#authorities()];
    for (const entry of this.#entries) {
      const { connection, authority } = entry;
      if (authority !== undefined && !authorities.has(authority)) retire(entry, now);
      if (!connection.isOpen()) this.#entries.delete(entry);
      else if (now >= entry.closeAt) {
        this.#entries.delete(entry);
        connection.close();
      } else if (now >= entry.drainAt) {
        entry.drainAt = Number.POSITIVE_INFINITY;
        connection.drain();
      }
    }
  }
}

function retire(entry: Entry, now: number): void {
  entry.authority = undefined;
  entry.drainAt = Math.min(entry.drainAt, now + Math.random() * spreadMs.retirement);
  entry.closeAt = Math.min(entry.closeAt, entry.drainAt + drainMs);
}

/** Follows a chain up to the last trusted CA. */
function termsOf(
  leaf: DetailedPeerCertificate,
  authorities: ReadonlySet<string>,
  now: number,
): Pick<Entry, "authority" | "closeAt"> {
  let closeAt = Date.parse(leaf.valid_to);
  let authority: string | undefined;
  let link: DetailedPeerCertificate | undefined = leaf;
  for (let length = 0; link !== undefined && length < chainLengthMax; length++) {
    const expiresAt = Date.parse(link.valid_to);
    // A sender may include an outdated issuer, which the verification has passed over.
    if (expiresAt > now - drainMs) closeAt = Math.min(closeAt, expiresAt);
    if (authorities.has(link.fingerprint256)) authority = link.fingerprint256;
    link = link.issuerCertificate === link ? undefined : link.issuerCertificate;
  }
  return { authority, closeAt };
}
