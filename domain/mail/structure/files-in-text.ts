/** Finds files that are encoded in plain text and that clients show as attachments: uuencode, yEnc, BinHex and OpenPGP. */

import { Buffer } from 'node:buffer';
import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import { decodeFieldText, readLineBatches, splitLineBatch } from '#domain/formats/mime/text.ts';
import type { AttachmentFacts } from '#domain/policy/facts.ts';
import { startsUnencrypted } from './openpgp-structure.ts';

const FILES_MAX = 1000;
const NAME_CHARACTERS_MAX = 1000;

const OPENPGP: AttachmentFacts = { name: '', type: 'application/pgp', isOpaque: true };
const BINHEX: AttachmentFacts = { name: '', type: 'application/mac-binhex40', isOpaque: true };

/** Most text has none of these, and is not split into lines. */
const mayStartFile = (text: string): boolean => /begin[ -]|BEGIN PGP|\(This file/.test(text);

/** After `FILES_MAX` files, one opaque entry stands for the rest. */
export function findFilesInText(text: Iterable<Uint8Array>): AttachmentFacts[] {
  const files: AttachmentFacts[] = [];
  let previousLine = '';
  for (const batch of readLineBatches(text)) {
    if (!mayStartFile(previousLine) && !mayStartFile(batch)) continue;
    for (const line of splitLineBatch(batch)) {
      // Armour headers stand between the first line and the data.
      if (line === '' || (isArmourStart(previousLine) && /^(?:\w+:|\s*$)/.test(line))) continue;
      const file = detectEncodedFile(previousLine, line);
      if (file) files.push(file);
      if (files.length === FILES_MAX) return [...files, { name: '', type: '', isOpaque: true }];
      previousLine = line;
    }
  }
  return files;
}

const isArmourStart = (line: string): boolean => line.startsWith('-----BEGIN PGP MESSAGE-----');

/** The line after the opening line distinguishes a file from prose, such as "begin 2024 with a plan". */
function detectEncodedFile(opening: string, next: string): AttachmentFacts | null {
  if (opening.startsWith('begin')) {
    const [, base64, name] = /^begin(-base64)? +[0-7]{3,4} +(\S.*)/.exec(opening) ?? [];
    const data = base64 ? /^[A-Za-z0-9+/]+={0,2}$/ : /^[!-`][ -`]*$/;
    return name !== undefined && data.test(next) ? namedFile(name) : null;
  }
  if (opening.startsWith('=ybegin ')) return namedFile(/ name=(.*)/.exec(opening)?.[1] ?? '');
  if (opening.startsWith('(This file must be converted')) return next.startsWith(':') ? BINHEX : null;
  return isArmourStart(opening) && startsUnencrypted(next.trim()) ? OPENPGP : null;
}

/** These encodings carry no media type. */
const namedFile = (name: string): AttachmentFacts => ({
  name: sanitizeLine(decodeFieldText(Buffer.from(name.slice(-NAME_CHARACTERS_MAX), 'latin1'))),
  type: '',
});
