/**
 * Generators for messages that look exempt from encryption and are not: each has a readable secret or a readable PDF file.
 * OpenSSL and GnuPG make the cryptographic structures.
 */
import * as fc from 'fast-check';
import { simpleTnef } from '#test/support/domain/formats/tnef/tnef-file.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';

const base64 = (bytes: Buffer | string): string =>
  Buffer.from(bytes).toString('base64').replace(/.{76}/g, '$&\r\n');
const BASE64 = 'Content-Transfer-Encoding: base64';

export const part = (type: string, body: string, ...fields: string[]): string =>
  [`Content-Type: ${type}`, ...fields, '', body].join('\r\n');
export const binaryPart = (type: string, bytes: Buffer | string, ...fields: string[]): string =>
  part(type, base64(bytes), BASE64, ...fields);

export function multipart(type: string, parts: readonly string[], preamble = '', epilogue = ''): string {
  const boundary = `b${parts.join('').length}x`; // Unique, because an outer multipart is longer than its parts.
  const body = parts.map((entity) => `--${boundary}\r\n${entity}\r\n`).join('');
  return part(
    `multipart/${type}; boundary=${boundary}`,
    `${preamble}\r\n${body}--${boundary}--\r\n${epilogue}`,
  );
}

export const calendar = (method: string, ...lines: string[]): string =>
  [
    'BEGIN:VCALENDAR',
    method && `METHOD:${method}`,
    'BEGIN:VEVENT',
    'UID:1',
    ...lines,
    'END:VEVENT',
    'END:VCALENDAR',
  ]
    .filter(Boolean)
    .join('\r\n');

const PGP_MIME = 'encrypted; protocol="application/pgp-encrypted"';
const CONTROL = part('application/pgp-encrypted', 'Version: 1');
const ENVELOPED = 'application/pkcs7-mime; smime-type=enveloped-data; name=smime.p7m';
const TEXT = part('text/plain', 'See the attachment.');
const PDF = '%PDF-1.4 findings';
const PDF_PART = binaryPart('application/pdf', PDF, 'Content-Disposition: attachment; filename=findings.pdf');
const MESSAGE_WITH_PDF = multipart('mixed', [TEXT, PDF_PART]);

export interface Disguises {
  /** MIME entities that really are encrypted as a whole. */
  readonly encrypted: readonly string[];
  readonly falselyEncrypted: fc.Arbitrary<string>;
  readonly falseMeeting: fc.Arbitrary<string>;
  readonly wrappedPdf: fc.Arbitrary<string>;
}

export function disguises(secret: string): Disguises {
  const { cms, pgp } = buildStructures(secret);
  const readable = part('text/plain', secret);
  const data = (armour: string): string => part('application/octet-stream', armour);
  const ciphertext = data(pgp.encrypted);
  const readableArmour = fc.constantFrom(
    ...pgp.readable,
    `${secret}\r\n${pgp.encrypted}`,
    `${pgp.encrypted}\r\n${secret}`,
    pgp.encrypted.replace('-----END', `${secret}\r\n-----END`),
    pgp.encrypted.replace('\r\n\r\n', `\r\n\r\n${secret}\r\n`),
    toArmour(secret),
    toArmour(Buffer.concat([pgp.binary, pgp.literal])),
    toArmour(Buffer.concat([pgp.binary.subarray(0, 2 + pgp.binary.readUInt8(1)), pgp.literal])),
  );
  const extra = fc.constantFrom(readable, PDF_PART);
  const falselyEncrypted = fc.oneof(
    readableArmour.map((text) => part('text/plain', text)),
    readableArmour.map((text) => binaryPart('text/plain', text)),
    readableArmour.map((text) => multipart(PGP_MIME, [CONTROL, data(text)])),
    extra.chain((entity) =>
      fc.constantFrom(
        multipart(PGP_MIME, [CONTROL, ciphertext, entity]),
        multipart(PGP_MIME, [entity, ciphertext]),
        multipart(PGP_MIME, [CONTROL, entity]),
        multipart('mixed', [part('text/plain', pgp.encrypted), entity]),
        multipart('mixed', [binaryPart(ENVELOPED, cms.enveloped), entity]),
      ),
    ),
    fc.constantFrom(
      multipart(PGP_MIME, [CONTROL, ciphertext], `This is a MIME message: ${secret}`),
      multipart(PGP_MIME, [CONTROL, ciphertext], '', secret),
      multipart(PGP_MIME, [`${CONTROL}\r\n${secret}`, ciphertext]),
      `${binaryPart(ENVELOPED, cms.enveloped)}\r\n\r\n${secret}`,
      part(ENVELOPED, secret),
    ),
    fc
      .tuple(
        fc.constantFrom(ENVELOPED, 'application/x-pkcs7-mime', 'application/octet-stream; name=smime.p7m'),
        fc.constantFrom(
          ...cms.readable,
          Buffer.from(secret),
          Buffer.concat([cms.enveloped, Buffer.from(secret)]),
          Buffer.concat([cms.enveloped.subarray(0, 30), Buffer.from(secret)]),
        ),
      )
      .map(([type, bytes]) => binaryPart(type, bytes)),
  );
  const wrappedPdf = pdfWrappers(cms.signedLetter, pgp.readable);
  const encrypted = [
    binaryPart(ENVELOPED, cms.enveloped),
    ...cms.otherEnvelopes.map((bytes) => binaryPart('application/pkcs7-mime', bytes)),
    ...[pgp.encrypted, ...pgp.otherEncrypted].flatMap((text) => [
      part('text/plain', text),
      multipart(
        PGP_MIME,
        [CONTROL, data(text)],
        'This is an OpenPGP/MIME encrypted message (RFC 4880 and 3156)',
      ),
    ]),
  ];
  return { encrypted, falselyEncrypted, falseMeeting: falseMeetings(readable, wrappedPdf), wrappedPdf };
}

function falseMeetings(text: string, file: fc.Arbitrary<string>): fc.Arbitrary<string> {
  const inline = (body: string): string =>
    multipart('alternative', [text, part('text/calendar; method=REQUEST', body)]);
  const calendarAttachment = (method: string): string =>
    part(
      'text/calendar; name=dates.ics',
      calendar(method, 'SUMMARY:Other'),
      'Content-Disposition: attachment',
    );
  return fc.oneof(
    fc.constantFrom(
      ...['PUBLISH', 'ADD', ''].map((method) => inline(calendar(method))),
      inline('no calendar'),
      inline(`${calendar('REQUEST')}\r\nmore text`),
      inline(calendar('REQUEST').replaceAll('VEVENT', 'VJOURNAL')),
      inline(calendar('REQUEST', `ATT\r\n ACH;ENCODING=BASE64;VALUE=BINARY:${base64(PDF)}`)),
      inline(calendar('REQUEST', `ATTACH:data:application/pdf;base64,${base64(PDF)}`)),
      ...['PUBLISH', 'REQUEST'].flatMap((method) => [
        multipart('mixed', [text, calendarAttachment(method)]),
        multipart('mixed', [inline(calendar('REQUEST')), calendarAttachment(method)]),
      ]),
    ),
    file.map((entity) => multipart('mixed', [inline(calendar('REQUEST')), entity])),
  );
}

function pdfWrappers(signedMessage: Buffer, armours: readonly string[]): fc.Arbitrary<string> {
  const tnef = simpleTnef('Hello', [{ title: 'findings.pdf', content: Buffer.from(PDF) }]);
  const leaf = fc.constantFrom(
    PDF_PART,
    binaryPart('application/pdf', PDF),
    binaryPart(
      'application/pdf',
      PDF,
      "Content-Disposition: inline; filename*0*=utf-8''find; filename*1=ings.pdf",
    ),
    binaryPart('application/pgp-signature; name=findings.pdf', PDF),
    binaryPart('text/plain', PDF, 'Content-Type: application/pdf; name=findings.pdf'),
    multipart('related', [
      part('text/html', '<object data="cid:1">'),
      binaryPart('application/pdf; name=findings.pdf', PDF, 'Content-ID: <1>'),
    ]),
    part('message/partial; id=1; number=1; total=2', MESSAGE_WITH_PDF.slice(0, 100)),
    part('message/partial; id=1; number=2; total=2', MESSAGE_WITH_PDF.slice(100)),
    binaryPart('multipart/mixed; boundary=inner', `--inner\r\n${PDF_PART}\r\n--inner--`),
    part('text/plain', 'Hello\r\n\r\nbegin 644 findings.pdf\r\n()5!$1BTQ+C0`\r\n`\r\nend'),
    part('text/plain', `begin-base64 644 findings.pdf\r\n${base64(PDF)}\r\n====`),
    part('text/plain', '(This file must be converted with BinHex 4.0)\r\n\r\n:$\'CTEQ4TEQGc,R"NCJ!:'),
    binaryPart('application/mac-binhex40; name=findings.hqx', PDF),
    binaryPart('application/applefile', PDF),
    multipart('appledouble', [binaryPart('application/applefile', 'header'), PDF_PART]),
    binaryPart('application/ms-tnef; name=winmail.dat', tnef),
    binaryPart('application/ms-tnef; name=winmail.dat', tnef.subarray(0, 20)),
    binaryPart('application/pkcs7-mime; smime-type=signed-data; name=smime.p7m', signedMessage),
    binaryPart(ENVELOPED, signedMessage),
    part(
      'text/calendar',
      calendar('PUBLISH', `ATTACH;ENCODING=BASE64;X-FILENAME=findings.pdf:${base64(PDF)}`),
    ),
    ...armours.map((text) => part('text/plain', text)),
  );
  const message = (entity: string): string => `Subject: Inner\r\n${entity}`;
  const wrappers: readonly ((entity: string) => string)[] = [
    (entity) => multipart('mixed', [TEXT, entity]),
    (entity) => multipart('alternative', [TEXT, entity]),
    (entity) => multipart('signed', [entity, binaryPart('application/pkcs7-signature', 'signature')]),
    (entity) => part('message/rfc822', message(entity)),
    (entity) => binaryPart('message/rfc822', message(entity)),
    (entity) => binaryPart('application/octet-stream; name=forwarded.eml', message(entity)),
  ];
  return fc
    .tuple(leaf, fc.array(fc.constantFrom(...wrappers), { maxLength: 2 }))
    .map(([file, layers]) => layers.reduce((entity, wrap) => wrap(entity), file));
}

const toArmour = (bytes: Buffer | string): string =>
  `-----BEGIN PGP MESSAGE-----\r\n\r\n${base64(bytes)}\r\n-----END PGP MESSAGE-----\r\n`;

function buildStructures(secret: string) {
  const client = opensslPartner('alice@example.org');
  const gnupg = new Gnupg('gpg');
  try {
    const cms = (content: string, ...args: string[]): Buffer =>
      client.run(['cms', '-binary', '-outform', 'DER', ...args], content);
    const sign = ['-sign', '-nodetach', '-signer', 'cert.pem', '-inkey', 'key.pem'];
    const entity = part('text/plain', secret);
    gnupg.makeKey('alice@example.org', [
      'Key-Type: EDDSA',
      'Key-Curve: ed25519',
      'Subkey-Type: ECDH',
      'Subkey-Curve: cv25519',
    ]);
    const armour = (content: string, ...args: string[]): string =>
      gnupg
        .mustRun(['--armor', ...args], content)
        .toString()
        .replace(/\r?\n/g, '\r\n');
    const encrypt = ['--encrypt', '-r', 'alice@example.org'];
    return {
      cms: {
        enveloped: cms(entity, '-encrypt', '-aes256', 'cert.pem'),
        otherEnvelopes: [
          cms(entity.repeat(5000), '-encrypt', '-stream', '-aes256', 'cert.pem'),
          cms(entity, '-encrypt', '-aes-256-gcm', 'cert.pem'),
        ],
        readable: [cms(entity, ...sign), cms(entity, '-stream', ...sign), cms(entity, '-data_create')],
        signedLetter: cms(MESSAGE_WITH_PDF, '-stream', ...sign),
      },
      pgp: {
        encrypted: armour(secret, ...encrypt),
        otherEncrypted: [
          armour(secret.repeat(10_000), '-z', '0', '--comment', 'https://gnupg.org', '--sign', ...encrypt),
        ],
        binary: gnupg.mustRun(encrypt, secret),
        literal: gnupg.mustRun(['-z', '0', '--store'], secret),
        readable: ['--sign', '--store'].flatMap((word) => [
          armour(secret, word),
          armour(secret, '-z', '0', word),
        ]),
      },
    };
  } finally {
    client.remove();
    gnupg.close();
  }
}
