/** What another mail system reports on TLS with our servers (RFC 8460 §4.4). A stranger wrote it: texts are cut, limits hold. */
import { gunzipSync } from 'node:zlib';
import { z } from 'zod';

const REPORT_BYTES_MAX = 10 * 1024 * 1024; // §5.2: what receivers commonly take.
const POLICIES_MAX = 100;
const FAULTS_MAX = 100;

const text = z
  .string()
  .transform((written) => written.replace(/[\x00-\x1f\x7f-\x9f]+/g, ' ').slice(0, 255))
  .catch('');
const count = z.coerce.number().int().nonnegative().catch(0);
const moment = z.string().transform((written, context) => {
  const atMs = Date.parse(written);
  if (!Number.isNaN(atMs)) return atMs;
  context.addIssue({ code: 'custom', message: 'a time' });
  return z.NEVER;
});

const reportSchema = z.object({
  'organization-name': text,
  'report-id': text,
  'date-range': z.object({ 'start-datetime': moment, 'end-datetime': moment }),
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
  /** Of ours: a mail domain, or for DANE a mail server. */
  readonly domain: string;
  readonly succeeded: number;
  readonly failed: number;
  readonly faults: readonly { type: string; host: string; code: string; sessions: number }[];
}

export interface TlsReport {
  readonly organisation: string;
  readonly id: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly policies: readonly ReportedPolicy[];
}

/** Null: it is none. */
export function readTlsReport(file: Uint8Array): TlsReport | null {
  try {
    const isPacked = file[0] === 0x1f && file[1] === 0x8b;
    const octets = isPacked ? gunzipSync(file, { maxOutputLength: REPORT_BYTES_MAX }) : Buffer.from(file);
    const report = reportSchema.parse(JSON.parse(octets.toString()));
    return {
      organisation: report['organization-name'],
      id: report['report-id'],
      fromMs: report['date-range']['start-datetime'],
      toMs: report['date-range']['end-datetime'],
      policies: report.policies.slice(0, POLICIES_MAX).map((one) => ({
        type: one.policy['policy-type'],
        domain: one.policy['policy-domain'].toLowerCase(),
        succeeded: one.summary['total-successful-session-count'],
        failed: one.summary['total-failure-session-count'],
        faults: (one['failure-details'] ?? []).slice(0, FAULTS_MAX).map((fault) => ({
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
