/**
 * The `classify` stage: collects the facts about a message, its sender and its recipients that rules can test. Pure.
 *
 * Direction is determined by the connection, never by a sender address. Subject commands count only in mail from
 * inside. A message from inside is "encrypted" only if all of it is: one with just an encrypted attachment still needs
 * encrypting.
 *
 * The input comes from another process and the result is stored with each decision, so neither side's field names can change:
 * `isInternal` becomes `isOurs`, `user` becomes `person`, and the author's `missingReason` becomes `whyNotOurs`.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { parseFrom } from '#domain/formats/address/address-list.ts';
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { fieldsNamed, type Header } from '#domain/formats/mime/header.ts';
import type { PdfFacts } from '#domain/partners/pdf/pdf-facts.ts';
import type { WebmailFacts } from '#domain/partners/webmail/webmail-facts.ts';
import type { MessageFormat } from '#domain/pki/partners/partner.ts';
import {
  hasRemovedCommand,
  type ProtectionCommandFacts,
} from '#domain/policy/commands/implied-protection.ts';
import { commandFacts, SECURE } from '#domain/policy/commands/subject-commands.ts';
import type {
  ClientFacts,
  DelegateFacts,
  EncryptionDemand,
  FailedLookup,
  FromSigners,
  MailFacts,
  PublicSigners,
  RecipientFacts,
  UserFacts,
} from '#domain/policy/facts.ts';
import { type ConversationFlags, conversationFacts } from '#domain/policy/planning/conversation-marks.ts';
import { type Reason, reason } from '#domain/policy/reasons.ts';
import type { ActiveDelegate } from '#domain/users/delegation.ts';
import { type Author, wasForwarded } from './author.ts';
import { findMismatchedFrom, getHeaderAddresses, isBounce } from './author-claim.ts';
import { parseEncryptionDemand } from './encrypt-header.ts';
import { isAutomaticResponse } from './proof-loops.ts';
import { extractMessageProperties, type MessageProperties } from './properties.ts';
import { sensitivityLabels } from './sensitivity-labels.ts';
import type { ClassifiedMail, ParsedMail } from './stages.ts';
import { detectProtection, isWhollyClearSigned } from './structure/protection-kind.ts';
import { detectWholeEncryption } from './structure/whole-encryption.ts';

/** The keys that an internal user's own mail client can decrypt with. */
export interface ClientKeys {
  readonly certificate: Uint8Array | null;
  readonly noCertificateReason: Reason;
  readonly openPgpKey: Uint8Array | null;
  readonly noOpenPgpKeyReason: Reason;
}

/** All keys to which a message for one address can be encrypted. `RecipientFacts` describes the optional fields. */
interface EncryptionKeys extends ClientKeys {
  readonly failedLookup?: FailedLookup | undefined;
  readonly hasOnlyDomainKey?: boolean;
  readonly mayUseDomainKey?: boolean;
  readonly client?: ClientKeys | undefined;
}

/** An absent user's delegates (`readers`) and their encryption keys. With `alone`, the absent user gets no copy. */
export interface Absence {
  readonly readers: readonly (EncryptionKeys & ActiveDelegate)[];
  readonly alone: boolean;
}

/** Data from the read models about one envelope recipient. */
interface Recipient extends EncryptionKeys {
  readonly address: string;
  /** The address is in a mail domain of the organisation whose rules apply. */
  readonly isInternal: boolean;
  readonly enrolled: boolean;
  /** The rule set that applies to this recipient. */
  readonly ruleSet: { readonly organisation: string };
  readonly isSenderInOtherOrganisation?: boolean;
  /** Replaces the message's `senderUser`, which is that of another recipient's organisation. */
  readonly senderUser?: UserFacts;
  /** The recipient's user attributes. */
  readonly user: UserFacts;
  /** The recipient is in another organisation on this cluster, so the message is received again. */
  readonly comesBack?: boolean;
  /** The results of key server lookups, for the trace; empty if none was queried. */
  readonly keySearch: Reason;
  /** The message format that an operator chose for this recipient. */
  readonly form?: MessageFormat | undefined;
  /** The recipient's profile, if it allows only S/MIME with specific algorithms. */
  readonly exactProfile?: string | undefined;
  readonly absent?: Absence | undefined;
  readonly pdf: PdfFacts;
  /** Absent if there is no SMS provider. */
  readonly sms?: RecipientFacts['sms'];
  /** Absent if there is no webmail server. */
  readonly webmail?: WebmailFacts | undefined;
}

/** Data from the read models about the sender, the recipients and their keys. */
export interface ParticipantFacts extends ProtectionCommandFacts {
  /** The envelope sender; null for the null reverse-path. */
  readonly sender: { readonly isInternal: boolean; readonly enrolled: boolean } | null;
  readonly author: Author;
  /** The author has no seat, and so has no keys at the gateway and cannot get any. */
  readonly authorLacksSeat?: true;
  readonly publicSigners?: PublicSigners;
  readonly fromSigners?: FromSigners;
  /** The sender's user attributes. */
  readonly senderUser: UserFacts;
  /** The marks of the conversation that the message belongs to. */
  readonly conversationMarks?: ConversationFlags;
  /** The subject contains one that the gateway was required to hide. */
  readonly repeatsHiddenSubject?: true | undefined;
  /** The addresses in To and Cc that are outside the sender's organisation. */
  readonly visibleExternal?: readonly string[];
  /** The names of the subject commands that set or reset a recipient's password. */
  readonly passwordCommands?: readonly string[];
  readonly recipients: readonly Recipient[];
}

/** `commands` maps each active command to the words that senders may write in braces for it. */
export function classifyMessage(
  mail: ParsedMail,
  participants: ParticipantFacts,
  commands: Readonly<Record<string, readonly string[]>>,
): ClassifiedMail {
  const from = parseFrom(mail.entity.header.fields);
  const properties = extractMessageProperties(mail.octets, mail.entity, participants.passwordCommands);
  // Ignore commands in a redirected message too, because its author is external.
  const acceptsCommands = mail.header.session.zone !== 'outside' && !wasForwarded(mail.entity.header);
  const commandWords = acceptsCommands ? properties.commandCandidates : [];
  const visibleRecipients = findVisibleRecipients(mail.entity.header);
  // Without the command `secure`, no rule would notice that the sender expects encryption.
  const isImplied =
    acceptsCommands && !commands[SECURE] && hasRemovedCommand(properties.subject, participants);
  const demand = findEncryptionDemand(mail, visibleRecipients, { acceptsCommands, isImplied });
  const hasAbsentRecipient = participants.recipients.some(({ absent }) => absent);
  // Needed only to tell whether a delegate is also a recipient.
  const addressed = new Set(
    hasAbsentRecipient ? participants.recipients.map(({ address }) => addressKey(address)) : [],
  );
  return {
    ...mail,
    facts: buildMailFacts(mail, participants, properties, {
      ...commandFacts(commandWords, commands, demand),
      ...(demand && { encryptionDemand: demand }),
    }),
    wordsGiven: commandWords,
    from: from.ok ? from.address.text : null,
    recipientFacts: new Map(
      participants.recipients.map((recipient) => [
        recipient.address,
        buildRecipientFacts(recipient, addressed),
      ]),
    ),
    visibleRecipients,
  };
}

/** The result is recorded with the decision, so it names only envelope recipients. */
function findEncryptionDemand(
  { header: { session, envelope }, entity }: ParsedMail,
  visibleRecipients: ReadonlySet<string>,
  { acceptsCommands, isImplied }: { readonly acceptsCommands: boolean; readonly isImplied: boolean },
): EncryptionDemand | undefined {
  const demand = session.zone === 'inside' ? parseEncryptionDemand(entity.header) : undefined;
  if (!demand && !isImplied) return undefined;
  const recipients = new Set(envelope.recipients.map(({ address }) => addressKey(address)));
  const withoutReports = envelope.recipients.filter(({ notify }) => notify?.includes('NEVER'));
  return {
    isCommand: demand?.isCommand === true && acceptsCommands,
    exceptions: demand && !isImplied ? recipients.intersection(demand.exceptions) : new Set(),
    addedByServer: new Set(withoutReports.map(({ address }) => addressKey(address))).difference(
      visibleRecipients,
    ),
  };
}

interface SenderProtection
  extends Pick<MailFacts, 'isEncrypted' | 'isSigned' | 'clientSignature' | 'isOpenPgpMessage' | 'isSealed'> {
  /** From inside, and labelled as encrypted although its content is not wholly ciphertext. */
  readonly isOpaque: boolean;
}

/** How the message was signed or encrypted before it reached the gateway. */
function detectSenderProtection(
  { header, octets, entity }: ParsedMail,
  properties: MessageProperties,
): SenderProtection {
  const root = detectProtection(octets, entity);
  if (header.session.zone === 'outside')
    return {
      isEncrypted: properties.isEncrypted,
      isSigned: root?.kind === 'signed' || properties.isSigned,
      isSealed: root !== null,
      isOpaque: false,
    };
  const encryption = detectWholeEncryption(octets, entity);
  const isClearSigned = root?.kind === 'inline-signed' && isWhollyClearSigned(octets, entity);
  const signature = root?.kind === 'signed' ? root.technology : undefined;
  const isLabelledEncrypted = root?.kind === 'encrypted';
  const isOpenPgpMessage = encryption === 'openpgp' || (isLabelledEncrypted && root.technology === 'openpgp');
  return {
    isEncrypted: encryption !== null,
    isSigned: root?.kind === 'signed' || isClearSigned,
    clientSignature: isClearSigned ? 'inline-pgp' : signature,
    isOpenPgpMessage: isOpenPgpMessage || undefined,
    isSealed: root !== null || encryption !== null,
    isOpaque: isLabelledEncrypted && !encryption,
  };
}

/** An absent fact has no key, because facts are merged by spreading, where `undefined` would erase a value. */
function buildMailFacts(
  mail: ParsedMail,
  participants: ParticipantFacts,
  properties: MessageProperties,
  commands: Pick<MailFacts, 'commands' | 'inferredCommands' | 'encryptionDemand'>,
): MailFacts {
  const { session, envelope } = mail.header;
  const isFromOutside = session.zone === 'outside';
  const protection = detectSenderProtection(mail, properties);
  const mismatchedFrom = findMismatchedFrom(mail.entity.header, participants.author.address);
  const opaqueAttachment = { name: '', type: mail.entity.contentType.value, isOpaque: true };
  return {
    zone: session.zone,
    listener: session.listener,
    peerTls: session.tls !== null && !['TLSv1', 'TLSv1.1'].includes(session.tls.protocol), // RFC 8996
    ...(session.provenBy && session.authenticatedAs && { submittedBy: session.authenticatedAs }),
    receivedAtMs: session.receivedAtMs,
    sender: envelope.sender,
    author: participants.author.address,
    whyNotOurs: participants.author.missingReason,
    ...(participants.authorLacksSeat && { authorLacksSeat: true }),
    ...(mismatchedFrom !== null && { mismatchedFrom }),
    ...(participants.fromSigners && { fromSigners: participants.fromSigners }),
    isBounce: envelope.sender === null && isBounce(mail.entity),
    ...(!isFromOutside && isAutomaticResponse(mail.entity.header) && { isAutomaticResponse: true }),
    ...(participants.publicSigners && { publicSigners: participants.publicSigners }),
    senderIsOurs: participants.sender?.isInternal ?? participants.author.address !== null,
    senderEnrolled: participants.sender?.enrolled ?? false,
    senderPerson: participants.senderUser,
    subject: properties.subject,
    sizeBytes: properties.sizeBytes,
    ...(participants.visibleExternal && { visibleExternalCount: participants.visibleExternal.length }),
    attachments: protection.isOpaque ? [...properties.attachments, opaqueAttachment] : properties.attachments,
    ...(properties.filesBytes > 0 && { filesBytes: properties.filesBytes }),
    priority: properties.priority,
    sensitivity: properties.sensitivity,
    labels: sensitivityLabels(mail.entity.header),
    isEncrypted: protection.isEncrypted,
    isSigned: protection.isSigned,
    ...(protection.clientSignature && { clientSignature: protection.clientSignature }),
    ...(protection.isOpenPgpMessage && { isOpenPgpMessage: true }),
    isCalendar: properties.isCalendar,
    ...(!isFromOutside && conversationFacts(participants.conversationMarks ?? 0)),
    ...(participants.repeatsHiddenSubject && { repeatsHiddenSubject: true }),
    isSealed: protection.isSealed,
    ...commands,
    header: (name) =>
      fieldsNamed(mail.entity.header, name.toLowerCase()).map((field) => decodeEncodedWords(field.value)),
  };
}

/** The facts about one recipient that rules can test. */
function buildRecipientFacts(recipient: Recipient, addressed: ReadonlySet<string>): RecipientFacts {
  return {
    address: recipient.address,
    isOurs: recipient.isInternal,
    enrolled: recipient.enrolled,
    organisation: recipient.ruleSet.organisation,
    ...(recipient.isSenderInOtherOrganisation && { senderIsOther: true }),
    ...(recipient.senderUser && { senderPerson: recipient.senderUser }),
    person: recipient.user,
    ...(recipient.comesBack && { comesBack: true }),
    possible: {
      smime: recipient.certificate !== null,
      openpgp: recipient.openPgpKey !== null,
      pdf: recipient.pdf.unavailableReason === '',
      webmail: recipient.webmail?.unavailableReason === '',
    },
    impossibleBecause: {
      smime: recipient.noCertificateReason,
      openpgp: recipient.noOpenPgpKeyReason,
      pdf: recipient.pdf.unavailableReason,
      webmail: recipient.webmail?.unavailableReason ?? reason('cause.noWebmailServer'),
    },
    hasPdfPassword: recipient.pdf.hasPassword,
    ...(recipient.webmail?.hasAccount && { hasWebmailAccount: true }),
    ...(recipient.sms && { sms: recipient.sms }),
    ...(recipient.keySearch !== '' && { keySearch: recipient.keySearch }),
    ...(recipient.failedLookup && { failedLookups: [recipient.failedLookup] }),
    ...(recipient.hasOnlyDomainKey && { hasOnlyDomainKey: true }),
    ...(recipient.mayUseDomainKey && { mayUseDomainKey: true }),
    form: recipient.form,
    exactProfile: recipient.exactProfile,
    ...(recipient.client && { client: buildClientFacts(recipient.client) }),
    ...(recipient.absent && {
      absent: {
        alone: recipient.absent.alone,
        readers: recipient.absent.readers.map((delegate) => buildDelegateFacts(delegate, addressed)),
      },
    }),
  };
}

/** Delegates read mail in a mail client; they are never sent a password-protected PDF. */
const buildDelegateFacts = (
  delegate: Absence['readers'][number],
  addressed: ReadonlySet<string>,
): DelegateFacts => ({
  address: delegate.address,
  withPrivate: delegate.withPrivate,
  isAddressed: addressed.has(addressKey(delegate.address)),
  ...(delegate.passesOn && { passesOn: true }),
  ...(delegate.isSameUser && { isSameUser: true }),
  possible: {
    smime: delegate.certificate !== null,
    openpgp: delegate.openPgpKey !== null,
    pdf: false,
    webmail: false,
  },
  impossibleBecause: {
    smime: delegate.noCertificateReason,
    openpgp: delegate.noOpenPgpKeyReason,
    pdf: reason('cause.notForDelegates'),
    webmail: reason('cause.notForDelegates'),
  },
  ...(delegate.failedLookup && { failedLookups: [delegate.failedLookup] }),
  ...(delegate.client && { client: buildClientFacts(delegate.client) }),
});

const buildClientFacts = (keys: ClientKeys): ClientFacts => ({
  possible: { smime: keys.certificate !== null, openpgp: keys.openPgpKey !== null },
  impossibleBecause: { smime: keys.noCertificateReason, openpgp: keys.noOpenPgpKeyReason },
});

/** All addresses in To and Cc. To be safe, a field that cannot be parsed makes nobody visible. */
export function findVisibleRecipients(header: Header): Set<string> {
  return new Set(getHeaderAddresses(header, ['to', 'cc']).map(addressKey));
}
