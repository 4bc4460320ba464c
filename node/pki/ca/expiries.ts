/**
 * What ends when: keys and certificates in use, ours and partners', authorities, revocation lists, and the certificates of
 * this gateway's own TLS servers; each with who has to do something before.
 *
 * A certificate that another one follows for each of its addresses is none of them: its end changes nothing.
 */

import { X509Certificate as NodeCertificate } from 'node:crypto';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { certificatePath } from '#node/pki/tls/certificate-folder.ts';
import { readIfExists } from '#node/platform/files/read-if-exists.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import { perAddress } from '#projections/per-address.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** Something in use that ends. */
export interface EndingRow {
  readonly what:
    | 'own-certificate'
    | 'own-imported-certificate'
    | 'own-openpgp'
    | 'partner-certificate'
    | 'partner-openpgp'
    | 'own-authority'
    | 'own-list'
    | 'trust-anchor'
    | 'own-server'
    | 'cloud-certificate'
    | 'server-file';
  /** Null: it has no page of its own. */
  readonly id: string | null;
  /** Whose, or the setting that names it. */
  readonly name: string;
  readonly endsAtMs: number;
}

export interface ExpiryDeps extends Pick<ProcessContext, 'settings' | 'layout'> {
  readonly models: ReadModels;
}

const SHOW_EXPIRED_MS = 30 * DAY_MS; // What has ended longer ago nobody misses.

/** The first to end first; of partners only what ends until `partnersUntilMs`. */
export function listExpiries(parts: ExpiryDeps, nowMs: number, partnersUntilMs: number): EndingRow[] {
  const { models } = parts;
  const rows = [
    ...ofPeople(models),
    ...(partnersUntilMs > 0 ? ofPartners(models, nowMs, partnersUntilMs) : []),
    ...ofAuthorities(models),
    ...ofServers(parts),
    ...ofClouds(models),
  ];
  return rows
    .filter(({ endsAtMs }) => endsAtMs > nowMs - SHOW_EXPIRED_MS)
    .sort((a, b) => a.endsAtMs - b.endsAtMs);
}

function* ofPeople({ people, certificates }: ReadModels): Iterable<EndingRow> {
  for (const { address, smime, openPgp } of people.people()) {
    for (const id of new Set([smime?.signature.certificate, smime?.encryption.certificate])) {
      const known = id === undefined ? null : certificates.get(id);
      if (!known) continue;
      const what = known.origin === 'own-ca' ? 'own-certificate' : 'own-imported-certificate';
      yield rowOf(known, what, address);
    }
    if (openPgp && openPgp.notAfter !== null) {
      const id = `openpgp/${openPgp.fingerprint}`;
      yield { what: 'own-openpgp', id, name: address, endsAtMs: openPgp.notAfter };
    }
  }
}

function* ofPartners(
  { certificates, partnerKeys }: ReadModels,
  nowMs: number,
  untilMs: number,
): Iterable<EndingRow> {
  const lastEndOf = perAddress((address) =>
    certificates
      .ofAddress(address)
      .reduce((last, item) => (encrypts(item) ? Math.max(last, item.facts.notAfter) : last), 0),
  );
  for (const known of certificates.all()) {
    const { facts, origin } = known;
    if (facts.notAfter > untilMs) continue;
    if (facts.keyId !== null || origin === 'own-ca' || origin === 'directory' || !encrypts(known)) continue;
    if (facts.notAfter < nowMs - SHOW_EXPIRED_MS) continue;
    const last = facts.addresses.find((address) => lastEndOf(address) <= facts.notAfter);
    if (last !== undefined) yield rowOf(known, 'partner-certificate', last);
  }
  for (const { facts, status, fingerprint } of partnerKeys.all()) {
    if (status !== 'trusted' || facts.expiresAt === null || facts.expiresAt > untilMs) continue;
    const name = facts.addresses[0] ?? facts.userIds[0] ?? fingerprint;
    yield { what: 'partner-openpgp', id: `openpgp/${fingerprint}`, name, endsAtMs: facts.expiresAt };
  }
}

const encrypts = ({ status, trust, facts }: KnownCertificate): boolean =>
  status === 'known' && trust !== 'distrusted' && facts.usages.includes('encrypt');

const rowOf = ({ facts }: KnownCertificate, what: EndingRow['what'], name: string): EndingRow => ({
  what,
  id: `smime/${facts.sha256}`,
  name,
  endsAtMs: facts.notAfter,
});

function* ofAuthorities({ authorities }: ReadModels): Iterable<EndingRow> {
  const own = new Set<string>();
  for (const { facts, crl } of authorities.authorities()) {
    const { sha256, subject: name, notAfter } = facts;
    own.add(sha256);
    yield { what: 'own-authority', id: `smime/${sha256}`, name, endsAtMs: notAfter };
    if (crl) yield { what: 'own-list', id: null, name, endsAtMs: crl.nextUpdate };
  }
  for (const { facts } of authorities.anchors()) {
    const { sha256, subject: name, notAfter } = facts;
    if (!own.has(sha256)) yield { what: 'trust-anchor', id: `smime/${sha256}`, name, endsAtMs: notAfter };
  }
}

function* ofServers({ settings, layout }: Pick<ExpiryDeps, 'settings' | 'layout'>): Iterable<EndingRow> {
  for (const part of ['receive', 'web', 'portal', 'publish', 'webmail'] as const) {
    const path = settings[part]?.tlsCertificate;
    if (path) yield* serverRow('server-file', `${part}.tlsCertificate`, path);
  }
  if (!settings.receive.tlsCertificate)
    yield* serverRow('own-server', 'STARTTLS', certificatePath(layout.receiveTls));
  for (const [part, name, folder] of [
    [settings.web, 'HTTPS', layout.webTls],
    [settings.publish, 'publish.tls', layout.publishTls],
  ] as const) {
    if (part?.tls === 'own-ca' && !part.tlsCertificate)
      yield* serverRow('own-server', name, certificatePath(folder));
  }
}

/** What the gateway shows a mail server in the cloud, which takes no mail from it without. */
function* ofClouds({ cloudServers }: ReadModels): Iterable<EndingRow> {
  for (const { name, certificate } of cloudServers.all()) {
    if (certificate) yield { what: 'cloud-certificate', id: null, name, endsAtMs: certificate.notAfterMs };
  }
}

function* serverRow(what: EndingRow['what'], name: string, path: string): Iterable<EndingRow> {
  try {
    const pem = readIfExists(path);
    if (pem) yield { what, id: null, name, endsAtMs: new NodeCertificate(pem).validToDate.getTime() };
  } catch {
    // The server that uses an unreadable file has already reported it.
  }
}

/** Days before the end from which on an operator is asked to act; what goes on by itself is none of these. */
const WARN_DAYS: Partial<Record<EndingRow['what'], number>> = {
  'own-authority': 90, // A new one has to reach partners first.
  'trust-anchor': 30,
  'own-imported-certificate': 14,
  'cloud-certificate': 14,
  'server-file': 14, // Whoever renews it by a program does so 30 days before.
  'own-list': 2, // It is renewed four days before: something is wrong.
};

/** What an operator has to do something about now. */
export function needingAction(rows: readonly EndingRow[], nowMs: number): EndingRow[] {
  return rows.filter(({ what, endsAtMs }) => {
    const days = WARN_DAYS[what];
    return days !== undefined && endsAtMs < nowMs + days * DAY_MS;
  });
}

/** The lists last a week, so they always end soon. That is no news until their renewal is overdue. */
export function isRoutine({ what, endsAtMs }: Pick<EndingRow, 'what' | 'endsAtMs'>, nowMs: number): boolean {
  return what === 'own-list' && endsAtMs >= nowMs + (WARN_DAYS[what] ?? 0) * DAY_MS;
}

/** For the alarm: the one that ends first, and how many there are. */
export function expiringSoon(
  rows: readonly EndingRow[],
  nowMs: number,
): { readonly count: number; readonly name: string; readonly endsAtMs: number } | null {
  const soon = needingAction(rows, nowMs);
  return soon[0] ? { count: soon.length, name: soon[0].name, endsAtMs: soon[0].endsAtMs } : null;
}
