/** The report itself (RFC 8460 §4.4), and how it is named. Pure. */
import { boundsOf, type PolicyResults, type TlsFaultRow } from '#node/storage/queue/tls-results.ts';

export interface ReportFacts {
  /** That the mails were for. */
  readonly domain: string;
  readonly day: string;
  readonly results: readonly PolicyResults[];
  readonly organisation: string;
  readonly contact: string;
  /** Of this gateway: each one reports its own connections. */
  readonly node: string;
}

/** Domain of the contact, which a report names as the one who submits it (§5.3). */
export const submitterOf = ({ contact }: Pick<ReportFacts, 'contact'>): string =>
  contact.slice(contact.lastIndexOf('@') + 1).toLowerCase();

export const reportIdOf = (facts: ReportFacts): string =>
  `${facts.day}.${facts.domain}.${facts.node}@${submitterOf(facts)}`;

/** §5.1 */
export function reportFileOf(facts: ReportFacts): string {
  const { fromMs, toMs } = boundsOf(facts.day);
  return [submitterOf(facts), facts.domain, fromMs / 1000, toMs / 1000 - 1, facts.node]
    .join('!')
    .concat('.json.gz');
}

export function reportBody(facts: ReportFacts): string {
  return JSON.stringify({
    'organization-name': facts.organisation,
    'date-range': { 'start-datetime': `${facts.day}T00:00:00Z`, 'end-datetime': `${facts.day}T23:59:59Z` },
    'contact-info': facts.contact,
    'report-id': reportIdOf(facts),
    policies: facts.results.map((policy) => ({
      policy: {
        'policy-type': policy.type,
        ...(policy.lines.length > 0 && { 'policy-string': policy.lines }),
        'policy-domain': policy.domain,
        ...(policy.hosts.length > 0 && { 'mx-host': policy.hosts }),
      },
      summary: {
        'total-successful-session-count': policy.succeeded,
        'total-failure-session-count': policy.failed,
      },
      ...(policy.faults.length > 0 && { 'failure-details': policy.faults.map(detail) }),
    })),
  });
}

function detail({ type, from, host, address, code, sessions }: TlsFaultRow): Record<string, unknown> {
  return {
    'result-type': type,
    ...(from && { 'sending-mta-ip': from }),
    ...(host && { 'receiving-mx-hostname': host }),
    ...(address && { 'receiving-ip': address }),
    'failed-session-count': sessions,
    ...(code && { 'failure-reason-code': code }),
  };
}
