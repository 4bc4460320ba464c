/** CRL distribution points (RFC 5280 §4.2.1.13, §5.2.5): which CRL covers which certificates, and for which reasons. */
import type { BerCursor, BerElement } from '#node/formats/crypto/asn1/ber-reader.ts';
import { type DistinguishedName, readRdnKey } from './distinguished-name.ts';
import { readGeneralNames } from './general-name.ts';

/** ReasonFlags as a mask, `keyCompromise` = 1 << 1; bit 0 is not used. */
export const ALL_REASONS = 0b1_1111_1110;

/** A distribution point's names. A certificate's point matches a CRL's if they share any name. */
export interface PointName {
  readonly urls: readonly string[];
  /** `crlIssuer` is needed to complete a relative name. */
  keys(crlIssuer: DistinguishedName): readonly string[];
}

export interface DistributionPoint {
  /** Null if the CRL is identified only by its issuer. */
  readonly name: PointName | null;
  readonly reasons: number;
  /** The CRL's signers; empty if the certificate's issuer signs it. */
  readonly crlIssuers: readonly DistinguishedName[];
}

export function readDistributionPoint(point: BerCursor): DistributionPoint {
  const name = point.optionalContext(0);
  const reasons = point.optionalContext(1);
  const crlIssuer = point.optionalContext(2);
  return {
    name: name && readPointName(name),
    reasons: reasons ? readReasons(reasons) : ALL_REASONS,
    crlIssuers: crlIssuer
      ? readGeneralNames(crlIssuer.children()).flatMap((generalName) =>
          generalName.kind === 'directory' ? [generalName.name] : [],
        )
      : [],
  };
}

/** DistributionPointName: [0] fullName, [1] nameRelativeToCRLIssuer. */
export function readPointName(element: BerElement): PointName {
  const fields = element.children();
  const full = fields.optionalContext(0);
  if (full) {
    const names = readGeneralNames(full.children());
    const keys = names.flatMap((generalName) => {
      if (generalName.kind === 'uri') return [`uri:${generalName.value}`];
      return generalName.kind === 'directory' ? [`dn:${generalName.name.key}`] : [];
    });
    return {
      urls: names.flatMap((generalName) => (generalName.kind === 'uri' ? [generalName.value] : [])),
      keys: () => keys,
    };
  }
  const relative = readRdnKey(fields.next().children());
  return { urls: [], keys: (crlIssuer) => [`dn:${crlIssuer.key},${relative}`] };
}

export function readReasons(element: BerElement): number {
  const { bytes } = element.bits();
  let mask = 0;
  for (let bit = 1; bit <= 8; bit += 1) if ((bytes[bit >> 3] ?? 0) & (0x80 >> (bit & 7))) mask |= 1 << bit;
  return mask;
}
