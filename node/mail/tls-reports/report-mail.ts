/** Builds a TLS report and the message that carries it (RFC 8460 §4.4, §5.3). Pure. */

import { addressField, formatHeaderDate, structuredField } from '#domain/formats/mime/header.ts';
import { dayBounds, type PolicyResults, type TlsFailureRow } from '#node/storage/queue/tls-results.ts';

const LINE_CHARS = 76;

export interface ReportMail {
  readonly facts: ReportFacts;
  readonly to: string;
  readonly nowMs: number;
  readonly messageId: string;
  /** The gzipped report. */
  readonly gzipped: Uint8Array;
}

export function buildReportMessage({ facts, to, nowMs, messageId, gzipped }: ReportMail): Uint8Array[] {
  const submitter = submitterDomain(facts);
  const boundary = `tls-report-${facts.day}-${facts.node}`;
  const subject = `Report Domain: ${facts.domain} Submitter: ${submitter} Report-ID: <${reportId(facts)}>`;
  const header = Buffer.concat([
    structuredField('Date', formatHeaderDate(nowMs)),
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
  const base64 = Buffer.from(gzipped).toString('base64');
  const lines = base64.match(new RegExp(`.{1,${LINE_CHARS}}`, 'g')) ?? [];
  const body = [
    '',
    `--${boundary}`,
    'Content-Type: text/plain; charset=us-ascii',
    '',
    `This is an aggregate TLS report from ${submitter} about ${facts.domain}, for ${facts.day} (UTC).`,
    `--${boundary}`,
    'Content-Type: application/tlsrpt+gzip',
    'Content-Transfer-Encoding: base64',
    `Content-Disposition: attachment;\r\n filename="${reportFileName(facts)}"`,
    '',
    ...lines,
    `--${boundary}--`,
    '',
  ];
  return [header, Buffer.from(body.join('\r\n'))];
}

export interface ReportFacts {
  /** The recipient domain. */
  readonly domain: string;
  readonly day: string;
  readonly results: readonly PolicyResults[];
  readonly organisation: string;
  readonly contact: string;
  /** This gateway. Each one reports its own connections. */
  readonly node: string;
}

/** The contact's domain, which is the report's submitter (§5.3). */
export const submitterDomain = ({ contact }: Pick<ReportFacts, 'contact'>): string =>
  contact.slice(contact.lastIndexOf('@') + 1).toLowerCase();

const reportId = (facts: ReportFacts): string =>
  `${facts.day}.${facts.domain}.${facts.node}@${submitterDomain(facts)}`;

/** §5.1 */
function reportFileName(facts: ReportFacts): string {
  const { fromMs, toMs } = dayBounds(facts.day);
  return `${submitterDomain(facts)}!${facts.domain}!${fromMs / 1000}!${toMs / 1000 - 1}!${facts.node}.json.gz`;
}

export function buildReportBody(facts: ReportFacts): string {
  return JSON.stringify({
    'organization-name': facts.organisation,
    'date-range': { 'start-datetime': `${facts.day}T00:00:00Z`, 'end-datetime': `${facts.day}T23:59:59Z` },
    'contact-info': facts.contact,
    'report-id': reportId(facts),
    policies: facts.results.map((policy) => ({
      policy: {
        'policy-type': policy.type,
        'policy-string': policy.lines.length > 0 ? policy.lines : undefined,
        'policy-domain': policy.domain,
        'mx-host': policy.hosts.length > 0 ? policy.hosts : undefined,
      },
      summary: {
        'total-successful-session-count': policy.succeeded,
        'total-failure-session-count': policy.failed,
      },
      'failure-details': policy.faults.length > 0 ? policy.faults.map(toFailureDetail) : undefined,
    })),
  });
}

function toFailureDetail({
  type,
  from,
  host,
  address,
  code,
  sessions,
}: TlsFailureRow): Record<string, unknown> {
  return {
    'result-type': type,
    'sending-mta-ip': from || undefined,
    'receiving-mx-hostname': host || undefined,
    'receiving-ip': address || undefined,
    'failed-session-count': sessions,
    'failure-reason-code': code || undefined,
  };
}
