/** The mail that carries a report (RFC 8460 §5.3): a line for people, and the report for programs. */

import { dateText } from '#domain/formats/mime/date-text.ts';
import { addressField, structuredField } from '#domain/formats/mime/header.ts';
import { type ReportFacts, reportFileOf, reportIdOf, submitterOf } from './report-body.ts';

const LINE_CHARS = 76;

export interface ReportMail {
  readonly facts: ReportFacts;
  readonly to: string;
  readonly nowMs: number;
  readonly messageId: string;
  /** By gzip. */
  readonly packed: Uint8Array;
}

export function reportMail({ facts, to, nowMs, messageId, packed }: ReportMail): Uint8Array[] {
  const submitter = submitterOf(facts);
  const boundary = `tls-report-${facts.day}-${facts.node}`;
  const subject = `Report Domain: ${facts.domain} Submitter: ${submitter} Report-ID: <${reportIdOf(facts)}>`;
  const header = Buffer.concat([
    structuredField('Date', dateText(nowMs)),
    addressField('From', facts.contact),
    addressField('To', to),
    structuredField('Subject', subject),
    structuredField('Message-ID', messageId),
    structuredField('Auto-Submitted', 'auto-generated'),
    structuredField('TLS-Report-Domain', facts.domain),
    structuredField('TLS-Report-Submitter', submitter),
    structuredField('MIME-Version', '1.0'),
    Buffer.from(`Content-Type: multipart/report; report-type="tlsrpt";\r\n boundary="${boundary}"\r\n`),
  ]);
  const lines =
    Buffer.from(packed)
      .toString('base64')
      .match(new RegExp(`.{1,${LINE_CHARS}}`, 'g')) ?? [];
  const body = [
    '',
    `--${boundary}`,
    'Content-Type: text/plain; charset=us-ascii',
    '',
    `This is an aggregate TLS report from ${submitter} about ${facts.domain}, for ${facts.day} (UTC).`,
    `--${boundary}`,
    'Content-Type: application/tlsrpt+gzip',
    'Content-Transfer-Encoding: base64',
    `Content-Disposition: attachment;\r\n filename="${reportFileOf(facts)}"`,
    '',
    ...lines,
    `--${boundary}--`,
    '',
  ];
  return [header, Buffer.from(body.join('\r\n'))];
}
