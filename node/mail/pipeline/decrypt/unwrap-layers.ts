/**
 * Decrypts, verifies and unwraps a message layer by layer, outermost first, and reports whatever remains protected.
 * This also covers nested and triple-wrapped messages.
 */

import { getFileName } from '#domain/formats/mime/attachment.ts';
import { hasPartInEpilogue } from '#domain/formats/mime/stray-text.ts';
import { findEmbeddedArmour } from '#domain/mail/structure/embedded-armour.ts';
import { signatureTechnology } from '#domain/mail/structure/protection-kind.ts';
import type { LayerReport, Technology } from '#domain/mail/structure/verdict.ts';
import type { DecompressionBudget } from '#node/formats/crypto/openpgp/open.ts';
import type { MailContent } from '#node/mail/pipeline/content/content.ts';
import {
  detectPartProtection,
  findProtectedParts,
  hasEncryptedPart,
  isEncryptedMessageFile,
  isTextFile,
} from '#node/mail/pipeline/content/protected-part.ts';
import { decryptAttachedMessage, isEncryptedMessage } from './attached-message.ts';
import type { LayerResult, UnwrapContext, UnwrapResult } from './layer.ts';
import {
  asPartialLayer,
  decryptPgpFile,
  decryptPgpMime,
  unwrapInlinePgp,
  verifyPgpSigned,
} from './openpgp.ts';
import { collectOutsideText } from './outside-text.ts';
import { unwrapParts } from './protected-parts.ts';
import { markRevocationUnchecked } from './signature-outcome.ts';
import { unwrapCms, verifyCmsSigned } from './smime.ts';

/** Triple wrapping takes three and a mailing list's signature a fourth. Far more is a denial-of-service attempt. */
const LAYERS_MAX = 8;
/** The total for one message: ten times the usual size limit. */
const DECOMPRESSED_BYTES_MAX = 500 * 1024 * 1024;

export function newDecompressionBudget(): DecompressionBudget {
  return { remainingBytes: DECOMPRESSED_BYTES_MAX };
}

export async function unwrapLayers(
  message: MailContent,
  context: UnwrapContext,
  removedLayers: readonly LayerReport[] = [],
): Promise<UnwrapResult> {
  let layers = removedLayers;
  let current: MailContent = message;
  let content = removedLayers.length > 0 ? message : null;
  const wrappers: MailContent[] = [];
  for (let pass = 0; pass < LAYERS_MAX; pass++) {
    // A signature around the whole message is kept for the recipient's client, unless it encloses encrypted content.
    const keepsSignature = content === null && layers.length > 0;
    if (keepsSignature && !needsUnwrapping(current)) break;
    const result = await unwrapOneLayer(current, context);
    if (!result) break;
    layers = [...layers.map((outer) => downgradeOuterSignature(outer, result.layers)), ...result.layers];
    if (result.inner && (result.replacesContent || content !== null)) content = result.inner;
    if (result.inner && !keepsOwnText(current)) wrappers.push(current);
    if (content !== null) for (const wrapper of wrappers.splice(0)) collectOutsideText(wrapper, context);
    if (!result.inner || result.unprocessed)
      return { layers, content, unprocessed: result.unprocessed ?? [] };
    current = result.inner;
  }
  return { layers, content, unprocessed: findProtectedParts(current) };
}

/** Unwrapping inline PGP, or some of several parts, leaves the rest in place. */
const keepsOwnText = ({ entity }: MailContent): boolean =>
  /^(?:text\/(?:plain|html)|application\/pgp|multipart\/(?:mixed|related|alternative)|message\/.*)$/.test(
    entity.contentType.value,
  );

function needsUnwrapping(message: MailContent): boolean {
  const root = detectPartProtection(message);
  if (root !== null) return root.kind !== 'signed' || root.form !== 'inline';
  return hasEncryptedPart(message);
}

/**
 * Anyone can sign a ciphertext without being able to read it, so such a signature does not prove authorship. A
 * signature over a text with an encrypted file covers only the text.
 */
function downgradeOuterSignature(outer: LayerReport, inner: readonly LayerReport[]): LayerReport {
  if (outer.kind !== 'signed') return outer;
  if (outer.outcome === 'not-verified' && !outer.onBehalf && outer.problem !== 'revocation-unknown')
    return outer;
  const encrypted = inner.filter((layer) => layer.kind === 'encrypted');
  if (encrypted.some((layer) => layer.whole !== false)) {
    const { onBehalf: _, ...rest } = outer;
    const layer = outer.problem === 'revocation-unknown' ? markRevocationUnchecked(rest) : rest;
    return { ...layer, outcome: 'not-verified', problem: 'around-encryption' };
  }
  return encrypted.some((layer) => layer.outcome === 'opened') ? asPartialLayer(outer) : outer;
}

/** Returns null if the entity is not protected. */
async function unwrapOneLayer(message: MailContent, context: UnwrapContext): Promise<LayerResult | null> {
  // Some filters replace the whole body with armour and leave the multipart header in place.
  const { contentType, children } = message.entity;
  if (children.length === 0 && /^multipart\/(?:mixed|alternative|related)$/.test(contentType.value)) {
    const result = await unwrapInlinePgp(message, context);
    // Text around the armour may be parts under another boundary, which must not become plain text.
    const isWhole = result?.layers.some((layer) => layer.kind === 'encrypted' && layer.whole !== false);
    return isWhole ? result : null;
  }
  if (isEncryptedMessageFile(message)) return decryptPgpFile(message, context);
  switch (contentType.value) {
    case 'application/pkcs7-mime':
    case 'application/x-pkcs7-mime':
      return isSignedDocument(message) ? null : unwrapCms(message, context);
    case 'multipart/signed':
      return verifySigned(message, context);
    case 'multipart/encrypted':
      return decryptPgpMime(message, context);
    case 'text/plain':
    case 'application/pgp':
    case 'text/html':
      return isTextFile(message.entity) ? unwrapFile(message, context) : unwrapText(message, context);
    case 'message/rfc822':
    case 'message/global': {
      if (!isEncryptedMessage(message)) return null;
      if (context.attachesPlaintext) return unwrapParts(message, context, unwrapLayers);
      const { layers, content, unprocessed } = await decryptAttachedMessage(message, context, unwrapLayers);
      return { layers, inner: content, replacesContent: content !== null, unprocessed };
    }
    case 'multipart/mixed':
      return unwrapParts(message, context, unwrapLayers);
    case 'multipart/alternative':
    case 'multipart/related':
      return hasEncryptedPart(message) ? unwrapParts(message, context, unwrapLayers) : null;
    default:
      return unwrapFile(message, context);
  }
}

async function unwrapText(message: MailContent, context: UnwrapContext): Promise<LayerResult | null> {
  if (findEmbeddedArmour(message.octets, message.entity)) return unwrapParts(message, context, unwrapLayers);
  return message.entity.contentType.value === 'text/html' ? null : unwrapInlinePgp(message, context);
}

/** Named after the file in it, like `invoice.xml.p7m`. The signature belongs to that file and stays with it. */
function isSignedDocument(message: MailContent): boolean {
  if (/^(?:[^.]*|[^.]*\.p7[mz]|smime\.\w+)$/i.test(getFileName(message.entity))) return false;
  return (detectPartProtection(message)?.kind ?? 'signed') === 'signed';
}

/** Some gateways lose the media type but keep the file name (RFC 8551 §3.2.1). */
async function unwrapFile(message: MailContent, context: UnwrapContext): Promise<LayerResult | null> {
  if (message.entity.children.length > 0 || isSignedDocument(message)) return null;
  const protection = detectPartProtection(message);
  if (
    protection?.form === 'cms' ||
    (protection?.form === 'file' && /\.p7m$/i.test(getFileName(message.entity)))
  )
    return unwrapCms(message, context);
  return protection?.form === 'file' && protection.kind === 'encrypted'
    ? decryptPgpFile(message, context)
    : null;
}

async function verifySigned(message: MailContent, context: UnwrapContext): Promise<LayerResult> {
  const technology = signatureTechnology(message.entity) ?? 'smime';
  if (message.entity.children.length !== 2 || hasPartInEpilogue(message.octets, message.entity))
    return malformedSignature(technology);
  return technology === 'openpgp' ? verifyPgpSigned(message, context) : verifyCmsSigned(message, context);
}

function malformedSignature(technology: Technology): LayerResult {
  const layer: LayerReport = {
    kind: 'signed',
    technology,
    algorithms: [],
    weak: [],
    outcome: 'not-verified',
    problem: 'malformed',
    signer: null,
    whole: true,
  };
  return { layers: [layer], inner: null, replacesContent: false };
}
