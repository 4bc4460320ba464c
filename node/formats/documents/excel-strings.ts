/** Reads the strings of an Excel 97–2003 workbook ([MS-XLS]), which may span several records. */
import { UnreadableError } from './reader-context.ts';

/** The flags of a string (§2.5.293). */
const HAS_WIDE_CHARACTERS = 1;
const HAS_PHONETIC_DATA = 4;
const HAS_FORMATTING_RUNS = 8;

/** §2.5.293: where a string continues in the next record, a flag byte repeats its character width. */
export function createStringReader(chunks: readonly Buffer[], start: number) {
  let index = 0;
  let position = start;
  function currentChunk(): Buffer {
    while (index < chunks.length && position >= chunks[index]!.length) position -= chunks[index++]!.length;
    if (index >= chunks.length) throw new UnreadableError('damaged');
    return chunks[index]!;
  }
  function readUint(sizeBytes: number): number {
    const value = currentChunk().readUIntLE(position, sizeBytes);
    position += sizeBytes;
    return value;
  }
  return (length = readUint(2)): string => {
    let flags = readUint(1);
    const trailingBytes =
      (flags & HAS_FORMATTING_RUNS ? 4 * readUint(2) : 0) + (flags & HAS_PHONETIC_DATA ? readUint(4) : 0);
    let text = '';
    while (text.length < length) {
      if (position >= chunks[index]!.length) flags = readUint(1);
      const octets = chunks[index]!.subarray(
        position,
        position + (length - text.length) * (flags & HAS_WIDE_CHARACTERS ? 2 : 1),
      );
      text += octets.toString(flags & HAS_WIDE_CHARACTERS ? 'utf16le' : 'latin1');
      position += octets.length;
    }
    position += trailingBytes;
    return text;
  };
}
