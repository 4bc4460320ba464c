/**
 * Parses and verifies a CRL (RFC 5280 §5), and looks up certificates in it.
 *
 * The index holds only each entry's offset; its date and reason are parsed on lookup. `crl-verdict.ts` combines several
 * CRLs into a verdict.
 */

import type { RevocationReason } from '#domain/pki/certificates/certificate.ts';
import { readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { constructedTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import { withX509Errors, type X509Certificate } from './certificate.ts';
import { CrlIndex } from './crl-index.ts';
import { type DistinguishedName, readName } from './distinguished-name.ts';
import { ALL_REASONS, type PointName, readPointName, readReasons } from './distribution-point.ts';
import { iterateExtensions, readDistributionPointUrls } from './extensions.ts';
import { readGeneralNames } from './general-name.ts';
import { type Revocation, reasonFromCode } from './revocation.ts';
import { readSignatureAlgorithm, type SignatureAlgorithm, verifySignature } from './signature-algorithm.ts';
import { malformed, X509Error } from './x509-error.ts';

/** The largest public CRLs are about 10 MB; a million entries would take 40 MB. */
const CRL_BYTES_MAX = 64 * 1024 * 1024;

/** Lifts a hold; used only in delta CRLs. */
const REMOVE_FROM_CRL = 8;

/** The certificates and reasons that a CRL covers (RFC 5280 §5.2.5). */
export interface CrlScope {
  readonly userCertificates: boolean;
  readonly caCertificates: boolean;
  /** Only certificates that name this point; null: all. */
  readonly point: PointName | null;
  readonly reasons: number;
  /** It has entries of other issuers' certificates. */
  readonly indirect: boolean;
}

const FULL_SCOPE: CrlScope = {
  userCertificates: true,
  caCertificates: true,
  point: null,
  reasons: ALL_REASONS,
  indirect: false,
};
const NO_SCOPE: CrlScope = { ...FULL_SCOPE, userCertificates: false, caCertificates: false };

interface CrlExtensions {
  number: bigint | null;
  authorityKeyId: Uint8Array | null;
  scope: CrlScope;
  scopeKey: string;
  deltaBase: bigint | null;
  deltaUrls: readonly string[];
}

export type CrlEntry =
  | Revocation
  /** In a delta CRL: the hold was lifted. */
  | { readonly kind: 'released' };

/** Throws X509Error. `der` must not change afterwards. */
export function readCrl(der: Uint8Array): Crl {
  if (der.length > CRL_BYTES_MAX) throw new X509Error('too-large', 'the CRL is too large');
  return withX509Errors('CRL', () => new Crl(der));
}

export class Crl {
  readonly der: Uint8Array;
  readonly issuer: DistinguishedName;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number | null;
  /** Null in version 1. */
  readonly number: bigint | null;
  readonly authorityKeyId: Uint8Array | null;
  readonly scope: CrlScope;
  /** Equal for CRLs that supersede one another. */
  readonly scopeKey: string;
  /** For a delta CRL, the number of its base CRL; null for a complete CRL (RFC 5280 §5.2.4). */
  readonly deltaBase: bigint | null;
  /** The URLs of this CRL's delta CRLs. */
  readonly deltaUrls: readonly string[];
  readonly #tbs: Uint8Array;
  readonly #algorithm: SignatureAlgorithm;
  readonly #signature: Uint8Array;
  /** The index of an indirect CRL, keyed by issuer and serial number. */
  readonly #byIssuer: ReadonlyMap<string, number> | null;
  readonly #entries: CrlIndex;
  readonly #verifiedBy = new Map<string, boolean>();

  constructor(der: Uint8Array) {
    const outer = readBer(der, TAG.sequence).children();
    const tbs = outer.next(TAG.sequence);
    const algorithm = outer.next(TAG.sequence);
    this.#signature = outer.bits().bytes;
    outer.finish();
    this.der = der;
    this.#tbs = tbs.raw;
    this.#algorithm = readSignatureAlgorithm(readAlgorithm(new BerCursor(algorithm.raw)));

    const fields = tbs.children();
    fields.optional(TAG.integer);
    if (Buffer.compare(fields.next(TAG.sequence).raw, algorithm.raw) !== 0)
      throw malformed('mismatched signature algorithms');
    this.issuer = readName(fields.next(TAG.sequence));
    this.thisUpdateMs = fields.next().time();
    const hasNext = fields.peek === TAG.utcTime || fields.peek === TAG.generalizedTime;
    this.nextUpdateMs = hasNext ? fields.next().time() : null;
    const entries = fields.optional(TAG.sequence);
    const extensions = fields.optional(constructedTag(0))?.children().sequence();
    fields.finish();
    const parsed = readCrlExtensions(extensions);
    this.number = parsed.number;
    this.authorityKeyId = parsed.authorityKeyId;
    this.scopeKey = parsed.scopeKey;
    this.deltaBase = parsed.deltaBase;
    this.deltaUrls = parsed.deltaUrls;
    const [start, end] = entries ? [entries.contentStart, entries.contentEnd] : [0, 0];
    const byIssuer =
      entries && parsed.scope.indirect ? indexByIssuer(entries.children(), this.issuer.key) : null;
    this.#byIssuer = byIssuer?.offsets ?? null;
    this.#entries = new CrlIndex(der, start, byIssuer ? start : end);
    // RFC 5280 §5.3: a CRL with an unknown critical entry extension cannot prove that any certificate is good.
    const hasUnknownExtension = byIssuer?.hasUnknownCritical || this.#entries.hasCriticalExtension;
    this.scope = hasUnknownExtension
      ? { ...parsed.scope, userCertificates: false, caCertificates: false }
      : parsed.scope;
  }

  get entryCount(): number {
    return this.#byIssuer?.size ?? this.#entries.count;
  }

  /** The issuer's key must be allowed to sign CRLs (RFC 5280 §6.3.3 f). The result is cached by key. */
  isSignedBy(issuer: X509Certificate): boolean {
    const { keyUsage } = issuer.extensions;
    if (keyUsage && !keyUsage.has('cRLSign')) return false;
    const cached = this.#verifiedBy.get(issuer.publicKeySha256);
    if (cached !== undefined) return cached;
    const key = issuer.publicKey;
    const usable = key !== null && !this.#algorithm.weak;
    const verified = usable && verifySignature(this.#algorithm, key, this.#tbs, this.#signature);
    this.#verifiedBy.set(issuer.publicKeySha256, verified);
    return verified;
  }

  find(certificate: Pick<X509Certificate, 'serialOctets' | 'issuer'>): CrlEntry | null {
    const { serialOctets, issuer } = certificate;
    const key = indirectKey(issuer.key, octetsKey(serialOctets));
    const offset = this.#byIssuer ? this.#byIssuer.get(key) : this.#entries.find(serialOctets);
    if (offset === undefined || offset === null) return null;
    try {
      return readEntry(this.der, offset);
    } catch (error) {
      if (!(error instanceof Asn1Error || error instanceof X509Error)) throw error;
      // The certificate is listed but its entry is unreadable, so treat it as always revoked.
      return { kind: 'revoked', atMs: 0, reason: 'unspecified' };
    }
  }
}

const octetsKey = (octets: Uint8Array): string =>
  Buffer.from(octets.buffer, octets.byteOffset, octets.length).toString('latin1');

const indirectKey = (issuerKey: string, serial: string): string => `${issuerKey}\n${serial}`;

/**
 * RFC 5280 §5.3.3: an entry without a certificate issuer inherits that of the previous entry, or the CRL's issuer if it
 * is the first.
 */
function indexByIssuer(
  entries: BerCursor,
  crlIssuer: string,
): { readonly offsets: Map<string, number>; readonly hasUnknownCritical: boolean } {
  const offsets = new Map<string, number>();
  let hasUnknownCritical = false;
  let issuer = crlIssuer;
  while (!entries.atEnd) {
    const entry = entries.next(TAG.sequence);
    const fields = entry.children();
    const serial = fields.next(TAG.integer);
    fields.next();
    const extensions = fields.optional(TAG.sequence);
    for (const { type, critical, value } of extensions ? iterateExtensions(extensions.children()) : []) {
      if (type !== OID.certificateIssuer) {
        hasUnknownCritical ||= critical;
        continue;
      }
      const names = readGeneralNames(readBer(value, TAG.sequence).children());
      const directoryName = names.find((name) => name.kind === 'directory');
      if (!directoryName) throw malformed('invalid certificate issuer');
      issuer = directoryName.name.key;
    }
    offsets.set(indirectKey(issuer, octetsKey(serial.content)), entry.start);
  }
  return { offsets, hasUnknownCritical };
}

function readEntry(der: Uint8Array, offset: number): CrlEntry {
  const entry = new BerCursor(der, offset).sequence();
  entry.next(TAG.integer);
  const atMs = entry.next().time();
  let reason: RevocationReason = 'unspecified';
  let invalidity: Pick<Revocation, 'invalidFromMs'> = {};
  const extensions = entry.optional(TAG.sequence);
  for (const { type, value } of extensions ? iterateExtensions(extensions.children()) : []) {
    if (type === OID.invalidityDate) invalidity = { invalidFromMs: readBer(value).time() };
    if (type !== OID.reasonCode) continue;
    const code = readBer(value, TAG.enumerated).number();
    if (code === REMOVE_FROM_CRL) return { kind: 'released' };
    reason = reasonFromCode(code);
  }
  return { kind: 'revoked', atMs, reason, ...invalidity };
}

function readCrlExtensions(cursor: BerCursor | undefined): CrlExtensions {
  const found: CrlExtensions = {
    number: null,
    authorityKeyId: null,
    scope: FULL_SCOPE,
    scopeKey: '',
    deltaBase: null,
    deltaUrls: [],
  };
  for (const { type, critical, value } of cursor ? iterateExtensions(cursor) : []) {
    if (type === OID.crlNumber) found.number = readBer(value, TAG.integer).integer();
    else if (type === OID.authorityKeyIdentifier) {
      const fields = readBer(value, TAG.sequence).children();
      found.authorityKeyId = fields.optionalContext(0)?.octets() ?? null;
    } else if (type === OID.issuingDistributionPoint) {
      found.scope = readScope(value);
      found.scopeKey = octetsKey(value);
    } else if (type === OID.deltaCrlIndicator) found.deltaBase = readBer(value, TAG.integer).integer();
    else if (type === OID.freshestCrl) found.deltaUrls = readDistributionPointUrls(value);
    // RFC 5280 §5.2: a CRL with an unknown critical extension covers no certificates.
    else if (critical) return { ...found, scope: NO_SCOPE, scopeKey: type };
  }
  return found;
}

/** RFC 5280 §5.2.5 */
function readScope(value: Uint8Array): CrlScope {
  const fields = readBer(value, TAG.sequence).children();
  const point = fields.optionalContext(0);
  const flag = (tag: number): boolean =>
    fields.optionalContext(tag)?.content.some((octet) => octet !== 0) ?? false;
  const onlyUserCerts = flag(1);
  const onlyCaCerts = flag(2);
  const onlySomeReasons = fields.optionalContext(3);
  const indirect = flag(4);
  if (flag(5)) return NO_SCOPE; // Only attribute certificates.
  return {
    userCertificates: !onlyCaCerts,
    caCertificates: !onlyUserCerts,
    point: point && readPointName(point),
    reasons: onlySomeReasons ? readReasons(onlySomeReasons) : ALL_REASONS,
    indirect,
  };
}
