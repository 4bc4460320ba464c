/**
 * Groups the per-recipient copies that can be sent as one message: those with the same outcome and version (the content as
 * decrypted for that recipient), provided no Bcc recipient is revealed.
 */

import { addressKey, findByAddress } from '#domain/formats/address/address.ts';
import type { EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import { type Copy, contentEncryption, type RecipientPlan } from '#domain/policy/planning/plan.ts';
import type { MessageVersion, PlannedMail } from './stages.ts';
import { conversionTokens } from './status/conversions.ts';

export interface CopyGroup {
  readonly index: number;
  /** The position of `copy` in the plans of `originalRecipients`. */
  readonly pass: number;
  readonly copy: Copy;
  readonly version: MessageVersion;
  /** The addresses that the message is delivered to. */
  readonly recipients: readonly EnvelopeRecipient[];
  /** Whose keys it is encrypted to: the original envelope recipients (even if it is redirected), or `protectFor`. */
  readonly encryptTo: readonly string[];
  /** The recipients whose plans produced this copy. */
  readonly originalRecipients: readonly string[];
  /** An additional copy, such as for an archive or a delegate, besides the one that the recipient gets. */
  readonly isExtraCopy?: true;
  /** The link that replaces the attachments in `version`. */
  readonly filesLink?: string;
  /** The sealed evidence for the proof that the copy was opened in webmail: complete, and then in a shorter form. */
  readonly openingEvidence?: readonly string[];
  /** The Autocrypt-Gossip fields, which go inside the OpenPGP encryption. */
  readonly gossipFields?: readonly Uint8Array[];
}

/** Each function returns equal strings for recipients who can share a message. */
export interface RecipientTraits {
  /** The S/MIME algorithms that the recipient supports. */
  algorithms(recipient: string): string;
  /** The language of the status. */
  language(recipient: string): string;
  /** The organisation whose rules apply. Organisations never share a copy. */
  organisation(recipient: string): string;
}

interface PartialGroup extends Pick<CopyGroup, 'pass' | 'copy' | 'version' | 'isExtraCopy'> {
  readonly recipients: Map<string, EnvelopeRecipient>;
  readonly encryptTo: Set<string>;
  readonly originalRecipients: string[];
}

/**
 * Groups are ordered by pass and then by recipient, so that an archive copy is sent first. The recipients in `separate`
 * share their own copy with nobody.
 */
export function groupCopies(
  mail: PlannedMail,
  traits: RecipientTraits,
  separate: ReadonlySet<string> = new Set(),
): CopyGroup[] {
  const groups = new Map<string, PartialGroup>();
  const versionIds = new Map<MessageVersion, number>();
  for (const { pass, plan, copy, version } of listCopies(mail)) {
    if (!versionIds.has(version)) versionIds.set(version, versionIds.size);
    const reader = keyOwner(copy, plan.recipient);
    const isExtra = isExtraCopy(copy, plan);
    const isSeparate = copy.deliverTo === plan.recipient && separate.has(plan.recipient);
    const key = JSON.stringify([
      pass,
      versionIds.get(version),
      protectionKey(mail, reader, copy),
      usesSmime(copy) ? traits.algorithms(reader) : '',
      showsStatus(copy, version) ? traits.language(reader) : '',
      traits.organisation(plan.recipient),
      isExtra,
      isSeparate && addressKey(plan.recipient),
      // Each of these mail domains adds its own ARC seal.
      mail.authResults?.sealers?.find((domain) => copy.deliverTo.endsWith(`@${domain}`)),
    ]);
    const group: PartialGroup = groups.get(key) ?? {
      pass,
      copy,
      version,
      recipients: new Map(),
      encryptTo: new Set(),
      originalRecipients: [],
      isExtraCopy: isExtra || undefined,
    };
    groups.set(key, group);
    const recipient = toEnvelopeRecipient(mail, plan.recipient, copy);
    if (!group.recipients.has(recipient.address)) group.recipients.set(recipient.address, recipient);
    group.encryptTo.add(reader);
    group.originalRecipients.push(plan.recipient);
  }
  return [...groups.values()].map((group, index) => ({
    ...group,
    recipients: [...group.recipients.values()],
    encryptTo: [...group.encryptTo],
    index,
  }));
}

interface PlannedCopy extends Pick<CopyGroup, 'pass' | 'copy' | 'version'> {
  readonly plan: RecipientPlan;
}

/** Every copy with the version that it is made from, ordered by pass and then by recipient. */
function listCopies(mail: PlannedMail): PlannedCopy[] {
  const copies: PlannedCopy[] = [];
  const toUndecrypted = createUndecryptedMapper(mail);
  const passes = Math.max(0, ...mail.plans.map((plan) => plan.copies.length));
  for (let pass = 0; pass < passes; pass++)
    for (const plan of mail.plans) {
      const copy = plan.copies[pass];
      const decrypted = mail.versions.get(plan.recipient);
      if (!copy || !decrypted) continue;
      const version = copy.decrypt && !copy.untouched ? decrypted : toUndecrypted(decrypted);
      copies.push({ pass, plan, copy, version });
    }
  return copies;
}

const usesSmime = ({ protection: { sign, encrypt } }: Copy): boolean =>
  (contentEncryption(encrypt) ?? sign) === 'smime';

const showsStatus = (copy: Copy, version: MessageVersion): boolean =>
  Boolean(copy.verify) || conversionTokens(version).length > 0;

/** Whose keys protect the copy: the recipient's, unless someone else reads it in their place. */
export const keyOwner = ({ protectFor, deputyFor, deliverTo }: Copy, recipient: string): string =>
  protectFor ?? (deputyFor === undefined ? recipient : deliverTo);

const isExtraCopy = ({ deliverTo }: Copy, { recipient, copies }: RecipientPlan): boolean =>
  deliverTo !== recipient && copies.some((copy) => copy.deliverTo === recipient);

/**
 * Delivery reports name the original recipient, wherever the copy goes (RFC 3464 §4.2), and follow that recipient's
 * NOTIFY parameter.
 */
function toEnvelopeRecipient({ header }: PlannedMail, address: string, copy: Copy): EnvelopeRecipient {
  const original = findByAddress(header.envelope.recipients, address) ?? { address };
  if (copy.deliverTo === address) return original;
  return { ...original, address: copy.deliverTo, knownAs: original.knownAs ?? address };
}

/** Maps each decrypted version to a single object with the octets as received and the verdict from decryption. */
function createUndecryptedMapper(mail: PlannedMail): (version: MessageVersion) => MessageVersion {
  const cache = new Map<MessageVersion, MessageVersion>();
  return (version) => {
    if (!version.isUnwrapped) return version;
    const result = cache.get(version) ?? {
      octets: mail.octets,
      entity: mail.entity,
      verdict: version.verdict,
      isUnwrapped: false,
    };
    cache.set(version, result);
    return result;
  };
}

/** Equal for copies that are protected alike and may share a ciphertext. */
function protectionKey(mail: PlannedMail, recipient: string, copy: Copy): unknown[] {
  const { deliverTo, ...rest } = copy;
  const redirectTarget = deliverTo === recipient && copy.protectFor === undefined ? '' : deliverTo;
  const encrypt = contentEncryption(copy.protection.encrypt);
  // An encrypted message reveals its recipients' key IDs, so each Bcc recipient gets a separate ciphertext.
  // A PDF password belongs to one sender and recipient, and a mailbox or a link to it belongs to one owner.
  const needsOwnCopy =
    encrypt === 'pdf' ||
    encrypt === 'webmail' ||
    copy.linksFiles === true ||
    (encrypt !== null && !mail.visibleRecipients.has(addressKey(recipient)));
  // An address that is listed twice, in any letter case, has one mailbox and gets the message once.
  const owner = encrypt === 'webmail' ? addressKey(recipient) : recipient;
  return [rest, redirectTarget, needsOwnCopy ? owner : ''];
}
