/** Describes a server's certificate and the TLSA records that vouch for it, for messages that are bound to verified TLS. */

import type { TLSSocket } from 'node:tls';
import type { SmtpSession } from '#node/mail/smtp-client/session.ts';
import { SessionError } from '#node/mail/smtp-client/session-error.ts';
import type { TlsRequirement } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { DANE_EE, formatTlsa, matchesTlsa } from '#node/mail/smtp-client/tls/tlsa.ts';

const EVIDENCE_RECORDS_MAX = 3;
const EVIDENCE_CHARS_MAX = 200; // Per name or record. Both come from the other side.

export function describeCertificate({ socket }: SmtpSession, requirement: TlsRequirement): string {
  const certificate = (socket as TLSSocket).getPeerX509Certificate();
  if (!certificate) throw new SessionError('tls', 'the server has no certificate');
  const truncate = (text = ''): string => text.replace(/\p{Cc}+/gu, ', ').slice(0, EVIDENCE_CHARS_MAX);
  const { subject, issuer, fingerprint256 } = certificate;
  const digest = fingerprint256.replaceAll(':', '').toLowerCase();
  const usable = requirement.kind === 'dane' ? requirement.usable : [];
  const pinned = usable.find((record) => record.usage === DANE_EE && matchesTlsa(record, certificate));
  const records = pinned
    ? [pinned]
    : usable.filter(({ usage }) => usage !== DANE_EE).slice(0, EVIDENCE_RECORDS_MAX);
  return [
    `certificate ${truncate(subject)}, issued by ${truncate(issuer)}, SHA-256 ${digest}`,
    ...records.map((record) => `TLSA ${truncate(formatTlsa(record))}`),
  ].join('; ');
}
