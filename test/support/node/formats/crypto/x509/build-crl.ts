/** Builds CRLs of any shape for tests: partitioned, delta, limited to some reasons, and indirect. */
import { sign } from 'node:crypto';
import {
  bitString,
  boolean,
  type DerNode,
  encodeDer,
  enumerated,
  explicit,
  ia5String,
  implicit,
  integer,
  namedBits,
  sequence,
  time,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { writeSignatureAlgorithm } from '#node/formats/crypto/x509/signature-algorithm.ts';
import { DAY, extension, NOW, type TestCertificate } from './build-certificate.ts';

export interface CrlShape {
  readonly revoked?: readonly X509Certificate[];
  /** Entries that lift a hold. */
  readonly released?: readonly X509Certificate[];
  /** Entries name the issuer of their certificate. */
  readonly indirect?: boolean;
  /** It covers only certificates that name this distribution point. */
  readonly at?: string;
  /** By number (RFC 5280 §5.3.1). */
  readonly reasons?: readonly number[];
  readonly number?: number;
  readonly changesSince?: number;
  readonly deltaAt?: string;
  readonly thisUpdateMs?: number;
  /** Null omits the field. */
  readonly nextUpdateMs?: number | null;
  /** It covers only this kind of certificate. */
  readonly only?: 'users' | 'authorities' | 'attributes';
  /** The reason code for all entries. */
  readonly reason?: number;
  /** Additional extensions for the CRL, and for each entry. */
  readonly more?: readonly DerNode[];
  readonly moreOfEntry?: readonly DerNode[];
  /** Raw entries, instead of `revoked`. */
  readonly lines?: Uint8Array;
}

const ONLY = { users: 1, authorities: 2, attributes: 5 } as const;

const url = (address: string): DerNode => implicit(6, ia5String(address));
const distributionPoint = (address: string): DerNode => explicit(0, implicit(0, sequence(url(address))));

export interface PointShape {
  readonly at?: string;
  readonly reasons?: readonly number[];
  readonly crlIssuer?: X509Certificate;
}

/** For a certificate's `more`. */
export const distributionPoints = (...points: readonly PointShape[]): DerNode =>
  extension(
    OID.crlDistributionPoints,
    sequence(
      ...points.map(({ at, reasons, crlIssuer }) =>
        sequence(
          ...(at ? [distributionPoint(at)] : []),
          ...(reasons ? [implicit(1, namedBits(...reasons))] : []),
          ...(crlIssuer ? [implicit(2, sequence(explicit(4, crlIssuer.subject.der)))] : []),
        ),
      ),
    ),
  );

export function makeCrl(issuer: TestCertificate, shape: CrlShape): Uint8Array {
  const { revoked = [], released = [], number = 1, thisUpdateMs = NOW - DAY, only, reason = 1 } = shape;
  const { nextUpdateMs = thisUpdateMs + 2 * DAY, lines } = shape;
  const scope = [
    ...(shape.at ? [distributionPoint(shape.at)] : []),
    ...(only && only !== 'attributes' ? [implicit(ONLY[only], boolean(true))] : []),
    ...(shape.reasons ? [implicit(3, namedBits(...shape.reasons))] : []),
    ...(shape.indirect ? [implicit(4, boolean(true))] : []),
    ...(only === 'attributes' ? [implicit(ONLY[only], boolean(true))] : []),
  ];
  const entry = (certificate: X509Certificate, reasonCode: number): DerNode =>
    sequence(
      integer(certificate.serialOctets),
      time(thisUpdateMs),
      sequence(
        extension(OID.reasonCode, enumerated(reasonCode)),
        ...(shape.indirect
          ? [extension(OID.certificateIssuer, sequence(explicit(4, certificate.issuer.der)), true)]
          : []),
        ...(shape.moreOfEntry ?? []),
      ),
    );
  const entries = [
    ...revoked.map((certificate) => entry(certificate, reason)),
    ...released.map((certificate) => entry(certificate, 8)),
  ];
  const algorithm = writeSignatureAlgorithm({ scheme: 'ecdsa', hash: 'sha256' });
  const tbs = encodeDer(
    sequence(
      integer(1),
      algorithm,
      issuer.certificate.subject.der,
      time(thisUpdateMs),
      ...(nextUpdateMs === null ? [] : [time(nextUpdateMs)]),
      ...(lines ? [sequence(lines)] : entries.length > 0 ? [sequence(...entries)] : []),
      explicit(
        0,
        sequence(
          extension(OID.crlNumber, integer(number)),
          ...(scope.length > 0 ? [extension(OID.issuingDistributionPoint, sequence(...scope), true)] : []),
          ...(shape.changesSince === undefined
            ? []
            : [extension(OID.deltaCrlIndicator, integer(shape.changesSince), true)]),
          ...(shape.deltaAt
            ? [extension(OID.freshestCrl, sequence(sequence(distributionPoint(shape.deltaAt))))]
            : []),
          ...(shape.more ?? []),
        ),
      ),
    ),
  );
  return encodeDer(sequence(tbs, algorithm, bitString(sign('sha256', tbs, issuer.key))));
}
