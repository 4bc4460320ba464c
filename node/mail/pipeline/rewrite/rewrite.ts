/**
 * Stage `rewrite`: produces the outgoing header. It replaces any forged status with ours, removes commands, old tags
 * and Bcc, applies the rules' header edits and attaches keys. It precedes signing, because the signed content must
 * repeat the outer header (RFC 9788).
 *
 * Bodies and attachments are preserved byte for byte, as is a whole message that needs no edits.
 */

import type { Language } from '#domain/kernel/language.ts';
import type { MarkedConversation } from '#domain/mail/conversation-reference.ts';
import { type CopyGroup, groupCopies, type RecipientTraits } from '#domain/mail/copy-groups.ts';
import type { PlannedMail } from '#domain/mail/stages.ts';
import type { BodyNotice } from '#domain/mail/status/body-notice.ts';
import { pdfCommandWords } from '#domain/partners/pdf/subject-commands.ts';
import { SMS_COMMAND_WORDS } from '#domain/partners/sms/subject-command.ts';
import { EXPIRY_COMMANDS } from '#domain/policy/commands/implied-protection.ts';
import { planWithoutKeys } from '#domain/policy/planning/plan-keys.ts';
import { asIfConfirmed } from '#domain/policy/planning/plan-questions.ts';
import type { UnpackWinmail } from '#domain/policy/rules/rule-set.ts';
import { compatibilityClass } from '#node/formats/crypto/cms/choose-algorithms.ts';
import { buildKeyFiles, selectKeyFiles } from '#node/mail/pipeline/content/key-files.ts';
import {
  type FactsResponse,
  keysByAddress,
  type PolicyContext,
  type PolicySnapshot,
  type RecipientKeys,
} from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { prepareLaterNotices } from '#node/mail/pipeline/notify/compose-notice.ts';
import { storeSubjectNumber } from '#node/mail/pipeline/plan/number-command.ts';
import { buildAuthorAutocrypt } from './author-autocrypt.ts';
import { buildGossipFields } from './autocrypt-gossip.ts';
import { withStatusInBody } from './body-notices.ts';
import { isResubmitted, type RewriteSettings } from './copy-context.ts';
import { markConversation } from './mark-conversation.ts';
import { requestMailboxes, requestPdfPasswords } from './passwords.ts';
import { rewriteVersion } from './rewrite-version.ts';
import { requestUploadLinks, withUploadLink } from './upload-links.ts';

/** The message-level settings of the rule set. */
export interface RewritePolicy {
  /** The subject commands (written in braces) in a recipient's rule set, in lower case. */
  commands(recipient: string): ReadonlySet<string>;
  /** Whether to add the author's OpenPGP key to the header, and the recipients' keys inside the encryption. */
  readonly autocrypt: boolean;
  /** Whether to remove attached key files. */
  detachKeys(recipient: string): boolean;
  unpackWinmail(recipient: string): UnpackWinmail | undefined;
  /** Set if the message is part of a conversation that the recipient's rule set protects. */
  conversation?(recipient: string): MarkedConversation | undefined;
}

/** Obtains the PDF passwords and mailboxes that the plans need, then rewrites the message for each group of recipients. */
export async function rewriteMessage(
  message: PlannedMail,
  { facts, policy, getPolicy }: PolicyContext<PolicySnapshot>,
  ports: PipelinePorts,
): Promise<RewrittenMail> {
  // Its author can forward a withheld message, or follow it up, before answering.
  const asSent = { ...message, plans: message.plans.map(asIfConfirmed) };
  const conversation = await markConversation(asSent, { facts, policy, getPolicy }, ports.callMain);
  await prepareLaterNotices(message, ports);
  // First, because a password may go by SMS.
  const numberOutcome = ports.resumed ? null : await storeSubjectNumber(message, facts, ports.callMain);
  const passwords = await requestPdfPasswords(message, facts, subjectCommands(policy, facts), ports);
  const mailboxes = await requestMailboxes(message, facts, ports);
  const rewritePolicy: RewritePolicy = {
    commands: (recipient) => subjectCommands(getPolicy(recipient), facts),
    autocrypt: policy.ruleSet.source.autocrypt ?? true,
    detachKeys: (recipient) => getPolicy(recipient).ruleSet.source.detachKeys ?? false,
    unpackWinmail: (recipient) => getPolicy(recipient).ruleSet.source.unpackWinmail,
    conversation: (recipient) => (getPolicy(recipient).ruleSet.testsConversation ? conversation : undefined),
  };
  const rewritten = await rewriteGroups(message, { passwords, mailboxes }, facts, rewritePolicy, ports);
  return { ...rewritten, numberOutcome };
}

/** The subject commands of a rule set, plus those for PDF and webmail passwords. */
export const subjectCommands = (
  { commands }: PolicySnapshot,
  { pdfPolicy, webmailReset, senderControlUrl, numberRules, uploadCommand }: FactsResponse,
): ReadonlySet<string> =>
  new Set([
    ...commands,
    ...(numberRules ? SMS_COMMAND_WORDS : []),
    ...(uploadCommand === undefined ? [] : [uploadCommand]),
    ...pdfCommandWords(pdfPolicy.commands),
    ...(webmailReset === undefined ? [] : [webmailReset]),
    ...(senderControlUrl === undefined ? [] : EXPIRY_COMMANDS),
  ]);

/** What all groups of one message share. */
interface SharedInputs {
  readonly message: PlannedMail;
  readonly facts: FactsResponse;
  readonly policy: RewritePolicy;
  readonly recipientKeys: ReadonlyMap<string, RecipientKeys>;
  readonly keyFiles: RewrittenMail['keyFiles'];
  readonly autocrypt: Uint8Array | null;
  readonly uploadLinks: ReadonlyMap<string, BodyNotice>;
}

export async function rewriteGroups(
  plannedMessage: PlannedMail,
  { passwords, mailboxes }: Pick<RewrittenMail, 'passwords' | 'mailboxes'>,
  facts: FactsResponse,
  policy: RewritePolicy,
  ports: PipelinePorts,
): Promise<RewrittenMail> {
  const recipientKeys = keysByAddress(facts);
  const keyFiles = await buildKeyFiles(plannedMessage, ports);
  const hasKeys = Object.values(keyFiles).some((files) => files.length > 0);
  const message = hasKeys
    ? plannedMessage
    : { ...plannedMessage, plans: plannedMessage.plans.map(planWithoutKeys) };
  const sendable = withoutDeferredCopies(message, { passwords, mailboxes });
  const autocrypt = policy.autocrypt ? await buildAuthorAutocrypt(sendable, facts.authorKey, ports) : null;
  const uploadLinks = await requestUploadLinks(sendable, facts, policy.commands, ports);
  const shared: SharedInputs = { message, facts, policy, recipientKeys, keyFiles, autocrypt, uploadLinks };
  const groups: CopyGroup[] = [];
  for (const group of groupCopies(sendable, recipientTraits(recipientKeys), new Set(uploadLinks.keys())))
    groups.push(await rewriteGroup(group, shared, ports));
  return { ...message, passwords, mailboxes, groups, groupCount: groups.length, keyFiles };
}

/** A recipient whose password or mailbox is not ready gets no copy in this run. */
function withoutDeferredCopies(
  message: PlannedMail,
  { passwords, mailboxes }: Pick<RewrittenMail, 'passwords' | 'mailboxes'>,
): PlannedMail {
  const isDeferred = (recipient: string): boolean =>
    [passwords, mailboxes].some((entries) => entries.get(recipient)?.response.kind === 'deferred');
  const plans = message.plans.map((plan) => (isDeferred(plan.recipient) ? { ...plan, copies: [] } : plan));
  return { ...message, plans };
}

function recipientTraits(recipientKeys: ReadonlyMap<string, RecipientKeys>): RecipientTraits {
  return {
    algorithms: (address) => {
      const { capabilities = null, exactProfile = '' } = recipientKeys.get(address) ?? {};
      return `${compatibilityClass(capabilities)} ${exactProfile}`;
    },
    language: (address) => {
      const recipient = recipientKeys.get(address);
      // A mail domain may have custom status texts.
      return recipient?.notices
        ? `${languageOf(recipient)} ${address.split('@').at(-1)}`
        : languageOf(recipient);
    },
    organisation: (address) => recipientKeys.get(address)?.ruleSet.organisation ?? '',
  };
}

async function rewriteGroup(
  group: CopyGroup,
  shared: SharedInputs,
  ports: PipelinePorts,
): Promise<CopyGroup> {
  const { message, recipientKeys, autocrypt, uploadLinks } = shared;
  const { copy, originalRecipients, encryptTo } = group;
  const [recipient = ''] = originalRecipients;
  const [reader = ''] = encryptTo;
  const settings = chooseSettings(group, shared);
  let version = await rewriteVersion(group, message, settings, ports);
  const uploadLink = copy.deliverTo === recipient ? uploadLinks.get(recipient) : undefined;
  if (uploadLink) version = withUploadLink(version, uploadLink, ports.settings.layout.scratch);
  if (copy.verify?.inBody) {
    version = withStatusInBody(version, {
      position: copy.verify.inBody,
      language: settings.language,
      customText: recipientKeys.get(reader)?.notices?.body,
      isFromOutside: message.facts.zone === 'outside' || isResubmitted(message, group),
      scratch: ports.settings.layout.scratch,
    });
  }
  const rewritten = { ...group, version };
  const { author } = message.facts;
  const gossipFields =
    autocrypt && author !== null ? await buildGossipFields(rewritten, author, recipientKeys, ports) : [];
  return { ...rewritten, gossipFields };
}

function chooseSettings(
  { copy, originalRecipients, encryptTo }: CopyGroup,
  { facts, policy, recipientKeys, keyFiles, autocrypt }: SharedInputs,
): RewriteSettings {
  const [recipient = ''] = originalRecipients; // All members of a group belong to the same organisation.
  const readers = encryptTo.map((address) => recipientKeys.get(address));
  const [firstReader] = readers;
  const allRecipientsInternal = readers.every((reader) => reader?.isInternal);
  return {
    commands: policy.commands(recipient),
    autocrypt,
    detachKeys: allRecipientsInternal && originalRecipients.every((address) => policy.detachKeys(address)),
    clientHasKey: readers.every(hasOwnKey),
    allRecipientsInternal,
    unpackWinmail: policy.unpackWinmail(recipient),
    conversation: policy.conversation?.(recipient),
    language: (firstReader?.isInternal ? null : facts.senderLanguage) ?? languageOf(firstReader),
    // With a PDF, the keys are attached to the carrier, where the recipient's client can find them.
    files: copy.protection.encrypt === 'pdf' ? [] : selectKeyFiles(keyFiles, copy.keys),
  };
}

const languageOf = (recipient?: RecipientKeys): Language => recipient?.language ?? 'en';

const hasOwnKey = (recipient?: RecipientKeys): boolean =>
  Boolean(recipient?.client?.certificate ?? recipient?.client?.openPgpKey);
