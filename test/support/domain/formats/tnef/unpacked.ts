/** A message with a `winmail.dat`, and a readable summary of the result of unpacking it. */
import assert from 'node:assert/strict';
import { getFileName } from '#domain/formats/mime/attachment.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';
import { unpackWinmail } from '#domain/formats/tnef/unpack-winmail.ts';

const HEAD = [
  'From: Jo Doe <jo@example.com>',
  'To: Kim <kim@example.org>, lee@example.org',
  'Cc: max@example.org',
  'Subject: Prices',
  'MIME-Version: 1.0',
];

export const winmailPart = (file: Buffer): string =>
  [
    'Content-Type: application/ms-tnef; name="winmail.dat"',
    'Content-Disposition: attachment; filename="winmail.dat"',
    'Content-Transfer-Encoding: base64',
    '',
    file.toString('base64').replace(/.{76}/g, '$&\r\n'),
  ].join('\r\n');

/** As Exchange writes it: plain text plus the file. Without a text, the file is the whole message. */
export function outlookMail(file: Buffer, text: string | null): Buffer {
  if (text === null) return Buffer.from([...HEAD, winmailPart(file), ''].join('\r\n'));
  const parts = [
    ['--t', 'Content-Type: text/plain; charset="utf-8"', 'Content-Transfer-Encoding: 8bit', '', text],
    ['--t', winmailPart(file)],
    ['--t--', ''],
  ];
  return Buffer.from(
    [...HEAD, 'Content-Type: multipart/mixed; boundary="t"', '', ...parts.flat()].join('\r\n'),
  );
}

function parseRoot(octets: Octets): MimeEntity {
  const parsed = parseMime(octets);
  assert.ok(parsed.kind === 'continue');
  return parsed.value;
}

export interface UnpackedSummary {
  readonly notes: readonly string[];
  readonly octets: Octets;
  /** Types, nested as the parts are: `multipart/mixed(text/plain, image/png p.png)`. */
  readonly shape: string;
  /** The content of the part with this type or name. */
  readonly content: (typeOrName: string) => Buffer;
  readonly field: (typeOrName: string, name: string) => string | null;
}

export function unpackAndSummarise(mail: Buffer): UnpackedSummary {
  const boundaries = Array.from({ length: 100 }, (_, i) => `new-${i}`).values();
  const input = toOctets(mail);
  const result = unpackWinmail(input, parseRoot(input), {
    newBoundary: () => boundaries.next().value ?? assert.fail('too many multiparts'),
    lookupMediaType: (name) => (name.endsWith('.pdf') ? 'application/pdf' : ''),
  });
  assert.ok(result);
  const octets = result.octets ?? input;
  const root = parseRoot(octets);
  const all: MimeEntity[] = [];
  const formatShape = (entity: MimeEntity): string => {
    all.push(entity);
    const self = `${entity.contentType.value}${getFileName(entity) && ` ${getFileName(entity)}`}`;
    return entity.children.length === 0 ? self : `${self}(${entity.children.map(formatShape).join(', ')})`;
  };
  const shape = formatShape(root);
  const find = (typeOrName: string): MimeEntity => {
    const found = all.findLast(
      (entity) => entity.contentType.value === typeOrName || getFileName(entity) === typeOrName,
    );
    assert.ok(found, `no ${typeOrName} in ${shape}`);
    return found;
  };
  return {
    notes: result.notes,
    octets,
    shape,
    content: (typeOrName) => Buffer.from(concatChunks(decodedBody(octets, find(typeOrName)))),
    field: (typeOrName, name) => firstValue(find(typeOrName).header, name),
  };
}
