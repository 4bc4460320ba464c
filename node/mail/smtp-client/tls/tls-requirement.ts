/**
 * What a domain itself demands of the way to its mail server, beside what our own route says, and by what a connection
 * has proven to be that way. DANE goes before MTA-STS (RFC 8461 §2).
 */

import { type ConnectionOptions, createSecureContext, getCACertificates } from 'node:tls';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { StsPolicy } from './sts-policy.ts';
import type { Tlsa } from './tlsa.ts';

/** For opportunistic TLS anything is better than clear text. Elsewhere TLS 1.2 with AEAD and 1.3. */
const LEGACY = { minVersion: 'TLSv1', ciphers: 'DEFAULT:@SECLEVEL=0' } as const;
export const MODERN = {
  minVersion: 'TLSv1.2',
  ciphers:
    'TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256:ECDHE+AESGCM:ECDHE+CHACHA20:DHE+AESGCM',
} as const;

export interface DaneRequirement {
  readonly kind: 'dane';
  /** What the zone publishes for this server, never empty. */
  readonly records: readonly Tlsa[];
  /** Those by which a certificate can be judged. None: any certificate will do, but nothing leaves in clear (RFC 7672 §2.2). */
  readonly usable: readonly Tlsa[];
  /** The name that they were found at, which is also the one for SNI. */
  readonly host: string;
  /** A certificate under a published authority is for one of these (RFC 7672 §3.2.2). */
  readonly names: readonly string[];
}

export type TlsRequirement =
  | { readonly kind: 'none' }
  /** In the mode `testing` nothing is refused for it. */
  | { readonly kind: 'mta-sts'; readonly policy: StsPolicy }
  | DaneRequirement;

export const NO_REQUIREMENT: TlsRequirement = { kind: 'none' };

/** By what the certificate of the other side is known to be the right one; the first two also prove that its name is. */
export type Proof = 'dane' | 'mta-sts' | 'certificate';

/** The level of a connection: a demand never lowers that of the route. */
export function levelFor(requirement: TlsRequirement, route: TlsLevel): TlsLevel {
  if (requirement.kind === 'mta-sts' && requirement.policy.mode === 'enforce') return 'verified';
  if (requirement.kind === 'dane' && route !== 'verified') return 'mandatory';
  return route;
}

/** Of a connection that was made at this level, with everything that it demands. */
export function proofOf(requirement: TlsRequirement, level: TlsLevel): Proof | null {
  if (requirement.kind === 'dane' && requirement.usable.length > 0) return 'dane';
  if (requirement.kind === 'mta-sts' && requirement.policy.mode === 'enforce') return 'mta-sts';
  return level === 'verified' ? 'certificate' : null;
}

export type TlsLevel = Settings['send']['routes'][number]['tls'];

export type TlsOptionsOf = (level: TlsLevel) => ConnectionOptions;

/**
 * TLS options of each level of a route, made once: building a context parses the trust anchors every time.
 * `caFile`: PEM trust anchors for `verified`, beside the built-in ones. Throws when it cannot be read.
 */
export function tlsLevels(caFile: string | null): TlsOptionsOf {
  const own = caFile === null ? [] : [readPemFile(caFile)];
  const result = new Map<TlsLevel, ConnectionOptions>();

  function make(level: TlsLevel): ConnectionOptions {
    if (level === 'none') return {};
    if (level === 'mandatory')
      return { secureContext: createSecureContext(MODERN), rejectUnauthorized: false };
    const ca = [...getCACertificates('default'), ...own];
    // Judged for reports, and taken whatever it is.
    if (level === 'opportunistic')
      return { secureContext: createSecureContext({ ...LEGACY, ca }), rejectUnauthorized: false };
    return { secureContext: createSecureContext({ ...MODERN, ca }), rejectUnauthorized: true };
  }

  return (level) => {
    const options = result.get(level) ?? make(level);
    result.set(level, options);
    return options;
  };
}
