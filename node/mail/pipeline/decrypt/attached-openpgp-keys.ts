/**
 * OpenPGP keys that arrive with a message, as an attachment (RFC 3156 §7) or in its Autocrypt field (Autocrypt Level 1 §2.1).
 *
 * A key is considered only if it names the sender, so sending someone else's key achieves nothing. It is reported to the main thread
 * and stays untrusted until an administrator decides. For a known key, only additions made by its owner are accepted. The status
 * identifies a signature made with an untrusted key as such.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { getFileName } from '#domain/formats/mime/attachment.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { readAutocryptKey } from '#domain/mail/headers/autocrypt.ts';
import type { LayerReport, SignatureProblem } from '#domain/mail/structure/verdict.ts';
import { describeKey, importPublicKeys, mergeKey } from '#node/formats/crypto/openpgp/lazy-keys.ts';
import { toPartnerKeyDetails } from '#node/formats/crypto/openpgp/partner-key-facts.ts';
import type { OpenPgpKeyDescription } from '#node/formats/crypto/openpgp/public-key.ts';
import type { VerificationKey } from '#node/formats/crypto/openpgp/verify.ts';
import type { MailContent } from '#node/mail/pipeline/content/content.ts';
import type { ReceivedOpenPgpKey } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { withOverrides } from '#node/platform/ipc/port.ts';
import type { UnwrapContext, UnwrapResult } from './layer.ts';
import { unwrapLayers } from './unwrap-layers.ts';

const ATTACHED_MAX = 4; // One is usual.
const KEY_BYTES_MAX = 256 * 1024; // Ten times the size of a key with many subkeys. Third-party signatures are dropped anyway.

/** The problems that an included key can resolve. An `expired` key may have been extended. */
const FIXABLE_BY_KEY: readonly (SignatureProblem | undefined)[] = ['signer-key-unknown', 'expired'];
/** The problems that still imply a cryptographically correct signature by this key. */
const CORRECTLY_SIGNED: readonly (SignatureProblem | undefined)[] = [
  'not-trusted',
  'expired',
  'future-dated',
  'revoked',
];

type ReceivedKey = OpenPgpKeyDescription & Pick<ReceivedOpenPgpKey, 'origin'>;

/** A key, merged from the stored copy and the one in the message. */
type MergedKey = ReceivedKey & Pick<VerificationKey, 'trusted' | 'blocked'>;

/** Like `unwrapLayers`, but also uses and reports the keys in the message. */
export async function unwrapWithIncludedKeys(
  message: MailContent,
  context: UnwrapContext,
): Promise<UnwrapResult> {
  const unwrapped = await unwrapLayers(message, context);
  const { from } = context;
  const includedKeys =
    from === null ? [] : await extractKeys(message, unwrapped.content ?? message, from, context.atMs);
  if (from === null || includedKeys.length === 0) return unwrapped;
  const updates = await findKeyUpdates(includedKeys, from, context);
  if (updates.length === 0) return unwrapped;
  const result = FIXABLE_BY_KEY.includes(findSignatureLayer(unwrapped)?.problem)
    ? await retryUnwrapWithKeys(updates, unwrapped, message, context)
    : unwrapped;
  const signature = findSignatureLayer(result);
  // Keys from a message that was altered in transit are ignored.
  if (signature && signature.outcome === 'not-verified' && !CORRECTLY_SIGNED.includes(signature.problem))
    return result;
  for (const key of updates) {
    const { fingerprint, origin, status } = key;
    const receivedKey: ReceivedOpenPgpKey = {
      address: from,
      fingerprint,
      origin,
      signed: signature?.whole === true && signature.signer?.fingerprint === fingerprint,
      sentAtMs: readSentTime(message, context.atMs),
      facts: toPartnerKeyDetails(key),
      revoked: status === 'revoked',
      messageRef: context.messageRef,
    };
    context.offeredKeys?.push({ technology: 'openpgp', fingerprint, receivedKey });
    await context.ports.callMain('recordReceivedKey', receivedKey);
  }
  return result;
}

async function retryUnwrapWithKeys(
  updates: readonly MergedKey[],
  previous: UnwrapResult,
  message: MailContent,
  context: UnwrapContext,
): Promise<UnwrapResult> {
  const ports = { ...context.ports, callMain: withExtraKeys(context.ports.callMain, updates) };
  const retried = await unwrapLayers(message, { ...context, ports });
  return retried.content === null && previous.content !== null ? previous : retried;
}

type Signature = Extract<LayerReport, { kind: 'signed' }>;

const findSignatureLayer = ({ layers }: UnwrapResult): Signature | undefined =>
  layers.findLast((layer): layer is Signature => layer.kind === 'signed' && layer.technology === 'openpgp');

/** Adds the message's keys after the known ones, so that an operator's trust decision takes precedence. */
function withExtraKeys(callMain: CallMain, updates: readonly MergedKey[]): CallMain {
  return withOverrides(callMain, {
    async openPgpSigners(request) {
      const { keys } = await callMain('openPgpSigners', request);
      const others = keys.filter(
        ({ fingerprint }) => !updates.some((key) => key.fingerprint === fingerprint),
      );
      return { keys: [...others, ...updates] };
    },
  });
}

/** Returns the unknown keys, and known keys merged with their updates. */
export async function findKeyUpdates(
  includedKeys: readonly ReceivedKey[],
  from: string,
  { ports, atMs }: { readonly ports: { readonly callMain: CallMain }; readonly atMs: number },
): Promise<MergedKey[]> {
  const { keys } = await ports.callMain('openPgpSigners', { addresses: [from] });
  const updates: MergedKey[] = [];
  for (const key of includedKeys) {
    const known = keys.find(({ fingerprint }) => fingerprint === key.fingerprint);
    if (!known) updates.push({ ...key, trusted: false });
    else {
      const merged = await mergeKey(known.publicKey, key.publicKey, atMs);
      const { trusted, blocked } = known;
      if (merged)
        updates.push({ ...(await describeKey(merged, atMs)), origin: key.origin, trusted, blocked });
    }
  }
  return updates;
}

/** Outlook and webmail clients send keys with a generic media type, so the content decides. */
const KEY_FILE_NAME = /\.(?:asc|gpg|pgp)$/i;

export const isOpenPgpKeyFile = (part: MimeEntity): boolean =>
  part.contentType.value === 'application/pgp-keys' ||
  (part.children.length === 0 && KEY_FILE_NAME.test(getFileName(part)));

async function extractKeys(
  outer: MailContent,
  inner: MailContent,
  from: string,
  atMs: number,
): Promise<ReceivedKey[]> {
  const attached = [...walkEntities(inner.entity)]
    .filter(isOpenPgpKeyFile)
    .slice(0, ATTACHED_MAX)
    .map((part) => ({ origin: 'mail' as const, bytes: concatChunks(decodedBody(inner.octets, part)) }));
  const inHeader = isAutoReply(outer) ? null : readAutocryptKey(outer.entity.header, from);
  const files = [...attached, ...(inHeader ? [{ origin: 'autocrypt' as const, bytes: inHeader }] : [])];
  const keysByFingerprint = new Map<string, ReceivedKey>();
  for (const { origin, bytes } of files.filter((file) => file.bytes.length <= KEY_BYTES_MAX)) {
    const { keys } = await importPublicKeys(bytes, { atMs, selfSignaturesOnly: true });
    for (const key of keys) {
      const hasAddress = key.addresses.some((address) => addressKey(address) === addressKey(from));
      // An attached key takes precedence: it is complete, whereas Autocrypt has a minimal form.
      if (hasAddress && !keysByFingerprint.has(key.fingerprint))
        keysByFingerprint.set(key.fingerprint, { ...key, origin });
    }
  }
  return [...keysByFingerprint.values()];
}

/** Automatic replies say nothing about the user's own mail client (Autocrypt Level 1 §2.3). */
function isAutoReply({ entity }: MailContent): boolean {
  const submitted = firstValue(entity.header, 'auto-submitted') ?? '';
  return entity.contentType.value === 'multipart/report' || /^auto-replied\b/i.test(submitted);
}

/** The time in the Date field, but no later than the time of arrival. */
function readSentTime({ entity }: MailContent, receivedAtMs: number): number {
  const claimed = Date.parse(firstValue(entity.header, 'date') ?? '');
  return Number.isNaN(claimed) ? receivedAtMs : Math.min(claimed, receivedAtMs);
}
