/** Decrypts each item of a user's request, with the keys that the user is entitled to. */

import { addressKey } from '#domain/formats/address/address.ts';
import {
  addressField,
  dateText,
  firstValue,
  structuredField,
  textField,
} from '#domain/formats/mime/header.ts';
import { joinOctets, octetsOf } from '#domain/formats/mime/octets.ts';
import { cleanLine, subjectOf } from '#domain/formats/mime/subject.ts';
import type { ClassifiedMail } from '#domain/mail/stages.ts';
import { entityOf, type MailContent } from '../content/content.ts';
import { protectedPart } from '../content/protected-part.ts';
import type { PipelinePorts } from '../contracts/ports.ts';
import type { PolicySnapshot, RequestFacts } from '../contracts/requests.ts';
import type { KeysFor } from '../decrypt/layer.ts';
import {
  type DecryptedMessage,
  type DecryptionOutcome,
  decryptOldMessage,
  hasPlaintext,
} from './decrypt-old-message.ts';
import { type ForwardedItem, forwardedItems } from './forwarded-items.ts';

/** Each costs private key operations, and all must finish within the time limit of one message. */
export const ITEMS_MAX = 50;

export interface DecryptRequest {
  readonly mail: ClassifiedMail;
  /** The user whose keys are used, and who alone gets the results. */
  readonly owner: string;
  /** The decrypt address. */
  readonly address: string;
}

export interface DecryptedItem {
  /** The subject or file name by which the user recognises it; may be empty. */
  readonly label: string;
  /** `unconfirmed`: a domain key might fit, but not all message traces could be searched. */
  readonly outcome: DecryptionOutcome | 'unconfirmed';
  /** Null if it cannot be parsed. */
  readonly message: DecryptedMessage | null;
}

/** `isCut`: the request has more than ITEMS_MAX items. */
export async function decryptItems(
  request: DecryptRequest,
  requestFacts: RequestFacts<PolicySnapshot>,
  ports: PipelinePorts,
): Promise<{ readonly items: DecryptedItem[]; readonly isCut: boolean }> {
  const { mail, owner } = request;
  const pending: ForwardedItem[] = isResent(request)
    ? [{ kind: 'message', octets: mail.octets, name: '' }]
    : forwardedItems(mail);
  const items: DecryptedItem[] = [];
  for (let tried = 0; tried < ITEMS_MAX; tried++) {
    const item = pending.shift();
    if (!item) break;
    let isUnconfirmed = false;
    const keysFor: KeysFor = async (ciphertext) => {
      const keys = await ports.callMain('entitledKeys', { address: owner, ciphertext });
      isUnconfirmed ||= keys.isUnconfirmed;
      return keys;
    };
    const decrypt = async (content: MailContent | null): Promise<DecryptedMessage | null> =>
      content &&
      decryptOldMessage({ content, recipient: owner, header: mail.header, keysFor }, requestFacts, ports);
    const message = await (item.kind === 'message'
      ? decrypt(entityOf(item.octets))
      : decryptPart(item, request, decrypt));
    // The message may itself be a forward, whose encrypted parts are not decrypted where they stand.
    const isUntried = message?.version.verdict.layers.every(({ kind }) => kind !== 'encrypted');
    const inner = message && isUntried && item.kind === 'message' ? forwardedItems(message.version) : [];
    pending.unshift(...inner);
    if (inner.length > 0) continue;
    const outcome = message?.outcome ?? 'failed';
    items.push({
      label: item.kind === 'message' && message ? subjectOf(message.mail.entity.header) : item.name,
      outcome: outcome === 'no-key' && isUnconfirmed ? 'unconfirmed' : outcome,
      message,
    });
  }
  return { items, isCut: pending.length > 0 };
}

/** The request is the old message itself, rather than a new one that contains it. */
function isResent({ mail, owner }: DecryptRequest): boolean {
  if (firstValue(mail.entity.header, 'resent-from') !== null) return true;
  const isOwn = mail.from !== null && addressKey(mail.from) === addressKey(owner);
  const root = protectedPart(mail);
  // A forward that the user's own client has signed in opaque form shows its content only once it is unwrapped.
  return !isOwn || (root?.form === 'cms' && root.what === 'signed');
}

/** A part has no sender. It is shown as from its signer if it has one, and otherwise as from the decrypt address. */
async function decryptPart(
  { octets, authorHint }: ForwardedItem,
  { mail, owner, address }: DecryptRequest,
  decrypt: (content: MailContent | null) => Promise<DecryptedMessage | null>,
): Promise<DecryptedMessage | null> {
  const decryptAs = (from: string): Promise<DecryptedMessage | null> => {
    const fields = Buffer.concat([
      addressField('From', from),
      addressField('To', owner),
      textField('Subject', cleanLine(subjectOf(mail.entity.header))),
      structuredField('Date', dateText(mail.header.session.receivedAtMs)),
      structuredField('MIME-Version', '1.0'),
    ]);
    return decrypt(entityOf(joinOctets([octetsOf(fields), octets])));
  };
  const anonymous = await decryptAs(address);
  if (!anonymous || !hasPlaintext(anonymous.outcome)) return anonymous;
  const { signature, signer } = anonymous.version.verdict;
  // OpenPGP keys are looked up by the sender's address, so the signer is not known yet.
  const author = signature === 'none' ? null : (signer?.addresses[0] ?? authorHint);
  const attributed = author ? await decryptAs(author) : null;
  const verdict = attributed?.version.verdict;
  return verdict?.signer && verdict.problem !== 'address-mismatch' ? attributed : anonymous;
}
