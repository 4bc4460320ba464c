/** A statement of delivery in words. The PDF and the verifier's output show the same rows. */
import type { Language } from '#domain/kernel/language.ts';
import { createTranslator, type Format } from '#domain/kernel/text/message.ts';
import de from '#locales/de/proof-document.json' with { type: 'json' };
import en from '#locales/en/proof-document.json' with { type: 'json' };
import fr from '#locales/fr/proof-document.json' with { type: 'json' };
import nl from '#locales/nl/proof-document.json' with { type: 'json' };
import type { ContentDigest, DeliveryStatement, ServerAcceptance } from './delivery-proof.ts';

export type ProofTexts = typeof en & { readonly format: Format<typeof en> };

const CATALOGUES: Readonly<Record<Language, typeof en>> = { en, de, nl, fr };
const translate = createTranslator(CATALOGUES);

export const getProofTexts = (language: Language): ProofTexts => ({
  ...CATALOGUES[language],
  format: translate(language),
});

export interface ProofRow {
  readonly label: string;
  /** A single line that is safe to display. */
  readonly value: string;
  readonly isFingerprint?: true;
}

export interface ContentRow extends ContentDigest {
  readonly label: string;
  /** An attachment's name or a text's media type, safe to display. Null for the whole message. */
  readonly name: string | null;
  readonly isAlternative?: true | undefined;
}

export interface ProofSection {
  readonly heading: string;
  readonly rows: readonly ProofRow[];
}

/** The signed statement has the full text. */
const DISPLAYED_CHARACTERS_MAX = 1_000;
const CONTROL_CHARACTERS = /[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;
/** More than five combining marks in a row. A tall stack of accents would cover the line above. */
const EXCESS_MARKS = /((?:\p{M}\p{Cf}*){5})[\p{M}\p{Cf}]+/gu;

/** Untrusted text as one line. Control characters become visible, so they can neither disguise a name nor forge a row. */
export function toDisplayText(text: string): string {
  const shortened =
    text.length > DISPLAYED_CHARACTERS_MAX ? `${text.slice(0, DISPLAYED_CHARACTERS_MAX)}…` : text;
  return shortened
    .toWellFormed()
    .replace(/\s+/g, ' ')
    .replace(CONTROL_CHARACTERS, '\ufffd')
    .replace(EXCESS_MARKS, '$1')
    .trim();
}

/** `2027-01-02 18:20:55 UTC`, which reads the same in every language and time zone. */
export const formatProofTime = (time: string | number): string =>
  `${new Date(time).toISOString().slice(0, 19).replace('T', ' ')} UTC`;

export const isOpening = ({ delivery }: DeliveryStatement): boolean =>
  delivery.kind === 'webmail' && delivery.firstOpenedAt !== null;

/** The furthest point that the message is known to have reached, in one sentence. */
export function summariseDelivery({ delivery }: DeliveryStatement, { format }: ProofTexts): string {
  if (delivery.kind === 'server')
    return format(`summary.${delivery.role}`, { time: formatProofTime(delivery.acceptedAt) });
  const { storedAt, firstOpenedAt, notification } = delivery;
  if (notification && firstOpenedAt === null)
    return format(storedAt === null ? 'summary.announced' : `summary.notified.${notification.role}`, {
      time: formatProofTime(notification.acceptedAt),
    });
  const time = formatProofTime(firstOpenedAt ?? storedAt!); // The schema requires one of them.
  return format(firstOpenedAt === null ? 'summary.stored' : 'summary.opened', { time });
}

/** Facts that qualify the summary, to be shown next to it. */
export function listNotes({ message, protection, delivery }: DeliveryStatement, texts: ProofTexts): string[] {
  const { note, format } = texts;
  const linkNote = delivery.kind === 'server' ? note.linkedFiles : note.filesInWebmail;
  return [
    ...(protection.hasLinkedFiles ? [linkNote] : []),
    ...(protection.method === 'pdf' && delivery.kind === 'webmail' ? [note.onlineCopy] : []),
    ...(protection.isEncryptedBySender ? [note.encryptedBySender] : []),
    ...(message.unlistedParts > 0 ? [format('note.unlistedParts', { count: message.unlistedParts })] : []),
  ];
}

const textRow = (label: string, text: string | null, { empty }: ProofTexts): ProofRow => ({
  label,
  value: toDisplayText(text ?? '') || empty,
});

/** The message, its protection and its delivery. */
export function describeStatement(statement: DeliveryStatement, texts: ProofTexts): ProofSection[] {
  const { message, recipient, protection, delivery } = statement;
  const notification = delivery.kind === 'webmail' ? delivery.notification : undefined;
  const { heading, label } = texts;
  const messageRows = [
    textRow(label.recipient, recipient, texts),
    textRow(label.from, message.from, texts),
    textRow(label.sender, message.sender, texts),
    textRow(label.subject, message.subject ?? texts.hiddenSubject, texts),
    textRow(label.messageId, message.messageId, texts),
    { label: label.received, value: formatProofTime(message.acceptedAt) },
  ];
  const protectionRows = [
    { label: label.encryption, value: texts.method[protection.method] },
    ...protection.keyFingerprints.map(
      (fingerprint): ProofRow => ({ ...textRow(label.key, fingerprint, texts), isFingerprint: true }),
    ),
    {
      label: label.signature,
      value: protection.signature ? texts.method[protection.signature] : texts.unsigned,
    },
  ];
  return [
    { heading: heading.message, rows: messageRows },
    { heading: heading.protection, rows: protectionRows },
    { heading: heading.delivery, rows: describeDelivery(statement, texts) },
    ...(notification
      ? [{ heading: heading.notification, rows: describeAcceptance(notification, texts) }]
      : []),
  ];
}

function describeDelivery({ delivery }: DeliveryStatement, texts: ProofTexts): ProofRow[] {
  const { label } = texts;
  if (delivery.kind === 'webmail') {
    const { storedAt, firstOpenedAt, signInMethods } = delivery;
    const signIn = signInMethods?.map((method) => texts.signIn[method]).join(', ');
    return [
      ...(storedAt === null ? [] : [{ label: label.stored, value: formatProofTime(storedAt) }]),
      {
        label: label.opened,
        value: firstOpenedAt === null ? texts.notOpened : formatProofTime(firstOpenedAt),
      },
      ...(signIn === undefined ? [] : [{ label: label.signIn, value: signIn }]),
    ];
  }
  return describeAcceptance(delivery, texts);
}

function describeAcceptance(acceptance: ServerAcceptance, texts: ProofTexts): ProofRow[] {
  const { label } = texts;
  const { name, address, role, acceptedAt, reply, tls } = acceptance;
  return [
    textRow(label.server, name, texts),
    ...(address === null ? [] : [textRow(label.address, address, texts)]),
    { label: label.role, value: texts.role[role] },
    { label: label.accepted, value: formatProofTime(acceptedAt) },
    textRow(label.reply, reply, texts),
    textRow(label.connection, tls ? `${tls.version}, ${tls.cipher}` : texts.unencrypted, texts),
    ...(tls ? [{ label: label.certificate, value: texts.tlsVerification[tls.verification] }] : []),
  ];
}

export const describeIssuer = ({ gateway, issuedAt }: DeliveryStatement, texts: ProofTexts): ProofRow[] => [
  textRow(texts.label.gateway, gateway, texts),
  { label: texts.label.issued, value: formatProofTime(issuedAt) },
];

/** Everything that the statement has a digest of. */
export function listContents(
  { message }: DeliveryStatement,
  { label, empty, hiddenName, format }: ProofTexts,
): ContentRow[] {
  return [
    { ...message.received, label: label.asReceived, name: null },
    ...(message.handedOver ? [{ ...message.handedOver, label: label.asHandedOver, name: null }] : []),
    ...message.texts.map(({ type, ...digest }, index) => ({
      ...digest,
      label: format('label.text', { number: index + 1 }),
      name: toDisplayText(type) || empty,
    })),
    ...message.attachments.map(({ name, ...digest }, index) => ({
      ...digest,
      label: format('label.attachment', { number: index + 1 }),
      name: name === null ? hiddenName : toDisplayText(name) || empty,
    })),
  ];
}

/** What the statement does not prove. */
export const listLimits = ({ message, delivery }: DeliveryStatement, { limit }: ProofTexts): string[] => [
  limit[delivery.kind],
  ...(delivery.kind === 'webmail' && delivery.firstOpenedAt !== null ? [limit.opening] : []),
  ...([...message.texts, ...message.attachments].some((part) => part.isAlternative)
    ? [limit.alternatives]
    : []),
  limit.author,
  limit.issuer,
];
