/**
 * Stage `rewrite`: produces the outgoing header. It replaces any forged status with ours, removes commands, old tags
 * and Bcc, applies the rules' header edits and attaches keys. It precedes signing, because the signed content must
 * repeat the outer header (RFC 9788).
 *
 * Bodies and attachments are preserved byte for byte, as is a whole message that needs no edits.
 */

import { getDomain } from '#domain/formats/address/address.ts';
import { attachFiles, type SmallFile } from '#domain/formats/mime/attach-files.ts';
import { fieldsNamed, textField } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import type { Language } from '#domain/kernel/language.ts';
import { addConversationReference, type MarkedConversation } from '#domain/mail/conversation-reference.ts';
import { type CopyGroup, groupCopies, type RecipientTraits } from '#domain/mail/copy-groups.ts';
import { ENCRYPT_HEADER } from '#domain/mail/encrypt-header.ts';
import { deleteFields, type HeaderEdit } from '#domain/mail/headers/rewrite.ts';
import type { MessageVersion, PlannedMail } from '#domain/mail/stages.ts';
import { composeSubject } from '#domain/mail/status/compose-subject.ts';
import { delegateField, formatDelegateTag } from '#domain/mail/status/delegate-mark.ts';
import { stripForgedFields } from '#domain/mail/status/forged-status.ts';
import { buildStatusEdits, chooseSubjectTag, hasGatewayStatus } from '#domain/mail/status/status.ts';
import { buildStrippedMessage } from '#domain/mail/stripped-message.ts';
import { restorePgpMime } from '#domain/mail/structure/restore-pgp-mime.ts';
import type { Verdict } from '#domain/mail/structure/verdict.ts';
import { pdfCommandWords } from '#domain/partners/pdf/subject-commands.ts';
import { SMS_COMMAND_WORDS } from '#domain/partners/sms/subject-command.ts';
import { EXPIRY_COMMANDS } from '#domain/policy/commands/implied-protection.ts';
import { requestedKeyKinds } from '#domain/policy/commands/key-commands.ts';
import { CONVERSATION_MARK } from '#domain/policy/planning/conversation-marks.ts';
import type { Copy } from '#domain/policy/planning/plan.ts';
import { planWithoutKeys } from '#domain/policy/planning/plan-keys.ts';
import type { UnpackWinmail } from '#domain/policy/rules/rule-set.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { compatibilityClass } from '#node/formats/crypto/cms/choose-algorithms.ts';
import { parseContent, repairMime, withContent, withEdits } from '../content/content.ts';
import { buildKeyFiles, selectKeyFiles } from '../content/key-files.ts';
import { unpackCopy } from '../content/winmail.ts';
import type { PipelinePorts } from '../contracts/ports.ts';
import {
  type FactsResponse,
  keysByAddress,
  type PolicyContext,
  type PolicySnapshot,
  type RecipientKeys,
} from '../contracts/requests.ts';
import type { RewrittenMail } from '../contracts/rewritten-mail.ts';
import { findSignedSubject } from '../decrypt/clear-signed-header.ts';
import { prepareLaterNotices } from '../notify/compose-notice.ts';
import { storeSubjectNumber } from '../plan/number-command.ts';
import { buildAuthorAutocrypt } from './author-autocrypt.ts';
import { buildGossipFields } from './autocrypt-gossip.ts';
import { withConversionNotice, withStatusInBody } from './body-notices.ts';
import { detachKeyFiles } from './detach-key-files.ts';
import { markConversation } from './mark-conversation.ts';
import { requestMailboxes, requestPdfPasswords } from './passwords.ts';
import { withoutSignatures } from './remove-signatures.ts';
import { requestUploadLinks, withUploadLink } from './upload-links.ts';
import { withVisibleStatus } from './visible-status.ts';

const BCC_FIELDS = ['bcc', 'resent-bcc'];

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
  const conversation = await markConversation(message, { facts, policy, getPolicy }, ports.callMain);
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

export async function rewriteGroups(
  plannedMessage: PlannedMail,
  { passwords, mailboxes }: Pick<RewrittenMail, 'passwords' | 'mailboxes'>,
  facts: FactsResponse,
  policy: RewritePolicy,
  ports: PipelinePorts,
): Promise<RewrittenMail> {
  const recipientKeys = keysByAddress(facts);
  const recipientLanguage = (address = ''): Language => recipientKeys.get(address)?.language ?? 'en';
  const traits: RecipientTraits = {
    algorithms: (address) => {
      const { capabilities = null, exactProfile = '' } = recipientKeys.get(address) ?? {};
      return `${compatibilityClass(capabilities)} ${exactProfile}`;
    },
    // A mail domain may have custom status texts.
    language: (address) =>
      recipientKeys.get(address)?.notices
        ? `${recipientLanguage(address)} ${address.split('@').at(-1)}`
        : recipientLanguage(address),
    organisation: (address) => recipientKeys.get(address)?.ruleSet.organisation ?? '',
  };
  const keyFiles = await buildKeyFiles(plannedMessage, ports);
  const hasKeys = Object.values(keyFiles).some((files) => files.length > 0);
  const message = hasKeys
    ? plannedMessage
    : { ...plannedMessage, plans: plannedMessage.plans.map(planWithoutKeys) };
  const plans = message.plans.map((plan) =>
    [passwords, mailboxes].some((entries) => entries.get(plan.recipient)?.response.kind === 'deferred')
      ? { ...plan, copies: [] }
      : plan,
  );
  const autocrypt = policy.autocrypt
    ? await buildAuthorAutocrypt({ ...message, plans }, facts.authorKey, ports)
    : null;
  const uploadLinks = await requestUploadLinks({ ...message, plans }, facts, policy.commands, ports);
  const groups: CopyGroup[] = [];
  for (const group of groupCopies({ ...message, plans }, traits, new Set(uploadLinks.keys()))) {
    // With a PDF, the keys are attached to the carrier, where the recipient's client can find them.
    const isPdf = group.copy.protection.encrypt === 'pdf';
    const files = isPdf ? [] : selectKeyFiles(keyFiles, group.copy.keys);
    const allRecipientsInternal = group.encryptTo.every((address) => recipientKeys.get(address)?.isInternal);
    const detachKeys =
      allRecipientsInternal && group.originalRecipients.every((address) => policy.detachKeys(address));
    const [first = ''] = group.originalRecipients; // All members of a group belong to the same organisation.
    const [firstRecipient = ''] = group.encryptTo;
    const commands = policy.commands(first);
    const unpackWinmail = policy.unpackWinmail(first);
    const clientHasKey = group.encryptTo.every((address) => hasOwnKey(recipientKeys.get(address)));
    const common = { commands, autocrypt, detachKeys, allRecipientsInternal, clientHasKey, unpackWinmail };
    const language =
      (recipientKeys.get(firstRecipient)?.isInternal ? null : facts.senderLanguage) ??
      recipientLanguage(firstRecipient);
    const settings = { ...common, language, files, conversation: policy.conversation?.(first) };
    const rewritten = await rewriteVersion(group, message, settings, ports);
    const uploadLink = group.copy.deliverTo === first ? uploadLinks.get(first) : undefined;
    const version = uploadLink
      ? withUploadLink(rewritten, uploadLink, ports.settings.layout.scratch)
      : rewritten;
    const position = group.copy.verify?.inBody;
    const bodyStatus = position && {
      position,
      language,
      customText: recipientKeys.get(firstRecipient)?.notices?.body,
      isFromOutside: message.facts.zone === 'outside' || isResent(message, group),
      scratch: ports.settings.layout.scratch,
    };
    const result = { ...group, version: bodyStatus ? withStatusInBody(version, bodyStatus) : version };
    const { author } = message.facts;
    const gossipFields =
      autocrypt && author !== null ? await buildGossipFields(result, author, recipientKeys, ports) : [];
    groups.push({ ...result, gossipFields });
  }
  return { ...message, passwords, mailboxes, groups, groupCount: groups.length, keyFiles };
}

type RewritePorts = Pick<PipelinePorts, 'callMain'> & {
  readonly keys: Pick<PipelinePorts['keys'], 'mac'>;
  /** Absent in a dry run, where there is no upstream gateway. */
  readonly settings?: Pick<PipelinePorts['settings'], 'upstreamGatewayListeners' | 'hostname'>;
};

interface RewriteSettings {
  /** The subject commands (written in braces), in lower case. */
  readonly commands: ReadonlySet<string>;
  /** The Autocrypt field with the author's key, or null. */
  readonly autocrypt: Uint8Array | null;
  /** Applies only if a status is added, because the recipient must be informed. */
  readonly detachKeys: boolean;
  /** The recipient's mail client has its own key, so content that the gateway cannot decrypt is not a problem. */
  readonly clientHasKey?: boolean;
  /** All recipients are our own users. */
  readonly allRecipientsInternal?: boolean;
  readonly unpackWinmail?: UnpackWinmail | undefined;
  readonly conversation?: MarkedConversation | undefined;
  /** The language of the status. */
  readonly language: Language;
  /** The files to attach. */
  readonly files: readonly SmallFile[];
}

export async function rewriteVersion(
  group: CopyGroup,
  message: PlannedMail,
  settings: RewriteSettings,
  ports: RewritePorts,
): Promise<MessageVersion> {
  const { commands, autocrypt, detachKeys, clientHasKey, unpackWinmail, language, files } = settings;
  const { allRecipientsInternal = false, conversation } = settings;
  const { copy } = group;
  const isIncoming = message.facts.zone === 'outside';
  const isRetry = isResent(message, group);
  const source = withStripping(group, message, language, ports);
  // Repairing decrypted content could reveal HTML that was not disarmed.
  const mayRepair = !isIncoming && !isRetry && !copy.untouched;
  const wellFormed = repairMime(source, mayRepair);
  const repaired = mayRepair ? withRestoredPgpMime(wellFormed) : wellFormed;
  const converted = unpackCopy(repaired, {
    copy,
    isIncoming,
    allRecipientsInternal,
    setting: unpackWinmail,
  });
  const unsigned = copy.verify?.removeSignature ? withoutSignatures(converted) : converted;
  const version = withConversionNotice(withVisibleStatus(unsigned, copy.verify), language);
  const { header } = version.entity;
  // Bcc is always removed, whatever the rules say, as Postfix does (RFC 5322 §3.6.3, §3.6.6).
  const hasStatus = isIncoming && (await hasUpstreamStatus(version, message, ports));
  const cleaned = isIncoming
    ? stripForgedFields(version.entity, hasStatus)
    : BCC_FIELDS.flatMap((name) => deleteFields(header, name));
  let rewritten = withEdits(version, cleaned);
  // It still has the status of the first attempt.
  if (isRetry) rewritten = withEdits(rewritten, stripForgedFields(rewritten.entity));
  const sendsKeys = !isIncoming && requestedKeyKinds(message.facts.commands).length > 0;
  // Commands stay in internal mail, so that they still apply if a colleague forwards it. External senders' commands do
  // not.
  const keepsCommands =
    copy.isJournal || (copy.untouched && !isIncoming && allRecipientsInternal && !sendsKeys);
  if (!keepsCommands)
    rewritten = withEdits(rewritten, deleteFields(rewritten.entity.header, ENCRYPT_HEADER.toLowerCase()));
  const isLeaving = !isIncoming && !allRecipientsInternal && !copy.isJournal;
  // Keep the upstream gateway's status, unless this gateway has decrypted more.
  const keepsStatus = hasStatus && !version.isUnwrapped;
  const verify = keepsStatus ? null : copy.verify;
  const tagSubject = verify && (clientHasKey ? tagForOwnClient(verify, version.verdict) : verify.tagSubject);
  const ownTags = isLeaving ? 'own' : undefined;
  // The status must not vouch for a subject that the signature contradicts.
  const signedSubject = verify && findSignedSubject(converted.entity, version.verdict);
  const subjectEdits = composeSubject(rewritten.entity.header, {
    removeTags: (isIncoming && !keepsStatus) || isRetry ? 'forged' : ownTags,
    commands: keepsCommands ? undefined : commands,
    signedSubject: signedSubject?.text,
    markers: signedSubject?.markers ?? version.subjectMarkers,
    statusTag: tagSubject ? chooseSubjectTag(version.verdict, language, tagSubject) : undefined,
    delegateTag: copy.deputyFor && formatDelegateTag(copy.deputyFor, language),
  });
  rewritten = withEdits(rewritten, subjectEdits);
  // Thunderbird would offer the OpenPGP key in place of showing the S/MIME status.
  const mayOfferKey = !copy.untouched && copy.protection.encrypt !== 'smime';
  // Keep a field from the author's own client: there must not be two.
  if (autocrypt && mayOfferKey && fieldsNamed(rewritten.entity.header, 'autocrypt').length === 0) {
    rewritten = withEdits(rewritten, [{ kind: 'append', bytes: autocrypt }]);
  }
  if (verify) {
    if (hasStatus) rewritten = withEdits(rewritten, stripForgedFields(rewritten.entity));
    if (detachKeys && isIncoming && message.from !== null)
      rewritten = await detachKeyFiles(rewritten, message.from, ports.callMain);
    const edits = await buildStatusEdits({
      entity: rewritten.entity,
      verdict: version.verdict,
      removedKeyFiles: rewritten.removedKeyFiles ?? [],
      conversions: version,
      spoolId: message.header.spoolId,
      language,
      mac: (data) => ports.keys.mac({ purpose: 'status-header', data }),
    });
    rewritten = withEdits(rewritten, edits);
  }
  if (
    allRecipientsInternal &&
    version.isUnwrapped &&
    conversation &&
    conversation.marks & CONVERSATION_MARK.encrypted
  ) {
    const domain = getDomain(copy.deliverTo);
    const edits = addConversationReference(
      rewritten.entity.header,
      conversation,
      domain,
      message.header.spoolId,
    );
    rewritten = withEdits(rewritten, edits);
  }
  if (copy.deputyFor !== undefined)
    rewritten = withEdits(rewritten, [{ kind: 'append', bytes: delegateField(copy.deputyFor) }]);
  for (const edit of copy.headerEdits) {
    const edits: readonly HeaderEdit[] =
      edit.kind === 'delete'
        ? deleteFields(rewritten.entity.header, edit.name.toLowerCase())
        : [{ kind: 'append', bytes: textField(edit.name, edit.value) }];
    rewritten = withEdits(rewritten, edits);
  }
  // It would let an approved relay ignore the recipient domain's TLS policy (RFC 8689 §4.2.2).
  if (copy.protection.encrypt === 'tls')
    rewritten = withEdits(rewritten, deleteFields(rewritten.entity.header, 'tls-required'));
  if (files.length === 0) return rewritten;
  return withContent(
    rewritten,
    parseContent(attachFiles(rewritten.octets, rewritten.entity, files, newBoundary)),
  );
}

function withRestoredPgpMime(version: MessageVersion): MessageVersion {
  const restored = restorePgpMime(version.octets, version.entity, newBoundary);
  return restored ? withContent(version, parseContent(restored)) : version;
}

/** Throws rather than let the original leave, if a plan from another gateway is for a message that this one reads differently. */
function withStripping(
  { version, copy }: CopyGroup,
  { automatic }: PlannedMail,
  language: Language,
  { settings }: RewritePorts,
): MessageVersion {
  const { stripping } = copy.protection;
  if (!stripping) return version;
  if (!automatic) throw new Error('the message to strip is not an automatic message');
  const options = {
    stripping,
    language,
    reportingMta: settings?.hostname ?? 'localhost',
    boundary: newBoundary(),
  };
  return withContent(
    version,
    parseContent(toOctets(buildStrippedMessage(automatic, version.entity.header, options))),
  );
}

/** The recipient resubmitted the message for decryption: it comes from inside, but its content is untrusted. */
const isResent = ({ facts }: PlannedMail, { version, copy }: CopyGroup): boolean =>
  facts.zone === 'inside' &&
  (version.isUnwrapped || (copy.verify !== null && version.verdict.layers.length > 0));

const hasOwnKey = (recipient?: RecipientKeys): boolean =>
  Boolean(recipient?.client?.certificate ?? recipient?.client?.openPgpKey);

/** A missing key is not tagged as a problem if the recipient's own client has one. */
function tagForOwnClient(
  { tagSubject }: NonNullable<Copy['verify']>,
  { layers, left }: Verdict,
): boolean | 'problems' {
  const undecrypted = layers.filter((layer) => layer.kind === 'encrypted' && layer.outcome !== 'opened');
  const lacksOnlyKey =
    undecrypted.length > 0 && undecrypted.every((layer) => 'outcome' in layer && layer.outcome === 'no-key');
  return tagSubject === 'problems' && !left && lacksOnlyKey ? false : tagSubject;
}

/** Whether the message has a status from our upstream gateway (docs/guides/hybrid.md). On other listeners, any status is forged. */
async function hasUpstreamStatus(
  version: MessageVersion,
  { header }: PlannedMail,
  { settings, keys }: RewritePorts,
): Promise<boolean> {
  if (!settings?.upstreamGatewayListeners.includes(header.session.listener)) return false;
  return hasGatewayStatus(version.entity.header, (data) => keys.mac({ purpose: 'status-header', data }));
}
