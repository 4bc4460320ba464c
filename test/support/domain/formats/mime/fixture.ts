/** The corpus of realistic messages, and chunked bytes as a sealed file yields them. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';

const folder = new URL('../../../fixtures/mime/', import.meta.url);

export const fixtureNames: readonly string[] = readdirSync(folder).sort();

export function fixture(name: string): Buffer {
  return readFileSync(new URL(name, folder));
}

export function parseEntity(octets: Octets | Uint8Array): MimeEntity {
  const result = parseMime('chunks' in octets ? octets : toOctets(octets));
  assert.equal(result.kind, 'continue');
  return result.kind === 'continue' ? result.value : assert.fail();
}

/** Converts every LF to CRLF, so that messages can be written as template literals. */
export function mail(text: string): Buffer {
  return Buffer.from(text.replace(/\r?\n/g, '\r\n'));
}

/** The same bytes in chunks whose memory is reused, as the contract of `Octets` allows. */
export function inChunks(bytes: Uint8Array, pieceBytes: number): Octets {
  return {
    sizeBytes: bytes.length,
    slice: (start, end) => bytes.subarray(start, end),
    *chunks(start = 0, end = bytes.length) {
      const memory = new Uint8Array(pieceBytes);
      for (let at = start; at < end; at += pieceBytes) {
        const piece = bytes.subarray(at, Math.min(at + pieceBytes, end));
        memory.set(piece);
        yield memory.subarray(0, piece.length);
        memory.fill(0x2a);
      }
    },
  };
}

export function joinText(pieces: Iterable<Uint8Array>): string {
  return joinBytes(pieces).toString('utf8');
}

export function joinBytes(pieces: Iterable<Uint8Array>): Buffer {
  const list: Buffer[] = [];
  for (const piece of pieces) list.push(Buffer.from(piece));
  return Buffer.concat(list);
}
