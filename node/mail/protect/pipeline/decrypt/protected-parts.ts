/**
 * Handles protected parts inside a multipart, as produced by Exchange, mailing lists and clients without MIME
 * encryption.
 *
 * Each part in a known form is unwrapped as a separate entity. Nothing is decrypted next to untrusted HTML, because a
 * mail client may render all parts as one page and the HTML could exfiltrate the plaintext (EFAIL). For an attached
 * message, that HTML is disarmed instead.
 */

import { getFileName } from '#domain/formats/mime/attachment.ts';
import { structuredField } from '#domain/formats/mime/header.ts';
import { terminatedField } from '#domain/formats/mime/normalise-field.ts';
import { joinOctets, type Octets, sliceOctets, toOctets } from '#domain/formats/mime/octets.ts';
import { formatParameterised } from '#domain/formats/mime/parameters.ts';
import { contentFields } from '#domain/formats/mime/split-header.ts';
import { asciiBytes, concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { isHtmlSameAsText } from '#domain/mail/alternative-text.ts';
import {
  asUndecrypted,
  computeVerdict,
  type LayerReport,
  type UnprocessedContent,
} from '#domain/mail/structure/verdict.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { type MailContent, parseContent, parseContentChunks } from '../content/content.ts';
import {
  containsMarkup,
  detectPartProtection,
  findProtectedParts,
  isTextFile,
} from '../content/protected-part.ts';
import { decryptAttachedMessage, isEncryptedMessage } from './attached-message.ts';
import { disarmContent, disarmIfUnauthenticated } from './disarm.ts';
import type { LayerResult, UnwrapContext, UnwrapLayers, UnwrapResult } from './layer.ts';
import { asPartialLayer, decryptPgpFile, decryptPgpMessage } from './openpgp.ts';
import { collectOutsideText } from './outside-text.ts';

/** Each part costs private key operations. Enough for a message with several files. */
const UNWRAPPED_PARTS_MAX = 20;
const PGP_VERSION_BYTES_MAX = 200;
const BLANK_PART_BYTES_MAX = 1000;

interface Part {
  /** The offsets in the message. */
  readonly start: number;
  readonly end: number;
  readonly entity: MimeEntity;
  readonly kind:
    | 'blank'
    | 'ordinary'
    | 'unprocessed'
    | 'signed'
    | 'message'
    | 'pgp-mime'
    | 'file'
    | 'attached';
}

/** Returns null if no part is protected. `unwrap` removes all layers of one part. */
export async function unwrapParts(
  mail: MailContent,
  context: UnwrapContext,
  unwrap: UnwrapLayers,
): Promise<LayerResult | null> {
  const parts = listParts(mail);
  const protectedParts = parts.filter(({ kind }) => kind !== 'blank' && kind !== 'ordinary');
  const [first] = protectedParts;
  if (first === undefined) return null;
  const unencryptedParts = parts.filter(
    ({ kind }) => kind === 'ordinary' || kind === 'unprocessed' || kind === 'attached',
  );
  const untrusted = [...unencryptedParts, ...parts.filter(({ kind }) => kind === 'signed')];
  const partsWithWrappers = parts.filter((part) => part.kind === 'ordinary' && containsWrapper(mail, part));
  const partsWithMarkup = new Set([
    ...untrusted.filter(({ entity }) => containsMarkup(entity)),
    ...partsWithWrappers,
  ]);
  // These are not unwrapped next to an attached message, so their HTML cannot be disarmed.
  const hasWrappers =
    partsWithWrappers.length > 0 ||
    protectedParts.some(({ kind }) => kind === 'message' || kind === 'pgp-mime');
  const partsContext: PartsContext = { mail, context, unwrap, partsWithMarkup, hasWrappers };
  if (protectedParts.length === 1 && unencryptedParts.length === 0 && first.kind !== 'file') {
    const { layers, content, unprocessed } = await unwrapPart(first, partsContext);
    if (content) collectOutsideText(mail, context);
    return { layers, inner: content, replacesContent: content !== null, unprocessed };
  }
  let layers: LayerReport[] = [];
  const unprocessed: UnprocessedContent[] = [];
  const signers = new Set<string>();
  const contents = new Map<Part, MailContent>();
  for (const [i, part] of protectedParts.entries()) {
    const result =
      i < UNWRAPPED_PARTS_MAX ? await unwrapPart(part, partsContext) : leaveProtected(part, partsContext);
    // Unencrypted siblings make the encryption partial. Signatures on parts never count for the whole message.
    signers.add(signerFingerprint(result.layers));
    for (const layer of result.layers)
      layers.push(
        layer.kind === 'encrypted' && unencryptedParts.length === 0 ? layer : asPartialLayer(layer),
      );
    unprocessed.push(...result.unprocessed);
    if (result.content) contents.set(part, result.content);
  }
  if (unencryptedParts.length === 0 && signers.size === 1 && !signers.has(''))
    layers = layers.map(markSeparatelySigned);
  for (const part of parts) {
    if (part.kind === 'ordinary') unprocessed.push(...findProtectedParts({ ...mail, entity: part.entity }));
  }
  if (contents.size === 0) return { layers, inner: null, replacesContent: false, unprocessed };
  const inner = reassemble(parts, contents, partsContext);
  return {
    layers: inner ? layers : layers.map(asUndecrypted),
    inner,
    replacesContent: inner !== null,
    unprocessed,
  };
}

/** The fingerprint of a part's valid signer; `''` if there is none. */
function signerFingerprint(layers: readonly LayerReport[]): string {
  const { signature, signer } = computeVerdict(layers);
  return signature === 'valid' ? (signer?.fingerprint ?? '') : '';
}

const markSeparatelySigned = (layer: LayerReport): LayerReport =>
  layer.kind === 'signed' && layer.problem === 'part-only' ? { ...layer, problem: 'signed-apart' } : layer;

interface PartsContext {
  readonly mail: MailContent;
  readonly context: UnwrapContext;
  readonly unwrap: UnwrapLayers;
  /** The parts with HTML that did not come from decryption. */
  readonly partsWithMarkup: ReadonlySet<Part>;
  /** A part is opaque-signed, compressed or encrypted, or contains such a part. */
  readonly hasWrappers: boolean;
}

/** A mail client may unwrap such a part and show the HTML in it. */
const containsWrapper = ({ octets }: MailContent, part: Part): boolean =>
  [...walkEntities(part.entity)].some(
    (entity) =>
      entity.contentType.value === 'multipart/encrypted' ||
      detectPartProtection({ octets, entity })?.form === 'cms',
  );

const isBesideMarkup = (part: Part, { partsWithMarkup }: PartsContext): boolean =>
  partsWithMarkup.size > (partsWithMarkup.has(part) ? 1 : 0);

function listParts(mail: MailContent): Part[] {
  const { children } = mail.entity;
  const parts: Part[] = [];
  for (let i = 0; i < children.length; i++) {
    const entity = children[i] as MimeEntity;
    const next = children[i + 1];
    if (next && isPgpVersion({ ...mail, entity })) {
      parts.push({ start: entity.start, end: next.end, entity: next, kind: 'pgp-mime' });
      i += 1;
    } else {
      const text = findArmouredAlternative({ ...mail, entity });
      const kind = classifyPart({ ...mail, entity: text ?? entity });
      parts.push({ start: entity.start, end: entity.end, entity: text ?? entity, kind });
    }
  }
  return parts;
}

/** Exchange keeps the two parts of a PGP/MIME message (RFC 3156 §4) but changes the type to `multipart/mixed`. */
function isPgpVersion({ octets, entity }: MailContent): boolean {
  if (
    entity.contentType.value !== 'application/pgp-encrypted' ||
    entity.end - entity.bodyStart > PGP_VERSION_BYTES_MAX
  )
    return false;
  return /^\s*Version:\s*1\s*$/i.test(
    Buffer.from(concatChunks(decodedBody(octets, entity))).toString('latin1'),
  );
}

function classifyPart(mail: MailContent): Part['kind'] {
  const protection = detectPartProtection(mail);
  if (protection === null) {
    if (isEncryptedMessage(mail)) return 'attached';
    return isBlank(mail) ? 'blank' : 'ordinary';
  }
  if (protection.form === 'file') return protection.kind === 'encrypted' ? 'file' : 'unprocessed';
  if (protection.form === 'html') return 'unprocessed';
  return protection.form === 'multipart' && protection.kind === 'signed' ? 'signed' : 'message';
}

function isBlank({ octets, entity }: MailContent): boolean {
  if (
    entity.contentType.value !== 'text/plain' ||
    entity.end - entity.bodyStart > BLANK_PART_BYTES_MAX ||
    isTextFile(entity)
  )
    return false;
  return /^[ \t\r\n]*$/.test(Buffer.from(concatChunks(decodedBody(octets, entity))).toString('latin1'));
}

/** Returns the armoured text of a `multipart/alternative` whose HTML has the same content and can be dropped; otherwise null. */
export function findArmouredAlternative({ octets, entity }: MailContent): MimeEntity | null {
  const [text, html] = entity.children;
  if (entity.contentType.value !== 'multipart/alternative') return null;
  if (!text || !html || entity.children.length !== 2) return null;
  const protection = detectPartProtection({ octets, entity: text });
  const hasHtmlAlternative =
    html.contentType.value === 'text/html' &&
    protection?.form === 'inline' &&
    protection.kind === 'encrypted';
  return hasHtmlAlternative && isHtmlSameAsText(octets, text, html) ? text : null;
}

async function unwrapPart(part: Part, partsContext: PartsContext): Promise<UnwrapResult> {
  const { mail, context, unwrap } = partsContext;
  const partContent: MailContent = { ...mail, entity: part.entity };
  const besideMarkup = isBesideMarkup(part, partsContext);
  if (part.kind === 'file') return toUnwrapResult(await decryptPgpFile(partContent, context));
  if (part.kind === 'signed') return unwrap(partContent, { ...context, verifyOnly: besideMarkup });
  if (part.kind === 'attached') {
    const isSafe =
      !partsContext.hasWrappers &&
      [...partsContext.partsWithMarkup].every((other) => other === part || canDisarm(other));
    return isSafe ? decryptAttachedMessage(partContent, context, unwrap) : leaveProtected(part, partsContext);
  }
  if (part.kind === 'unprocessed' || besideMarkup) return leaveProtected(part, partsContext);
  const unwrapped =
    part.kind === 'pgp-mime'
      ? await unwrapPgpMime(partContent, partsContext)
      : await unwrap(partContent, context);
  const { scratch } = context.ports.settings.layout;
  const content = unwrapped.content && disarmIfUnauthenticated(unwrapped.content, unwrapped.layers, scratch);
  return { ...unwrapped, content };
}

/** All of its markup is HTML, and no signature covers it. */
const canDisarm = ({ kind, entity }: Part): boolean =>
  kind === 'ordinary' &&
  [...walkEntities(entity)].every((part) =>
    part.children.length > 0
      ? part.contentType.value !== 'multipart/signed'
      : part.contentType.value === 'text/html' || !containsMarkup(part),
  );

async function unwrapPgpMime(
  partContent: MailContent,
  { context, unwrap }: PartsContext,
): Promise<UnwrapResult> {
  const outer = toUnwrapResult(await decryptPgpMessage(partContent, context));
  if (!outer.content) return outer;
  collectOutsideText(partContent, context);
  const inner = await unwrap(outer.content, context);
  return { ...inner, layers: [...outer.layers, ...inner.layers], content: inner.content ?? outer.content };
}

const toUnwrapResult = ({ layers, inner, unprocessed = [] }: LayerResult): UnwrapResult => ({
  layers,
  content: inner,
  unprocessed,
});

function leaveProtected(part: Part, partsContext: PartsContext): UnwrapResult {
  const reason =
    part.kind !== 'unprocessed' && isBesideMarkup(part, partsContext) ? 'beside-html' : undefined;
  const unprocessed = findProtectedParts({ ...partsContext.mail, entity: part.entity }, reason);
  return { layers: [], content: null, unprocessed };
}

/** Reassembles the message with the unwrapped parts. With several texts, HTML is disarmed so that none can exfiltrate another. */
function reassemble(
  parts: readonly Part[],
  contents: ReadonlyMap<Part, MailContent>,
  { mail, context, partsWithMarkup }: PartsContext,
): MailContent | null {
  const folder = context.ports.settings.layout.scratch;
  const texts = [...contents.keys()].filter(({ kind }) => kind !== 'file');
  const hasAttached = texts.some(({ kind }) => kind === 'attached');
  const signatures = parts
    .map(({ entity }) => getFileName(entity))
    .filter((name) => DETACHED_SIGNATURE_EXTENSION.test(name));
  const written: Octets[] = [];
  let isDisarmed = false;
  for (const part of parts) {
    const original = sliceOctets(mail.octets, part.start, part.end);
    const unwrapped = contents.get(part);
    const isUnsafe = unwrapped
      ? texts.length > 1 && part.kind !== 'file'
      : hasAttached && partsWithMarkup.has(part);
    // A detached signature covers the file as it was sent.
    const name = getFileName(part.entity);
    if (
      unwrapped &&
      signatures.some((signature) => signature.replace(DETACHED_SIGNATURE_EXTENSION, '') === name)
    )
      written.push(original);
    const content = unwrapped ?? (isUnsafe ? parseContent(original) : undefined);
    const safe = content && isUnsafe ? disarmContent(content, folder) : content;
    if (safe === null) return null;
    isDisarmed ||= safe?.disarmed === true;
    written.push(safe ? partOctets(safe) : original);
  }
  const result = parseContentChunks(serialiseMultipart(mail, written), folder);
  return result && isDisarmed ? { ...result, disarmed: true } : result;
}

const DETACHED_SIGNATURE_EXTENSION = /\.(?:sig|sign|asc|p7s)$/i;

/** Header, preamble and epilogue stay. The boundary is new, because the sender's one may occur in what was decrypted. */
function* serialiseMultipart(
  { octets, entity }: MailContent,
  parts: readonly Octets[],
): Generator<Uint8Array> {
  const boundary = newBoundary();
  const { value, parameters } = entity.contentType;
  yield* entity.header.fields.filter(({ key }) => key !== 'content-type').map(terminatedField);
  const contentType = formatParameterised(value, new Map([...parameters, ['boundary', boundary]]));
  yield structuredField('Content-Type', contentType);
  if (entity.preambleEnd > entity.bodyStart) {
    yield asciiBytes('\r\n');
    yield* octets.chunks(entity.bodyStart, entity.preambleEnd);
  }
  for (const part of parts) {
    yield asciiBytes(`\r\n--${boundary}\r\n`);
    yield* part.chunks();
  }
  yield asciiBytes(`\r\n--${boundary}--`);
  yield* entity.end > entity.epilogueStart
    ? octets.chunks(entity.epilogueStart, entity.end)
    : [asciiBytes('\r\n')];
}

/** Keeps only the content fields, since a part has no sender or subject. */
function partOctets({ octets, entity }: MailContent): Octets {
  const header = Buffer.concat([contentFields(entity, null), asciiBytes('\r\n')]);
  return joinOctets([toOctets(header), sliceOctets(octets, entity.bodyStart, entity.end)]);
}
