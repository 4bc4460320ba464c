/** What mail clients write around their ciphertext. Disguised cases: test/integration/node/mail/protect/never-unencrypted.test.ts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { detectWholeEncryption } from '#domain/mail/structure/whole-encryption.ts';
import { parsed } from '#test/support/domain/formats/mime/fixture.ts';

/** A session key packet, and a packet of encrypted data. */
const PACKETS = Buffer.from([0xc1, 2, 3, 0, 0xd2, 3, 1, 7, 7]).toString('base64');
const armour = (headers = '\n'): string =>
  `-----BEGIN PGP MESSAGE-----\n${headers}${PACKETS}\n-----END PGP MESSAGE-----\n`;

function encryptionOf(entity: string): string | null {
  const bytes = Buffer.from(entity.replaceAll('\n', '\r\n'));
  return detectWholeEncryption(toOctets(bytes), parsed(bytes));
}

describe('a message that a mail client has encrypted', () => {
  it('may have the usual preamble, but no other text', () => {
    const withPreamble = (text: string): string | null =>
      encryptionOf(
        `Content-Type: multipart/encrypted; protocol="application/pgp-encrypted"; boundary=b\n\n${text}\n` +
          `--b\nContent-Type: application/pgp-encrypted\n\nVersion: 1\n` +
          `--b\nContent-Type: application/octet-stream\n\n${armour()}--b--\n`,
      );
    const usual = [
      'This is an OpenPGP/MIME encrypted message (RFC 4880 and 3156)',
      'This message is in MIME format and has been PGP encrypted.',
      'This is a multi-part message in MIME format...',
    ];
    for (const text of usual) assert.equal(withPreamble(text), 'openpgp', text);
    assert.equal(withPreamble('This is a positive result.'), null);
  });

  it('may have armor headers, and a no-break space on its empty line', () => {
    const inline = (headers: string): string | null =>
      encryptionOf(`Content-Type: text/plain; charset=utf-8\n\n${armour(headers)}`);
    assert.equal(inline('Version: Mailvelope v5.1.2\nComment: https://mailvelope.com\n\n'), 'openpgp');
    assert.equal(inline('Charset: utf-8\n\u00a0\n'), 'openpgp');
    assert.equal(inline('\u00a0The result is positive.\n'), null);
  });
});
