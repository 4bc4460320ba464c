/** A message's direction, and its protection between the organisation and the outside world. Pure. */

import type { Verdict } from '#domain/mail/structure/verdict.ts';
import { classifyProtection } from '#node/storage/trace/protection-label.ts';
import { hasStep, isDecryptRequest, isEncryptedBySender, isSecondPass } from './explain-outcome.ts';
import type { CopyTrace, MessageTrace, RecipientTrace } from './trace-model.ts';

/** `outbound`: at least one recipient is external, or a rule sent a message from inside to an external address. */
export const DIRECTIONS = ['inbound', 'outbound', 'internal'] as const;
export type MessageDirection = (typeof DIRECTIONS)[number];

/** `by-sender`: an outbound message that its sender had already encrypted. `tls`: delivered by the `tls` method. */
const ENCRYPTED = ['smime', 'openpgp', 'pdf', 'webmail', 'tls', 'by-sender'] as const;
/** `partly`: an inbound message of which only a part was encrypted. */
const UNENCRYPTED = ['none', 'signed', 'partly'] as const;
export type Encryption = (typeof ENCRYPTED | typeof UNENCRYPTED)[number];

export const ENCRYPTION_FILTERS = ['encrypted', 'unencrypted', ...ENCRYPTED, ...UNENCRYPTED] as const;
export type EncryptionFilter = (typeof ENCRYPTION_FILTERS)[number];

export interface EncryptionShare {
  readonly method: Encryption;
  readonly isEncrypted: boolean;
  readonly recipients: number;
}

export interface MessageSummary {
  /** Null for a message from inside until the rules have been applied. */
  readonly direction: MessageDirection | null;
  /**
   * How an inbound message arrived, or how any other was sent. For an outbound message only the copies for
   * external addresses count; for an inbound one, those that left unencrypted count too. Empty if nothing was sent.
   * TLS counts only as a rule's method.
   */
  readonly encryption: readonly EncryptionShare[];
}

const isEncrypted = (method: Encryption): boolean => (ENCRYPTED as readonly string[]).includes(method);

const isInternal = (recipient: RecipientTrace): boolean =>
  isDecryptRequest(recipient) ||
  hasStep(recipient, 'step.direction.incoming') ||
  hasStep(recipient, 'step.direction.internal');

/** Whether a rule forwarded, redirected or copied the message to an external address. */
export const isSentOutside = ({ zone }: CopyTrace): boolean => zone === 'outside';

export function summarizeMessage({
  session,
  decision,
}: Pick<MessageTrace, 'session' | 'decision'>): MessageSummary {
  const recipients = decision?.recipients ?? [];
  const isFromOutside =
    session?.zone === 'outside' ||
    recipients.some((recipient) => hasStep(recipient, 'step.direction.incoming'));
  if (decision === null) return { direction: isFromOutside ? 'inbound' : null, encryption: [] };
  // Without a recorded direction, as after a failure, mail from inside counts as outbound.
  const external = recipients.filter((recipient) =>
    isFromOutside ? hasStep(recipient, 'step.direction.relay') : !isInternal(recipient),
  );
  const externalRecipients = new Set(external);
  const outgoingMethods = recipients.flatMap((recipient) =>
    departureEncryption(
      recipient,
      recipient.copies.filter((copy) =>
        copy.zone ? isSentOutside(copy) : externalRecipients.has(recipient),
      ),
    ),
  );
  if (external.length > 0 || (!isFromOutside && outgoingMethods.length > 0))
    return { direction: 'outbound', encryption: countByMethod(outgoingMethods) };
  if (!isFromOutside)
    return {
      direction: 'internal',
      encryption: countByMethod(
        recipients.flatMap((recipient) => departureEncryption(recipient, recipient.copies)),
      ),
    };
  const isExamined = decision.stages.length > 0;
  const arrivalMethods = isExamined ? recipients.map(() => arrivalEncryption(decision.verdict)) : [];
  // A message that arrived encrypted must not be shown as encrypted if a rule forwarded it unencrypted.
  const exposed = outgoingMethods.filter((method) => !isEncrypted(method));
  return { direction: 'inbound', encryption: countByMethod([...arrivalMethods, ...exposed]) };
}

const countByMethod = (methods: readonly Encryption[]): EncryptionShare[] =>
  [...Map.groupBy(methods, (method) => method)].map(([method, { length }]) => ({
    method,
    isEncrypted: isEncrypted(method),
    recipients: length,
  }));

/** The least protected of a recipient's copies, so that an encrypted copy never hides an unencrypted one. */
function departureEncryption(recipient: RecipientTrace, copies: readonly CopyTrace[]): Encryption[] {
  if (isSecondPass(recipient)) return [];
  // A copy that is bound to TLS is encrypted only when it is delivered.
  const sent = copies.filter(
    ({ protection, status }) => status === 'delivered' || classifyProtection(protection) !== 'tls',
  );
  const methods = sent.map(({ protection }): Encryption => {
    const kind = classifyProtection(protection);
    if (kind !== 'signed' && kind !== 'clear' && kind !== 'untouched') return kind;
    if (isEncryptedBySender(recipient)) return 'by-sender';
    return kind === 'signed' ? kind : 'none';
  });
  const weakest = methods.find((method) => !isEncrypted(method)) ?? methods[0];
  return weakest ? [weakest] : [];
}

export function arrivalEncryption({
  layers,
  left: remainingLayers = [],
  writtenIn,
  signature,
}: Verdict): Encryption {
  if (writtenIn) return writtenIn.place === 'portal' ? 'pdf' : 'webmail';
  const encrypted = layers.filter((layer) => layer.kind === 'encrypted');
  const wholeMessageLayer = encrypted.find((layer) => layer.whole !== false);
  if (wholeMessageLayer) return wholeMessageLayer.technology;
  if (encrypted.length > 0 || remainingLayers.some(({ what }) => what === 'encrypted')) return 'partly';
  return signature === 'valid' || signature === 'gateway' ? 'signed' : 'none';
}

/** The filters that find a message. `encrypted` requires encryption for every recipient. */
export function matchingEncryptionFilters({ encryption }: MessageSummary): EncryptionFilter[] {
  if (encryption.length === 0) return [];
  const overall = encryption.every((share) => share.isEncrypted) ? 'encrypted' : 'unencrypted';
  return [overall, ...encryption.map(({ method }) => method)];
}
