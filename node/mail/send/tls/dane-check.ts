/**
 * Verifies a mail server's certificate against its TLSA records (RFC 7672 §3).
 *
 * Usage 3 pins the server's own certificate, whose dates and names are ignored. Usage 2 pins a CA, from which OpenSSL
 * validates the path as usual. OpenSSL needs that certificate before the handshake, but the record may hold only its
 * digest, so the first connection learns the certificate and the next one uses it.
 */

import type { X509Certificate } from 'node:crypto';
import {
  type ConnectionOptions,
  checkServerIdentity,
  createSecureContext,
  type PeerCertificate,
  type TLSSocket,
} from 'node:tls';
import { LRUCache } from 'lru-cache';
import { TLSA_MISMATCH } from '#node/mail/smtp-client/tls/tls-failure.ts';
import {
  type DaneRequirement,
  KEY_EXCHANGE_GROUPS,
  type KeyExchange,
  MODERN_TLS,
} from '#node/mail/smtp-client/tls/tls-requirement.ts';
import {
  DANE_EE,
  DANE_TA,
  formatTlsa,
  matchesTlsa,
  type Tlsa,
  tryParseCertificate,
} from '#node/mail/smtp-client/tls/tlsa.ts';

const ANCHORS_MAX = 1000;
const CHAIN_MAX = 20;

/** `learned`: a CA certificate has just been learned, so connect again. */
export type DaneVerdict = 'match' | 'learned' | { readonly code: string; readonly text: string };

export interface DaneCheck {
  readonly options: ConnectionOptions;
  /** Checks a connection that was made with `options`. */
  verify(socket: TLSSocket): DaneVerdict;
}

export type DaneChecks = (requirement: DaneRequirement, keyExchange?: KeyExchange) => DaneCheck;

export function createDaneChecks(): DaneChecks {
  /** CA certificates, by the TLSA record that matches them. */
  const anchors = new LRUCache<string, X509Certificate>({ max: ANCHORS_MAX });

  function findAnchor(record: Tlsa): X509Certificate | null {
    const isFullCertificate = record.selector === 0 && record.matching === 0;
    return isFullCertificate ? tryParseCertificate(record.data) : (anchors.get(formatTlsa(record)) ?? null);
  }

  function learnAnchors(records: readonly Tlsa[], issuers: readonly X509Certificate[]): boolean {
    let learned = false;
    for (const record of records) {
      const found = findAnchor(record) === null && issuers.find((issuer) => matchesTlsa(record, issuer));
      if (!found) continue;
      anchors.set(formatTlsa(record), found);
      learned = true;
    }
    return learned;
  }

  return ({ usable, names }, keyExchange = 'hybrid') => {
    const ecdhCurve = KEY_EXCHANGE_GROUPS[keyExchange];
    const caRecords = usable.filter(({ usage }) => usage === DANE_TA);
    const ca = caRecords.flatMap((record) => findAnchor(record)?.toString() ?? []);
    return {
      options: {
        secureContext: createSecureContext({ ...MODERN_TLS, ecdhCurve, ca, allowPartialTrustChain: true }),
        rejectUnauthorized: false, // `verify` decides instead.
        checkServerIdentity: (_host, certificate) => checkIdentity(names, certificate),
      },
      verify(socket) {
        const [leaf, ...issuers] = peerChain(socket);
        if (leaf && usable.some((record) => record.usage === DANE_EE && matchesTlsa(record, leaf)))
          return 'match';
        if (ca.length > 0 && socket.authorized) return 'match';
        if (learnAnchors(caRecords, issuers)) return 'learned';
        const code = ca.length > 0 ? String(socket.authorizationError) : TLSA_MISMATCH;
        return { code, text: 'the server certificate does not match the TLSA records' };
      },
    };
  };
}

/** Returns undefined if the certificate matches one of the names. */
function checkIdentity(names: readonly string[], certificate: PeerCertificate): Error | undefined {
  const errors = names.map((name) => checkServerIdentity(name, certificate));
  return errors.includes(undefined) ? undefined : errors[0];
}

/** The server's own certificate, followed by the issuers that it sent. */
function peerChain(socket: TLSSocket): X509Certificate[] {
  const chain: X509Certificate[] = [];
  let next: { raw?: Buffer; issuerCertificate?: unknown } | undefined = socket.getPeerCertificate(true);
  while (next?.raw && chain.length < CHAIN_MAX) {
    const certificate = tryParseCertificate(next.raw);
    if (certificate === null || chain.some(({ raw }) => raw.equals(certificate.raw))) break;
    chain.push(certificate);
    next = next.issuerCertificate as typeof next;
  }
  return chain;
}
