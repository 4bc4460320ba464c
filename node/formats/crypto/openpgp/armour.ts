/**
 * ASCII armour (RFC 9580 §6): base64 between BEGIN and END lines.
 *
 * Reading is strict about the framing, but ignores unknown headers and the checksum, as the RFC allows. Writing uses
 * CRLF, and adds a CRC-24 only before version 6 (§6.1), since old programs require it.
 */
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { decodeArmouredBody } from '#node/formats/crypto/armoured-body.ts';
import { CRC_START, crc24, encodeCrc24 } from './crc24.ts';
import { OpenPgpError } from './openpgp-error.ts';

type ArmourType = 'MESSAGE' | 'SIGNATURE' | 'PUBLIC KEY BLOCK' | 'PRIVATE KEY BLOCK';

interface ArmouredBlock {
  readonly type: string;
  readonly binary: Buffer;
  /** The offsets of the whole block in the source text. */
  readonly start: number;
  readonly end: number;
}

const BASE64_LINE_CHARS = 64;
const BLOCKS_MAX = 10_000; // Allows for a bulk import. The operator must split larger files.
const BEGIN = /^-----BEGIN PGP ([A-Z ,/0-9]{1,40})-----[ \t]*\r?$/gm;

export const SNIFFED_BYTES = 4096;

export function isArmoured(bytes: Uint8Array): boolean {
  const head = Buffer.from(bytes.buffer, bytes.byteOffset, Math.min(bytes.length, SNIFFED_BYTES));
  return head.includes('-----BEGIN PGP ');
}

/** Returns all blocks in order. Throws `malformed` for an unterminated block. */
export function readArmour(text: Uint8Array): ArmouredBlock[] {
  // Latin-1 preserves byte offsets.
  const latin1Text = Buffer.from(text.buffer, text.byteOffset, text.length).toString('latin1');
  const blocks: ArmouredBlock[] = [];
  BEGIN.lastIndex = 0;
  for (let begin = BEGIN.exec(latin1Text); begin; begin = BEGIN.exec(latin1Text)) {
    if (blocks.length >= BLOCKS_MAX) throw new OpenPgpError('too-large', 'too many armoured blocks');
    const type = begin[1] as string;
    const endLine = `-----END PGP ${type}-----`;
    const endOffset = latin1Text.indexOf(endLine, BEGIN.lastIndex);
    if (endOffset < 0) throw new OpenPgpError('malformed', `unterminated armour of ${type}`);
    const body = latin1Text.slice(BEGIN.lastIndex, endOffset);
    blocks.push({ type, binary: decodeBody(body), start: begin.index, end: endOffset + endLine.length });
    BEGIN.lastIndex = endOffset + endLine.length;
  }
  return blocks;
}

function decodeBody(body: string): Buffer {
  const decoded = decodeArmouredBody(body);
  if (!decoded.ok) throw new OpenPgpError('malformed', decoded.error);
  return decoded.octets;
}

/** For keys and signatures, with lines of 64 characters. */
export function writeArmour(type: ArmourType, binary: Uint8Array, { checksum = true } = {}): Buffer {
  const base64 = Buffer.from(binary.buffer, binary.byteOffset, binary.length).toString('base64');
  const lines: string[] = [`-----BEGIN PGP ${type}-----`, ''];
  for (let offset = 0; offset < base64.length; offset += BASE64_LINE_CHARS)
    lines.push(base64.slice(offset, offset + BASE64_LINE_CHARS));
  if (checksum) lines.push(checksumLine(crc24(CRC_START, binary)));
  lines.push(`-----END PGP ${type}-----`, '');
  return Buffer.from(lines.join('\r\n'), 'latin1');
}

/** For a message of any size, with lines of 76 characters (§6.3). */
export function* armourMessage(binary: Iterable<Uint8Array>, checksum: boolean): Generator<Uint8Array> {
  let crc = CRC_START;
  function* withChecksum(): Generator<Uint8Array> {
    for (const chunk of binary) {
      crc = crc24(crc, chunk);
      yield chunk;
    }
  }
  yield Buffer.from('-----BEGIN PGP MESSAGE-----\r\n\r\n');
  yield* encodeBase64(checksum ? withChecksum() : binary);
  yield Buffer.from(`${checksum ? `${checksumLine(crc)}\r\n` : ''}-----END PGP MESSAGE-----\r\n`);
}

const checksumLine = (crc: number): string => `=${encodeCrc24(crc).toString('base64')}`;

/** For export: one armoured block with all the keys. */
export function armourKeys(publicKeys: readonly Uint8Array[]): Buffer {
  return writeArmour('PUBLIC KEY BLOCK', Buffer.concat(publicKeys));
}
