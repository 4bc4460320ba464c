/**
 * Walks a mail from its outermost layer inwards: decrypts, verifies, unwraps, until nothing protected is left that may be
 * opened. Whatever remains protected is reported. Nested and triple-wrapped mails are a few turns.
 */

import { fileNameOf } from '#domain/formats/mime/attachment.ts';
import { hasPartInEpilogue } from '#domain/formats/mime/stray-text.ts';
import { signatureTechnology } from '#domain/mail/protection-kind.ts';
import type { LayerReport, Technology } from '#domain/mail/verdict.ts';
import type { DecompressionBudget } from '#node/formats/crypto/openpgp/open.ts';
import type { MailContent } from '../content/content.ts';
import { isTextFile, leftClosedIn, protectedPart } from '../content/protected-part.ts';
import { isEncryptedMessage, openAttached } from './attached-message.ts';
import type { LayerResult, OpenContext, Opened } from './layer.ts';
import { openInlinePgp, openPgpEncrypted, openPgpFile, partOf, verifyPgpSigned } from './openpgp.ts';
import { openParts, textWithTwin } from './protected-parts.ts';
import { markedUnchecked } from './signer-validation.ts';
import { openCms, verifyCmsSigned } from './smime.ts';

/** Triple wrapping is three, a mailing list's signature around it a fourth; more is an attack on our time. */
const LAYERS_MAX = 8;
/** All decompression of one mail together: ten times the largest mail that is usually accepted. */
const DECOMPRESSED_BYTES_MAX = 500 * 1024 * 1024;

export function newBudget(): DecompressionBudget {
  return { remainingBytes: DECOMPRESSED_BYTES_MAX };
}

export async function openLayers(mail: MailContent, context: OpenContext): Promise<Opened> {
  let layers: LayerReport[] = [];
  let current: MailContent = mail;
  let content: MailContent | null = null;
  for (let pass = 0; pass < LAYERS_MAX; pass++) {
    // A signature around the whole mail stays for the reader's own program, unless something encrypted is inside.
    const stays = content === null && layers.length > 0;
    if ((pass > 0 && context.onlyVerifies) || (stays && !opensInside(current))) break;
    const result = await openOne(current, context);
    if (!result) break;
    layers = [...layers.map((outer) => aroundOpened(outer, result.layers)), ...result.layers];
    if (result.inside && (result.unwraps || content !== null)) content = result.inside;
    if (!result.inside || result.left) return { layers, content, left: result.left ?? [] };
    current = result.inside;
  }
  return { layers, content, left: leftClosedIn(current, context.onlyVerifies ? 'beside-html' : undefined) };
}

function opensInside(mail: MailContent): boolean {
  const root = protectedPart(mail);
  if (root !== null) return root.what !== 'signed' || root.form !== 'inline';
  return leftClosedIn(mail).some(({ what }) => what === 'encrypted');
}

/**
 * Anybody can sign a ciphertext that he cannot read: such a signature is not the author's. One over a text with an encrypted
 * file speaks for the text alone.
 */
function aroundOpened(outer: LayerReport, inner: readonly LayerReport[]): LayerReport {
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
  return encrypted.some((layer) => layer.outcome === 'opened') ? partOf(outer) : outer;
}

/** Null when the entity is not protected. */
async function openOne(mail: MailContent, context: OpenContext): Promise<LayerResult | null> {
  // Some filters replace the whole body with armour and leave the multipart header in place.
  const { contentType, children } = mail.entity;
  if (children.length === 0 && /^multipart\/(?:mixed|alternative|related)$/.test(contentType.value)) {
    const result = await openInlinePgp(mail, context);
    // Text around the armour may be parts under another boundary, which must not become plain text.
    return result?.layers.some((layer) => layer.kind === 'encrypted' && layer.whole !== false)
      ? result
      : null;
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
      const { layers, content, left } = await openAttached(mail, context, openLayers);
      return { layers, inside: content, unwraps: content !== null, left };
    }
    case 'multipart/mixed':
      return openParts(mail, context, openLayers);
    case 'multipart/alternative': {
      const text = textWithTwin(mail);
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

/** Some gateways lose the type and keep the name (RFC 8551 §3.2.1). */
async function openFile(mail: MailContent, context: OpenContext): Promise<LayerResult | null> {
  if (mail.entity.children.length > 0 || isSignedDocument(mail)) return null;
  const found = protectedPart(mail);
  if (found?.form === 'cms' || (found?.form === 'file' && /\.p7m$/i.test(fileNameOf(mail.entity))))
    return openCms(mail, context);
  return found?.form === 'file' && found.what === 'encrypted' ? openPgpFile(mail, context) : null;
}

async function verifySigned(mail: MailContent, context: OpenContext): Promise<LayerResult> {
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
