/**
 * Emails expiry notices to the postmaster, and then to the owners. They cover items that the gateway cannot renew
 * itself, and external certificates without a successor. Each notice is recorded first, so that only one gateway sends
 * it, once.
 */

import { existsSync } from 'node:fs';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import { EXPIRY_NOTICE_STREAM, expiryNoticeDecider } from '#domain/pki/certificates/expiry-notice.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import { sendInternalNotice } from '#node/mail/notices/send-notice.ts';
import { type ExpiryRow, filterNeedingAction, listExpiries } from '#node/pki/ca/expiries.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { execute, nodeMeta } from '#node/storage/ledger/execute.ts';
import { type ExpiryNoticePorts, notifyOwners } from './owner-warnings.ts';

const POLL_MS = HOUR_MS;
const PARTNER_WARNING_MS = 14 * DAY_MS; // Enough time to request a new one. An active correspondent has sent it by then.
const LISTED_MAX = 200; // The admin UI has the full list.

export function expiryNoticesJob(ports: ExpiryNoticePorts): Job {
  async function run(): Promise<void> {
    // At the first start, `send` may not have created the queue key yet.
    if (!existsSync(ports.layout.queuePublicKey) || !(await ports.ledger.status()).writable) return;
    await notifyPostmaster(ports);
    await notifyOwners(ports);
  }
  return { name: 'send expiry notices', intervalMs: POLL_MS, run, runAtStart: true };
}

const itemKey = ({ id, name }: ExpiryRow): string => id ?? name;

async function notifyPostmaster(ports: ExpiryNoticePorts): Promise<void> {
  const { settings, ledger } = ports;
  const nowMs = ports.nowMs();
  const to = findPostmaster(ports);
  if (to === null) return;
  const rows = listExpiries(ports, nowMs, nowMs + PARTNER_WARNING_MS).filter(
    ({ endsAtMs }) => endsAtMs > nowMs,
  );
  const ownRows = filterNeedingAction(rows, nowMs);
  const partnerRows = rows.filter((row) => row.what.startsWith('partner-'));
  // In the stored events, `thing` identifies an expiring item.
  const items = [...ownRows, ...partnerRows].map((row) => ({ thing: itemKey(row), endsAt: row.endsAtMs }));
  const command = { type: 'RecordExpiryNotices' as const, things: items, at: nowMs };
  const meta = nodeMeta(settings.node, `endings|${settings.node}|${nowMs}`, 'it expires soon', nowMs);
  const result = await execute(ledger, expiryNoticeDecider, EXPIRY_NOTICE_STREAM, command, meta);
  const recorded = result.kind === 'done' ? result.events.flatMap((event) => event.things) : [];
  if (recorded.length === 0) return;
  const newlyRecorded = new Set(recorded.map((item) => item.thing));
  const isNewlyRecorded = (row: ExpiryRow): boolean => newlyRecorded.has(itemKey(row));
  await sendExpiryReport(ports, to, ownRows.filter(isNewlyRecorded), partnerRows.filter(isNewlyRecorded));
}

async function sendExpiryReport(
  ports: ExpiryNoticePorts,
  to: string,
  ownRows: readonly ExpiryRow[],
  partnerRows: readonly ExpiryRow[],
): Promise<void> {
  const t = noticeTexts(getAddressLanguage(ports.models, to));
  const section = (title: string, rows: readonly ExpiryRow[]): string[] => {
    const lines = rows
      .slice(0, LISTED_MAX)
      .map(({ name, endsAtMs }) => `${new Date(endsAtMs).toISOString().slice(0, 10)}  ${name}`);
    return rows.length === 0 ? [] : [title, ...lines, ...(rows.length > LISTED_MAX ? ['…'] : []), ''];
  };
  await sendInternalNotice(ports, {
    to,
    subject: t('expiryReport.subject', { count: ownRows.length + partnerRows.length }),
    lines: [
      ...section(t('expiryReport.own'), ownRows),
      ...section(t('expiryReport.partners'), partnerRows),
      t('expiryReport.action'),
    ],
  });
}

/** The configured postmaster, or else that of the mail domain containing the gateway's host name. */
function findPostmaster({ settings, models }: ExpiryNoticePorts): string | null {
  if (settings.receive.postmaster) return settings.receive.postmaster;
  const host = settings.hostname.toLowerCase();
  const parentDomains = [...models.users.domains()]
    .map(({ domain }) => domain)
    .filter((domain) => host === domain || host.endsWith(`.${domain}`))
    .sort((a, b) => b.length - a.length);
  return parentDomains[0] === undefined ? null : `postmaster@${parentDomains[0]}`;
}
