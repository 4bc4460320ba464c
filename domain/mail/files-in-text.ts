/** Files that are encoded into a plain text, which mail clients show as attachments: uuencode, yEnc, BinHex, OpenPGP. Pure. */
import { Buffer } from 'node:buffer';
import { lineRunsOf, linesIn } from '#domain/formats/mime/lines.ts';
import { cleanLine } from '#domain/formats/mime/subject.ts';
import { fieldText } from '#domain/formats/mime/text.ts';
import type { AttachmentFacts } from '#domain/policy/facts.ts';
import { startsUnencrypted } from './openpgp-structure.ts';

const FILES_MAX = 1000;
const NAME_CHARACTERS_MAX = 1000;

const OPENPGP: AttachmentFacts = { name: '', type: 'application/pgp', isOpaque: true };
const BINHEX: AttachmentFacts = { name: '', type: 'application/mac-binhex40', isOpaque: true };

/** Most text has none of these, and is not split into lines. */
const mayOpenFile = (text: string): boolean => /begin[ -]|BEGIN PGP|\(This file/.test(text);

export function filesInText(text: Iterable<Uint8Array>): AttachmentFacts[] {
  const files: AttachmentFacts[] = [];
  let before = '';
  for (const run of lineRunsOf(text)) {
    if (!mayOpenFile(before) && !mayOpenFile(run)) continue;
    for (const line of linesIn(run)) {
      // Armour headers stand between the first line and the data.
      if (line === '' || (isArmourStart(before) && /^(?:\w+:|\s*$)/.test(line))) continue;
      const file = fileStartedBy(before, line);
      if (file && files.push(file) === FILES_MAX) return [...files, { name: '', type: '', isOpaque: true }];
      before = line;
    }
  }
  return files;
}

const isArmourStart = (line: string): boolean => line.startsWith('-----BEGIN PGP MESSAGE-----');

/** The line after the opening line tells a file from prose, such as "begin 2024 with a plan". */
function fileStartedBy(opening: string, next: string): AttachmentFacts | null {
  if (opening.startsWith('begin')) {
    const [, base64, name] = /^begin(-base64)? +[0-7]{3,4} +(\S.*)/.exec(opening) ?? [];
    const data = base64 ? /^[A-Za-z0-9+/]+={0,2}$/ : /^[!-`][ -`]*$/;
    return name !== undefined && data.test(next) ? named(name) : null;
  }
  if (opening.startsWith('=ybegin ')) return named(/ name=(.*)/.exec(opening)?.[1] ?? '');
  if (opening.startsWith('(This file must be converted')) return next.startsWith(':') ? BINHEX : null;
  return isArmourStart(opening) && startsUnencrypted(next.trim()) ? OPENPGP : null;
}

/** These encodings carry no media type. */
const named = (name: string): AttachmentFacts => ({
  name: cleanLine(fieldText(Buffer.from(name.slice(-NAME_CHARACTERS_MAX), 'latin1'))),
  type: '',
});
