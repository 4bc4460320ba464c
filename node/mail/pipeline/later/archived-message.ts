/** The worker's job for `sealgate decrypt`: decrypts one archived message. No rule applies, and nothing is sent or traced. */

import { firstValue } from '#domain/formats/mime/header.ts';
import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';
import { WEAK_CIPHERS } from '#domain/policy/rules/rule-set.ts';
import { type MailContent, parseContent } from '#node/mail/pipeline/content/content.ts';
import { detectPartProtection } from '#node/mail/pipeline/content/protected-part.ts';
import type { ArchiveJob, ArchiveResult } from '#node/mail/pipeline/contracts/archive-job.ts';
import type { PolicySnapshot, RequestFacts } from '#node/mail/pipeline/contracts/facts.ts';
import type { UnwrapPorts } from '#node/mail/pipeline/decrypt/layer.ts';
import { decryptStoredMessage, hasPlaintext } from './decrypt-stored-message.ts';
import { findForwardedItems } from './forwarded-items.ts';
import { normaliseSavedMessage } from './saved-message.ts';

const FIELD_CHARS_MAX = 300;
const DEPTH_MAX = 10;
/** A file without any of these is not a message, even if its first line has a colon. */
const MESSAGE_FIELD = /^(?:from|date|message-id|received|subject|content-type)$/;

export async function decryptArchived(
  { archived, recipient, keys }: ArchiveJob,
  requestFacts: RequestFacts<PolicySnapshot>,
  ports: UnwrapPorts,
): Promise<ArchiveResult> {
  const content = parseContent(normaliseSavedMessage(archived));
  if (!content?.entity.header.fields.some(({ key }) => MESSAGE_FIELD.test(key))) {
    const note = content ? 'not an email message' : 'its MIME structure exceeds the limits';
    return { facts: { outcome: 'unreadable', notes: [note] }, decrypted: null };
  }
  const { version, outcome } = await decryptStoredMessage(
    {
      content,
      recipient,
      header: placeholderSpoolHeader(content.octets.sizeBytes),
      resolveKeys: async () => keys,
      // Old mail uses old ciphers. An archived message may serve as evidence, so it is converted as little as possible.
      policy: { weakCiphers: WEAK_CIPHERS, unpackWinmail: 'never' },
    },
    requestFacts,
    ports,
  );
  const { signature, problem, signer } = version.verdict;
  const field = (key: string): string =>
    sanitizeLine(firstValue(content.entity.header, key) ?? '').slice(0, FIELD_CHARS_MAX);
  const isDecrypted = hasPlaintext(outcome);
  const hasRemainingCiphertext =
    (outcome === 'decrypted' || outcome === 'not-encrypted') && enclosesCiphertext(version, 0);

  const incompleteOutcome = isDecrypted ? 'partly-decrypted' : 'failed';
  return {
    facts: {
      outcome: hasRemainingCiphertext ? incompleteOutcome : outcome,
      messageId: field('message-id'),
      from: field('from'),
      date: field('date'),
      signature,
      signatureProblem: problem ?? undefined,
      signer: signer?.addresses[0] ?? signer?.name,
      notes: listNotes(version, { isDecrypted, hasRemainingCiphertext }),
    },
    decrypted: isDecrypted ? concatChunks(version.octets.chunks()) : null,
  };
}

function listNotes(
  version: MessageVersion,
  { isDecrypted, hasRemainingCiphertext }: { isDecrypted: boolean; hasRemainingCiphertext: boolean },
): string[] {
  const { layers, left = [] } = version.verdict;
  const notes = [
    hasRemainingCiphertext && 'quoted text, an attached file or winmail.dat is still encrypted',
    ...layers.flatMap((layer) => (layer.kind === 'encrypted' ? [layer.reason, layer.unknownMethod] : [])),
    ...left.map((part) => `a part is still ${part.what} (${part.why})`),
    isDecrypted && version.decryptedFiles && 'content decrypted beside other content is attached',
    isDecrypted && version.disarmed && 'HTML disarmed; the original HTML is attached',
    isDecrypted && version.signatureRemoved && 'signed content converted; the original is attached',
    isDecrypted && version.outsideText && 'text outside the protected content is attached',
  ].filter((note) => typeof note === 'string');
  return [...new Set(notes)];
}

/** Finds what is not decrypted in place and so has no verdict, such as quoted armour or an encoded eml file. */
const enclosesCiphertext = (content: MailContent, depth: number): boolean =>
  findForwardedItems(content).some(({ kind, octets }) => {
    const item = parseContent(octets);
    if (item === null) return false;
    return kind === 'part'
      ? detectPartProtection(item)?.kind === 'encrypted'
      : depth < DEPTH_MAX && enclosesCiphertext(item, depth + 1);
  });

const placeholderSpoolHeader = (sizeBytes: number): SpoolHeader => ({
  v: 1,
  spoolId: 'archive',
  envelope: { sender: null, recipients: [], body: '8BITMIME', smtpUtf8: false, requireTls: false, dsn: {} },
  session: {
    sessionId: 'archive',
    listener: '',
    zone: 'outside',
    peerAddress: '',
    peerPort: 0,
    localPort: 0,
    helo: '',
    esmtp: true,
    tls: null,
    authenticatedAs: null,
    receivedAtMs: Date.now(),
  },
  sizeBytes,
  messageIdMade: null,
});
