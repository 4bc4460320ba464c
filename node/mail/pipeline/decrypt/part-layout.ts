/**
 * Puts a message together again after some of its parts were unwrapped (docs/development/adr/0044-decrypting-beside-other-content.md).
 *
 * Anyone can paste an intercepted ciphertext into a message of their own, for its HTML to leak the plaintext (EFAIL) or for a reply
 * to quote it. Plaintext is therefore taken out of the structure that the sender built, and the HTML there is disarmed. It is shown
 * only if the sender signed it inside the encryption, or if it has only encrypted files beside it; otherwise it is attached.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { fileLabel, getFileName, isWinmail, listAttachments } from '#domain/formats/mime/attachment.ts';
import { structuredField } from '#domain/formats/mime/header.ts';
import { terminatedField } from '#domain/formats/mime/normalise-field.ts';
import { sliceOctets } from '#domain/formats/mime/octets.ts';
import { formatParameterised } from '#domain/formats/mime/parameters.ts';
import { contentFields, entityChunks, isContentField } from '#domain/formats/mime/split-header.ts';
import { decodeSubject, sanitizeLine } from '#domain/formats/mime/subject.ts';
import { asciiBytes, utf8Bytes } from '#domain/formats/mime/text.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { removeLegacyDisplay } from '#domain/mail/headers/legacy-display.ts';
import { textsWithNotice } from '#domain/mail/status/body-notice.ts';
import { formatFileList } from '#domain/mail/status/conversions.ts';
import { statusTexts } from '#domain/mail/status/status-texts.ts';
import { cutArmour } from '#domain/mail/structure/embedded-armour.ts';
import {
  findOpeningTexts,
  isHtml,
  octetsWithReplacements,
  replaceText,
} from '#domain/mail/structure/text-parts.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import {
  type MailContent,
  parseContent,
  parseContentChunks,
  repairMime,
} from '#node/mail/pipeline/content/content.ts';
import { containsMarkup, detectPartProtection } from '#node/mail/pipeline/content/protected-part.ts';
import { unpackWinmailCached } from '#node/mail/pipeline/content/winmail.ts';
import { disarmContent, disarmIfUnauthenticated } from './disarm.ts';
import type { UnwrapContext, UnwrapResult } from './layer.ts';
import { collectOutsideText } from './outside-text.ts';
import { isContainer, type Part } from './part-list.ts';
import { textEntity } from './payload.ts';
import { type PlaintextFile, toPlaintextFiles } from './plaintext-files.ts';

/** A protected part, or one block of armour in a part. */
export interface ProtectedItem {
  readonly part: Part;
  readonly armour?: string;
}

export interface UnwrappedItem extends ProtectedItem, UnwrapResult {
  /** Another part that `content` includes (companion-parts.ts). */
  readonly companion?: Part;
}

type Plaintext = UnwrappedItem & { readonly content: MailContent };

/** A MIME entity. */
type Chunks = Iterable<Uint8Array>;
/** What takes the place of an entity; null removes it. */
type Edits = Map<MimeEntity, Chunks | null>;

const DETACHED_SIGNATURE_EXTENSION = /\.(?:sig|sign|asc|p7s)$/i;

/** Returns null if the result exceeds the MIME limits. */
export function layOutParts(
  mail: MailContent,
  parts: readonly Part[],
  items: readonly UnwrappedItem[],
  context: UnwrapContext,
): MailContent | null {
  const { scratch } = context.ports.settings.layout;
  const plaintexts = isSoleAttachment(parts) && !context.attachesPlaintext ? [] : items.filter(isPlaintext);
  const usedNames = new Set(items.flatMap(({ content }) => content?.decryptedFiles ?? []));
  const files = new Map<Plaintext, PlaintextFile[]>();
  const revealed: MailContent[] = [];
  for (const item of plaintexts) {
    const content = revealParts(item, scratch);
    if (!content) return null;
    revealed.push(content);
    files.set(item, toPlaintextFiles(withSubjectInText(content, scratch), usedNames));
  }
  const texts = plaintexts.filter((item) => files.get(item)?.some(({ isMessage }) => isMessage));
  const placeholder = statusTexts(context.recipient.language)('movedText');
  const edits = listEdits(mail, parts, items, new Set(plaintexts), texts.length > 0, placeholder);
  const around = rebuildTopLevel(mail, edits, context);
  const surroundings = around && texts.length > 0 ? disarmEach(around, scratch) : around;
  if (!surroundings) return null;

  const shown = selectShownTexts(texts, surroundings, context);
  const contents = shown.map(({ content }) => withSubjectInText(content, scratch));
  // One text must not leak another.
  const safeContents = texts.length > 1 ? disarmEach(contents, scratch) : contents;
  if (!safeContents) return null;
  const bodies = safeContents.filter((_, i) => shown[i]?.part.kind !== 'attached');
  const messages = safeContents.filter((content) => !bodies.includes(content));
  const attached = plaintexts.flatMap((item) => (shown.includes(item) ? [] : (files.get(item) ?? [])));
  const decryptedFiles = listAnnouncedFiles(attached, items);

  const children = [
    ...bodies.map(partChunks),
    ...buildLeadingText(bodies.length > 0, decryptedFiles.length > 0, surroundings, context),
    ...surroundings.map(({ octets }) => octets.chunks()),
    ...messages.map(partChunks),
    ...attached.map(({ chunks }) => chunks),
  ];
  const result = parseContentChunks(serialiseTopLevel(mail, children), scratch);
  const unwrapped = [...safeContents, ...revealed, ...items.map(({ content }) => content)];
  const disarmed = locateDisarming(unwrapped, surroundings, bodies.length > 0);
  return (
    result && { ...result, disarmed, decryptedFiles: decryptedFiles.length > 0 ? decryptedFiles : undefined }
  );
}

/** The texts that are safe to show in the message. The others are attached. */
function selectShownTexts(
  texts: readonly Plaintext[],
  surroundings: readonly MailContent[],
  context: UnwrapContext,
): readonly Plaintext[] {
  if (context.attachesPlaintext || !surroundings.every(isHarmless)) return [];
  // With only encrypted files beside it, a text is no more exposed than if it had been sent alone.
  const isAlone = surroundings.length === 0 && texts.length === 1 && !texts.some(isAttachment);
  return isAlone ? texts : texts.filter((item) => isSignedBySender(item, context));
}

/** Where HTML was disarmed, for the notice. True means in the unwrapped content itself. */
function locateDisarming(
  unwrapped: readonly (MailContent | null)[],
  surroundings: readonly MailContent[],
  showsPlaintext: boolean,
): MailContent['disarmed'] {
  if (unwrapped.some(isDisarmed)) return true;
  if (!surroundings.some(isDisarmed)) return undefined;
  return showsPlaintext ? 'below-separator' : 'surroundings';
}

const isDisarmed = (content: MailContent | null): boolean => content?.disarmed !== undefined;

/** Brings out what only some clients would show: the parts of malformed MIME, and those in a `winmail.dat`. */
function revealParts({ part, content, layers }: Plaintext, scratch: string): MailContent | null {
  // It becomes one file, in which nothing is unpacked later.
  if (part.kind === 'attached') return disarmIfUnauthenticated(content, layers, scratch, isWinmail);
  const repaired = repairMime(content, true);
  const { mail: unpacked, notes } = unpackWinmailCached(repaired);
  return repaired === content && notes.length === 0
    ? content
    : disarmIfUnauthenticated(unpacked, layers, scratch);
}

const isAttachment = ({ part }: ProtectedItem): boolean => part.kind === 'file' || part.kind === 'attached';

/** A file or an attached message with nothing beside it. */
function isSoleAttachment(parts: readonly Part[]): boolean {
  const [part, other] = parts.filter(({ kind }) => kind !== 'blank');
  return other === undefined && part !== undefined && isAttachment({ part });
}

/** Whether the whole item was encrypted. Content that merely contains encrypted parts is already laid out, and stays in place. */
const isPlaintext = (item: UnwrappedItem): item is Plaintext =>
  item.content !== null &&
  item.layers.some(
    (layer) =>
      layer.kind === 'encrypted' &&
      layer.outcome === 'opened' &&
      (layer.whole !== false || item.part.kind === 'attached'),
  );

const isSignedBySender = ({ innerSigner }: UnwrapResult, { from }: UnwrapContext): boolean =>
  innerSigner !== undefined && from !== null && addressKey(innerSigner) === addressKey(from);

/** A notice names the attachments only if a text has become one. */
function listAnnouncedFiles(attached: readonly PlaintextFile[], items: readonly UnwrappedItem[]): string[] {
  const nested = items.flatMap(({ content }) => content?.decryptedFiles ?? []);
  const hasText = nested.length > 0 || attached.some(({ isMessage }) => isMessage);
  return hasText ? [...new Set([...nested, ...attached.map(({ name }) => name)])] : [];
}

/** Removes the ciphertext of everything that was decrypted, and replaces the other unwrapped parts with their content. */
function listEdits(
  { octets }: MailContent,
  parts: readonly Part[],
  items: readonly UnwrappedItem[],
  moved: ReadonlySet<UnwrappedItem>,
  dropsBlanks: boolean,
  placeholder: string,
): Edits {
  const edits: Edits = new Map();
  // A detached signature covers the file as it was sent.
  const signedNames = new Set(
    parts
      .map(({ entity }) => getFileName(entity))
      .filter((name) => DETACHED_SIGNATURE_EXTENSION.test(name))
      .map((name) => name.replace(DETACHED_SIGNATURE_EXTENSION, '')),
  );
  for (const item of items) {
    const { part, armour, content } = item;
    if (content === null) continue;
    if (item.companion) edits.set(item.companion.entity, null);
    if (armour !== undefined) continue;
    if (part.kind === 'pgp-mime') edits.set(part.version, null);
    const original = signedNames.has(getFileName(part.entity)) && { octets, entity: part.entity };
    if (!moved.has(item))
      edits.set(part.entity, original ? keepBoth(original, content) : partChunks(content));
    else if (!original) edits.set(part.entity, null);
  }
  const movedArmour = new Set([...moved].flatMap(({ armour }) => armour ?? []));
  return new Map([...edits, ...listTextEdits(parts, movedArmour, dropsBlanks, placeholder)]);
}

/** Cuts the blocks of armour in `cut` out of the text parts, and removes the parts that are left with nothing to show. */
function listTextEdits(
  parts: readonly Part[],
  cut: ReadonlySet<string>,
  dropsBlanks: boolean,
  placeholder: string,
): Edits {
  const edits: Edits = new Map();
  for (const part of parts) {
    if (part.kind === 'blank' && dropsBlanks) edits.set(part.entity, null);
    if (part.kind !== 'armour' || !part.text.blocks.some(({ armour }) => cut.has(armour))) continue;
    const isEmptied = !part.text.hasOtherContent && part.text.blocks.every(({ armour }) => cut.has(armour));
    edits.set(
      part.entity,
      isEmptied ? null : toTextPart(part.entity, cutArmour(part.text, cut, placeholder)),
    );
  }
  return edits;
}

const toTextPart = (original: MimeEntity, text: string): Chunks =>
  isHtml(original) ? replaceText(original, text)[1] : textEntity('utf-8', [utf8Bytes(text)]);

const keepBoth = (original: MailContent, content: MailContent): Chunks =>
  serialiseMultipart(null, [], 'multipart/mixed', [partChunks(original), partChunks(content)]);

/** The entities that remain directly below the new top level; null if one exceeds the MIME limits. */
function rebuildTopLevel(mail: MailContent, edits: Edits, context: UnwrapContext): MailContent[] | null {
  const { octets, entity: root } = mail;
  const isEdited = (entity: MimeEntity): boolean => [...walkEntities(entity)].some((part) => edits.has(part));
  const rebuildAll = (entities: readonly MimeEntity[]): Chunks[] =>
    entities.map(rebuild).filter((chunks) => chunks !== null);

  function rebuild(entity: MimeEntity): Chunks | null {
    const edit = edits.get(entity);
    if (edit !== undefined) return edit;
    if (!isEdited(entity))
      return entity === root ? partChunks(mail) : octets.chunks(entity.start, entity.end);
    const [first, ...others] = entity.children;
    const start = first ? rebuild(first) : null;
    const children = [...(start ? [start] : []), ...rebuildAll(others)];
    if (children.length === 0) {
      collectOutsideText({ octets, entity }, context);
      return null;
    }
    const { value, parameters } = entity.contentType;
    // Without its first part, clients would not show the rest of a multipart/related.
    const type = !start && value === 'multipart/related' ? 'multipart/mixed' : value;
    const fields = entity.header.fields.filter(
      (field) => isContentField(field) && field.key !== 'content-type',
    );
    return serialiseMultipart({ octets, entity }, fields.map(terminatedField), type, children, parameters);
  }

  const contents = (isMixed(root) ? root.children : [root]).flatMap((entity) => {
    if (entity !== root && !isEdited(entity))
      return [parseContent(sliceOctets(octets, entity.start, entity.end))];
    return rebuildAll([entity]).map((chunks) =>
      parseContentChunks(chunks, context.ports.settings.layout.scratch),
    );
  });
  return contents.every((content) => content !== null) ? contents : null;
}

const isMixed = (entity: MimeEntity): boolean =>
  isContainer(entity) && entity.contentType.value === 'multipart/mixed';

/** Each is disarmed alone, so no `cid:` address in it can refer to another. A signature is not broken for this. */
function disarmEach(contents: readonly MailContent[], scratch: string): MailContent[] | null {
  const disarmed = contents.map((content) =>
    [...walkEntities(content.entity)].some(isSignedMarkup) ? content : disarmContent(content, scratch),
  );
  return disarmed.every((content) => content !== null) ? disarmed : null;
}

const isSignedMarkup = (entity: MimeEntity): boolean =>
  entity.contentType.value === 'multipart/signed' && containsMarkup(entity);

/** Whether disarming leaves nothing that a client could render as markup, even after it has opened a wrapper. */
function isHarmless(content: MailContent): boolean {
  return [...walkEntities(content.entity)].every((entity) => {
    const protection = detectPartProtection({ octets: content.octets, entity });
    const isWrapper = protection?.form === 'cms' || protection?.kind === 'encrypted';
    if (isWrapper || isSignedMarkup(entity) || entity.defects.length > 0) return false;
    return entity.children.length > 0 || entity.contentType.value === 'text/html' || !containsMarkup(entity);
  });
}

/** The message keeps its outer subject, which may be a placeholder. */
function withSubjectInText(content: MailContent, scratch: string): MailContent {
  const { octets, entity } = content;
  const text = sanitizeLine(decodeSubject(entity.header));
  // RFC 9788 §5.2.2: the sender may have repeated it there already.
  if (text === '' || removeLegacyDisplay(octets, entity) !== null) return content;
  const replaced = textsWithNotice(octets, entity, { text }, 'top');
  if (replaced.length > 0)
    return { ...content, ...parseContent(octetsWithReplacements(octets, entity, replaced)) };
  const children = [textEntity('utf-8', [utf8Bytes(text)]), partChunks(content)];
  return {
    ...content,
    ...parseContentChunks(serialiseMultipart(null, [], 'multipart/mixed', children), scratch),
  };
}

/** The text before the unprotected content: a separator below shown plaintext, or a body for the notice about attached plaintext. */
function buildLeadingText(
  followsPlaintext: boolean,
  needsNotice: boolean,
  surroundings: readonly MailContent[],
  { recipient }: UnwrapContext,
): Chunks[] {
  const [first] = surroundings;
  if (followsPlaintext && first) {
    const t = statusTexts(recipient.language);
    const names = surroundings
      .flatMap(({ entity }) => listAttachments(entity))
      .map(({ entity }) => fileLabel(entity));
    const files = names.length > 0 ? [t('separator.files', { files: formatFileList(names) })] : [];
    const notice = surroundings.some(isDisarmed) ? [t('report.converted.surroundingsDisarmed')] : [];
    return [textEntity('utf-8', [utf8Bytes([t('separator.text'), ...files, ...notice, ''].join('\r\n'))])];
  }
  const hasBody = followsPlaintext || (first && findOpeningTexts(first.octets, first.entity).length > 0);
  return needsNotice && !hasBody ? [textEntity('utf-8', [])] : [];
}

/** Keeps the fields of the message, and the parameters that mark them as protected (RFC 9788). */
function serialiseTopLevel(mail: MailContent, children: readonly Chunks[]): Chunks {
  const { header, contentType } = mail.entity;
  const wasMixed = isMixed(mail.entity);
  const fields = header.fields.filter((field) =>
    wasMixed ? field.key !== 'content-type' : !isContentField(field),
  );
  const parameters = [...contentType.parameters].filter(
    ([name]) => wasMixed || /^(?:hp|protected-headers)$/.test(name),
  );
  return serialiseMultipart(
    wasMixed ? mail : null,
    fields.map(terminatedField),
    'multipart/mixed',
    children,
    parameters,
  );
}

/** The preamble and epilogue of `original` stay. The boundary is new, because the sender's one may occur in what was decrypted. */
function* serialiseMultipart(
  original: MailContent | null,
  fields: readonly Uint8Array[],
  type: string,
  children: readonly Chunks[],
  parameters: Iterable<readonly [string, string]> = [],
): Generator<Uint8Array> {
  const boundary = newBoundary();
  yield* fields;
  yield structuredField(
    'Content-Type',
    formatParameterised(type, new Map([...parameters, ['boundary', boundary]])),
  );
  if (original && original.entity.preambleEnd > original.entity.bodyStart) {
    yield asciiBytes('\r\n');
    yield* original.octets.chunks(original.entity.bodyStart, original.entity.preambleEnd);
  }
  for (const child of children) {
    yield asciiBytes(`\r\n--${boundary}\r\n`);
    yield* child;
  }
  yield asciiBytes(`\r\n--${boundary}--`);
  yield* original && original.entity.end > original.entity.epilogueStart
    ? original.octets.chunks(original.entity.epilogueStart, original.entity.end)
    : [asciiBytes('\r\n')];
}

/** Keeps only the content fields, since a part has no sender or subject. */
const partChunks = ({ octets, entity }: MailContent): Chunks =>
  entityChunks(contentFields(entity, null), octets.chunks(entity.bodyStart, entity.end));
