/**
 * Reports on TLS that others send us (RFC 8460): read while the mail passes, and kept for the page. The mail goes on as any other.
 *
 * Where DKIM is checked, a report without a good signature is ignored (§3); elsewhere it is marked as unproven.
 */

import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gather } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { entitiesOf } from '#domain/formats/mime/tree.ts';
import type { ClassifiedMail } from '#domain/mail/stages.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { readTlsReport, type TlsReport } from './read-report.ts';

const PART = /^application\/tlsrpt\+(?:gzip|json)$/;
const PART_BYTES_MAX = 10 * 1024 * 1024;
const KEPT_MAX = 2_000; // Of a year, from those who write most.

export interface KeptReport extends TlsReport {
  readonly receivedAtMs: number;
  /** Its DKIM signature is good. */
  readonly isProven: boolean;
}

const receivedFolder = (layout: Layout): string => join(layout.trace, 'tls-reports');

/** Never throws: no mail waits for a report, and the report itself is in the mail. */
export function keepTlsReport(mail: ClassifiedMail, layout: Layout, nowMs: number): void {
  if (mail.entity.contentType.value !== 'multipart/report' || mail.header.session.zone !== 'outside') return;
  try {
    const report = reportIn(mail);
    if (report)
      write({ ...report, receivedAtMs: nowMs, isProven: Boolean(mail.checked) }, receivedFolder(layout));
  } catch {
    // A full disk, a damaged file: told elsewhere.
  }
}

function reportIn({ entity, octets, checked }: ClassifiedMail): TlsReport | null {
  const part = [...entitiesOf(entity)].find(({ contentType }) => PART.test(contentType.value));
  if (!part || part.end - part.bodyStart > PART_BYTES_MAX) return null;
  if (checked && checked.words.dkim !== 'pass') return null;
  return readTlsReport(gather(decodedBody(octets, part)));
}

function write(report: KeptReport, folder: string): void {
  // The same report that comes twice counts once.
  const id = createHash('sha256').update(`${report.organisation}\n${report.id}`).digest('hex').slice(0, 32);
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  // The day in front, so that the oldest are the first.
  const day = new Date(report.toMs).toISOString().slice(0, 10);
  writeFileSync(join(folder, `${day}.${id}.json`), JSON.stringify(report), { mode: FILE_MODE });
  for (const old of readdirSync(folder).sort().slice(0, -KEPT_MAX))
    rmSync(join(folder, old), { force: true });
}

/** Of days that end after `sinceMs`. */
export function keptTlsReports(layout: Layout, sinceMs: number): KeptReport[] {
  const folder = receivedFolder(layout);
  const since = new Date(sinceMs).toISOString().slice(0, 10);
  let names: string[] = [];
  try {
    names = readdirSync(folder).filter((name) => name >= since);
  } catch {
    return []; // None has come.
  }
  return names.flatMap((name) => {
    try {
      return [JSON.parse(readFileSync(join(folder, name), 'utf8')) as KeptReport];
    } catch {
      return [];
    }
  });
}
