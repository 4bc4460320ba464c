/**
 * Emails expiry notices to the postmaster, and then to the owners. They cover items that the gateway cannot renew
 * itself, and external certificates without a successor. Each notice is recorded first, so that only one gateway sends
 * it, once.
 */

import { existsSync } from 'node:fs';
import { addressKey } from '#domain/formats/address/address.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import { EXPIRY_NOTICE_STREAM, expiryNoticeDecider } from '#domain/pki/certificates/expiry-notice.ts';
import {
  OWNER_NOTICE_STREAM,
  OWNER_STAGES,
  type OwnerItem,
  ownerNoticeDecider,
} from '#domain/pki/certificates/owner-notice.ts';
import { isImported } from '#domain/pki/keys/key-record.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import { type InternalNotice, sendInternalNotice } from '#node/mail/notices/send-notice.ts';
import { type ExpiryDeps, type ExpiryRow, filterNeedingAction, listExpiries } from '#node/pki/ca/expiries.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { execute, nodeMeta } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';

const POLL_MS = HOUR_MS;
const PARTNER_WARNING_MS = 14 * DAY_MS; // Enough time to request a new one. An active correspondent has sent it by then.
const LISTED_MAX = 200; // The admin UI has the full list.

interface NoticePorts extends ExpiryDeps {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'status'>;
  readonly nowMs: () => number;
}

export function expiryNoticesJob(ports: NoticePorts): Job {
  async function run(): Promise<void> {
    // At the first start, `send` may not have created the queue key yet.
    if (!existsSync(ports.layout.queuePublicKey) || !(await ports.ledger.status()).writable) return;
    await notifyPostmaster(ports);
    await notifyOwners(ports);
  }
  return { name: 'send expiry notices', intervalMs: POLL_MS, run, runAtStart: true };
}

const itemKey = ({ id, name }: ExpiryRow): string => id ?? name;

async function notifyPostmaster(ports: NoticePorts): Promise<void> {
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
  ports: NoticePorts,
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
function findPostmaster({ settings, models }: NoticePorts): string | null {
  if (settings.receive.postmaster) return settings.receive.postmaster;
  const host = settings.hostname.toLowerCase();
  const parentDomains = [...models.users.domains()]
    .map(({ domain }) => domain)
    .filter((domain) => host === domain || host.endsWith(`.${domain}`))
    .sort((a, b) => b.length - a.length);
  return parentDomains[0] === undefined ? null : `postmaster@${parentDomains[0]}`;
}

/**
 * Warns users about expiring certificates or keys that the gateway cannot renew: imported ones, and those on a smart
 * card. Each warning is recorded first, so that only one gateway sends it, once per stage.
 */
async function notifyOwners(ports: NoticePorts): Promise<void> {
  const { models, settings, ledger } = ports;
  const at = ports.nowMs();
  // Includes keys whose private part is on a smart card.
  const items = listExpiries(ports, at, at + OWNER_STAGES[0] * DAY_MS)
    .filter((row) => needsOwnerAction(row, models))
    .flatMap((row) => toExpiringItem(row, at));
  if (items.length === 0) return;
  const command = { type: 'RecordOwnerNotices' as const, things: items, at };
  const meta = nodeMeta(settings.node, `owners|${settings.node}|${at}`, 'it expires soon', at);
  const result = await execute(ledger, ownerNoticeDecider, OWNER_NOTICE_STREAM, command, meta);
  const recorded =
    result.kind === 'done' ? result.events.flatMap((event) => ('things' in event ? event.things : [])) : [];
  for (const [owner, ownerItems = []] of Object.entries(Object.groupBy(recorded, (item) => item.owner))) {
    await sendInternalNotice(ports, buildOwnerNotice(owner, ownerItems, models), 'expiryWarning');
  }
}

/** Whether one of our users has to obtain the replacement. External users' keys are not our responsibility. */
function needsOwnerAction(
  { what: kind, id, name }: ExpiryRow,
  { users, ownKeys, externalIssuing }: ReadModels,
): boolean {
  // Domain keys have no mailbox, so the postmaster is notified instead.
  if (id === null || users.findDomain(name) === null || parseDomainKeysAddress(name) !== null) return false;
  switch (kind) {
    case 'own-imported-certificate': {
      const request = externalIssuing.getRequest(addressKey(name));
      // A certificate from an external CA is renewed automatically.
      return request.status !== 'answered' || id !== `smime/${request.certificate}`;
    }
    case 'own-openpgp': {
      const key = ownKeys.findByFingerprint(id.slice('openpgp/'.length));
      return key !== null && isImported(key.facts);
    }
    // The private key is on a smart card or in the owner's mail client.
    case 'partner-certificate':
    case 'partner-openpgp':
      return true;
    default:
      return false;
  }
}

/** The item at the latest warning stage it has reached; empty before the first stage and after expiry. */
function toExpiringItem({ id, name, endsAtMs }: ExpiryRow, atMs: number): OwnerItem[] {
  const days = OWNER_STAGES.findLast((stage) => endsAtMs < atMs + stage * DAY_MS);
  if (id === null || days === undefined || endsAtMs <= atMs) return [];
  return [{ owner: name, thing: id, endsAt: endsAtMs, days }];
}

function buildOwnerNotice(owner: string, items: readonly OwnerItem[], models: ReadModels): InternalNotice {
  const t = noticeTexts(getAddressLanguage(models, owner));
  const lines = items.map(({ thing: itemId, endsAt }) => {
    const [kind = '', fingerprint = ''] = itemId.split('/');
    const name = kind === 'openpgp' ? t('expiryWarning.key') : t('expiryWarning.certificate');
    return `${new Date(endsAt).toISOString().slice(0, 10)}  ${name}, ${fingerprint.slice(0, 16)}`;
  });
  return {
    to: owner,
    subject: t('expiryWarning.subject'),
    lines: [t('expiryWarning.intro'), '', ...lines, '', t('expiryWarning.action')],
  };
}
