/**
 * Stage `decrypt`: decrypts and verifies incoming messages, using only each recipient's own keys.
 *
 * Recipients with the same plaintext share one version. Anything that cannot be decrypted is left unchanged, and the
 * verdict gives the reason.
 */

import { createHash } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { isWinmail } from '#domain/formats/mime/attachment.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { decodeSubject } from '#domain/formats/mime/subject.ts';
import { toTransportForm } from '#domain/formats/mime/transport-form.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { restoreHeader } from '#domain/mail/headers/header-restoration.ts';
import { findSubjectMarkers } from '#domain/mail/headers/subject-markers.ts';
import { isDecryptionRetryRequest } from '#domain/mail/retry-decryption.ts';
import type { ClassifiedMail, DecryptedMail, MessageVersion } from '#domain/mail/stages.ts';
import type { LayerReport } from '#domain/mail/structure/verdict.ts';
import {
  asUndecrypted,
  computeVerdict,
  findBrowserOrigin,
  NO_PROTECTION,
  type Verdict,
} from '#domain/mail/structure/verdict.ts';
import type { UnpackWinmail, WeakCipher } from '#domain/policy/rules/rule-set.ts';
import { type MailContent, parseContentChunks } from '#node/mail/pipeline/content/content.ts';
import { unpackForDelivery, unwrapWinmail } from '#node/mail/pipeline/content/winmail.ts';
import type { OfferedKey } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type {
  FactsResponse,
  PolicyContext,
  PolicySnapshot,
  RecipientKeys,
} from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { clockUncertainError } from '#node/platform/clock/clock-watch.ts';
import { reportAttachedCertificates } from './attached-certificates.ts';
import { unwrapWithIncludedKeys } from './attached-openpgp-keys.ts';
import { getSignerAddresses, readClearSignedHeader } from './clear-signed-header.ts';
import { disarmContent, disarmIfUnauthenticated } from './disarm.ts';
import type { KeyResolver, UnwrapContext, UnwrapPorts, UnwrapResult } from './layer.ts';
import { asPartialLayer } from './openpgp.ts';
import { withOutsideText } from './outside-text.ts';
import { withSignedOriginals } from './payload.ts';
import { redirectsReplies } from './reply-address.ts';
import { buildRestoredMessage } from './restored-message.ts';
import { readSenderField } from './signature-outcome.ts';
import { newDecompressionBudget, unwrapLayers } from './unwrap-layers.ts';

/** The message-level settings of the rule set. */
export interface DecryptPolicy {
  readonly weakCiphers?: readonly WeakCipher[] | undefined;
  readonly unpackWinmail?: UnpackWinmail | undefined;
}

/** Uses the keys of envelope recipients only, never those of users whom a rule merely names. */
export function decryptStage(
  message: ClassifiedMail,
  { facts, getPolicy }: PolicyContext<PolicySnapshot>,
  ports: PipelinePorts,
  offeredKeys: OfferedKey[] = [],
): Promise<DecryptedMail> {
  const addresses = new Set(message.header.envelope.recipients.map(({ address }) => address));
  const recipients = facts.recipients.filter(({ address }) => addresses.has(address));
  return decryptMessage(
    message,
    { ...facts, recipients },
    (recipient) => getPolicy(recipient).ruleSet.source,
    ports,
    undefined,
    offeredKeys,
  );
}

/**
 * With `resolveKeys`, the message is an old one, from which no keys are learned. `offeredKeys` collects the untrusted keys
 * in the message, for trust on first use.
 */
export async function decryptMessage(
  received: ClassifiedMail,
  facts: FactsResponse,
  getRecipientPolicy: (recipient: string) => DecryptPolicy,
  ports: UnwrapPorts,
  resolveKeys?: KeyResolver,
  offeredKeys: OfferedKey[] = [],
): Promise<DecryptedMail> {
  const message = received.facts.zone === 'outside' ? unwrapWinmail(received) : received;
  const versions = new Map<string, MessageVersion>();
  const asReceived: MessageVersion = {
    octets: received.octets,
    entity: received.entity,
    verdict: NO_PROTECTION,
    isUnwrapped: false,
  };
  const unprotectedVersion = { ...asReceived, verdict: getBrowserAuthorVerdict(received) };
  const byContentHash = new Map<string, MessageVersion>();
  const byCacheKey = new Map<string, MessageVersion>();
  const budget = newDecompressionBudget();

  const shared: SharedInputs = {
    message,
    facts,
    ports,
    resolveKeys,
    offeredKeys,
    budget,
    unprotectedVersion,
  };

  let commonVersion: MessageVersion | null = null;
  for (const recipient of facts.recipients) {
    // Outgoing mail is never decrypted, so the gateway cannot serve outsiders as a decryption oracle.
    const isRetry =
      message.facts.zone === 'inside' &&
      recipient.isInternal &&
      isDecryptionRetryRequest(message, recipient.address);
    if ((message.facts.zone === 'inside' && !isRetry) || !recipient.isInternal) {
      versions.set(recipient.address, asReceived);
      continue;
    }
    if (commonVersion) {
      versions.set(recipient.address, commonVersion);
      continue;
    }
    const { weakCiphers = [], unpackWinmail } = getRecipientPolicy(recipient.address);
    const policy = { weakCiphers, unpackWinmail };
    const cacheKey = facts.recipients.length > 1 ? recipientCacheKey(recipient, policy) : '';
    const cached = byCacheKey.get(cacheKey);
    if (cached) {
      versions.set(recipient.address, cached);
      continue;
    }
    const { version, isEncrypted } = await unwrapFor(shared, recipient, policy, isRetry);
    if (!isEncrypted) commonVersion = version; // No private key was needed.
    const contentHash = facts.recipients.length > 1 ? hashVersion(version) : ''; // Reads the whole message.
    const deduplicated = byContentHash.get(contentHash) ?? version;
    byContentHash.set(contentHash, deduplicated);
    byCacheKey.set(cacheKey, deduplicated);
    versions.set(recipient.address, deduplicated);
  }
  return { ...received, versions };
}

/** What the recipients of one message share. */
interface SharedInputs extends Pick<UnwrapContext, 'ports' | 'resolveKeys' | 'offeredKeys' | 'budget'> {
  readonly message: ClassifiedMail;
  readonly facts: FactsResponse;
  /** The version to use if the message has no protection. */
  readonly unprotectedVersion: MessageVersion;
}

/** Decrypts and verifies the message with one recipient's keys. */
async function unwrapFor(
  { message, facts, ports, resolveKeys, offeredKeys, budget, unprotectedVersion }: SharedInputs,
  recipient: RecipientKeys,
  { weakCiphers = [], unpackWinmail }: DecryptPolicy,
  isRetry: boolean,
): Promise<{ version: MessageVersion; isEncrypted: boolean }> {
  const context: UnwrapContext = {
    recipient,
    resolveKeys: isRetry
      ? (ciphertext) => ports.callMain('entitledKeys', { address: recipient.address, ciphertext })
      : resolveKeys,
    ports,
    from: message.from,
    messageRef: {
      spoolId: message.header.spoolId,
      messageId: firstValue(message.entity.header, 'message-id'),
    },
    sender: readSenderField(message.entity.header),
    atMs: getVerificationTime(message.header.session.receivedAtMs, facts),
    validationRevision: facts.clockUncertainty ? null : facts.validationRevision,
    budget,
    offeredKeys,
    unprotectedTexts: new Set(),
    weakCiphers,
    attachesPlaintext: redirectsReplies(message.entity.header, message.from),
  };
  const unwrap = context.resolveKeys ? unwrapLayers : unwrapWithIncludedKeys;
  const unwrapped = await unwrap(message, context);
  if (facts.clockUncertainty && unwrapped.layers.some(isExpiredOpenPgp))
    throw clockUncertainError('the validity of the signature');
  if (!context.resolveKeys) await reportAttachedCertificates(unwrapped.content ?? message, context);
  const shouldUnpack = unpackWinmail !== 'never';
  const version = buildVersion(message, unwrapped, unprotectedVersion, { ...context, shouldUnpack });
  return { version, isEncrypted: unwrapped.layers.some((layer) => layer.kind === 'encrypted') };
}

/** Hashes everything about a recipient that affects decryption. Recipients with only domain keys, or none, get the same hash. */
function recipientCacheKey(
  { decryptCertificates, decryptOpenPgp, language }: RecipientKeys,
  policy: DecryptPolicy,
): string {
  const hash = createHash('sha256').update(JSON.stringify([policy, language]));
  for (const { keyId, certificate } of decryptCertificates)
    hash.update(`smime ${keyId} `).update(certificate);
  for (const { keyId, publicKey } of decryptOpenPgp) hash.update(`openpgp ${keyId} `).update(publicKey);
  return hash.digest('base64');
}

/** Reports a message as written in the portal or webmail only if From matches the signed-in user. */
function getBrowserAuthorVerdict({ from, header: { session } }: ClassifiedMail): Verdict {
  const origin = findBrowserOrigin(session);
  const isAuthor = origin !== null && from !== null && addressKey(from) === addressKey(origin.address);
  return isAuthor ? { ...NO_PROTECTION, writtenIn: origin } : NO_PROTECTION;
}

function buildVersion(
  message: ClassifiedMail,
  unwrapped: UnwrapResult,
  asReceived: MessageVersion,
  { ports, unprotectedTexts, shouldUnpack }: UnwrapContext & { readonly shouldUnpack: boolean },
): MessageVersion {
  const { layers, unprocessed } = unwrapped;
  if (layers.length === 0 && unprocessed.length === 0) return asReceived;
  const layerVerdict = computeVerdict(layers, unprocessed);
  const { scratch } = ports.settings.layout;
  if (!unwrapped.content) return withVerdictOnly(message, asReceived, layerVerdict, scratch);
  const signers = getSignerAddresses(layerVerdict);
  const { octets, entity } = unwrapped.content;
  // Inner fields replace outer ones only as RFC 9788 specifies.
  const restored = restoreHeader(message.entity.header, entity, signers);
  // Anyone could have added the text that is attached below, as with a footer in a part of its own.
  const deliveredVerdict =
    unprotectedTexts.size === 0
      ? layerVerdict
      : computeVerdict(
          layers.map((layer) => (layer.kind === 'signed' ? asPartialLayer(layer) : layer)),
          unprocessed,
        );
  const verdict = withFromMismatch(deliveredVerdict, restored.fromMismatch?.inner ?? null, signers);
  const reassembled = buildRestoredMessage(restored, octets, layers);
  const deliverable = reassembled && makeDeliverable(reassembled, layers, shouldUnpack, scratch);
  const parsed = deliverable && withOutsideText(deliverable.content, unprotectedTexts);
  if (!parsed) return { ...asReceived, verdict: computeVerdict(layers.map(asUndecrypted), unprocessed) };
  const coversHeader = restored.scheme === 'hp' || restored.scheme === 'wrapped';
  const isSigned = verdict.signature === 'valid' || verdict.signature === 'gateway';
  const subjectMarkers =
    (restored.hasSubject || coversHeader) &&
    findSubjectMarkers(message.entity.header, restored.payload.header, isSigned);
  const isUnsigned =
    deliverable.isSignatureRemoved || layers.some((layer) => layer.kind === 'signed' && layer.converted);
  return {
    ...parsed,
    disarmed: parsed.disarmed ?? unwrapped.content.disarmed,
    decryptedFiles: unwrapped.content.decryptedFiles,
    signatureRemoved: isUnsigned ? true : undefined,
    verdict,
    isUnwrapped: true,
    coversHeader: coversHeader || undefined,
    hidesSubject: wasSubjectHidden(message.entity, parsed.entity, layers) || undefined,
    subjectMarkers: subjectMarkers || undefined,
    notes: deliverable.winmailNotes,
    isWinmailUnpacked: deliverable.winmailNotes ? true : undefined,
  };
}

/** The version of a message from which nothing was unwrapped, such as a clear-signed one. */
function withVerdictOnly(
  message: ClassifiedMail,
  asReceived: MessageVersion,
  layerVerdict: Verdict,
  scratchFolder: string,
): MessageVersion {
  const innerFrom = readClearSignedHeader(message.entity, layerVerdict)?.fromMismatch?.inner ?? null;
  // A next hop without BINARYMIME could not accept a signed binary part.
  const isBinary = message.header.envelope.body === 'BINARYMIME';
  const encoded = isBinary
    ? normaliseLineEndings(message, scratchFolder, { hasUntrustedParts: false })
    : null;
  const verdict = withFromMismatch(layerVerdict, innerFrom, getSignerAddresses(layerVerdict));
  if (encoded?.signatureRemoved) return { ...asReceived, ...encoded, isUnwrapped: true, verdict };
  return { ...asReceived, verdict };
}

interface DeliverableContent {
  readonly content: MailContent;
  /** Normalising the line endings broke a signature. */
  readonly isSignatureRemoved: boolean;
  /** For the trace. Absent unless a `winmail.dat` was unpacked. */
  readonly winmailNotes?: MessageVersion['notes'];
}

/** Normalises the line endings, unpacks `winmail.dat` and disarms HTML. Returns null if any of these fails. */
function makeDeliverable(
  unwrapped: MailContent,
  layers: readonly LayerReport[],
  shouldUnpack: boolean,
  scratchFolder: string,
): DeliverableContent | null {
  const encrypted = layers.filter((layer) => layer.kind === 'encrypted');
  const hasUntrustedParts = encrypted.length > 1 || encrypted.some(({ whole }) => whole === false);
  const normalised = normaliseLineEndings(unwrapped, scratchFolder, { hasUntrustedParts });
  if (!normalised) return null;
  // Unpack before disarming, because `winmail.dat` may contain HTML.
  const { mail: readable, notes } = shouldUnpack
    ? unpackForDelivery(normalised)
    : { mail: normalised, notes: [] };
  const wasUnpacked = notes.length > 0;
  // The HTML in a `winmail.dat` beside decrypted parts may be an attacker's.
  const sanitised =
    wasUnpacked && hasUntrustedParts ? disarmContent(readable, scratchFolder, isWinmail) : readable;
  const content = sanitised && disarmIfUnauthenticated(sanitised, layers, scratchFolder, isWinmail);
  if (!content) return null;
  return {
    content,
    isSignatureRemoved: Boolean(normalised.signatureRemoved),
    winmailNotes: wasUnpacked ? notes : undefined,
  };
}

/** Whether the subject was hidden. A relay may have prefixed a tag to a visible one, hence the substring test. */
const wasSubjectHidden = (outer: MimeEntity, inner: MimeEntity, layers: Verdict['layers']): boolean =>
  layers.some(({ kind }) => kind === 'encrypted') &&
  !decodeSubject(outer.header).includes(decodeSubject(inner.header));

/** Reports an inner From (`''` if not exactly one) that differs from the outer, unless it is the signer's address. */
function withFromMismatch(verdict: Verdict, inner: string | null, signers: readonly string[]): Verdict {
  const isSignerAddress =
    inner !== null && signers.some((signer) => addressKey(signer) === addressKey(inner));
  if (inner === null || (inner !== '' && isSignerAddress)) return verdict;
  const signature = verdict.signature === 'none' ? 'none' : 'not-verified';
  const earlierProblem = verdict.problem === 'revocation-unknown' ? null : verdict.problem;
  const { unconfirmed: _, ...rest } = verdict;
  return { ...rest, signature, problem: earlierProblem ?? 'address-mismatch' };
}

/**
 * Removes bare CR and LF for all later stages. Returns null if the result exceeds the MIME limits, or if decrypted
 * parts are mixed with untrusted ones and the new line endings could reveal HTML that was hidden during decryption.
 */
function normaliseLineEndings(
  message: MailContent,
  scratchFolder: string,
  { hasUntrustedParts }: { hasUntrustedParts: boolean },
): MailContent | null {
  const form = toTransportForm(message.octets, message.entity);
  if (form === null) return message;
  if (hasUntrustedParts && form.mayChangeStructure) return null;
  const encoded = parseContentChunks(form.chunks, scratchFolder);
  const originals = form.unsigned.map((entity) => ({ octets: message.octets, entity }));
  const whole = encoded && withSignedOriginals(encoded, originals);
  return whole && originals.length > 0 ? { ...whole, signatureRemoved: true } : whole;
}

/** A hash for deduplicating versions with the same bytes and verdict. */
function hashVersion(version: MessageVersion): string {
  const hash = createHash('sha256').update(JSON.stringify(version.verdict));
  if (version.isUnwrapped) for (const chunk of version.octets.chunks()) hash.update(chunk);
  return hash.digest('base64');
}

/**
 * The time of arrival. If the clock may have been wrong, the latest possible current time is used instead, so
 * that nothing expired passes as valid, and nothing new counts as dated in the future.
 */
function getVerificationTime(
  receivedAtMs: number,
  { clockUncertainty, clockSlackMs }: Pick<FactsResponse, 'clockUncertainty' | 'clockSlackMs'>,
): number {
  return clockUncertainty || clockSlackMs ? Date.now() + (clockUncertainty?.laterMs ?? 0) : receivedAtMs;
}

const isExpiredOpenPgp = (layer: LayerReport): boolean =>
  layer.kind === 'signed' && layer.technology === 'openpgp' && layer.problem === 'expired';
