/**
 * Stores incoming TLS reports (RFC 8460) for the admin UI. The message itself is delivered as usual.
 *
 * A report is verified by a DKIM signature of the reporting domain over the whole body (§3). Any other report is ignored if
 * incoming mail is checked, and otherwise marked as unverified.
 */

import { canonicalDomain, getDomain } from '#domain/formats/address/address.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { walkEntities } from '#domain/formats/mime/tree.ts';
import type { ClassifiedMail } from '#domain/mail/stages.ts';
import type { MailAuthentication } from '#node/mail/dkim/mail-authentication.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTlsReport, type TlsReport } from './read-report.ts';
import { writeTlsReport } from './report-folder.ts';

const REPORT_CONTENT_TYPE = /^application\/tlsrpt\+(?:gzip|json)$/;
const PART_BYTES_MAX = 10 * 1024 * 1024;

/** Never rejects: a report must not stop its message, which still contains it. */
export async function storeTlsReport(
  mail: ClassifiedMail,
  { findAlignedSignature }: Pick<MailAuthentication, 'findAlignedSignature'>,
  layout: Layout,
  nowMs: number,
): Promise<void> {
  if (mail.entity.contentType.value !== 'multipart/report' || mail.header.session.zone !== 'outside') return;
  try {
    const report = extractReport(mail);
    if (!report) return;
    const signature = await findAlignedSignature(mail, findReporterAddress(mail, report));
    if ('signingDomain' in signature)
      writeTlsReport(layout, { ...report, receivedAtMs: nowMs, signingDomain: signature.signingDomain });
    else if (!mail.authResults || signature.fault === 'dkim-unavailable')
      writeTlsReport(layout, { ...report, receivedAtMs: nowMs });
  } catch {
    // A full disk or a damaged file is reported elsewhere.
  }
}

function extractReport({ entity, octets }: ClassifiedMail): TlsReport | null {
  const part = [...walkEntities(entity)].find(({ contentType }) =>
    REPORT_CONTENT_TYPE.test(contentType.value),
  );
  if (!part || part.end - part.bodyStart > PART_BYTES_MAX) return null;
  return readTlsReport(concatChunks(decodedBody(octets, part)));
}

/**
 * An address whose domain, or a parent of it, must have signed. The reporting domain is that of `contact-info`, which
 * `TLS-Report-Submitter` repeats (§5.3). A reporter may send from one of its subdomains, and sign with that.
 */
function findReporterAddress({ entity, from }: ClassifiedMail, { contact = '' }: TlsReport): string {
  const contactDomain = URL.parse(contact)?.hostname || /@([^\s<>@?]+)[^@]*$/.exec(contact)?.[1];
  const domain = canonicalDomain(
    contactDomain ?? firstValue(entity.header, 'tls-report-submitter')?.trim() ?? '',
  );
  return domain && from && getDomain(from).endsWith(`.${domain}`) ? from : `postmaster@${domain ?? ''}`;
}
