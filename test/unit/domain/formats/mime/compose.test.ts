/** Wrapping content in new MIME structures (RFC 1847, RFC 3156, RFC 8551). */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  multipartSigned,
  pgpEncrypted,
  pgpSignaturePart,
  pkcs7Mime,
  pkcs7SignaturePart,
} from '#domain/formats/mime/compose.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { messageFields } from '#domain/formats/mime/split-header.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import {
  fixture,
  joinBytes,
  joinText,
  mail,
  parseEntity,
} from '#test/support/domain/formats/mime/fixture.ts';

const outerFields = messageFields(parseEntity(fixture('outlook-mixed.eml')));
const signed = mail('Content-Type: text/plain\n\nsigned text\n');

describe('a new structure', () => {
  it('multipart/signed holds the signed bytes unchanged', () => {
    for (const signature of [
      pkcs7SignaturePart([Buffer.from('DER')]),
      pgpSignaturePart([Buffer.from('ARMOUR\r\n')]),
    ]) {
      const protocol = 'application/pkcs7-signature';
      const bytes = joinBytes(
        multipartSigned(outerFields, { protocol, micalg: 'sha-256', boundary: 'b 1' }, [signed], signature),
      );
      const root = parseEntity(bytes);
      assert.deepEqual(root.defects, []);
      assert.deepEqual(
        [...root.contentType.parameters],
        [
          ['protocol', protocol],
          ['micalg', 'sha-256'],
          ['boundary', 'b 1'],
        ],
      );
      assert.deepEqual(bytes.subarray(root.children[0]!.start, root.children[0]!.end), signed);
      assert.match(joinText(decodedBody(toOctets(bytes), root.children[1]!)), /^(DER|ARMOUR\r\n)$/);
    }
  });
  it("application/pkcs7-mime holds the content in base64, with the message's header fields outside", () => {
    const der = Buffer.alloc(5_000, 7);
    const bytes = joinBytes(pkcs7Mime(outerFields, 'enveloped-data', [der]));
    const root = parseEntity(bytes);
    assert.equal(root.contentType.value, 'application/pkcs7-mime');
    assert.equal(root.contentType.parameters.get('smime-type'), 'enveloped-data');
    assert.deepEqual(joinBytes(decodedBody(toOctets(bytes), root)), der);
    assert.equal(root.header.fields.filter((f) => f.key === 'content-type').length, 1);
    assert.equal(root.header.fields.filter((f) => f.key === 'mime-version').length, 1);
    assert.ok(root.header.fields.some((f) => f.key === 'subject'));
  });
  it('multipart/encrypted has the two parts of RFC 3156 §4', () => {
    const bytes = joinBytes(
      pgpEncrypted(outerFields, 'xyz', [Buffer.from('-----BEGIN PGP MESSAGE-----\r\n')]),
    );
    const root = parseEntity(bytes);
    assert.deepEqual(
      root.children.map((c) => c.contentType.value),
      ['application/pgp-encrypted', 'application/octet-stream'],
    );
    assert.equal(joinText(decodedBody(toOctets(bytes), root.children[0]!)), 'Version: 1\r\n');
  });
  it('adds a missing MIME-Version, and a missing line ending after the last field', () => {
    assert.equal(
      Buffer.from(messageFields(parseEntity(Buffer.from('From: a@b.example')))).toString(),
      'From: a@b.example\r\nMIME-Version: 1.0\r\n',
    );
  });
});
