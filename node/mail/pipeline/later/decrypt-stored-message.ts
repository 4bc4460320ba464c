/** Decrypts a message long after it arrived, with the stages that incoming mail passes. */

import { parseFrom } from '#domain/formats/address/address-list.ts';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { DecryptedMail, MessageVersion } from '#domain/mail/stages.ts';
import type { Verdict } from '#domain/mail/structure/verdict.ts';
import { classify } from '#node/mail/pipeline/classify/gather-facts.ts';
import type { MailContent } from '#node/mail/pipeline/content/content.ts';
import type { DecryptionOutcome } from '#node/mail/pipeline/contracts/archive-job.ts';
import type { PolicyContext, PolicySnapshot, RequestFacts } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { type DecryptPolicy, decryptMessage } from '#node/mail/pipeline/decrypt/decrypt.ts';
import type { KeyResolver, UnwrapPorts } from '#node/mail/pipeline/decrypt/layer.ts';
import { withOverrides } from '#node/platform/ipc/port.ts';

export interface OldMessage {
  readonly content: MailContent;
  /** The user who received the message. */
  readonly recipient: string;
  /** The request's spool header. The envelope is replaced, and the session counts as external. */
  readonly header: SpoolHeader;
  /** Defaults to the keys with which the recipient's incoming mail is decrypted. */
  readonly resolveKeys?: KeyResolver;
  /** Defaults to the recipient's rule set. */
  readonly policy?: DecryptPolicy;
}

export interface DecryptedMessage extends PolicyContext<PolicySnapshot> {
  readonly mail: DecryptedMail;
  readonly version: MessageVersion;
  readonly outcome: DecryptionOutcome;
}

export async function decryptStoredMessage(
  { content, recipient, header, resolveKeys, policy }: OldMessage,
  requestFacts: RequestFacts<PolicySnapshot>,
  ports: UnwrapPorts,
): Promise<DecryptedMessage> {
  const from = parseFrom(content.entity.header.fields);
  const { cloud: _cloud, provenBy: _provenBy, ...session } = header.session;
  const incoming: SpoolHeader = {
    ...header,
    envelope: {
      ...header.envelope,
      sender: from.ok ? from.address.text : null,
      recipients: [{ address: recipient, notify: ['NEVER'] }],
      dsn: {},
    },
    session: { ...session, zone: 'outside', authenticatedAs: null },
  };
  const context = await classify({ ...content, header: incoming }, requestFacts, (addresses) =>
    ports.callMain('lookUpUsers', { addresses }),
  );
  // The keys of a mail domain that has since been removed still decrypt.
  const recipients = context.facts.recipients.flatMap((keys) =>
    keys.address === recipient ? { ...keys, isInternal: true } : [],
  );
  const mail = await decryptMessage(
    context.mail,
    { ...context.facts, recipients },
    () => policy ?? context.getPolicy(recipient).ruleSet.source,
    { ...ports, callMain: withoutLearning(ports.callMain) },
    { resolveKeys: resolveKeys ?? (async () => recipients[0]!) },
  );
  const version = mail.versions.get(recipient);
  if (!version) throw new Error('no facts for a recipient');
  return { ...context, mail, version, outcome: toOutcome(version.verdict) };
}

/** An old message must not bring back a sender's old keys or algorithms. */
const withoutLearning = (callMain: CallMain): CallMain =>
  withOverrides(callMain, { announceSigner: () => null, recordReceivedKey: () => null });

function toOutcome({ layers, encryption }: Verdict): DecryptionOutcome {
  if (encryption === 'none') return 'not-encrypted';
  if (encryption === 'opened') return 'decrypted';
  const encrypted = layers.filter((layer) => layer.kind === 'encrypted');
  if (encrypted.some(({ outcome }) => outcome === 'opened')) return 'partly-decrypted';
  if (encrypted.some(({ reason }) => reason === 'weak-cipher')) return 'weak-cipher';
  return encrypted.some(({ outcome }) => outcome === 'no-key') ? 'no-key' : 'failed';
}

export const hasPlaintext = (outcome: DecryptionOutcome): boolean =>
  outcome === 'decrypted' || outcome === 'partly-decrypted';
