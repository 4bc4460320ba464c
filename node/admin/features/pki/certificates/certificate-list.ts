/**
 * Lists certificates and keys. Filtering uses only the read models, and only the displayed rows are validated, so a
 * page costs about the same with a hundred certificates as with a hundred thousand.
 */

import type { Page, PageRequest } from '#node/admin/server/api/admin-request.ts';
import { paginate } from '#node/admin/server/api/list-rows.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import type { KnownPartnerKey } from '#projections/partner-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';
import {
  certificateKind,
  type RowDeps,
  toCertificateRow,
  toOwnKeyRow,
  toPartnerKeyRow,
} from './certificate-rows.ts';
import type { CertificateRow } from './certificates-types.ts';
import { fingerprintFromId, listOwnCas } from './known-certificates.ts';

/** A list entry with its sort fields. */
type Entry = Pick<CertificateRow, 'kind' | 'technology' | 'notAfterMs'> & {
  readonly address: string;
  readonly issuer?: string;
} & (
    | { readonly certificate: KnownCertificate }
    | { readonly partnerKey: KnownPartnerKey }
    | { readonly ownKey: OwnKey }
  );

export interface CertificateListRequest extends PageRequest {
  readonly kind: CertificateRow['kind'] | null;
  readonly technology: CertificateRow['technology'] | null;
}

export async function listCertificates(
  { models }: ServiceDeps,
  request: CertificateListRequest,
  deps: RowDeps,
): Promise<Page<CertificateRow>> {
  const { kind, technology } = request;
  const isMatch = buildMatcher(request.search);
  const newest = new NewestMatches(request.order ? Infinity : (request.page + 1) * request.pageRows);
  if (technology !== 'openpgp') newest.pushAll(findCertificates(models, request, isMatch));
  if (technology !== 'smime') {
    if (kind === null || kind === 'partner') newest.pushAll(findPartnerKeys(models, isMatch));
    if (kind === null || kind === 'own') newest.pushAll(findOwnKeys(models, isMatch));
  }
  const { rows } = paginate(newest.newestFirst(), request);
  return { rows: await Promise.all(rows.map((entry) => toRow(entry, deps))), total: newest.total };
}

function* findCertificates(
  models: ReadModels,
  { kind, order }: CertificateListRequest,
  isMatch: Matcher,
): Generator<Entry> {
  // Names are sorted by the part that the list shows. This is skipped if no order is requested.
  const toSortName = (name: string): string => {
    if (!order) return name;
    return /(?:^|,\s*)CN=([^,]+)/.exec(name)?.[1] ?? name;
  };
  for (const source of [listOwnCas(models), models.certificates.all()]) {
    for (const certificate of source) {
      if (kind !== null && certificateKind(certificate) !== kind) continue;
      const { subject, issuer, sha256, addresses, notAfter } = certificate.facts;
      if (isMatch(subject, addresses, sha256, issuer))
        yield {
          certificate,
          address: addresses[0] ?? toSortName(subject),
          kind: certificateKind(certificate),
          technology: 'smime',
          issuer: toSortName(issuer),
          notAfterMs: notAfter,
        };
    }
  }
}

function* findPartnerKeys(models: ReadModels, isMatch: Matcher): Generator<Entry> {
  for (const partnerKey of models.partnerKeys.all()) {
    const { userIds, addresses, expiresAt } = partnerKey.facts;
    if (isMatch(userIds[0] ?? '', addresses, partnerKey.fingerprint))
      yield {
        partnerKey,
        address: addresses[0] ?? '',
        kind: 'partner',
        technology: 'openpgp',
        notAfterMs: expiresAt,
      };
  }
}

function* findOwnKeys(models: ReadModels, isMatch: Matcher): Generator<Entry> {
  for (const ownKey of uniqueKeys(models.ownKeys.all())) {
    const { fingerprint = '', owner } = ownKey.facts;
    const address = owner.kind === 'person' ? owner.address : '';
    const user = models.users.findEnrolled(address);
    // The expiry of a key that is no longer in use is known only after parsing it.
    const notAfterMs = user?.openPgp?.fingerprint === fingerprint ? user.openPgp.notAfter : null;
    if (isMatch(user?.name ?? '', [address], fingerprint))
      yield { ownKey, address, kind: 'own', technology: 'openpgp', notAfterMs };
  }
}

/** Keeps only the newest matches, as many as the requested page needs. */
class NewestMatches {
  readonly #limit: number;
  #entries: Entry[] = [];
  total = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  pushAll(entries: Iterable<Entry>): void {
    for (const entry of entries) {
      this.total += 1;
      this.#entries.push(entry);
      if (this.#entries.length > 2 * this.#limit) this.#entries = this.#entries.slice(-this.#limit);
    }
  }

  newestFirst(): Entry[] {
    return this.#entries.toReversed();
  }
}

function toRow(entry: Entry, deps: RowDeps): Promise<CertificateRow> {
  if ('certificate' in entry) return toCertificateRow(entry.certificate, deps);
  return 'partnerKey' in entry ? toPartnerKeyRow(entry.partnerKey, deps) : toOwnKeyRow(entry.ownKey, deps);
}

type Matcher = (name: string, addresses: readonly string[], fingerprint: string, issuer?: string) => boolean;

/** Every keystroke searches all names, so this copies no strings and tests each issuer only once. */
function buildMatcher(search: string): Matcher {
  if (search === '') return () => true;
  const pattern = new RegExp(search.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'i');
  const isHex = /^[0-9a-f]+$/i.test(search);
  const issuerMatches = new Map<string, boolean>();
  return (name, addresses, fingerprint, issuer) => {
    if (pattern.test(name) || addresses.some((address) => pattern.test(address))) return true;
    if (isHex && pattern.test(fingerprint)) return true;
    if (issuer === undefined) return false;
    const isIssuerMatch = issuerMatches.get(issuer) ?? pattern.test(issuer);
    issuerMatches.set(issuer, isIssuerMatch);
    return isIssuerMatch;
  };
}

const isPreferred = (key: OwnKey, existing: OwnKey): boolean =>
  existing.status === 'retired' || (existing.status !== 'active' && key.status === 'active');

/** Deduplicates OpenPGP keys: a key has one record per user and per renewal. */
function uniqueKeys(keys: Iterable<OwnKey>): Iterable<OwnKey> {
  const byFingerprint = new Map<string, OwnKey>();
  for (const key of keys) {
    const id = key.facts.fingerprint;
    if (id === undefined) continue;
    const existing = byFingerprint.get(id);
    if (!existing || isPreferred(key, existing)) byFingerprint.set(id, key);
  }
  return byFingerprint.values();
}

export async function findRowById(
  { models }: ServiceDeps,
  id: string,
  rowDeps: RowDeps,
): Promise<CertificateRow | null> {
  const fingerprint = fingerprintFromId(id);
  const certificate = models.certificates.getWithContents(fingerprint);
  if (certificate) return toCertificateRow(certificate, rowDeps);
  const key = models.partnerKeys.getWithContents(fingerprint);
  return key ? toPartnerKeyRow(key, rowDeps) : null;
}
