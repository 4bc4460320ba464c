/**
 * Puts a message together again after some of its parts were unwrapped (docs/development/adr/0006-partially-encrypted-messages.md).
 *
 * Anyone can paste an intercepted ciphertext into a message of their own, for its HTML to leak the plaintext (EFAIL) or for a reply
 * to quote it. Plaintext is therefore taken out of the structure that the sender built, and the HTML there is disarmed. It is shown
 * only if the sender signed it inside the encryption, or if it has only encrypted files beside it; otherwise it is attached.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { fileLabel, isWinmail, listAttachments } from '#domain/formats/mime/attachment.ts';
import { decodeSubject, sanitizeLine } from '#domain/formats/mime/subject.ts';
import { utf8Bytes } from '#domain/formats/mime/text.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { removeLegacyDisplay } from '#domain/mail/headers/legacy-display.ts';
import { textsWithNotice } from '#domain/mail/status/body-notice.ts';
import { formatFileList } from '#domain/mail/status/conversions.ts';
import { statusTexts } from '#domain/mail/status/status-texts.ts';
import { findOpeningTexts, octetsWithReplacements } from '#domain/mail/structure/text-parts.ts';
import {
  type MailContent,
  parseContent,
  parseContentChunks,
  repairMime,
} from '#node/mail/pipeline/content/content.ts';
import { containsMarkup, detectPartProtection } from '#node/mail/pipeline/content/protected-part.ts';
import { unpackWinmailCached } from '#node/mail/pipeline/content/winmail.ts';
import { textEntity } from './bare-entities.ts';
import { disarmContent, disarmIfUnauthenticated } from './disarm.ts';
import type { UnwrapContext, UnwrapResult } from './layer.ts';
import { listEdits, type ProtectedItem, rebuildTopLevel, type UnwrappedItem } from './part-edits.ts';
import type { Part } from './part-list.ts';
import { type PlaintextFile, toPlaintextFiles } from './plaintext-files.ts';
import { type Chunks, partChunks, serialiseMultipart, serialiseTopLevel } from './serialise-parts.ts';

type Plaintext = UnwrappedItem & { readonly content: MailContent };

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
  const edits = listEdits(mail, parts, items, {
    moved: new Set(plaintexts),
    dropsBlanks: texts.length > 0,
    placeholder,
  });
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

  const showsPlaintext = bodies.length > 0;
  const children = [
    ...bodies.map(partChunks),
    ...buildLeadingText(surroundings, context, { showsPlaintext, needsNotice: decryptedFiles.length > 0 }),
    ...surroundings.map(({ octets }) => octets.chunks()),
    ...messages.map(partChunks),
    ...attached.map(({ chunks }) => chunks),
  ];
  const result = parseContentChunks(serialiseTopLevel(mail, children), scratch);
  const unwrapped = [...safeContents, ...revealed, ...items.map(({ content }) => content)];
  const disarmed = locateDisarming(unwrapped, surroundings, { showsPlaintext });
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
  { showsPlaintext }: { showsPlaintext: boolean },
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
  surroundings: readonly MailContent[],
  { recipient }: UnwrapContext,
  { showsPlaintext, needsNotice }: { showsPlaintext: boolean; needsNotice: boolean },
): Chunks[] {
  const [first] = surroundings;
  if (showsPlaintext && first) {
    const t = statusTexts(recipient.language);
    const names = surroundings
      .flatMap(({ entity }) => listAttachments(entity))
      .map(({ entity }) => fileLabel(entity));
    const files = names.length > 0 ? [t('separator.files', { files: formatFileList(names) })] : [];
    const notice = surroundings.some(isDisarmed) ? [t('report.converted.surroundingsDisarmed')] : [];
    return [textEntity('utf-8', [utf8Bytes([t('separator.text'), ...files, ...notice, ''].join('\r\n'))])];
  }
  const hasBody = showsPlaintext || (first && findOpeningTexts(first.octets, first.entity).length > 0);
  return needsNotice && !hasBody ? [textEntity('utf-8', [])] : [];
}
