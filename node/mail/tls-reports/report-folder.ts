/**
 * The folder of received TLS reports, with one file for each: `ARRIVAL.SOURCE.ID.json`. Anyone can send reports, so each
 * source has its own quota, and nothing in a report decides which one is deleted first.
 *
 * Files that are named `DAY.ID.json`, after the last day that they cover, are still read.
 */

import { hash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { TlsReport } from './read-report.ts';

const REPORTS_PER_SOURCE_MAX = 2_000; // A year of daily reports on five domains.
const REPORTS_MAX = 10_000;

/** Approximates the registered domain, so that subdomains do not multiply a quota. */
const REGISTERED_DOMAIN = /[^.]+\.(?:(?:ac|com?|edu|gov|net?|org?)\.[a-z]{2}|[^.]+)$/;

export interface StoredReport extends TlsReport {
  readonly receivedAtMs: number;
  /** The reporting domain whose DKIM signature was verified. Absent if the report is unverified. */
  readonly signingDomain?: string;
}

const receivedFolder = (layout: Layout): string => join(layout.trace, 'tls-reports');
const shortDigest = (text: string): string => hash('sha256', text).slice(0, 32);
const formatDay = (atMs: number): string => new Date(atMs).toISOString().slice(0, 10);

/** Ignores a report that its source has sent before. All unverified reports count as one source. */
export function writeTlsReport(layout: Layout, report: StoredReport): void {
  const { signingDomain = '', organisation, id, receivedAtMs } = report;
  const source = shortDigest(REGISTERED_DOMAIN.exec(signingDomain)?.[0] ?? signingDomain);
  const suffix = `.${source}.${shortDigest(`${signingDomain}\n${organisation}\n${id}`)}.json`;
  const folder = receivedFolder(layout);
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const names = readdirSync(folder);
  if (names.some((name) => name.endsWith(suffix))) return;
  const newName = `${new Date(receivedAtMs).toISOString().replace(/[:.]/g, '')}${suffix}`;
  writeFileSync(join(folder, newName), JSON.stringify(report), { mode: FILE_MODE });
  for (const name of listSurplus([...names, newName])) rmSync(join(folder, name), { force: true });
}

/** The files to delete: the oldest of each source over its quota and, if the folder is still too full, of the largest source. */
function listSurplus(names: readonly string[]): string[] {
  const parseSource = (name: string): string => /^[^.]+\.([^.]+)\.[^.]+\.json$/.exec(name)?.[1] ?? '';
  const sources = [...Map.groupBy(names.toSorted(), parseSource).values()];
  const surplus = sources.flatMap((files) => files.splice(0, files.length - REPORTS_PER_SOURCE_MAX));
  const largest = sources.reduce((most, files) => (files.length > most.length ? files : most));
  return [...surplus, ...largest.splice(0, names.length - surplus.length - REPORTS_MAX)];
}

/** The reports for days that end after `sinceMs`. One that is dated in the future counts for the day of its arrival. */
export function listTlsReports(layout: Layout, sinceMs: number): StoredReport[] {
  const folder = receivedFolder(layout);
  const since = formatDay(sinceMs);
  let names: string[];
  try {
    names = readdirSync(folder).filter((name) => name >= since);
  } catch {
    return []; // No report has arrived yet.
  }
  return names.flatMap((name) => {
    try {
      const report = JSON.parse(readFileSync(join(folder, name), 'utf8')) as StoredReport;
      return formatDay(Math.min(report.toMs, report.receivedAtMs)) >= since ? [report] : [];
    } catch {
      return []; // The file is damaged, or has just been deleted.
    }
  });
}
