/**
 * The daily quarantine digest: its settings and the job that sends it. Every gateway polls, and the one that records
 * the day sends the email. It leaves out the messages that wait for their senders, and is not sent if there are no
 * others. `silent` lists the gateways that did not respond.
 */

import { existsSync } from 'node:fs';
import type { Language } from '#domain/kernel/language.ts';
import {
  type DigestSettings,
  isDigestDue,
  QUARANTINE_DIGEST_STREAM,
  quarantineDigestDecider,
  type WallTime,
} from '#domain/mail/quarantine/quarantine-digest.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import { getOverrideKind } from '#domain/policy/overrides.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { sendInternalNotice } from '#node/mail/notices/send-notice.ts';
import { execute, loadState } from '#node/storage/ledger/execute.ts';
import { countOperatorTasks } from './quarantined-messages.ts';
import { quarantineQuerySchema } from './queue-protocol.ts';
import type { ClusterQuarantineList, QueueService } from './queue-types.ts';

const LISTED_MAX = 500;
const ROWS_PER_REASON_MAX = 20; // Per reason; the admin UI shows all.

export type DigestService = Pick<QueueService, 'digest' | 'setDigest'>;

export function createDigestService(deps: ServiceDeps): DigestService {
  return {
    digest: async () =>
      (await loadState(deps.ledger, quarantineDigestDecider, QUARANTINE_DIGEST_STREAM)).settings,
    async setDigest(settings, actor) {
      const external = settings?.to.filter((address) => deps.models.users.findDomain(address) === null) ?? [];
      // The digest names senders and recipients and is sent unencrypted, so it must stay internal.
      if (external.length > 0)
        throw new AdminRefusal('not-allowed', 'quarantine.externalRecipients', { addresses: external });
      const setAt = toWallTime(actor.atMs, settings?.zone ?? 'UTC');
      const command = { type: 'SetQuarantineDigest', settings, setAt } as const;
      await perform(deps, quarantineDigestDecider, QUARANTINE_DIGEST_STREAM, command, actor);
    },
  };
}

/** Throws for an unknown time zone. */
function toWallTime(atMs: number, zone: string): WallTime {
  let format: Intl.DateTimeFormat;
  try {
    // The Swedish locale formats times like ISO 8601.
    format = new Intl.DateTimeFormat('sv-SE', { timeZone: zone, dateStyle: 'short', timeStyle: 'short' });
  } catch {
    throw new AdminRefusal('malformed', 'input.invalidTimeZone', { value: zone });
  }
  const [day = '', time = ''] = format.format(atMs).split(' ');
  return { day, time };
}

export interface DigestDeps extends ServiceDeps {
  readonly queue: Pick<QueueService, 'listQuarantinedEverywhere'>;
}

/** Sends the day's digest when it is due. */
export function createDigestJob(deps: DigestDeps): () => Promise<void> {
  const { layout, ledger, nowMs } = deps;
  let emptyDay = '';
  return async () => {
    // On first start, `send` may still be generating the queue key.
    if (!existsSync(layout.queuePublicKey) || !(await ledger.status()).writable) return;
    const state = await loadState(ledger, quarantineDigestDecider, QUARANTINE_DIGEST_STREAM);
    if (state.settings === null) return;
    const now = toWallTime(nowMs(), state.settings.zone);
    if (now.day === emptyDay || !isDigestDue(state, now)) return;
    const quarantine = await deps.queue.listQuarantinedEverywhere(
      quarantineQuerySchema.parse({ limit: LISTED_MAX }),
    );
    if (countOperatorTasks(quarantine) > 0) await sendDigest(deps, state.settings, now.day, quarantine);
    // An unreachable gateway may have quarantined messages, so try again later.
    else if (quarantine.silent.length === 0) emptyDay = now.day;
  };
}

async function sendDigest(
  deps: DigestDeps,
  settings: DigestSettings,
  day: string,
  quarantine: ClusterQuarantineList,
): Promise<void> {
  const { node } = deps.settings;
  const atMs = deps.nowMs();
  const command = { type: 'RecordDigestSent' as const, day, mails: countOperatorTasks(quarantine), at: atMs };
  const meta = { requestId: `held|${node}|${atMs}`, actor: `node/${node}`, reason: 'daily', atMs };
  const result = await execute(deps.ledger, quarantineDigestDecider, QUARANTINE_DIGEST_STREAM, command, meta);
  if (result.kind === 'refused' || result.events.length === 0) return; // Another gateway sends it.
  for (const to of settings.to) {
    const language = deps.models.users.findDomain(to)?.settings.language ?? 'en';
    const subject = noticeTexts(language)('quarantineDigest.subject', {
      count: countOperatorTasks(quarantine),
    });
    await sendInternalNotice(deps, {
      to,
      subject,
      lines: formatDigestLines(quarantine, language, settings.zone),
    });
  }
}

/** Lists addresses, rule and time of each message, but never a subject. */
function formatDigestLines(quarantine: ClusterQuarantineList, language: Language, zone: string): string[] {
  const t = noticeTexts(language);
  const lines: string[] = [];
  for (const { kind, mails: count } of quarantine.kinds) {
    if (kind === 'sender') continue;
    const rows = quarantine.rows.filter((row) => row.kind === kind).slice(0, ROWS_PER_REASON_MAX);
    lines.push(t(`quarantineDigest.kinds.${kind}`));
    for (const row of rows) lines.push(`  ${formatRow(row, language, zone)}`);
    if (count > rows.length) lines.push(`  ${t('quarantineDigest.more', { count: count - rows.length })}`);
    lines.push('');
  }
  if (quarantine.silent.length > 0)
    lines.push(t('quarantineDigest.unreachable'), `  ${quarantine.silent.join(', ')}`, '');
  return [...lines, t('quarantineDigest.action')];
}

function formatRow(
  { heldAtMs, sender, recipients, rule, gateway }: ClusterQuarantineList['rows'][number],
  language: Language,
  zone: string,
): string {
  const { day, time } = toWallTime(heldAtMs, zone);
  const [first = '', ...others] = recipients;
  const to = others.length > 0 ? `${first} +${others.length}` : first;
  const finding = getOverrideKind(rule);
  const cause = finding ? noticeTexts(language)(`quarantineDigest.findings.${finding}`) : (rule ?? '');
  const causeAndGateway = [cause, gateway].filter((text) => text !== '').join(', ');
  const suffix = causeAndGateway === '' ? '' : ` (${causeAndGateway})`;
  return `${day} ${time}  ${sender || '<>'} → ${to}${suffix}`;
}
