/** Parses the JSON of an incoming TLS report. Pure. */

import { gunzipSync } from 'node:zlib';
import { z } from 'zod';

const REPORT_BYTES_MAX = 10 * 1024 * 1024; // The common limit according to RFC 8460 §5.2.
const POLICIES_MAX = 100;
const FAULTS_MAX = 100;

const text = z
  .string()
  .transform((value) => value.replace(/[\x00-\x1f\x7f-\x9f]+/g, ' ').slice(0, 255))
  .catch('');
const count = z.coerce.number().int().nonnegative().catch(0);
const timestamp = z.string().transform((value, context) => {
  const atMs = Date.parse(value);
  if (!Number.isNaN(atMs)) return atMs;
  context.addIssue({ code: 'custom', message: 'a time' });
  return z.NEVER;
});

const reportSchema = z.object({
  'organization-name': text,
  'contact-info': text,
  'report-id': text,
  'date-range': z.object({ 'start-datetime': timestamp, 'end-datetime': timestamp }),
  policies: z.array(
    z.object({
      policy: z.object({ 'policy-type': text, 'policy-domain': text }),
      summary: z.object({ 'total-successful-session-count': count, 'total-failure-session-count': count }),
      'failure-details': z
        .array(
          z.object({
            'result-type': text,
            'receiving-mx-hostname': text,
            'failure-reason-code': text,
            'failed-session-count': count,
          }),
        )
        .nullish(),
    }),
  ),
});

export interface ReportedPolicy {
  readonly type: string;
  /** One of our mail domains or, for DANE, mail servers. */
  readonly domain: string;
  readonly succeeded: number;
  readonly failed: number;
  readonly faults: readonly { type: string; host: string; code: string; sessions: number }[];
}

export interface TlsReport {
  readonly organisation: string;
  /** An email address or a URL. Absent from some stored reports. */
  readonly contact?: string;
  readonly id: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly policies: readonly ReportedPolicy[];
}

/** Parses an untrusted TLS report (RFC 8460 §4.4), truncating its texts and lists. Returns null if it is invalid. */
export function readTlsReport(file: Uint8Array): TlsReport | null {
  try {
    const isGzipped = file[0] === 0x1f && file[1] === 0x8b;
    const octets = isGzipped ? gunzipSync(file, { maxOutputLength: REPORT_BYTES_MAX }) : Buffer.from(file);
    const report = reportSchema.parse(JSON.parse(octets.toString()));
    return {
      organisation: report['organization-name'],
      contact: report['contact-info'],
      id: report['report-id'],
      fromMs: report['date-range']['start-datetime'],
      toMs: report['date-range']['end-datetime'],
      policies: report.policies.slice(0, POLICIES_MAX).map((entry) => ({
        type: entry.policy['policy-type'],
        domain: entry.policy['policy-domain'].toLowerCase(),
        succeeded: entry.summary['total-successful-session-count'],
        failed: entry.summary['total-failure-session-count'],
        faults: (entry['failure-details'] ?? []).slice(0, FAULTS_MAX).map((fault) => ({
          type: fault['result-type'],
          host: fault['receiving-mx-hostname'],
          code: fault['failure-reason-code'],
          sessions: fault['failed-session-count'],
        })),
      })),
    };
  } catch {
    return null;
  }
}
