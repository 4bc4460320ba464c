/**
 * Sends daily TLS reports to the domains that request them (RFC 8460).
 *
 * Each gateway reports its own connections of the previous day, a few hours after midnight. A report is delivered even
 * if TLS fails, since that may be its subject, and its own delivery is not counted.
 */

import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { z } from 'zod';
import { parseMailbox } from '#domain/formats/address/address.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { WriteSystemMail } from '#node/mail/notices/system-mail.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { dayBounds, formatUtcDay, readTlsResults } from '#node/storage/queue/tls-results.ts';
import { buildReportBody, buildReportMessage, type ReportFacts, submitterDomain } from './report-mail.ts';

const POLL_MS = 600_000;
const JITTER_MS = 4 * HOUR_MS; // §4.1: avoids a peak at midnight.
const RETRY_WINDOW_MS = DAY_MS; // §5.5
const LIFETIME_MS = DAY_MS;
const CONCURRENCY = 8;
const DNS_TYPE_TXT = 16;
const DNS_TIMEOUT_MS = 10_000;
const POST_TIMEOUT_MS = 30_000;
const RESPONSE_BYTES_MAX = 65_536;

const HOST_NAME = /^[a-z0-9_-]+(?:\.[a-z0-9_-]+)+$/;

const reportedSchema = z.object({ day: z.string(), domains: z.array(z.string()) });

export interface TlsReportPorts extends Pick<MailContext, 'settings' | 'layout' | 'nowMs' | 'log'> {
  readonly fetch: Pick<FetchPort, 'lookUpDns' | 'post'>;
  readonly write: WriteSystemMail;
}

export function tlsReportsJob(ports: TlsReportPorts): Job {
  // At the first start, `send` may not have created the queue key yet.
  const run = async (): Promise<void> => {
    if (existsSync(ports.layout.queuePublicKey)) await sendTlsReports(ports);
  };
  return { name: 'send TLS reports', intervalMs: POLL_MS, run, runAtStart: true, detached: true };
}

/** Sends yesterday's reports that are due and not yet sent. */
export async function sendTlsReports(ports: TlsReportPorts): Promise<void> {
  const { settings, layout, nowMs } = ports;
  const day = formatUtcDay(nowMs() - DAY_MS);
  const dueMs = dayBounds(day).toMs + reportDelayMs(settings.node, day);
  if (nowMs() < dueMs || nowMs() >= dueMs + RETRY_WINDOW_MS) return;
  const reported = readReportedDomains(layout, day);
  const pending = Object.entries(readTlsResults(layout, day)).filter(
    ([domain]) => HOST_NAME.test(domain) && !reported.has(domain),
  );
  for (let offset = 0; offset < pending.length; offset += CONCURRENCY) {
    const batch = pending.slice(offset, offset + CONCURRENCY);
    const sent = await Promise.all(
      batch.map(([domain, results]) =>
        sendReport(ports, { ...reporterFacts(settings), domain, day, results }),
      ),
    );
    for (const [index, [domain]] of batch.entries()) if (sent[index]) reported.add(domain);
    if (sent.includes(true)) {
      writeDurable(layout.tlsReported, JSON.stringify({ day, domains: [...reported] }));
    }
  }
}

function reporterFacts({ node, send }: Settings): Pick<ReportFacts, 'organisation' | 'contact' | 'node'> {
  const { contact = '', organisation } = send.tlsReports ?? {};
  return { contact, organisation: organisation ?? submitterDomain({ contact }), node };
}

/** A pseudo-random delay that is stable across polls. */
export function reportDelayMs(node: string, day: string): number {
  return createHash('sha256').update(`${node} ${day}`).digest().readUInt32BE() % JITTER_MS;
}

function readReportedDomains(layout: Layout, day: string): Set<string> {
  try {
    const reported = reportedSchema.parse(JSON.parse(readFileSync(layout.tlsReported, 'utf8')));
    return new Set(reported.day === day ? reported.domains : []);
  } catch {
    return new Set();
  }
}

/** Returns false if the report must be retried. */
async function sendReport(ports: TlsReportPorts, facts: ReportFacts): Promise<boolean> {
  const name = `_smtp._tls.${facts.domain}`;
  const result = await ports.fetch.lookUpDns({ name, type: DNS_TYPE_TXT, timeoutMs: DNS_TIMEOUT_MS });
  if (result.kind !== 'ok') return false;
  const uris = parseReportUris(result.records.map((text) => Buffer.from(text).toString()));
  if (uris.length === 0) return true;
  const gzipped = await promisify(gzip)(buildReportBody(facts));
  for (const uri of uris) if (await submit(ports, facts, uri, gzipped)) return true; // §3: one successful delivery is enough.
  return false;
}

async function submit(
  { fetch, write, nowMs, log }: TlsReportPorts,
  facts: ReportFacts,
  uri: ReportUri,
  gzipped: Uint8Array,
): Promise<boolean> {
  if (uri.kind === 'https') {
    const headers = { 'content-type': 'application/tlsrpt+gzip' };
    const limits = { timeoutMs: POST_TIMEOUT_MS, bytesMax: RESPONSE_BYTES_MAX };
    const result = await fetch.post({ url: uri.url, body: gzipped, headers, ...limits });
    if (result.kind !== 'ok')
      log.info({ domain: facts.domain, why: result.detail }, 'TLS report was not accepted');
    return result.kind === 'ok';
  }
  await write({
    id: `tls-report ${facts.node} ${facts.day} ${facts.domain}`,
    spoolId: `${facts.node}.0.tls-reports`,
    kind: 'mail',
    sender: facts.contact,
    to: uri.address,
    zone: 'outside',
    isTlsReport: true,
    expiresAtMs: nowMs() + LIFETIME_MS,
    buildChunks: (messageId) =>
      buildReportMessage({ facts, to: uri.address, nowMs: nowMs(), messageId, gzipped }),
  });
  return true;
}

export type ReportUri =
  { readonly kind: 'mail'; readonly address: string } | { readonly kind: 'https'; readonly url: string };

/** Parses a domain's `_smtp._tls` records (RFC 8460 §3), each with its strings joined. Empty if it wants no reports. */
export function parseReportUris(records: readonly string[]): readonly ReportUri[] {
  const [record, ...others] = records.filter((text) => /^v=TLSRPTv1\s*;/.test(text));
  if (record === undefined || others.length > 0) return [];
  const rua = /;\s*rua=([^;]*)/.exec(record)?.[1] ?? '';
  return rua.split(',').flatMap((uri) => parseReportUri(uri.trim()) ?? []);
}

function parseReportUri(text: string): ReportUri | null {
  if (!URL.canParse(text)) return null;
  const { protocol, pathname } = new URL(text);
  if (protocol === 'https:') return { kind: 'https', url: text };
  if (protocol !== 'mailto:') return null;
  try {
    const mailbox = parseMailbox(decodeURIComponent(pathname));
    return mailbox.ok ? { kind: 'mail', address: mailbox.address.text } : null;
  } catch {
    return null; // Invalid percent-encoding.
  }
}
