/**
 * Warns users about expiring certificates or keys that the gateway cannot renew: imported ones, and those on a smart
 * card. Each warning is recorded first, so that only one gateway sends it, once per stage.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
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
import { type ExpiryDeps, type ExpiryRow, listExpiries } from '#node/pki/ca/expiries.ts';
import { execute, nodeMeta } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface ExpiryNoticePorts extends ExpiryDeps {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'status'>;
  readonly nowMs: () => number;
}

export async function notifyOwners(ports: ExpiryNoticePorts): Promise<void> {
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
