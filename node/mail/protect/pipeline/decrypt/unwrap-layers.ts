/**
 * Decrypts, verifies and unwraps a message layer by layer, outermost first, and reports whatever remains protected.
 * This also covers nested and triple-wrapped messages.
 */

import { fileNameOf } from '#domain/formats/mime/attachment.ts';
import { hasPartInEpilogue } from '#domain/formats/mime/stray-text.ts';
import { signatureTechnology } from '#domain/mail/protection-kind.ts';
import type { LayerReport, Technology } from '#domain/mail/verdict.ts';
import type { DecompressionBudget } from '#node/formats/crypto/openpgp/open.ts';
import type { MailContent } from '../content/content.ts';
import { isTextFile, protectedPart, stillProtectedParts } from '../content/protected-part.ts';
import { decryptAttachedMessage, isEncryptedMessage } from './attached-message.ts';
import type { LayerResult, UnwrapContext, UnwrapResult } from './layer.ts';
import { asPartialLayer, openInlinePgp, openPgpEncrypted, openPgpFile, verifyPgpSigned } from './openpgp.ts';
import { keepOutsideText } from './outside-text.ts';
import { armouredAlternative, openParts } from './protected-parts.ts';
import { markedUnchecked } from './signer-validation.ts';
import { openCms, verifyCmsSigned } from './smime.ts';

/** Triple wrapping takes three and a mailing list's signature a fourth. Far more is a denial-of-service attempt. */
const LAYERS_MAX = 8;
/** The total for one message: ten times the usual size limit. */
const DECOMPRESSED_BYTES_MAX = 500 * 1024 * 1024;

export function newDecompressionBudget(): DecompressionBudget {
  return { remainingBytes: DECOMPRESSED_BYTES_MAX };
}

export async function unwrapLayers(mail: MailContent, context: UnwrapContext): Promise<UnwrapResult> {
  let layers: LayerReport[] = [];
  let current: MailContent = mail;
  let content: MailContent | null = null;
  const wrappers: MailContent[] = [];
  for (let pass = 0; pass < LAYERS_MAX; pass++) {
    // A signature around the whole message is kept for the recipient's client, unless it encloses encrypted content.
    const keepsSignature = content === null && layers.length > 0;
    if ((pass > 0 && context.onlyVerifies) || (keepsSignature && !needsUnwrapping(current))) break;
    const result = await unwrapOneLayer(current, context);
    if (!result) break;
    layers = [...layers.map((outer) => downgradeOuterSignature(outer, result.layers)), ...result.layers];
    if (result.inside && (result.unwraps || content !== null)) content = result.inside;
    if (result.inside && !keepsOwnText(current)) wrappers.push(current);
    if (content !== null) for (const wrapper of wrappers.splice(0)) keepOutsideText(wrapper, context);
    if (!result.inside || result.left) return { layers, content, left: result.left ?? [] };
    current = result.inside;
  }
  const left = stillProtectedParts(current, context.onlyVerifies ? 'beside-html' : undefined);
  return { layers, content, left };
}

/** Unwrapping inline PGP, or some of several parts, leaves the rest in place. */
const keepsOwnText = ({ entity }: MailContent): boolean =>
  /^(?:text\/plain|application\/pgp|multipart\/mixed|message\/.*)$/.test(entity.contentType.value);

function needsUnwrapping(mail: MailContent): boolean {
  const root = protectedPart(mail);
  if (root !== null) return root.what !== 'signed' || root.form !== 'inline';
  return stillProtectedParts(mail).some(({ what }) => what === 'encrypted');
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
    return {
      ...(outer.problem === 'revocation-unknown' ? markedUnchecked(rest) : rest),
      outcome: 'not-verified',
      problem: 'around-encryption',
    };
  }
  return encrypted.some((layer) => layer.outcome === 'opened') ? asPartialLayer(outer) : outer;
}

/** Returns null if the entity is not protected. */
async function unwrapOneLayer(mail: MailContent, context: UnwrapContext): Promise<LayerResult | null> {
  // Some filters replace the whole body with armour and leave the multipart header in place.
  const { contentType, children } = mail.entity;
  if (children.length === 0 && /^multipart\/(?:mixed|alternative|related)$/.test(contentType.value)) {
    const result = await openInlinePgp(mail, context);
    // Text around the armour may be parts under another boundary, which must not become plain text.
    const isWhole = result?.layers.some((layer) => layer.kind === 'encrypted' && layer.whole !== false);
    return isWhole ? result : null;
  }
  switch (contentType.value) {
    case 'application/pkcs7-mime':
    case 'application/x-pkcs7-mime':
      return isSignedDocument(mail) ? null : openCms(mail, context);
    case 'multipart/signed':
      return verifySigned(mail, context);
    case 'multipart/encrypted':
      return openPgpEncrypted(mail, context);
    case 'text/plain':
    case 'application/pgp':
      return isTextFile(mail.entity) ? openFile(mail, context) : openInlinePgp(mail, context);
    case 'message/rfc822':
    case 'message/global': {
      if (!isEncryptedMessage(mail)) return null;
      const { layers, content, left } = await decryptAttachedMessage(mail, context, unwrapLayers);
      return { layers, inside: content, unwraps: content !== null, left };
    }
    case 'multipart/mixed':
      return openParts(mail, context, unwrapLayers);
    case 'multipart/alternative': {
      const text = armouredAlternative(mail);
      return text && openInlinePgp({ ...mail, entity: text }, context);
    }
    default:
      return openFile(mail, context);
  }
}

/** Named after the file in it, like `invoice.xml.p7m`. The signature belongs to that file and stays with it. */
function isSignedDocument(mail: MailContent): boolean {
  if (/^(?:[^.]*|[^.]*\.p7[mz]|smime\.\w+)$/i.test(fileNameOf(mail.entity))) return false;
  return (protectedPart(mail)?.what ?? 'signed') === 'signed';
}

/** Some gateways lose the media type but keep the file name (RFC 8551 §3.2.1). */
async function openFile(mail: MailContent, context: UnwrapContext): Promise<LayerResult | null> {
  if (mail.entity.children.length > 0 || isSignedDocument(mail)) return null;
  const found = protectedPart(mail);
  if (found?.form === 'cms' || (found?.form === 'file' && /\.p7m$/i.test(fileNameOf(mail.entity))))
    return openCms(mail, context);
  return found?.form === 'file' && found.what === 'encrypted' ? openPgpFile(mail, context) : null;
}

async function verifySigned(mail: MailContent, context: UnwrapContext): Promise<LayerResult> {
  const technology = signatureTechnology(mail.entity) ?? 'smime';
  if (mail.entity.children.length !== 2 || hasPartInEpilogue(mail.octets, mail.entity))
    return malformedSignature(technology);
  return technology === 'openpgp' ? verifyPgpSigned(mail, context) : verifyCmsSigned(mail, context);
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
  return { layers: [layer], inside: null, unwraps: false };
}
