/** Keys and certificates as users copy, save and send them. They are recognised by content, and damage is reported as such. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { describe, it } from 'node:test';
import { encodeDer, explicit, integer, oid, sequence, set } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { type KeyFilePart, readKeyFile } from '#node/formats/crypto/key-file.ts';
import { writeArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { packet, TAG } from '#node/formats/crypto/openpgp/packets.ts';

/** Begins like a certificate, and is long enough for several lines and trailing padding. */
const der = encodeDer(sequence(sequence(integer(Buffer.alloc(140, 0x61)))));
const p7b = encodeDer(sequence(oid(OID.signedData), explicit(0, sequence(integer(1), set()))));
const pfx = encodeDer(sequence(integer(3), sequence(oid(OID.data))));
const key = packet(TAG.publicKey, Buffer.alloc(140, 0x61));
const armour = writeArmour('PUBLIC KEY BLOCK', key).toString('latin1').replaceAll('\r', '');

const pem = (bytes: Uint8Array, label = 'CERTIFICATE'): string => {
  const lines = Buffer.from(bytes).toString('base64').replace(/.{64}/g, '$&\n');
  return `-----BEGIN ${label}-----\n${lines}\n-----END ${label}-----\n`;
};
const readParts = (file: string | Uint8Array): readonly KeyFilePart[] =>
  readKeyFile(typeof file === 'string' ? Buffer.from(file) : file);
const mapLines = (text: string, change: (line: string) => string): string =>
  text.split('\n').map(change).join('\n');

/** The ways in which programs and users alter the text. */
const VARIANTS: Readonly<Record<string, (text: string) => string | Uint8Array>> = {
  unchanged: (text) => text,
  'as Notepad saves it, with a byte-order mark': (text) => `\ufeff${text.replaceAll('\n', '\r\n')}`,
  'as PowerShell saves it, in UTF-16': (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  'in UTF-16 without a mark': (text) => Buffer.from(text, 'utf16le'),
  'in big-endian UTF-16': (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
  'with line ends of an old Mac': (text) => text.replaceAll('\n', '\r'),
  indented: (text) => mapLines(text, (line) => `    ${line}`),
  'with non-breaking spaces': (text) => mapLines(text, (line) => `\u00a0${line}\u00a0`),
  'quoted in a reply': (text) => mapLines(text, (line) => `> > ${line}`),
  'dash-escaped in a signed text': (text) =>
    text.replaceAll('-----BEGIN', '- -----BEGIN').replace('-----END', '- -----END'),
  'between letters of another code page': (text) =>
    Buffer.from(`Schlüssel für Köln:\n${text}Grüße`, 'latin1'),
  'with dashes of a word processor': (text) => text.replaceAll('-----', '\u2014\u2013'),
  'with the first dash missing': (text) => text.slice(1),
};

describe('a certificate or key in text', () => {
  for (const [variant, change] of Object.entries(VARIANTS)) {
    it(`is found ${variant}`, () => {
      assert.deepEqual(readParts(change(pem(der))), [{ kind: 'certificates', octets: der }]);
      assert.deepEqual(readParts(change(armour)), [{ kind: 'openpgp', octets: key }]);
    });
  }

  it("is found whatever the armour's empty line contains", () => {
    for (const emptyLine of [
      '',
      '\n',
      '\u00a0\n',
      ' \t\n',
      'Version: x\n',
      'Version: x\nComment: y: z\n \n',
    ]) {
      const text = armour.replace('BLOCK-----\n\n', `BLOCK-----\n${emptyLine}`);
      assert.deepEqual(readParts(text), [{ kind: 'openpgp', octets: key }], JSON.stringify(emptyLine));
    }
  });

  it('is found as bare base64, with or without lines', () => {
    const base64 = der.toString('base64');
    for (const text of [base64, base64.replace(/.{64}/g, '$&\r\n'), `\ufeff${base64}\n`]) {
      assert.deepEqual(readParts(text), [{ kind: 'certificates', octets: der }]);
    }
  });
});

describe('a file', () => {
  it('is identified by its content, not by its label', () => {
    assert.deepEqual(readParts(pem(p7b)), [{ kind: 'certificates', octets: p7b }]);
    assert.deepEqual(readParts(pem(pfx, 'PKCS12')), [{ kind: 'pkcs12', octets: pfx }]);
    assert.deepEqual(readParts(pem(pfx)), [{ kind: 'pkcs12', octets: pfx }]);
    assert.deepEqual(readParts(pfx), [{ kind: 'pkcs12', octets: pfx }]);
    const pkcs8 = generateKeyPairSync('ed25519').privateKey.export({ format: 'der', type: 'pkcs8' });
    assert.deepEqual(readParts(pkcs8), [{ kind: 'private-key', octets: pkcs8 }]);
  });

  it('may hold several items, as text or concatenated', () => {
    const text = `subject=CN = x\n${pem(der)}Bag Attributes\n    localKeyID: 01\n${pem(p7b)}${armour}`;
    const kinds = readParts(text).map((part) => part.kind);
    assert.deepEqual(kinds, ['certificates', 'certificates', 'openpgp']);
    assert.deepEqual(readParts(Buffer.concat([der, der, Buffer.from('\r\n')])), [
      { kind: 'certificates', octets: der },
      { kind: 'certificates', octets: der },
    ]);
  });

  it('without keys or certificates gives an empty result', () => {
    for (const text of ['', 'hello', '\ufeffhello', 'a'.repeat(300)]) assert.deepEqual(readParts(text), []);
  });
});

describe('a damaged or unsuitable file', () => {
  const getDamage = (text: string): string => {
    const [part, ...others] = readParts(text);
    assert.equal(others.length, 0);
    return part?.kind === 'unreadable' ? part.reason : (part?.kind ?? 'nothing');
  };

  it('is reported, and never partly read, if it is quoted-printable encoded', () => {
    const wrapLine = (text: string): string => text.replace(/^(\S{50})(\S{14})$/m, '$1=\n$2');
    for (const text of [armour, pem(der)]) {
      assert.match(
        getDamage(text.replaceAll('=', '=3D')),
        /^damaged: it is quoted-printable encoded \("=3D"/,
      );
      assert.match(getDamage(wrapLine(text)), /^damaged: it is quoted-printable/);
    }
  });

  it('is reported if it is truncated or has stray characters', () => {
    assert.match(getDamage(armour.slice(0, 120)), /^damaged: its end is missing/);
    assert.match(getDamage(pem(der).slice(0, 120)), /^damaged: its end is missing/);
    assert.match(getDamage(pem(der).replace('YWFh', 'YW&amp;')), /^damaged: it holds "&"/);
  });

  it('still yields the intact block after a damaged one', () => {
    const parts = readParts(pem(der).slice(0, 120) + pem(p7b));
    assert.deepEqual(
      parts.map((part) => part.kind),
      ['unreadable', 'certificates'],
    );
  });

  it('is identified if it is a CSR or an SSH key', () => {
    assert.match(getDamage(pem(der, 'CERTIFICATE REQUEST')), /certificate signing request/);
    assert.match(getDamage(pem(der, 'OPENSSH PRIVATE KEY')), /SSH/);
  });
});

describe("an application's key store", () => {
  for (const [name, bytes, reason] of [
    ['Java keystore (JKS)', Buffer.from('feedfeed0000000200000001', 'hex'), /keytool -importkeystore/],
    ['GnuPG keybox', Buffer.from('00000020010100024b425866', 'hex'), /gpg --export/],
    ['Windows serialised store (SST)', Buffer.from('\0\0\0\0CERT'), /PFX/],
    ['gpg-agent private key', Buffer.from('Key: (private-key (rsa'), /--export-secret-keys/],
    ['ZIP archive', Buffer.from('PK\x03\x04..'), /unpack/],
  ] as const) {
    it(`is identified as ${name}, with advice on what to do`, () => {
      const [part, ...others] = readParts(bytes);
      assert.ok(part?.kind === 'unreadable');
      assert.equal(part.name, name);
      assert.deepEqual(others, []);
      assert.match(part.reason, reason);
    });
  }
});
