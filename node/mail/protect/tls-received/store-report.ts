/**
 * Stores incoming TLS reports (RFC 8460) for the admin UI. The message itself is delivered as usual.
 *
 * If DKIM is checked, a report without a valid signature is ignored (§3). Otherwise it is marked as unverified.
 */

import { hash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { z } from 'zod';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { walkEntities } from '#domain/formats/mime/tree.ts';
import type { ClassifiedMail } from '#domain/mail/stages.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';

const REPORT_BYTES_MAX = 10 * 1024 * 1024; // The common limit according to §5.2.
const POLICIES_MAX = 100;
const FAULTS_MAX = 100;

const REPORT_CONTENT_TYPE = /^application\/tlsrpt\+(?:gzip|json)$/;
const PART_BYTES_MAX = 10 * 1024 * 1024;
const REPORTS_MAX = 2_000; // A year of reports from the most frequent senders.

export interface StoredReport extends TlsReport {
  readonly receivedAtMs: number;
  /** Whether the report has a valid DKIM signature. */
  readonly isProven: boolean;
}

const receivedFolder = (layout: Layout): string => join(layout.trace, 'tls-reports');

/** Never throws: a report must not delay its message, which still contains it. */
export function storeTlsReport(mail: ClassifiedMail, layout: Layout, nowMs: number): void {
  if (mail.entity.contentType.value !== 'multipart/report' || mail.header.session.zone !== 'outside') return;
  try {
    const report = extractReport(mail);
    if (report)
      writeReport(
        { ...report, receivedAtMs: nowMs, isProven: Boolean(mail.authResults) },
        receivedFolder(layout),
      );
  } catch {
    // A full disk or a damaged file is reported elsewhere.
  }
}

function extractReport({ entity, octets, authResults }: ClassifiedMail): TlsReport | null {
  const part = [...walkEntities(entity)].find(({ contentType }) =>
    REPORT_CONTENT_TYPE.test(contentType.value),
  );
  if (!part || part.end - part.bodyStart > PART_BYTES_MAX) return null;
  if (authResults && authResults.words.dkim !== 'pass') return null;
  return readTlsReport(concatChunks(decodedBody(octets, part)));
}

function writeReport(report: StoredReport, folder: string): void {
  // Deduplicates repeated reports.
  const id = hash('sha256', `${report.organisation}\n${report.id}`).slice(0, 32);
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  // The date prefix makes the oldest sort first.
  const day = new Date(report.toMs).toISOString().slice(0, 10);
  writeFileSync(join(folder, `${day}.${id}.json`), JSON.stringify(report), { mode: FILE_MODE });
  for (const oldName of readdirSync(folder).sort().slice(0, -REPORTS_MAX))
    rmSync(join(folder, oldName), { force: true });
}

/** The reports for days that end after `sinceMs`. */
export function listTlsReports(layout: Layout, sinceMs: number): StoredReport[] {
  const folder = receivedFolder(layout);
  const since = new Date(sinceMs).toISOString().slice(0, 10);
  let names: string[] = [];
  try {
    names = readdirSync(folder).filter((name) => name >= since);
  } catch {
    return []; // No report has arrived yet.
  }
  return names.flatMap((name) => {
    try {
      return [JSON.parse(readFileSync(join(folder, name), 'utf8')) as StoredReport];
    } catch {
      return [];
    }
  });
}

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
