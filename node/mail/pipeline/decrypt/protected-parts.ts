/**
 * Unwraps protected content that has other content beside it: a banner, an email signature, a list footer or more protected
 * content. Each part and each block of inline PGP is unwrapped separately; part-layout.ts puts the results together.
 */

import { structuredField } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { formatParameterised } from '#domain/formats/mime/parameters.ts';
import { asciiBytes } from '#domain/formats/mime/text.ts';
import {
  asUndecrypted,
  computeVerdict,
  type LayerReport,
  type UnprocessedContent,
} from '#domain/mail/structure/verdict.ts';
import { type MailContent, parseContent } from '#node/mail/pipeline/content/content.ts';
import { findProtectedParts } from '#node/mail/pipeline/content/protected-part.ts';
import { decryptAttachedMessage } from './attached-message.ts';
import { joinCompanions } from './companion-parts.ts';
import { disarmIfUnauthenticated, markSignedInside } from './disarm.ts';
import {
  findInnerSigner,
  type LayerResult,
  type UnwrapContext,
  type UnwrapLayers,
  type UnwrapResult,
} from './layer.ts';
import { asPartialLayer, decryptPgpFile, decryptPgpMessage, unwrapInlinePgp } from './openpgp.ts';
import { collectOutsideText } from './outside-text.ts';
import type { ProtectedItem, UnwrappedItem } from './part-edits.ts';
import { layOutParts } from './part-layout.ts';
import { isContainer, listParts, type Part } from './part-list.ts';
import { redirectsReplies } from './reply-address.ts';

/** Each item costs private key operations. Enough for a message with several files. */
const UNWRAPPED_ITEMS_MAX = 20;
/** At all depths together, because each level would multiply the operations. */
const NESTED_ITEMS_MAX = 3 * UNWRAPPED_ITEMS_MAX;
/** Parts inside the content of a part. Each level copies the content. */
const DEPTH_MAX = 6;

/** Returns null if no part is protected. `unwrap` removes all layers of one part. */
export async function unwrapParts(
  mail: MailContent,
  outerContext: UnwrapContext,
  unwrap: UnwrapLayers,
): Promise<LayerResult | null> {
  const { partDepth = 0 } = outerContext;
  const parts = listParts(mail);
  const items = listProtectedItems(parts);
  const [first] = items;
  if (first === undefined || partDepth >= DEPTH_MAX) return null;
  // The header of decrypted content may replace the outer one (RFC 9788).
  const attachesPlaintext =
    outerContext.attachesPlaintext || redirectsReplies(mail.entity.header, outerContext.from);
  const context = { ...outerContext, partDepth: partDepth + 1, attachesPlaintext };
  const hasUnprotected = parts.some(isUnprotected);
  if (items.length > 1 || hasUnprotected || first.part.kind === 'file')
    return unwrapEach(mail, parts, items, context, unwrap);
  const { layers, content, unprocessed } = await unwrapItem(mail, first, context, unwrap);
  if (content) for (const container of listContainers(mail)) collectOutsideText(container, context);
  return { layers, inner: content, replacesContent: content !== null, unprocessed };
}

const isUnprotected = (part: Part): boolean =>
  part.kind === 'armour' ? part.text.hasOtherContent : /^(?:ordinary|unprocessed|attached)$/.test(part.kind);

const listContainers = ({ octets, entity }: MailContent): MailContent[] =>
  isContainer(entity)
    ? [{ octets, entity }, ...entity.children.flatMap((child) => listContainers({ octets, entity: child }))]
    : [];

/** A text and its HTML alternative have the same armour, which counts once. */
function listProtectedItems(parts: readonly Part[]): ProtectedItem[] {
  const items = new Map<Part | string, ProtectedItem>();
  for (const part of parts) {
    if (part.kind === 'armour') {
      for (const { armour } of part.text.blocks) if (!items.has(armour)) items.set(armour, { part, armour });
    } else if (part.kind !== 'blank' && part.kind !== 'ordinary') items.set(part, { part });
  }
  return [...items.values()];
}

async function unwrapEach(
  mail: MailContent,
  parts: readonly Part[],
  items: readonly ProtectedItem[],
  context: UnwrapContext,
  unwrap: UnwrapLayers,
): Promise<LayerResult> {
  const unwrapped: UnwrappedItem[] = [];
  const { partBudget = { remaining: NESTED_ITEMS_MAX } } = context;
  for (const [i, item] of items.entries()) {
    // A text may have thousands of blocks. Those beyond the limit are reported once.
    if (i > UNWRAPPED_ITEMS_MAX && item.part === items[i - 1]?.part) continue;
    // Only this level sees all that a client would show beside the plaintext. An attached message is moved as a whole.
    const attachesPlaintext = item.part.kind !== 'attached' || context.attachesPlaintext === true;
    const isAllowed = i < UNWRAPPED_ITEMS_MAX && partBudget.remaining > 0;
    if (isAllowed) partBudget.remaining -= 1;
    const result = isAllowed
      ? await unwrapItem(mail, item, { ...context, attachesPlaintext, partBudget }, unwrap)
      : leaveProtected(mail, item.part);
    unwrapped.push({ ...item, ...result });
  }
  const joined = await joinCompanions(mail, parts, unwrapped, context);
  const companions = new Set(joined.map(({ companion }) => companion));
  const hasUnprotected = parts.some((part) => isUnprotected(part) && !companions.has(part));
  const layers = combineLayers(joined, hasUnprotected);
  const unprocessed = [
    ...joined.flatMap((item) => item.unprocessed),
    ...parts.flatMap((part) => findUnlistedProtection(mail, part)),
  ];
  if (joined.every(({ content }) => content === null))
    return { layers, inner: null, replacesContent: false, unprocessed };
  const inner = layOutParts(mail, parts, joined, context);
  return {
    layers: inner ? layers : layers.map(asUndecrypted),
    inner,
    replacesContent: inner !== null,
    unprocessed,
  };
}

/** Unencrypted siblings make the encryption partial. Signatures on parts never count for the whole message. */
function combineLayers(results: readonly UnwrapResult[], hasUnprotected: boolean): LayerReport[] {
  const isAllEncrypted =
    !hasUnprotected && results.every(({ layers }) => layers.some(({ kind }) => kind === 'encrypted'));
  const layers = results
    .flatMap((result) => markSignedInside(result.layers))
    .map((layer) => (layer.kind === 'encrypted' && isAllEncrypted ? layer : asPartialLayer(layer)));
  const signers = new Set(results.map((result) => signerFingerprint(result.layers)));
  return !hasUnprotected && signers.size === 1 && !signers.has('')
    ? layers.map(markSeparatelySigned)
    : layers;
}

/** The fingerprint of a part's valid signer; `''` if there is none. */
function signerFingerprint(layers: readonly LayerReport[]): string {
  const { signature, signer } = computeVerdict(layers);
  return signature === 'valid' ? (signer?.fingerprint ?? '') : '';
}

const markSeparatelySigned = (layer: LayerReport): LayerReport =>
  layer.kind === 'signed' && layer.problem === 'part-only' ? { ...layer, problem: 'signed-apart' } : layer;

/** Protection inside an ordinary part, and a cleartext signature beside encrypted armour. */
function findUnlistedProtection({ octets }: MailContent, part: Part): UnprocessedContent[] {
  if (part.kind === 'ordinary') return findProtectedParts({ octets, entity: part.entity });
  const hasCleartext =
    part.kind === 'armour' && /^-----BEGIN PGP SIGNED MESSAGE-----/m.test(part.text.source);
  return hasCleartext ? [{ what: 'signed', why: 'form' }] : [];
}

async function unwrapItem(
  mail: MailContent,
  { part, armour }: ProtectedItem,
  context: UnwrapContext,
  unwrap: UnwrapLayers,
): Promise<UnwrapResult> {
  const partContent: MailContent = { octets: mail.octets, entity: part.entity };
  if (part.kind === 'unprocessed') return leaveProtected(mail, part);
  if (part.kind === 'attached') return decryptAttachedMessage(partContent, context, unwrap);
  let result: UnwrapResult;
  if (part.kind === 'file') result = toUnwrapResult(await decryptPgpFile(partContent, context));
  else if (part.kind === 'message') result = await unwrap(partContent, context);
  else {
    const outer =
      armour === undefined
        ? await decryptPgpMessage(partContent, context)
        : await unwrapInlinePgp(toArmourEntity(armour, part), context);
    if (!outer) return leaveProtected(mail, part);
    if (!outer.inner) return toUnwrapResult(outer);
    if (part.kind === 'pgp-mime') collectOutsideText(partContent, context);
    result = await unwrap(outer.inner, context, outer.layers);
  }
  const { scratch } = context.ports.settings.layout;
  const content = result.content && disarmIfUnauthenticated(result.content, result.layers, scratch);
  const layers = result.content && !content ? result.layers.map(asUndecrypted) : result.layers;
  return { ...result, layers, content, innerSigner: findInnerSigner(layers) };
}

/** The block as a body of its own. The charset of the text around it is a hint for the plaintext. */
function toArmourEntity(armour: string, { entity }: Part): MailContent {
  const charset = entity.contentType.parameters.get('charset') ?? '';
  const parameters = /^(?!utf-?16)[\w.:-]{1,40}$/i.test(charset) ? [['charset', charset] as const] : [];
  const field = structuredField('Content-Type', formatParameterised('text/plain', parameters));
  const parsed = parseContent(toOctets(Buffer.concat([field, asciiBytes(`\r\n${armour}`)])));
  if (!parsed) throw new Error('a block of armour cannot be parsed');
  return parsed;
}

const toUnwrapResult = ({ layers, inner, unprocessed = [] }: LayerResult): UnwrapResult => ({
  layers,
  content: inner,
  unprocessed,
});

const leaveProtected = ({ octets }: MailContent, { entity }: Part): UnwrapResult => ({
  layers: [],
  content: null,
  unprocessed: findProtectedParts({ octets, entity }),
});
