/**
 * Prepares a message that was decrypted on request for delivery to the owner of the key, and to nobody else.
 *
 * The rules for incoming mail decide whether the owner gets it. Their other copies, alerts and bounces are dropped. The copy has
 * the null sender, so no server can return it.
 */

import { addressField, firstValue, formatHeaderDate, structuredField } from '#domain/formats/mime/header.ts';
import { terminatedField } from '#domain/formats/mime/normalise-field.ts';
import { joinOctets, sliceOctets, toOctets } from '#domain/formats/mime/octets.ts';
import { isContentField } from '#domain/formats/mime/split-header.ts';
import { asciiBytes } from '#domain/formats/mime/text.ts';
import { FROM_OUTSIDE } from '#domain/mail/author.ts';
import { NOTICE_HEADER } from '#domain/mail/notices/notice.ts';
import type { DecryptedMail, MessageVersion } from '#domain/mail/stages.ts';
import type { Copy, RecipientPlan } from '#domain/policy/planning/plan.ts';
import { parseContent, withContent } from '#node/mail/pipeline/content/content.ts';
import type { CheckedMail } from '#node/mail/pipeline/contracts/checked-mail.ts';
import { buildNoticeMessageId, type PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { planWithFloors } from '#node/mail/pipeline/plan/decide.ts';
import { waitForDirectory } from '#node/mail/pipeline/plan/pending-lookups.ts';
import { withRequiredContent } from '#node/mail/pipeline/plan/search-content.ts';
import { protectMessage } from '#node/mail/pipeline/protect/protect.ts';
import { rewriteMessage } from '#node/mail/pipeline/rewrite/rewrite.ts';
import { decideWithScan } from '#node/mail/pipeline/scan/scan.ts';
import type { DecryptedMessage } from './decrypt-stored-message.ts';

/** The value of NOTICE_HEADER in results and replies, which are never taken for requests. */
export const DECRYPT_MARK = 'decrypt';

/** Above the numbers of the copies that other recipients of the request get. */
const FIRST_INDEX = 100_000;

/**
 * The fields that a reader sees. The rest described the first delivery: Delivered-To would look like a loop, a request for a
 * receipt would go to the sender, and the requester could plant fields that the mail server trusts from the gateway.
 */
const KEPT_FIELDS =
  /^(?:from|sender|reply-to|to|cc|subject|date|in-reply-to|references|mime-version|importance|x-priority|sensitivity|msip_labels)$/;

export type OwnerCopy = { readonly rule: string | null } & (
  | { readonly kind: 'ready'; readonly mail: CheckedMail }
  | { readonly kind: 'refused' }
  | { readonly kind: 'hold'; readonly reason: string; readonly byRule: boolean }
);

/** `itemIndex` is the item's position in the request. Throws if the rules must wait for a directory. */
export async function buildOwnerCopy(
  decrypted: DecryptedMessage,
  owner: string,
  itemIndex: number,
  ports: PipelinePorts,
): Promise<OwnerCopy> {
  const getRuleSet = (recipient: string) => decrypted.getPolicy(recipient).ruleSet;
  const message = await withRequiredContent(decrypted.mail, getRuleSet, ports.callMain);
  const { plans, floors } = await decideWithScan(
    withoutDelegates(message),
    (scanned) => planWithFloors(scanned, getRuleSet),
    ports,
  );
  waitForDirectory(plans, message.header.session.receivedAtMs, Date.now());
  const { rule, end, copies, reasons } = plans[0] as RecipientPlan;
  if (end.kind === 'hold')
    return { kind: 'hold', rule: end.override ?? rule, reason: end.reason, byRule: end.byRule === true };
  const plannedCopy = end.kind === 'delivered' && copies.find((copy) => isReadableBy(owner, copy));
  if (!plannedCopy) return { kind: 'refused', rule };

  const version = asNewMessage(decrypted.version, message, itemIndex, ports);
  const copy: Copy = {
    ...plannedCopy,
    verify: { ...plannedCopy.verify, tagSubject: plannedCopy.verify?.tagSubject || 'problems' },
    headerEdits: [...plannedCopy.headerEdits, { kind: 'add', name: NOTICE_HEADER, value: DECRYPT_MARK }],
  };
  const planned = {
    ...message,
    header: { ...message.header, envelope: { ...message.header.envelope, sender: null } },
    versions: new Map([[owner, version]]),
    plans: [{ recipient: owner, rule, end, reasons, copies: [copy] }],
    floors,
  };
  const rewritten = await rewriteMessage(planned, decrypted, ports);
  const groups = rewritten.groups.map((group) => ({ ...group, index: FIRST_INDEX + itemIndex }));
  const result = await protectMessage({ ...rewritten, groups }, decrypted.facts, new Set(), ports);
  const [quarantined] = result.quarantined;
  if (quarantined) return { kind: 'hold', rule, reason: quarantined.reason, byRule: false };
  return { kind: 'ready', rule, mail: { ...result, notices: [] } };
}

function withoutDelegates(message: DecryptedMail): DecryptedMail {
  const facts = [...message.recipientFacts].map(
    ([address, { absent: _, ...rest }]) => [address, rest] as const,
  );
  return { ...message, recipientFacts: new Map(facts) };
}

/** Whether the copy is decrypted for the owner's mailbox. It may be encrypted again, to the owner's mail client. */
const isReadableBy = (owner: string, { protection: { encrypt }, ...copy }: Copy): boolean =>
  copy.deliverTo === owner &&
  (copy.protectFor ?? owner) === owner &&
  copy.decrypt &&
  !copy.linksFiles &&
  encrypt !== 'pdf' &&
  encrypt !== 'webmail';

/**
 * Mail servers discard a message whose Message-ID the mailbox already has, so the copy gets a new one. Without an author, it is
 * shown as from the decrypt address.
 */
function asNewMessage(
  version: MessageVersion,
  message: DecryptedMail,
  itemIndex: number,
  ports: PipelinePorts,
): MessageVersion {
  const { octets, entity } = version;
  const { spoolId, session } = message.header;
  const [original] = /<[!-;=?-~]{1,250}>/.exec(firstValue(entity.header, 'message-id') ?? '') ?? [];
  const isInThread = firstValue(entity.header, 'references') !== null;
  const hasAuthor = Boolean(firstValue(entity.header, 'from')?.trim());
  const header = Buffer.concat([
    structuredField(
      'Received',
      `by ${ports.settings.hostname} id ${spoolId} ${FROM_OUTSIDE}; ${formatHeaderDate(session.receivedAtMs)}`,
    ),
    structuredField('Message-ID', buildNoticeMessageId(message, ['decrypted', String(itemIndex)], ports)),
    ...(original && !isInThread ? [structuredField('References', original)] : []),
    structuredField('Auto-Submitted', 'auto-replied'),
    ...(hasAuthor ? [] : [addressField('From', ports.settings.decryptAddress ?? '')]),
    ...entity.header.fields
      .filter((field) => hasAuthor || field.key !== 'from')
      .filter((field) => KEPT_FIELDS.test(field.key) || isContentField(field))
      .map(terminatedField),
    asciiBytes('\r\n'),
  ]);
  return withContent(
    version,
    parseContent(joinOctets([toOctets(header), sliceOctets(octets, entity.bodyStart, entity.end)])),
  );
}
