/**
 * A sender recalls a webmail message by replying to its delivery notice. The notice's Message-ID identifies the
 * messages and has a MAC over them and their sender. Only a manual reply from that sender, from inside, is accepted.
 *
 * Other internal mail to the gateway's own address is bounced with an explanation, so that nobody assumes it had an
 * effect.
 */

import { timingSafeEqual } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import type { FailureName } from '#domain/kernel/outcome.ts';
import { mayAutoReply } from '#domain/mail/notice.ts';
import type { OpenedMail, OutgoingMail } from '#domain/mail/stages.ts';
import { inlineTexts, isHtml, textOfPart } from '#domain/mail/text-parts.ts';
import { isRecallRequest } from '#domain/partners/pdf/recall-request.ts';
import type { RecipientPlan } from '#domain/policy/plan.ts';
import type { Delivery } from '#node/partners/webmail/protocol/delivery.ts';
import type { PipelinePorts } from '../contracts/ports.ts';

const MESSAGES_MAX = 5; // With more, some mail clients would truncate the id.
const MAILBOX_CHARS = 12;
const MAC_CHARS = 22;
/** take-back.<spool id>.<number>-<mailbox>_….<MAC> */
const NOTICE_ID = /<take-back\.([a-z0-9-]+\.\d+\.[0-9A-Z]{26})\.((?:\d+-[0-9a-f]{12}_?)+)\.([\w-]{22})@/;

/** The Message-ID for the notice to `sender`; null if nothing can be recalled. */
export async function recallId(
  spoolId: string,
  sender: string,
  outgoing: readonly OutgoingMail[],
  { keys, settings }: Pick<PipelinePorts, 'keys' | 'settings'>,
): Promise<string | null> {
  const letters = outgoing.flatMap(({ mailbox }) => {
    const { item, record } = (mailbox?.delivery ?? {}) as Partial<Delivery>;
    const [, number] = /\.(\d+)$/.exec(item?.name ?? '') ?? [];
    return record && number ? [`${number}-${record.mailbox.slice(0, MAILBOX_CHARS)}`] : [];
  });
  if (letters.length === 0 || letters.length > MESSAGES_MAX) return null;
  const itemList = letters.join('_');
  return `<take-back.${spoolId}.${itemList}.${await macOf(keys, spoolId, itemList, sender)}@${settings.hostname}>`;
}

/** Handles the recipients that are the gateway itself; the others keep their plans. */
export async function handleRecall(
  mail: OpenedMail,
  plans: readonly RecipientPlan[],
  ports: Pick<PipelinePorts, 'keys' | 'callMain' | 'settings'>,
): Promise<readonly RecipientPlan[]> {
  const { zone, author } = mail.facts;
  if (zone !== 'inside') return plans;
  const { header } = mail.entity;
  const notice = NOTICE_ID.exec(firstValue(header, 'in-reply-to') ?? '');
  const ownDomain = `@${ports.settings.hostname.toLowerCase()}`;
  const isGateway = ({ recipient, copies }: RecipientPlan): boolean => {
    const isDaemon = /^mailer-daemon@/i.test(recipient);
    if (isDaemon && notice) return true;
    if (!recipient.toLowerCase().endsWith(ownDomain) || mail.recipientFacts.get(recipient)?.isOurs)
      return false;
    // Other addresses at this host may be routed somewhere, but they never get an account or a password.
    return (
      isDaemon ||
      copies.some(
        ({ protection: { encrypt }, linksFiles }) => linksFiles || encrypt === 'webmail' || encrypt === 'pdf',
      )
    );
  };
  const gatewayPlans = new Set(plans.filter(isGateway));
  if (gatewayPlans.size === 0) return plans;
  const withOutcome = (end: RecipientPlan['end'], reason: string): RecipientPlan[] =>
    plans.map((plan) =>
      gatewayPlans.has(plan) ? { ...plan, copies: [], end, reasons: [...plan.reasons, reason] } : plan,
    );
  if (author === null || !mayAutoReply(mail.header.envelope.sender, header))
    return withOutcome({ kind: 'deleted' }, 'an automatic message to the address of the gateway');
  if (notice && (await isRecalled(mail, author, notice, ports)))
    return withOutcome({ kind: 'deleted' }, 'a request to recall a webmail message');
  const failure: FailureName = notice ? 'not-recalled' : 'gateway-address';
  const end = { kind: 'back-to-sender', failure, text: '' } as const;
  return withOutcome(end, 'addressed to the gateway, but not a valid recall request');
}

async function isRecalled(
  mail: OpenedMail,
  author: string,
  [, spoolId = '', itemList = '', mac = '']: RegExpExecArray,
  { keys, callMain }: Pick<PipelinePorts, 'keys' | 'callMain'>,
): Promise<boolean> {
  const [first] = inlineTexts(mail.entity);
  const text = first && textOfPart(mail.octets, first);
  if (!first || !text || !isRecallRequest(text, isHtml(first))) return false;
  const expected = Buffer.from(await macOf(keys, spoolId, itemList, author));
  if (!timingSafeEqual(expected, Buffer.from(mac))) return false;
  const letters = itemList.split('_').map((entry) => {
    const [number = '', mailbox = ''] = entry.split('-');
    return { item: `m.${spoolId}.${number}`, mailbox };
  });
  return callMain('takeBack', { spoolId: mail.header.spoolId, sender: author, letters });
}

async function macOf(
  keys: PipelinePorts['keys'],
  spoolId: string,
  itemList: string,
  sender: string,
): Promise<string> {
  const data = Buffer.from(`take back a letter|${spoolId}|${itemList}|${addressKey(sender)}`);
  const mac = await keys.mac({ purpose: 'status-header', data });
  return Buffer.from(mac).toString('base64url').slice(0, MAC_CHARS);
}
