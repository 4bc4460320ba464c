/**
 * A recipient domain's TLS requirement, how it combines with the route's TLS level, and how a connection was
 * authenticated. Usable DANE records take precedence over MTA-STS (RFC 8461 §2).
 */

import type { ConnectionOptions, SecureContextOptions } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import type { VerifiedTlsLevel } from '#domain/policy/facts.ts';
import { readCaFile, TextFileError } from '#node/platform/config/read-text-file.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { publicTlsOptions } from '#node/platform/fetch/public-cas.ts';
import { watchPublishedFile } from '#node/platform/files/published-file.ts';
import { sharedCas } from '#node/platform/levels/shared-secrets.ts';
import type { StsPolicy } from './sts-policy.ts';
import { formatTlsa, type Tlsa } from './tlsa.ts';

/**
 * With a post-quantum key share, the ClientHello needs two TCP segments, and some firewalls then drop the connection.
 * `hybrid` sends that share only when the server asks for it. `classic` is for such a server behind such a firewall.
 */
export const KEY_EXCHANGE_GROUPS = {
  hybrid: '?X25519MLKEM768:DEFAULT',
  classic: '?X25519:P-256:?X448:P-384:P-521:ffdhe2048:ffdhe3072',
} as const;
export type KeyExchange = keyof typeof KEY_EXCHANGE_GROUPS;

/** For opportunistic TLS, any version is better than plain text. Other levels need TLS 1.3, or 1.2 with AEAD. */
const LEGACY_TLS = { minVersion: 'TLSv1', ciphers: 'DEFAULT:@SECLEVEL=0' } as const;
export const MODERN_TLS = {
  minVersion: 'TLSv1.2',
  ciphers:
    'TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256:ECDHE+AESGCM:ECDHE+CHACHA20:DHE+AESGCM',
} as const;

export interface DaneRequirement {
  readonly kind: 'dane';
  /** The server's TLSA records; never empty. */
  readonly records: readonly Tlsa[];
  /** The usable records. If there are none, TLS is still mandatory but any certificate is accepted (RFC 7672 §2.2). */
  readonly usable: readonly Tlsa[];
  /** The TLSA base domain, which is also used for SNI. */
  readonly host: string;
  /** With DANE-TA, the certificate must have one of these names (RFC 7672 §3.2.2). */
  readonly names: readonly string[];
}

export type TlsRequirement =
  | { readonly kind: 'none' }
  /** Not enforced in `testing` mode. */
  | { readonly kind: 'mta-sts'; readonly policy: StsPolicy }
  | DaneRequirement;

export const NO_REQUIREMENT: TlsRequirement = { kind: 'none' };

/** What a connection is checked against. DNS returns records in any order, and a renewed policy has new dates. */
function listConditions(requirement: TlsRequirement): string[] {
  if (requirement.kind === 'none') return [];
  if (requirement.kind === 'mta-sts') return [requirement.policy.mode, ...requirement.policy.mx.toSorted()];
  return [requirement.host, ...requirement.names, ...requirement.records.map(formatTlsa).toSorted()];
}

export const isSameRequirement = (a: TlsRequirement, b: TlsRequirement): boolean =>
  a.kind === b.kind && isDeepStrictEqual(listConditions(a), listConditions(b));

/** How the peer's certificate was authenticated. The first two also authenticate the host name. */
export type PeerAuthentication = 'dane' | 'mta-sts' | 'certificate';

/** The effective TLS level. A domain's requirement can only raise the route's level. */
export function effectiveTlsLevel(requirement: TlsRequirement, route: TlsLevel): TlsLevel {
  if (requirement.kind === 'mta-sts' && requirement.policy.mode === 'enforce') return 'verified';
  if (requirement.kind === 'dane' && route !== 'verified') return 'mandatory';
  return route;
}

/** How a connection that succeeded at this level was authenticated. */
export function getPeerAuthentication(
  requirement: TlsRequirement,
  level: TlsLevel,
): PeerAuthentication | null {
  if (requirement.kind === 'dane' && requirement.usable.length > 0) return 'dane';
  if (requirement.kind === 'mta-sts' && requirement.policy.mode === 'enforce') return 'mta-sts';
  return level === 'verified' ? 'certificate' : null;
}

const ACCEPTED_AUTHENTICATIONS: Readonly<Record<VerifiedTlsLevel, readonly (PeerAuthentication | null)[]>> = {
  dane: ['dane'],
  'mta-sts': ['dane', 'mta-sts'],
  listed: ['dane', 'mta-sts', 'certificate'],
};

/** Whether a server that is authenticated in this way may receive a message that is bound to the level. */
export const meetsLevel = (authentication: PeerAuthentication | null, level: VerifiedTlsLevel): boolean =>
  ACCEPTED_AUTHENTICATIONS[level].includes(authentication);

export type TlsLevel = Settings['send']['routes'][number]['tls'];

export type TlsOptionsProvider = (level: TlsLevel, keyExchange?: KeyExchange) => ConnectionOptions;

export type SmtpTlsOptions = (keyExchange: KeyExchange) => ConnectionOptions;

/** Other gateways follow changes of the file at once, so this one does too. While it is unreadable, the last CAs apply. */
function watchCaFile(caFile: string): () => readonly string[] {
  function readCas(): string[] {
    try {
      return [readCaFile(caFile)];
    } catch (error) {
      if (error instanceof TextFileError) return []; // It has no certificate.
      throw error;
    }
  }
  const initialCas = readCas();
  const getCas = watchPublishedFile(caFile, readCas, { error: () => {} });
  return () => getCas() ?? initialCas;
}

/**
 * Like `publicTlsOptions`, with a context for each key exchange. Also trusts the CAs in `caFile`, or else the cluster's.
 * Throws if the file is unreadable.
 */
export function createSmtpTlsOptions(caFile: string | null, context: SecureContextOptions): SmtpTlsOptions {
  const getCas = caFile === null ? () => sharedCas('sendCas') : watchCaFile(caFile);
  const build = (extraCas: readonly string[]) => ({
    extraCas,
    hybrid: publicTlsOptions(extraCas, { ...context, ecdhCurve: KEY_EXCHANGE_GROUPS.hybrid }),
    classic: publicTlsOptions(extraCas, { ...context, ecdhCurve: KEY_EXCHANGE_GROUPS.classic }),
  });
  let options: ReturnType<typeof build> | undefined;
  return (keyExchange) => {
    const extraCas = getCas();
    if (options?.extraCas !== extraCas) options = build(extraCas);
    return options[keyExchange]();
  };
}

/**
 * Reuses the TLS options of each level, because creating a context parses all trust anchors. `caFile` has
 * additional PEM anchors for `verified`. Throws if it is unreadable.
 */
export function createTlsOptionsProvider(caFile: string | null): TlsOptionsProvider {
  const legacy = createSmtpTlsOptions(caFile, LEGACY_TLS);
  const modern = createSmtpTlsOptions(caFile, MODERN_TLS);

  return (level, keyExchange = 'hybrid') => {
    if (level === 'none') return {};
    // The certificate is verified for TLS reports, but always accepted.
    if (level === 'opportunistic') return { ...legacy(keyExchange), rejectUnauthorized: false };
    return { ...modern(keyExchange), rejectUnauthorized: level !== 'mandatory' };
  };
}
