/**
 * ASCII armour (RFC 9580 §6): base64 between BEGIN and END lines.
 *
 * Reading is strict about the framing, but ignores unknown headers and the checksum, as the RFC allows. Writing uses
 * 64-character lines and CRLF, and adds a CRC-24 only before version 6 (§6.1), since old programs require it.
 */
import { decodeArmouredBody } from '#node/formats/crypto/armoured-body.ts';
import { OpenPgpError } from './openpgp-error.ts';

type ArmourType = 'MESSAGE' | 'SIGNATURE' | 'PUBLIC KEY BLOCK' | 'PRIVATE KEY BLOCK';

interface ArmouredBlock {
  readonly type: string;
  readonly binary: Buffer;
  /** The offsets of the whole block in the source text. */
  readonly start: number;
  readonly end: number;
}

const BASE64_LINE = 64;
const BLOCKS_MAX = 10_000; // Allows for a bulk import. The operator must split larger files.
const BEGIN = /^-----BEGIN PGP ([A-Z ,/0-9]{1,40})-----[ \t]*\r?$/gm;

export function isArmoured(bytes: Uint8Array): boolean {
  const head = Buffer.from(bytes.buffer, bytes.byteOffset, Math.min(bytes.length, 4096));
  return head.includes('-----BEGIN PGP ');
}

/** Returns all blocks in order. Throws `malformed` for an unterminated block. */
export function readArmour(text: Uint8Array): ArmouredBlock[] {
  const latin = Buffer.from(text.buffer, text.byteOffset, text.length).toString('latin1'); // Latin-1 preserves byte offsets.
  const blocks: ArmouredBlock[] = [];
  BEGIN.lastIndex = 0;
  for (let begin = BEGIN.exec(latin); begin; begin = BEGIN.exec(latin)) {
    if (blocks.length >= BLOCKS_MAX) throw new OpenPgpError('too-large', 'too many armoured blocks');
    const type = begin[1] as string;
    const endLine = `-----END PGP ${type}-----`;
    const endAt = latin.indexOf(endLine, BEGIN.lastIndex);
    if (endAt < 0) throw new OpenPgpError('malformed', `armour of ${type} does not end`);
    const body = latin.slice(BEGIN.lastIndex, endAt);
    blocks.push({ type, binary: decodeBody(body), start: begin.index, end: endAt + endLine.length });
    BEGIN.lastIndex = endAt + endLine.length;
  }
  return blocks;
}

function decodeBody(body: string): Buffer {
  const decoded = decodeArmouredBody(body);
  if (!decoded.ok) throw new OpenPgpError('malformed', decoded.damage);
  return decoded.octets;
}

export function writeArmour(type: ArmourType, binary: Uint8Array, checksum: boolean): Buffer {
  const base64 = Buffer.from(binary.buffer, binary.byteOffset, binary.length).toString('base64');
  const lines: string[] = [`-----BEGIN PGP ${type}-----`, ''];
  for (let at = 0; at < base64.length; at += BASE64_LINE) lines.push(base64.slice(at, at + BASE64_LINE));
  if (checksum) lines.push(`=${crc24(binary).toString('base64')}`);
  lines.push(`-----END PGP ${type}-----`, '');
  return Buffer.from(lines.join('\r\n'), 'latin1');
}

const CRC_TABLE = Uint32Array.from({ length: 256 }, (_, octet) => {
  let crc = octet << 16;
  for (let bit = 0; bit < 8; bit++) crc = crc & 0x800000 ? (crc << 1) ^ 0x1864cfb : crc << 1;
  return crc & 0xffffff;
});
const next = (crc: number): number => ((crc << 8) & 0xffffff) ^ (CRC_TABLE[crc >> 16] as number);
/** The CRC contribution of an octet followed by one and by two more octets. */
const CRC_TABLE_2 = CRC_TABLE.map(next);
const CRC_TABLE_3 = CRC_TABLE_2.map(next);

/** RFC 9580 §6.1.1, three octets at a time. */
function crc24(octets: Uint8Array): Buffer {
  let crc = 0xb704ce;
  let at = 0;
  for (; at + 3 <= octets.length; at += 3) {
    const three =
      ((octets[at] as number) << 16) | ((octets[at + 1] as number) << 8) | (octets[at + 2] as number);
    const sum = crc ^ three;
    crc =
      (CRC_TABLE_3[sum >> 16] as number) ^
      (CRC_TABLE_2[(sum >> 8) & 0xff] as number) ^
      (CRC_TABLE[sum & 0xff] as number);
  }
  for (; at < octets.length; at++) crc = next(crc ^ ((octets[at] as number) << 16));
  return Buffer.from([crc >> 16, (crc >> 8) & 0xff, crc & 0xff]);
}
