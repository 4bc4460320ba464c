/** Uuencode as a content transfer encoding. No RFC defines it, but old mailers write it and mail clients decode it. */
import { Buffer } from 'node:buffer';
import { lineRunsOf, linesIn, linesOf } from './lines.ts';

export const isUuencode = (encoding: string): boolean => /^(?:x-)?uue(?:ncode)?$/.test(encoding);

const DATA = /^[ -`]{1,86}$/;

/** True if the body is one encoded file and nothing else, so that decoding drops no text. */
export function isOneUuencodedFile(body: Iterable<Uint8Array>): boolean {
  let place: 'before' | 'data' | 'after' = 'before';
  for (const line of linesOf(body)) {
    if (line.trim() === '') continue;
    if (place === 'before' && /^begin +[0-7]{3,4} /.test(line)) place = 'data';
    else if (place === 'data' && line.trimEnd() === 'end') place = 'after';
    else if (place !== 'data' || !DATA.test(line)) return false;
  }
  return place === 'after';
}

export function* decodeUuencode(body: Iterable<Uint8Array>): Generator<Uint8Array> {
  for (const run of lineRunsOf(body)) {
    const bytes = Buffer.concat(
      linesIn(run)
        .filter((line) => DATA.test(line))
        .map(decodeLine),
    );
    if (bytes.length > 0) yield bytes;
  }
}

function decodeLine(line: string): Uint8Array {
  // A relay may have removed trailing spaces, which stand for zero.
  const sextet = (at: number): number => (at < line.length ? (line.charCodeAt(at) - 0x20) & 0x3f : 0);
  return new Uint8Array(sextet(0)).map((_, i) => {
    const at = 1 + i + Math.floor(i / 3);
    return ((sextet(at) << 6) | sextet(at + 1)) >> (4 - 2 * (i % 3));
  });
}
