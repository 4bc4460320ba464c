/**
 * Which copies can leave as one mail: the same outcome, the same version, and nobody learns of a blind copy.
 */

import { addressKey, withAddress } from '#domain/formats/address/address.ts';
import type { EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import type { Copy, RecipientPlan } from '#domain/policy/plan.ts';
import { conversionTokens } from './conversions.ts';
import type { PlannedMail, Version } from './stages.ts';

export interface CopyGroup {
  readonly index: number;
  readonly copy: Copy;
  readonly version: Version;
  /** Where it is delivered. */
  readonly recipients: readonly EnvelopeRecipient[];
  /** Whose keys it is encrypted to: the recipients of the envelope, also where it is delivered elsewhere, or `protectFor`. */
  readonly encryptTo: readonly string[];
  /** Whose plans it is a copy of. */
  readonly plannedFor: readonly string[];
  /** Beside the copy that its recipient gets: an archive, a deputy. */
  readonly beside?: true;
}

/** In words that are the same for whom the same can be sent. */
export interface RecipientTraits {
  /** The algorithms a recipient reads S/MIME in. */
  abilities(recipient: string): string;
  /** The language of the status. */
  language(recipient: string): string;
  /** Whose rules decide: what one does with its copy is no business of another. */
  organisation(recipient: string): string;
}

/** A group while its members are found. */
interface Gathered extends Pick<CopyGroup, 'copy' | 'version' | 'beside'> {
  readonly recipients: Map<string, EnvelopeRecipient>;
  readonly encryptTo: Set<string>;
  readonly plannedFor: string[];
}

/**
 * In the order of the passes and recipients, so that an archive copy goes first.
 */
export function groupCopies(mail: PlannedMail, traits: RecipientTraits): CopyGroup[] {
  const groups = new Map<string, Gathered>();
  const original = closedVersions(mail);
  const versions = new Map<Version, number>();
  const passes = Math.max(0, ...mail.plans.map((plan) => plan.copies.length));
  for (let pass = 0; pass < passes; pass++) {
    for (const plan of mail.plans) {
      const copy = plan.copies[pass];
      const opened = mail.versions.get(plan.recipient);
      if (!copy || !opened) continue;
      const version = copy.decrypt && !copy.untouched ? opened : original(opened);
      if (!versions.has(version)) versions.set(version, versions.size);
      const { sign, encrypt } = copy.protection;
      const reader = readerOf(copy, plan.recipient);
      const algorithms = (encrypt ?? sign) === 'smime' ? traits.abilities(reader) : '';
      const language = copy.verify || conversionTokens(version).length > 0 ? traits.language(reader) : '';
      const beside = isBeside(copy, plan);
      const key = JSON.stringify([
        pass,
        versions.get(version),
        keyOf(mail, reader, copy),
        algorithms,
        language,
        traits.organisation(plan.recipient),
        beside,
        mail.checked?.sealers?.find((domain) => copy.deliverTo.endsWith(`@${domain}`)),
      ]);
      const group: Gathered = groups.get(key) ?? {
        copy,
        version,
        recipients: new Map(),
        encryptTo: new Set(),
        plannedFor: [],
        ...(beside && { beside }),
      };
      groups.set(key, group);
      const recipient = deliveredTo(mail, plan.recipient, copy);
      if (!group.recipients.has(recipient.address)) group.recipients.set(recipient.address, recipient);
      group.encryptTo.add(reader);
      group.plannedFor.push(plan.recipient);
    }
  }
  return [...groups.values()].map((group, index) => ({
    ...group,
    recipients: [...group.recipients.values()],
    encryptTo: [...group.encryptTo],
    index,
  }));
}

/** Whose keys it is protected with: those of the recipient, but for what another reads in his place. */
const readerOf = ({ protectFor, deputyFor, deliverTo }: Copy, recipient: string): string =>
  protectFor ?? (deputyFor === undefined ? recipient : deliverTo);

const isBeside = ({ deliverTo }: Copy, { recipient, copies }: RecipientPlan): boolean =>
  deliverTo !== recipient && copies.some((copy) => copy.deliverTo === recipient);

/** Reports to the sender name whom he wrote to, wherever the copy goes (RFC 3464 §4.2), and follow that recipient's NOTIFY parameter. */
function deliveredTo({ header }: PlannedMail, address: string, copy: Copy): EnvelopeRecipient {
  const original = withAddress(header.envelope.recipients, address) ?? { address };
  if (copy.deliverTo === address) return original;
  return { ...original, address: copy.deliverTo, knownAs: original.knownAs ?? address };
}

/** The octets as received, with the verdict that opening gave; one object for one opened version. */
function closedVersions(mail: PlannedMail): (version: Version) => Version {
  const closed = new Map<Version, Version>();
  return (version) => {
    if (!version.opened) return version;
    const result = closed.get(version) ?? {
      octets: mail.octets,
      entity: mail.entity,
      verdict: version.verdict,
      opened: false,
    };
    closed.set(version, result);
    return result;
  };
}

function keyOf(mail: PlannedMail, recipient: string, copy: Copy): unknown[] {
  const { deliverTo, ...rest } = copy;
  const elsewhere = deliverTo === recipient && copy.protectFor === undefined ? '' : deliverTo;
  // An encrypted mail names its recipients by their key ids: a blind copy gets a ciphertext of its own.
  const { encrypt } = copy.protection;
  // A PDF has the password of its pair, a mailbox one owner, and so has the link to it.
  const alone =
    encrypt === 'pdf' ||
    encrypt === 'webmail' ||
    copy.linksFiles === true ||
    (encrypt !== null && !mail.visible.has(addressKey(recipient)));
  // An owner whose address stands twice, in whatever case, has one mailbox, and finds the mail there once.
  const owner = encrypt === 'webmail' ? addressKey(recipient) : recipient;
  return [rest, elsewhere, alone ? owner : ''];
}
