/** Follows the signatures of a TLS server's chain to the trusted CAs at which it ends. */
import { hash, X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { LRUCache } from 'lru-cache';

const CERTIFICATES_MAX = 16; // In a chain, where each may be verified against all others.
const CHAINS_MAX = 1000; // Remembered per set of trusted CAs, a few hundred bytes each.

/** Skips what is not a certificate, as a TLS context does. */
export function parseCas(files: readonly string[]): X509Certificate[] {
  const blocks = files.join('\n').match(/-----BEGIN [^-]+-----[^-]+-----END [^-]+-----/g) ?? [];
  return blocks.flatMap((pem) => {
    try {
      return [new X509Certificate(pem)];
    } catch {
      return [];
    }
  });
}

interface ChainLink {
  readonly raw: Buffer;
  readonly issuerCertificate?: ChainLink | undefined;
}

/** Returns DER, leaf first. */
function listCertificates(first: ChainLink): Buffer[] {
  const links = new Set([first]);
  for (const { issuerCertificate } of links) if (issuerCertificate) links.add(issuerCertificate);
  return [...links].slice(0, CERTIFICATES_MAX).map(({ raw }) => raw);
}

const isIssuedBy = (certificate: X509Certificate, issuer: X509Certificate): boolean =>
  certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);

/**
 * Finds the trusted CAs behind a TLS server's certificate. Node.js does not reveal the path that OpenSSL verified. A
 * path ends at its first trusted CA, because servers also send cross-certificates that lead to older roots.
 */
export function followSignatures(
  [leaf, ...others]: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
): X509Certificate[] {
  const issuers = others.filter(({ ca, validToDate }) => ca && validToDate.getTime() >= Date.now());
  const reached = new Set([leaf!]);
  const anchors: X509Certificate[] = [];
  for (const certificate of reached) {
    const anchor = trusted.find((ca) => isIssuedBy(certificate, ca) || ca.raw.equals(certificate.raw));
    if (anchor) anchors.push(anchor);
    else for (const issuer of issuers) if (isIssuedBy(certificate, issuer)) reached.add(issuer);
  }
  return anchors;
}

interface AnchoredChain {
  /** The leaf's. */
  readonly validFromDate: Date;
  readonly anchors: readonly X509Certificate[];
  /** When the next of its certificates expires, which may break a path. */
  readonly changesAtMs: number;
}

export type AnchorFinder = (peer: DetailedPeerCertificate, socket: TLSSocket | undefined) => AnchoredChain;

/**
 * Remembers where the signatures of each chain lead, because following them costs about as much as the handshake. It
 * remembers no verdict: OpenSSL verifies every connection, and distrust is looked up each time.
 */
export function createAnchorFinder(trustedCas: readonly string[]): AnchorFinder {
  const chains = new LRUCache<string, AnchoredChain>({ max: CHAINS_MAX });
  let trusted: X509Certificate[] | undefined;

  function follow(first: ChainLink): AnchoredChain {
    const encoded = listCertificates(first);
    const key = hash('sha256', Buffer.concat(encoded)); // DER is self-delimiting.
    const nowMs = Date.now();
    const known = chains.get(key);
    if (known && nowMs < known.changesAtMs) return known;
    trusted ??= parseCas(trustedCas);
    const certificates = encoded.map((der) => new X509Certificate(der));
    const expiries = certificates.map(({ validToDate }) => validToDate.getTime());
    const chain = {
      validFromDate: certificates[0]!.validFromDate,
      anchors: followSignatures(certificates, trusted),
      changesAtMs: Math.min(...expiries.filter((expiryMs) => expiryMs >= nowMs)),
    };
    chains.set(key, chain);
    return chain;
  }

  return (peer, socket) => {
    const linked = follow(peer);
    if (linked.anchors.length > 0) return linked;
    // Node.js links `peer` by name alone, and drops certificates that were sent out of order. The socket has them all.
    const sent = socket?.getPeerX509Certificate();
    return sent ? follow(sent) : linked;
  };
}
