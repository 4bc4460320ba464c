/**
 * Inline PGP: armoured messages and cleartext signatures inside a text body (RFC 9580 §6, §7).
 *
 * The segments are kept separate, so text that an attacker adds around a block never merges with decrypted or signed
 * text. A body is `whole` only if it consists of exactly one block.
 */
import type { LayerReport } from '#domain/mail/structure/verdict.ts';
import { readCleartext } from './cleartext.ts';
import { type DecryptionRequest, decryptOpenPgp } from './open.ts';
import { verifyDetached } from './verify.ts';

const BLOCKS_MAX = 10; // Each block costs private key operations. Most messages have one, and list digests a few.

export type InlineSegment =
  /** Not protected by anything. */
  | { readonly kind: 'text'; readonly text: Uint8Array }
  /** Decrypted content, or the text of a cleartext signature regardless of validity. `charset` comes from the armour header. */
  | {
      readonly kind: 'opened';
      readonly content: Uint8Array;
      readonly fileName?: string;
      readonly charset: string | null;
      readonly layers: readonly LayerReport[];
    }
  /** The block, unchanged. */
  | { readonly kind: 'not-opened'; readonly text: Uint8Array; readonly layers: readonly LayerReport[] };

interface InlineResult {
  readonly pieces: readonly InlineSegment[];
  /** One block and nothing else but white space. */
  readonly whole: boolean;
}

/** `text` is the transfer-decoded body in its own charset. Returns null if it contains no inline PGP. */
export async function decryptAndVerifyInline(
  request: Omit<DecryptionRequest, 'message'> & { readonly text: Uint8Array },
): Promise<InlineResult | null> {
  const text = Buffer.from(request.text.buffer, request.text.byteOffset, request.text.length);
  const blocks = findInlineBlocks(text.toString('latin1')); // Latin-1 preserves byte offsets.
  const [first] = blocks;
  if (!first) return null;
  const pieces: InlineSegment[] = [];
  let offset = 0;
  const pushTextUntil = (end: number): void => {
    const between = text.subarray(offset, end);
    if (/\S/.test(between.toString('latin1'))) pieces.push({ kind: 'text', text: between });
  };
  const outside = text.toString('latin1', 0, first.start) + text.toString('latin1', first.end);
  const whole = blocks.length === 1 && outside.trim() === '';
  for (const block of blocks.slice(0, BLOCKS_MAX)) {
    pushTextUntil(block.start);
    pieces.push(await decryptOrVerifyBlock(block, text.subarray(block.start, block.end), request, whole));
    offset = block.end;
  }
  pushTextUntil(text.length);
  return { pieces, whole };
}

interface InlineBlock {
  readonly kind: 'message' | 'cleartext';
  readonly start: number;
  readonly end: number;
}

const BEGIN_LINE = /^-----BEGIN PGP (MESSAGE|SIGNED MESSAGE)-----[ \t]*\r?$/gm;

function findInlineBlocks(text: string): InlineBlock[] {
  const blocks: InlineBlock[] = [];
  BEGIN_LINE.lastIndex = 0;
  for (let begin = BEGIN_LINE.exec(text); begin; begin = BEGIN_LINE.exec(text)) {
    const isCleartext = begin[1] === 'SIGNED MESSAGE';
    const endLine = isCleartext ? '\n-----END PGP SIGNATURE-----' : '\n-----END PGP MESSAGE-----';
    const endLineIndex = text.indexOf(endLine, BEGIN_LINE.lastIndex);
    if (endLineIndex < 0) break;
    const end = endLineIndex + endLine.length;
    blocks.push({ kind: isCleartext ? 'cleartext' : 'message', start: begin.index, end });
    BEGIN_LINE.lastIndex = end;
  }
  return blocks;
}

async function decryptOrVerifyBlock(
  { kind }: InlineBlock,
  text: Buffer,
  request: Omit<DecryptionRequest, 'message'>,
  whole: boolean,
): Promise<InlineSegment> {
  if (kind === 'message') {
    const result = await decryptOpenPgp({ ...request, message: text });
    const layers = result.layers.map((layer) => (layer.kind === 'signed' ? { ...layer, whole } : layer));
    if (result.kind === 'not-opened') return { kind: 'not-opened', text, layers };
    const { content, fileName } = result;
    return { kind: 'opened', content, fileName, charset: readArmourCharset(text), layers };
  }
  const signed = readCleartext(text.toString('latin1'));
  const { findSigners, atMs } = request;
  const layer = await verifyDetached({
    content: Buffer.from(signed?.signedText ?? '', 'latin1'),
    signature: signed?.signature ?? Buffer.alloc(0),
    findSigners,
    atMs,
    whole,
  });
  if (!signed) return { kind: 'not-opened', text, layers: [layer] };
  const content = Buffer.from(`${signed.signedText}\r\n`, 'latin1');
  return { kind: 'opened', content, charset: null, layers: [layer] };
}

function readArmourCharset(block: Buffer): string | null {
  const head = block.toString('latin1', 0, 2048).split(/\r?\n[ \t]*\r?\n/)[0] ?? '';
  return /^Charset:[ \t]*([\w.:-]{1,40})[ \t]*\r?$/im.exec(head)?.[1] ?? null;
}
