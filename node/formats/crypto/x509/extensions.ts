/** Parses certificate extensions (RFC 5280 §4.2). Duplicates are rejected and unknown critical extensions are recorded. */
import { type BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { decodeNumber } from '#node/formats/crypto/asn1/ber-values.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { type DistributionPoint, readDistributionPoint } from './distribution-point.ts';
import { type GeneralName, readGeneralName, readGeneralNames } from './general-name.ts';
import { malformed } from './x509-error.ts';

/** RFC 5280 §4.2.1.3, by bit number. */
export const KEY_USAGE = [
  'digitalSignature',
  'nonRepudiation',
  'keyEncipherment',
  'dataEncipherment',
  'keyAgreement',
  'keyCertSign',
  'cRLSign',
  'encipherOnly',
  'decipherOnly',
] as const;
export type KeyUsageBit = (typeof KEY_USAGE)[number];

export interface NameConstraints {
  readonly permitted: readonly GeneralName[];
  readonly excluded: readonly GeneralName[];
  /** A subtree has a minimum or maximum, which RFC 5280 does not use and this code cannot evaluate. */
  readonly hasDistances: boolean;
}

interface PolicyConstraints {
  readonly requireExplicitPolicy: number | null;
  readonly inhibitPolicyMapping: number | null;
}

/** A null or empty value means that the extension is absent. */
export interface Extensions {
  readonly subjectKeyId: Uint8Array | null;
  readonly authorityKeyId: Uint8Array | null;
  readonly keyUsage: ReadonlySet<KeyUsageBit> | null;
  readonly keyUsageCritical: boolean;
  readonly extendedKeyUsage: readonly string[] | null;
  readonly extendedKeyUsageCritical: boolean;
  readonly basicConstraints: { readonly ca: boolean; readonly pathLength: number | null } | null;
  readonly subjectAltName: readonly GeneralName[];
  readonly nameConstraints: NameConstraints | null;
  readonly policies: readonly string[];
  readonly policyMappings: readonly { readonly from: string; readonly to: string }[];
  readonly policyConstraints: PolicyConstraints | null;
  readonly inhibitAnyPolicy: number | null;
  readonly distributionPoints: readonly DistributionPoint[];
  /** The HTTP and LDAP URLs of CRLs. */
  readonly crlUrls: readonly string[];
  /** The URLs of delta CRLs (RFC 5280 §4.2.1.15). */
  readonly deltaUrls: readonly string[];
  readonly ocspUrls: readonly string[];
  readonly issuerUrls: readonly string[];
  /** This OCSP responder needs no revocation check (RFC 6960 §4.2.2.2.1). */
  readonly ocspNoCheck: boolean;
  /** Unsupported critical extensions, which make the certificate unusable (RFC 5280 §4.2). */
  readonly unknownCritical: readonly string[];
}

export const NO_EXTENSIONS: Extensions = {
  subjectKeyId: null,
  authorityKeyId: null,
  keyUsage: null,
  keyUsageCritical: false,
  extendedKeyUsage: null,
  extendedKeyUsageCritical: false,
  basicConstraints: null,
  subjectAltName: [],
  nameConstraints: null,
  policies: [],
  policyMappings: [],
  policyConstraints: null,
  inhibitAnyPolicy: null,
  distributionPoints: [],
  crlUrls: [],
  deltaUrls: [],
  ocspUrls: [],
  issuerUrls: [],
  ocspNoCheck: false,
  unknownCritical: [],
};

const EXTENSIONS_MAX = 100; // Real certificates have about ten.

/** Each reader returns the fields that its extension determines. */
const READERS: Readonly<Record<string, (value: Uint8Array, critical: boolean) => Partial<Extensions>>> = {
  [OID.subjectKeyIdentifier]: (value) => ({ subjectKeyId: readBer(value, TAG.octetString).octets() }),
  [OID.authorityKeyIdentifier]: (value) => ({
    authorityKeyId: readSequence(value).optionalContext(0)?.octets() ?? null,
  }),
  [OID.keyUsage]: (value, critical) => ({ keyUsage: readKeyUsage(value), keyUsageCritical: critical }),
  [OID.extendedKeyUsage]: (value, critical) => ({
    extendedKeyUsage: readAll(readSequence(value), (usages) => usages.oid()),
    extendedKeyUsageCritical: critical,
  }),
  [OID.basicConstraints]: (value) => ({ basicConstraints: readBasicConstraints(value) }),
  [OID.subjectAltName]: (value) => ({ subjectAltName: readGeneralNames(readSequence(value)) }),
  [OID.nameConstraints]: (value) => ({ nameConstraints: readNameConstraints(value) }),
  [OID.certificatePolicies]: (value) => ({
    policies: readAll(readSequence(value), (policies) => policies.sequence().oid()),
  }),
  [OID.policyMappings]: (value) => ({ policyMappings: readPolicyMappings(value) }),
  [OID.policyConstraints]: (value) => ({ policyConstraints: readPolicyConstraints(value) }),
  [OID.inhibitAnyPolicy]: (value) => ({ inhibitAnyPolicy: readBer(value, TAG.integer).number() }),
  [OID.crlDistributionPoints]: (value) => {
    const distributionPoints = readPoints(value);
    return { distributionPoints, crlUrls: listUrls(distributionPoints) };
  },
  [OID.freshestCrl]: (value) => ({ deltaUrls: readDistributionPointUrls(value) }),
  [OID.authorityInfoAccess]: readAuthorityInfoAccess,
  [OID.ocspNoCheck]: () => ({ ocspNoCheck: true }),
};

/** Reads the SEQUENCE OF Extension. */
export function readExtensions(cursor: BerCursor): Extensions {
  let found = NO_EXTENSIONS;
  const unknownCritical: string[] = [];
  const seen = new Set<string>();
  for (const { type, critical, value } of iterateExtensions(cursor)) {
    if (seen.has(type)) throw malformed('duplicate extension'); // RFC 5280 §4.2
    if (seen.add(type).size > EXTENSIONS_MAX) throw malformed('too many extensions');
    const read = READERS[type];
    if (read) found = { ...found, ...read(value, critical) };
    else if (critical) unknownCritical.push(type);
    if (type === OID.certificatePolicies && critical && !qualifiersAreKnown(value))
      unknownCritical.push(type);
  }
  return { ...found, unknownCritical };
}

export function* iterateExtensions(
  cursor: BerCursor,
): Generator<{ readonly type: string; readonly critical: boolean; readonly value: Uint8Array }> {
  while (!cursor.atEnd) {
    const extension = cursor.sequence();
    const type = extension.oid();
    const critical = extension.optional(TAG.boolean)?.boolean() ?? false;
    const value = extension.octets();
    extension.finish();
    yield { type, critical, value };
  }
}

const readSequence = (value: Uint8Array): BerCursor => readBer(value, TAG.sequence).children();

function readAll<T>(cursor: BerCursor, read: (cursor: BerCursor) => T): T[] {
  const items: T[] = [];
  while (!cursor.atEnd) items.push(read(cursor));
  return items;
}

function readKeyUsage(value: Uint8Array): Set<KeyUsageBit> {
  const { bytes } = readBer(value, TAG.bitString).bits();
  return new Set(KEY_USAGE.filter((_, bit) => (bytes[bit >> 3] ?? 0) & (0x80 >> (bit & 7))));
}

function readBasicConstraints(value: Uint8Array): Extensions['basicConstraints'] {
  const fields = readSequence(value);
  const ca = fields.optional(TAG.boolean)?.boolean() ?? false;
  const pathLength = fields.optional(TAG.integer)?.number() ?? null;
  fields.finish();
  if (pathLength !== null && pathLength < 0) throw malformed('negative path length');
  return { ca, pathLength };
}

function readNameConstraints(value: Uint8Array): NameConstraints {
  const fields = readSequence(value);
  const permitted = readSubtrees(fields.optionalContext(0)?.children());
  const excluded = readSubtrees(fields.optionalContext(1)?.children());
  fields.finish();
  return {
    permitted: permitted.map(({ base }) => base),
    excluded: excluded.map(({ base }) => base),
    hasDistances: [...permitted, ...excluded].some(({ hasDistance }) => hasDistance),
  };
}

function readPolicyMappings(value: Uint8Array): Extensions['policyMappings'] {
  return readAll(readSequence(value), (mappings) => {
    const mapping = mappings.sequence();
    return { from: mapping.oid(), to: mapping.oid() };
  });
}

function readPolicyConstraints(value: Uint8Array): PolicyConstraints {
  const fields = readSequence(value);
  const requireExplicitPolicy = readOptionalCount(fields, 0);
  const inhibitPolicyMapping = readOptionalCount(fields, 1);
  fields.finish();
  return { requireExplicitPolicy, inhibitPolicyMapping };
}

function readAuthorityInfoAccess(value: Uint8Array): Pick<Extensions, 'ocspUrls' | 'issuerUrls'> {
  const accesses = readAll(readSequence(value), (descriptions) => {
    const description = descriptions.sequence();
    return { method: description.oid(), location: readGeneralName(description.next()) };
  });
  const urls = (expected: string): string[] =>
    accesses.flatMap(({ method, location }) =>
      method === expected && location.kind === 'uri' ? [location.value] : [],
    );
  return { ocspUrls: urls(OID.ocsp), issuerUrls: urls(OID.caIssuers) };
}

/** §4.2.1.4: if the policies are critical, their qualifiers must be understood too. Both known qualifiers are informational. */
function qualifiersAreKnown(value: Uint8Array): boolean {
  const qualifiers = readAll(readSequence(value), (policies) => {
    const policy = policies.sequence();
    policy.oid();
    const found = policy.optional(TAG.sequence)?.children();
    return found ? readAll(found, (item) => item.sequence().oid()) : [];
  });
  const known: readonly string[] = [OID.policyQualifierCps, OID.policyQualifierNotice];
  return qualifiers.flat().every((type) => known.includes(type));
}

interface Subtree {
  readonly base: GeneralName;
  readonly hasDistance: boolean;
}

/** RFC 5280 §4.2.1.10: minimum is always 0, though some issuers encode it, and maximum is absent. */
function readSubtrees(cursor: BerCursor | undefined): Subtree[] {
  if (!cursor) return [];
  return readAll(cursor, (subtrees) => {
    const subtree = subtrees.sequence();
    const base = readGeneralName(subtree.next());
    const minimum = readOptionalCount(subtree, 0);
    const maximum = readOptionalCount(subtree, 1);
    subtree.finish();
    return { base, hasDistance: (minimum ?? 0) !== 0 || maximum !== null };
  });
}

function readOptionalCount(cursor: BerCursor, tag: number): number | null {
  const found = cursor.optionalContext(tag);
  return found && decodeNumber(found.content);
}

const readPoints = (value: Uint8Array): DistributionPoint[] =>
  readAll(readSequence(value), (points) => readDistributionPoint(points.sequence()));

const listUrls = (points: readonly DistributionPoint[]): string[] =>
  points.flatMap((point) => point.name?.urls ?? []);

/** The URLs in CRLDistributionPoints. */
export const readDistributionPointUrls = (value: Uint8Array): string[] => listUrls(readPoints(value));
