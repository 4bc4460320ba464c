/** Edits the structure that the sender built: removes the ciphertext from it, and rebuilds what remains. */

import { getFileName } from '#domain/formats/mime/attachment.ts';
import { terminatedField } from '#domain/formats/mime/normalise-field.ts';
import { sliceOctets } from '#domain/formats/mime/octets.ts';
import { isContentField } from '#domain/formats/mime/split-header.ts';
import { utf8Bytes } from '#domain/formats/mime/text.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { cutArmour } from '#domain/mail/structure/embedded-armour.ts';
import { isHtml, replaceText } from '#domain/mail/structure/text-parts.ts';
import { type MailContent, parseContent, parseContentChunks } from '#node/mail/pipeline/content/content.ts';
import { textEntity } from './bare-entities.ts';
import type { UnwrapContext, UnwrapResult } from './layer.ts';
import { collectOutsideText } from './outside-text.ts';
import type { Part } from './part-list.ts';
import { type Chunks, isMixed, partChunks, serialiseMultipart } from './serialise-parts.ts';

/** A protected part, or one block of armour in a part. */
export interface ProtectedItem {
  readonly part: Part;
  readonly armour?: string;
}

export interface UnwrappedItem extends ProtectedItem, UnwrapResult {
  /** Another part that `content` includes (companion-parts.ts). */
  readonly companion?: Part;
}

/** What takes the place of an entity; null removes it. */
type Edits = Map<MimeEntity, Chunks | null>;

interface EditOptions {
  /** The items whose plaintext is taken out of the sender's structure. */
  readonly moved: ReadonlySet<UnwrappedItem>;
  /** Whether blank parts are removed. */
  readonly dropsBlanks: boolean;
  /** The text that takes the place of a block of armour. */
  readonly placeholder: string;
}

const DETACHED_SIGNATURE_EXTENSION = /\.(?:sig|sign|asc|p7s)$/i;

/** Removes the ciphertext of everything that was decrypted, and replaces the other unwrapped parts with their content. */
export function listEdits(
  { octets }: MailContent,
  parts: readonly Part[],
  items: readonly UnwrappedItem[],
  options: EditOptions,
): Edits {
  const { moved } = options;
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
  return new Map([...edits, ...listTextEdits(parts, movedArmour, options)]);
}

/** Cuts the blocks of armour in `cut` out of the text parts, and removes the parts that are left with nothing to show. */
function listTextEdits(
  parts: readonly Part[],
  cut: ReadonlySet<string>,
  { dropsBlanks, placeholder }: EditOptions,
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
export function rebuildTopLevel(
  mail: MailContent,
  edits: Edits,
  context: UnwrapContext,
): MailContent[] | null {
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
