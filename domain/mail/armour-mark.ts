/** A fast test that rules out OpenPGP armour in most texts. Every text of every message goes through it. */
import { Buffer } from 'node:buffer';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { bufferOver } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';

const MARK = '-----BEGIN PGP ';
/** Longer than anything that is searched for. */
const SEAM_BYTES = 20;
/**
 * Matches around the G of `PGP ` in quoted-printable, where P may be `=50`. An encoded G (`=47`), or an unusual or repeated soft
 * line break after it, is rare enough to count without a closer look.
 */
const QUOTED_END = /[P0\n]G(?:(?:=\r\n)?(?:P[ =]|=50)|=(?:[ \t\n]|\r[^\n]|\r\n=\s))|=47/;

/** Several stages ask about the same text. */
const results = new WeakMap<MimeEntity, boolean>();

export function hasArmourMark(octets: Octets, entity: MimeEntity): boolean {
  const isFound = results.get(entity) ?? search(octets, entity);
  results.set(entity, isFound);
  return isFound;
}

function search(octets: Octets, entity: MimeEntity): boolean {
  // Decoding quoted-printable takes many times as long as searching it.
  const isRuledOut =
    entity.encoding === 'quoted-printable' &&
    !matches(octets.chunks(entity.bodyStart, entity.end), mayEncodeMark);
  return !isRuledOut && matches(decodedBody(octets, entity), (bytes) => bytes.includes(MARK));
}

const mayEncodeMark = (bytes: Buffer): boolean => QUOTED_END.test(bytes.toString('latin1'));

function matches(pieces: Iterable<Uint8Array>, test: (bytes: Buffer) => boolean): boolean {
  let seam: Buffer = Buffer.alloc(0);
  for (const piece of pieces) {
    seam = Buffer.concat([seam.subarray(-SEAM_BYTES), piece.subarray(0, SEAM_BYTES)]);
    if (test(seam) || test(bufferOver(piece))) return true;
    if (piece.length > SEAM_BYTES) seam = Buffer.from(piece.subarray(-SEAM_BYTES));
  }
  return false;
}
