/** Removes the armour from an OpenPGP message, if it has any. */
import { atob } from 'node:buffer';
import { isArmoured, readArmour, SNIFFED_BYTES } from './armour.ts';
import { MESSAGE_BYTES_MAX, splitIntoBlocks } from './chunks.ts';
import { OpenPgpError } from './openpgp-error.ts';

function checkSize(sizeBytes: number): void {
  if (sizeBytes > 2 * MESSAGE_BYTES_MAX) throw new OpenPgpError('too-large', 'too large for OpenPGP');
}

/** Works in memory and accepts every form of armour. Throws `OpenPgpError`. */
export function dearmour(message: Uint8Array): Uint8Array {
  checkSize(message.length);
  if (!isArmoured(message)) return message;
  const blocks = readArmour(message);
  if (blocks.length !== 1 || blocks[0]?.type !== 'MESSAGE') {
    throw new OpenPgpError('malformed', 'not exactly one armoured message');
  }
  return blocks[0].binary;
}

/** The armour is not in the usual form. `dearmour` decides whether it is valid. */
export class IrregularArmourError extends Error {}

const BEGIN = '-----BEGIN PGP MESSAGE-----';
const HEAD = new RegExp(`^[\\r\\n]*${BEGIN}\\r?\\n(?:[A-Za-z][A-Za-z0-9-]*: [^\\r\\n]*\\r?\\n)*\\r?\\n`);
/** The longest line, and the longest text from the last line of base64 on. */
const PENDING_CHARS_MAX = 4096;

/** Yields the same octets as `dearmour`, in chunks that the caller may keep. Throws `IrregularArmourError` or `too-large`. */
export function* dearmourChunks(message: Iterable<Uint8Array>): Generator<Uint8Array> {
  const blocks = limitSize(splitIntoBlocks(message));
  let start = Buffer.alloc(0);
  while (start.length < SNIFFED_BYTES) {
    const next = blocks.next();
    if (next.done) break;
    start = Buffer.concat([start, next.value]);
  }
  if (!isArmoured(start)) {
    yield start;
    for (const block of blocks) yield Buffer.from(block);
    return;
  }
  const head = HEAD.exec(start.toString('latin1', 0, SNIFFED_BYTES))?.[0];
  if (head === undefined || head.includes('-----END')) throw new IrregularArmourError();
  let pending = '';
  let isTail = false;
  for (const part of [[start.subarray(head.length)], blocks]) {
    for (const block of part) {
      // The tail begins with the line that has the padding, the checksum or the END mark.
      const tailMarkOffsets = [block.indexOf('='), block.indexOf('-')].filter((index) => index >= 0);
      const end = isTail ? 0 : block.subarray(0, Math.min(...tailMarkOffsets)).lastIndexOf(0x0a) + 1;
      isTail ||= tailMarkOffsets.length > 0;
      if (end > 0) {
        yield decodeBase64Lines(pending + block.toString('latin1', 0, end));
        pending = '';
      }
      pending += block.toString('latin1', end);
      if (pending.length > PENDING_CHARS_MAX) throw new IrregularArmourError();
    }
  }
  yield decodeTail(pending);
}

function* limitSize(blocks: Iterable<Buffer>): Generator<Buffer, void> {
  let sizeBytes = 0;
  for (const block of blocks) {
    sizeBytes += block.length;
    checkSize(sizeBytes);
    yield block;
  }
}

/** Unlike `Buffer.from`, `atob` rejects everything but base64 and white space. */
function decodeBase64Lines(lines: string): Buffer {
  let decoded: string;
  try {
    decoded = atob(lines);
  } catch {
    throw new IrregularArmourError();
  }
  if (decoded.length % 3 !== 0) throw new IrregularArmourError();
  return Buffer.from(decoded, 'latin1');
}

/** A line of base64 goes first, so that nothing in the tail can pass for a header field. */
function decodeTail(tail: string): Uint8Array {
  try {
    return dearmour(Buffer.from(`${BEGIN}\n\nAAAA\n${tail}`, 'latin1')).subarray(3);
  } catch {
    throw new IrregularArmourError();
  }
}
