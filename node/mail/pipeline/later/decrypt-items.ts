/** Decrypts each item of a user's request, with the keys that the user is entitled to. */

import { addressKey } from '#domain/formats/address/address.ts';
import {
  addressField,
  firstValue,
  formatHeaderDate,
  namedAddressField,
  structuredField,
  textField,
} from '#domain/formats/mime/header.ts';
import { joinOctets, toOctets } from '#domain/formats/mime/octets.ts';
import { decodeSubject, sanitizeLine } from '#domain/formats/mime/subject.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { ClassifiedMail } from '#domain/mail/stages.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import { type MailContent, parseContent } from '#node/mail/pipeline/content/content.ts';
import { detectPartProtection } from '#node/mail/pipeline/content/protected-part.ts';
import type { DecryptionOutcome } from '#node/mail/pipeline/contracts/archive-job.ts';
import type { PolicySnapshot, RequestFacts } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import type { KeyResolver } from '#node/mail/pipeline/decrypt/layer.ts';
import { withOverrides } from '#node/platform/ipc/port.ts';
import { type DecryptedMessage, decryptStoredMessage, hasPlaintext } from './decrypt-stored-message.ts';
import { type ForwardedItem, findForwardedItems } from './forwarded-items.ts';

/** Each item costs private key operations, and all must finish within the time limit of one message. */
export const ITEMS_MAX = 50;

export interface DecryptRequest {
  readonly mail: ClassifiedMail;
  /** The user whose keys are used, and who alone gets the results. */
  readonly owner: string;
  /** The decrypt address. */
  readonly address: string;
  /** The language of the owner. */
  readonly language: Language;
}

export interface DecryptedItem {
  /** The subject or file name by which the user recognises it; may be empty. */
  readonly label: string;
  /** `unconfirmed`: a domain key might match, but not all message traces could be searched. */
  readonly outcome: DecryptionOutcome | 'unconfirmed';
  /** Null if it cannot be parsed. */
  readonly message: DecryptedMessage | null;
}

/** `isTruncated`: the request has more than ITEMS_MAX items. */
export async function decryptItems(
  request: DecryptRequest,
  requestFacts: RequestFacts<PolicySnapshot>,
  ports: PipelinePorts,
): Promise<{ readonly items: DecryptedItem[]; readonly isTruncated: boolean }> {
  const { mail, owner } = request;
  const pending: ForwardedItem[] = isResent(request)
    ? [{ kind: 'message', octets: mail.octets, name: '' }]
    : findForwardedItems(mail);
  const items: DecryptedItem[] = [];
  for (let attempts = 0; attempts < ITEMS_MAX; attempts++) {
    const item = pending.shift();
    if (!item) break;
    let isUnconfirmed = false;
    const resolveKeys: KeyResolver = async (ciphertext) => {
      const keys = await ports.callMain('entitledKeys', { address: owner, ciphertext });
      isUnconfirmed ||= keys.isUnconfirmed;
      return keys;
    };
    const decrypt = async (content: MailContent | null): Promise<DecryptedMessage | null> =>
      content &&
      decryptStoredMessage(
        { content, recipient: owner, header: mail.header, resolveKeys },
        requestFacts,
        item.kind === 'part' ? { ...ports, callMain: withUnknownSender(ports.callMain) } : ports,
      );
    const message = await (item.kind === 'message'
      ? decrypt(parseContent(item.octets))
      : decryptPart(item, request, decrypt));
    // The message may itself be a forward, whose encrypted parts are not decrypted in place.
    const hasNoEncryptedLayer = message?.version.verdict.layers.every(({ kind }) => kind !== 'encrypted');
    const inner = message && hasNoEncryptedLayer && item.kind === 'message' ? findItemsIn(message) : [];
    pending.unshift(...inner);
    if (inner.length > 0) continue;
    const outcome = message?.outcome ?? 'failed';
    items.push({
      label: item.kind === 'message' && message ? decodeSubject(message.mail.entity.header) : item.name,
      outcome: outcome === 'no-key' && isUnconfirmed ? 'unconfirmed' : outcome,
      message,
    });
  }
  return { items, isTruncated: pending.length > 0 };
}

const withUnknownSender = (callMain: CallMain): CallMain =>
  withOverrides(callMain, {
    openPgpSigners: (request) => callMain('openPgpSigners', { ...request, isSenderUnknown: true }),
  });

/** The parts keep the subject of the message, and its sender unless the text names another. */
function findItemsIn({ version, mail }: DecryptedMessage): ForwardedItem[] {
  const subject = decodeSubject(version.entity.header);
  return findForwardedItems(version).map((item) => ({
    ...item,
    subject,
    authorHint: item.authorHint ?? mail.from,
  }));
}

/** Whether the request is the old message itself, rather than a new one that contains it. */
function isResent({ mail, owner }: DecryptRequest): boolean {
  if (firstValue(mail.entity.header, 'resent-from') !== null) return true;
  const isFromOwner = mail.from !== null && addressKey(mail.from) === addressKey(owner);
  const root = detectPartProtection(mail);
  // A forward that the user's own client has signed in opaque form shows its content only once it is unwrapped.
  return !isFromOwner || (root?.form === 'cms' && root.kind === 'signed');
}

/**
 * A part has no sender. It is shown as from its signer if it has one. Otherwise it is from the decrypt address, so that no reply
 * quotes it to whoever claims to be its author; that claim becomes the display name.
 */
async function decryptPart(
  { octets, authorHint, subject }: ForwardedItem,
  { mail, owner, address, language }: DecryptRequest,
  decrypt: (content: MailContent | null) => Promise<DecryptedMessage | null>,
): Promise<DecryptedMessage | null> {
  const decryptAs = (fromField: Uint8Array): Promise<DecryptedMessage | null> => {
    const fields = Buffer.concat([
      fromField,
      addressField('To', owner),
      textField('Subject', sanitizeLine(subject ?? decodeSubject(mail.entity.header))),
      structuredField('Date', formatHeaderDate(mail.header.session.receivedAtMs)),
      structuredField('MIME-Version', '1.0'),
    ]);
    return decrypt(parseContent(joinOctets([toOctets(fields), octets])));
  };
  const claim = authorHint && noticeTexts(language)('decrypt.claimedAuthor', { address: authorHint });
  const anonymous = await decryptAs(
    claim ? namedAddressField('From', claim, address) : addressField('From', address),
  );
  if (!anonymous || !hasPlaintext(anonymous.outcome)) return anonymous;
  const { signature, signer } = anonymous.version.verdict;
  // An OpenPGP subkey is found only by the sender's address, so the signer may not be known yet.
  const isHintSigner = signer?.addresses.some((own) => addressKey(own) === addressKey(authorHint ?? ''));
  const author = signer && !isHintSigner ? signer.addresses[0] : authorHint;
  const attributed = signature !== 'none' && author ? await decryptAs(addressField('From', author)) : null;
  const verdict = attributed?.version.verdict;
  return verdict?.signer && verdict.problem !== 'address-mismatch' ? attributed : anonymous;
}
