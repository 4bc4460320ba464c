/**
 * Stage `open`: decrypts and verifies what comes from outside, for each recipient with that recipient's keys only.
 *
 * Recipients who read the same plaintext share one version. What cannot be opened stays as it came, and the verdict
 * says why.
 */

import { createHash } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { isWinmail } from '#domain/formats/mime/attachment.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { joinOctets, octetsOf, windowOf } from '#domain/formats/mime/octets.ts';
import { subjectOf } from '#domain/formats/mime/subject.ts';
import { asciiBytes } from '#domain/formats/mime/text.ts';
import { transportForm } from '#domain/formats/mime/transport-form.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { Conversions } from '#domain/mail/conversions.ts';
import { restoreHeader } from '#domain/mail/header-restoration.ts';
import { asksForRetry } from '#domain/mail/retry-decryption.ts';
import type { ClassifiedMail, OpenedMail, Version } from '#domain/mail/stages.ts';
import { NO_PROTECTION, notShown, type Verdict, verdictOf, writtenIn } from '#domain/mail/verdict.ts';
import type { UnpackWinmail, WeakCipher } from '#domain/policy/rule-set.ts';
import { entityOf, entityOfPieces, type MailContent } from '../content/content.ts';
import { unpackedOnce, withoutWrapping } from '../content/winmail.ts';
import type { PipelinePorts } from '../contracts/ports.ts';
import type { FactsResponse, PolicyContext, PolicySnapshot, RecipientKeys } from '../contracts/requests.ts';
import { reportAttachedCertificates } from './attached-certificates.ts';
import { openWithSentKeys } from './attached-openpgp-keys.ts';
import { disarmed, disarmUnproven } from './disarm.ts';
import type { OpenContext, Opened } from './layer.ts';
import { withSignedOriginals } from './payload.ts';
import { senderOf } from './signer-validation.ts';
import { newBudget, openLayers } from './unwrap-layers.ts';

/** What the rule book says about all mails. */
export interface OpenPolicy {
  readonly weakCiphers?: readonly WeakCipher[] | undefined;
  readonly unpackWinmail?: UnpackWinmail | undefined;
}

/** Uses the keys of envelope recipients only, never those of users whom a rule merely names. */
export function decryptMail(
  mail: ClassifiedMail,
  { facts, policyOf }: PolicyContext<PolicySnapshot>,
  ports: PipelinePorts,
): Promise<OpenedMail> {
  const addresses = new Set(mail.header.envelope.recipients.map(({ address }) => address));
  const recipients = facts.recipients.filter(({ address }) => addresses.has(address));
  return openMail(mail, { ...facts, recipients }, (recipient) => policyOf(recipient).book.book, ports);
}

export async function openMail(
  given: ClassifiedMail,
  facts: FactsResponse,
  policyFor: (recipient: string) => OpenPolicy,
  ports: PipelinePorts,
): Promise<OpenedMail> {
  const mail = given.facts.zone === 'outside' ? withoutWrapping(given) : given;
  const versions = new Map<string, Version>();
  const asReceived: Version = {
    octets: given.octets,
    entity: given.entity,
    verdict: NO_PROTECTION,
    opened: false,
  };
  const asWritten = { ...asReceived, verdict: withWriter(given) };
  const shared = new Map<string, Version>();
  const byCacheKey = new Map<string, Version>();
  const budget = newBudget();
  let forAll: Version | null = null;
  for (const recipient of facts.recipients) {
    // Inside mail is protected, not opened: nobody outside gets a decryption out of the gateway.
    const isRetry = mail.facts.zone === 'inside' && recipient.isOurs && asksForRetry(mail, recipient.address);
    if ((mail.facts.zone === 'inside' && !isRetry) || !recipient.isOurs) {
      versions.set(recipient.address, asReceived);
      continue;
    }
    if (forAll) {
      versions.set(recipient.address, forAll);
      continue;
    }
    const { weakCiphers = [], unpackWinmail } = policyFor(recipient.address);
    const cacheKey = facts.recipients.length > 1 ? cacheKeyOf(recipient, { weakCiphers, unpackWinmail }) : '';
    const known = byCacheKey.get(cacheKey);
    if (known) {
      versions.set(recipient.address, known);
      continue;
    }
    const context: OpenContext = {
      recipient,
      ports,
      from: mail.from,
      mail: { spoolId: mail.header.spoolId, messageId: firstValue(mail.entity.header, 'message-id') },
      sender: senderOf(mail.entity.header),
      atMs: mail.header.session.receivedAtMs,
      knowledge: facts.knowledge,
      budget,
      weakCiphers,
    };
    const opened = await (isRetry ? openLayers : openWithSentKeys)(mail, context);
    if (!isRetry) await reportAttachedCertificates(opened.content ?? mail, context);
    const version = versionOf(mail, opened, asWritten, { ports, unpacks: unpackWinmail !== 'never' });
    if (!opened.layers.some((layer) => layer.kind === 'encrypted')) forAll = version; // Nobody's keys were needed.
    const key = facts.recipients.length > 1 ? keyOf(version) : ''; // It reads the whole mail.
    const same = shared.get(key) ?? version;
    shared.set(key, same);
    byCacheKey.set(cacheKey, same);
    versions.set(recipient.address, same);
  }
  return { ...given, versions };
}

/** All of a recipient that opening depends on. It is the same for those who have only the keys of their mail domain, or none. */
function cacheKeyOf({ decryptCertificates, decryptOpenPgp }: RecipientKeys, policy: OpenPolicy): string {
  const hash = createHash('sha256').update(JSON.stringify(policy));
  for (const { keyId, certificate } of decryptCertificates)
    hash.update(`smime ${keyId} `).update(certificate);
  for (const { keyId, publicKey } of decryptOpenPgp) hash.update(`openpgp ${keyId} `).update(publicKey);
  return hash.digest('base64');
}

/** What From says must be the same. */
function withWriter({ from, header: { session } }: ClassifiedMail): Verdict {
  const written = writtenIn(session);
  const isOwn = written !== null && from !== null && addressKey(from) === addressKey(written.address);
  return isOwn ? { ...NO_PROTECTION, writtenIn: written } : NO_PROTECTION;
}

function versionOf(
  mail: ClassifiedMail,
  opened: Opened,
  asReceived: Version,
  { ports, unpacks }: { readonly ports: PipelinePorts; readonly unpacks: boolean },
): Version {
  const { layers, left } = opened;
  if (layers.length === 0 && left.length === 0) return asReceived;
  const layerVerdict = verdictOf(layers, left);
  const { scratch } = ports.settings.layout;
  if (!opened.content) {
    // A next hop without BINARYMIME could not take a signed binary part.
    const isBinary = mail.header.envelope.body === 'BINARYMIME';
    const encoded = isBinary ? forTransport(mail, scratch, false) : null;
    return {
      ...asReceived,
      ...(encoded?.signatureRemoved && { ...encoded, opened: true }),
      verdict: layerVerdict,
    };
  }
  const { octets, entity } = opened.content;
  // Inner fields replace outer ones only as RFC 9788 says.
  const signers = layerVerdict.signature === 'valid' ? (layerVerdict.signer?.addresses ?? []) : [];
  const restored = restoreHeader(mail.entity.header, entity, signers);
  const verdict = withFrom(layerVerdict, restored.fromMismatch?.inner ?? null, signers);
  const { fields, payload } = restored;
  const header = Buffer.concat([fields, asciiBytes('\r\n')]);
  const whole = joinOctets([octetsOf(header), windowOf(octets, payload.bodyStart, payload.end)]);
  const unsent = entityOf(whole);
  const encrypted = layers.filter((layer) => layer.kind === 'encrypted');
  const hasUntrustedParts = encrypted.length > 1 || encrypted.some(({ whole }) => whole === false);
  const restoredMail = unsent && forTransport(unsent, scratch, hasUntrustedParts);
  // Before HTML is disarmed: `winmail.dat` may hold some.
  const readable = restoredMail && unpacks ? unpackedOnce(restoredMail) : { mail: restoredMail, notes: [] };
  // Of several ciphertexts one may be a stranger's own: its HTML must not take the text of another along.
  // An OpenPGP file is decrypted beside any HTML, and may turn out to be a `winmail.dat`.
  const isMixed = encrypted.length > 1 || (hasUntrustedParts && encrypted[0]?.technology === 'openpgp');
  const isFresh = readable.mail !== null && readable.notes.length > 0;
  const harmless =
    readable.mail && isFresh && isMixed ? disarmed(readable.mail, scratch, isWinmail) : readable.mail;
  const parsed = harmless && disarmUnproven(harmless, layers, scratch, isWinmail);
  const coversHeader = restored.scheme === 'hp' || restored.scheme === 'wrapped';
  const notes = readable.notes.length > 0 && { notes: readable.notes, unpacked: true };
  const hidesSubject = parsed !== null && isHidden(mail.entity, parsed.entity, layers);
  const flags = { ...(coversHeader && { coversHeader }), ...(hidesSubject && { hidesSubject }), ...notes };
  const isUnsigned =
    restoredMail?.signatureRemoved || layers.some((layer) => layer.kind === 'signed' && layer.converted);
  const conversions: Conversions = {
    ...(opened.content.disarmed && { disarmed: true }),
    ...(isUnsigned && { signatureRemoved: true }),
  };
  if (parsed) return { ...parsed, ...conversions, verdict, opened: true, ...flags };
  return { ...asReceived, verdict: verdictOf(layers.map(notShown), left) };
}

/** A server on the way may have written a word in front of one that was not hidden. */
const isHidden = (outer: MimeEntity, inner: MimeEntity, layers: Verdict['layers']): boolean =>
  layers.some(({ kind }) => kind === 'encrypted') &&
  !subjectOf(outer.header).includes(subjectOf(inner.header));

/** Another From inside (`''` = not exactly one) than outside is reported, unless the signer is the inner one. */
function withFrom(verdict: Verdict, inner: string | null, signers: readonly string[]): Verdict {
  const bound = inner !== null && signers.some((signer) => addressKey(signer) === addressKey(inner));
  if (inner === null || (inner !== '' && bound)) return verdict;
  const signature = verdict.signature === 'none' ? 'none' : 'not-verified';
  const earlier = verdict.problem === 'revocation-unknown' ? null : verdict.problem;
  return { ...verdict, signature, problem: earlier ?? 'address-mismatch' };
}

/**
 * From here on, nothing has a bare CR or LF. Returns null if the result exceeds the MIME limits, or if decrypted parts stand
 * beside a stranger's and the new line ends could reveal HTML that was not seen when they were decrypted.
 */
function forTransport(
  mail: MailContent,
  scratchFolder: string,
  hasUntrustedParts: boolean,
): MailContent | null {
  const form = transportForm(mail.octets, mail.entity);
  if (form === null) return mail;
  if (hasUntrustedParts && form.mayChangeStructure) return null;
  const encoded = entityOfPieces(form.pieces, scratchFolder);
  const originals = form.unsigned.map((entity) => ({ octets: mail.octets, entity }));
  const whole = encoded && withSignedOriginals(encoded, originals);
  return whole && { ...whole, ...(originals.length > 0 && { signatureRemoved: true }) };
}

/** Versions with the same octets and verdict are one. */
function keyOf(version: Version): string {
  const hash = createHash('sha256').update(JSON.stringify(version.verdict));
  if (version.opened) for (const piece of version.octets.chunks()) hash.update(piece);
  return hash.digest('base64');
}
