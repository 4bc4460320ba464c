/** Preparing a part for signing: 7-bit, with the same content (RFC 8551 §3.1). */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { prepareForSigning } from '#domain/formats/mime/canonical.ts';
import { inspectForTransport, isSevenBit } from '#domain/formats/mime/findings.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { contentFields, entityChunks } from '#domain/formats/mime/split-header.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import {
  fixture,
  fixtureNames,
  inChunks,
  joinBytes,
  joinText,
  mail,
  parseEntity,
} from '#test/support/domain/formats/mime/fixture.ts';

/** The part as it would be signed. */
function prepare(bytes: Buffer, purpose: 'smime' | 'openpgp' = 'smime') {
  const octets = toOctets(bytes);
  const root = parseEntity(octets);
  const body = prepareForSigning(octets, root, purpose);
  assert.equal(body.sizeBytes(), joinBytes(body.body()).length);
  return { ...body, part: joinBytes(entityChunks(contentFields(root, body.encoding), body.body())) };
}

/** Types and decoded content of all leaves. */
function leafContents(bytes: Buffer, entity: MimeEntity = parseEntity(bytes)): unknown[] {
  return [...walkEntities(entity)]
    .filter((e) => e.children.length === 0)
    .map((e) => [
      e.contentType.value,
      joinBytes(decodedBody(toOctets(bytes), e))
        .toString('latin1')
        .trimEnd(),
    ]);
}

describe('a body prepared for signing', () => {
  it('is unchanged if it needs no conversion', () => {
    for (const name of [
      'plain-7bit.eml',
      'no-mime.eml',
      'outlook-mixed.eml',
      'digest.eml',
      'encrypted-smime.eml',
    ]) {
      const bytes = fixture(name);
      const root = parseEntity(bytes);
      const body = prepareForSigning(toOctets(bytes), root, 'smime');
      assert.ok(body.unchanged && body.sevenBit && body.encoding === null, name);
      assert.deepEqual(joinBytes(body.body()), bytes.subarray(root.bodyStart, root.end), name);
    }
  });
  it('converts 8bit text to quoted-printable, and preserves every byte', () => {
    const bytes = fixture('utf8-8bit.eml');
    const { encoding, sevenBit, part } = prepare(bytes);
    assert.equal(encoding, 'quoted-printable');
    assert.equal(sevenBit, true);
    assert.ok(part.includes('Content-Transfer-Encoding: quoted-printable\r\n'));
    assert.ok(!part.includes('8bit'));
    assert.doesNotMatch(part.toString('latin1'), /^From |^\./m);
    assert.deepEqual(leafContents(part), leafContents(bytes));
  });
  it('converts non-Latin scripts and binary data to base64', () => {
    const greek = mail(
      `Content-Type: text/plain; charset=utf-8\nContent-Transfer-Encoding: 8bit\n\n${'Καλημέρα '.repeat(9)}\n`,
    );
    assert.equal(prepare(greek).encoding, 'base64');
    const binary = Buffer.concat([
      mail('Content-Type: application/octet-stream\nContent-Transfer-Encoding: binary\n\n'),
      Buffer.from([0, 10, 13, 255, 10]),
    ]);
    const { part, encoding } = prepare(binary);
    assert.equal(encoding, 'base64');
    assert.deepEqual(leafContents(part), leafContents(binary));
    const utf16 = Buffer.concat([
      mail('Content-Type: text/plain; charset=utf-16\nContent-Transfer-Encoding: binary\n\n'),
      Buffer.from('a\nb', 'utf16le'),
    ]);
    assert.deepEqual(leafContents(prepare(utf16).part), leafContents(utf16));
  });
  it('converts bare line endings in text to CRLF', () => {
    assert.equal(joinText(prepare(Buffer.from('A: b\n\none\ntwo\r\n')).body()), 'one\r\ntwo\r\n');
  });

  it('encodes lines longer than 998 characters', () => {
    const long = prepare(mail(`Content-Type: text/html\n\n${'x'.repeat(2_000)}\n`));
    assert.equal(long.encoding, 'quoted-printable');
    assert.ok(isSevenBit(inspectForTransport([long.part])));
  });
  it('encodes trailing white space for OpenPGP only (RFC 3156 §5)', () => {
    const bytes = fixture('plain-7bit.eml');
    assert.equal(prepare(bytes).unchanged, true);
    const pgp = prepare(bytes, 'openpgp');
    assert.equal(pgp.encoding, 'quoted-printable');
    assert.doesNotMatch(pgp.part.toString(), /[ \t]\r\n/);
    assert.deepEqual(leafContents(pgp.part), leafContents(bytes));
  });
  it('descends into attached messages, but not into signed or encrypted parts', () => {
    const forward = prepare(fixture('nested-forward.eml'));
    assert.ok(forward.sevenBit && !forward.unchanged);
    assert.deepEqual(leafContents(forward.part), leafContents(fixture('nested-forward.eml')));
    const signed = prepare(fixture('signed-smime.eml'));
    assert.equal(signed.unchanged, true);
    assert.equal(signed.sevenBit, false);
  });
  it('escapes 8bit preambles and epilogues in place', () => {
    const preamble = prepare(fixture('preamble-8bit.eml'));
    assert.ok(preamble.sevenBit && isSevenBit(inspectForTransport([preamble.part])));
    assert.match(preamble.part.toString(), /Programme.*\r\n--.*--\r\n.*Nachwort/s);
    assert.deepEqual(leafContents(preamble.part), leafContents(fixture('preamble-8bit.eml')));
  });

  it('re-encodes 8bit file names', () => {
    const names = prepare(fixture('raw-utf8-names.eml'));
    assert.ok(names.sevenBit && isSevenBit(inspectForTransport([names.part])));
    assert.equal(parseEntity(names.part).children[1]?.contentType.parameters.get('name'), 'Übersicht.pdf');
  });
  it('is the same however the message is chunked, and however often it is read', () => {
    for (const name of fixtureNames) {
      const bytes = fixture(name);
      const octets = inChunks(bytes, 50);
      const body = prepareForSigning(octets, parseEntity(octets), 'smime');
      const firstRead = joinBytes(body.body());
      assert.deepEqual(joinBytes(body.body()), firstRead, name);
      assert.deepEqual(
        joinBytes(prepareForSigning(toOctets(bytes), parseEntity(bytes), 'smime').body()),
        firstRead,
        name,
      );
    }
  });
  it('is 7-bit or unchanged whenever it claims to be, and stays 7-bit when it is prepared again', async () => {
    const line = fc.constantFrom('--a', '--a--', '--b', '--b--', '', 'text', 'Grüße', 'From me', 'x'.repeat(1_200), ' trailing ',
      'Content-Type: multipart/mixed; boundary=a', 'Content-Type: multipart/alternative; boundary=b', 'Content-Type: text/plain; charset=utf-8',
      'Content-Transfer-Encoding: 8bit', 'Content-Transfer-Encoding: base64', 'Content-Transfer-Encoding: quoted-printable',
      'Content-Type: message/rfc822', 'Content-Type: image/png', 'YWJj', '=C3=BC', 'Subject: x'); // biome-ignore format: a table
    const messages = fc
      .array(fc.tuple(line, fc.constantFrom('\r\n', '\r\n', '\r\n', '\n')), { maxLength: 40 })
      .map((l) => Buffer.from(l.flat().join('')));
    await fc.assert(
      fc.property(messages, fc.constantFrom<'smime' | 'openpgp'>('smime', 'openpgp'), (bytes, purpose) => {
        const { part, sevenBit, unchanged } = prepare(bytes, purpose);
        const root = parseEntity(bytes);
        if (sevenBit)
          assert.ok(isSevenBit(inspectForTransport([part.subarray(parseEntity(part).bodyStart)])));
        if (unchanged)
          assert.deepEqual(
            part.subarray(part.length - (root.end - root.bodyStart)),
            bytes.subarray(root.bodyStart, root.end),
          );
        const preparedTwice = prepare(part, purpose);
        if (sevenBit) assert.ok(preparedTwice.sevenBit);
      }),
      { seed: 8551, numRuns: 4_000 },
    );
  });
});

describe('a base64 file prepared for signing', () => {
  const content = '%PDF'.repeat(14);
  const cases = {
    'has 8-bit bytes after it': ['base64', '\u00a0\n'],
    'has a quoted label': ['"base64"', ''],
  };
  for (const [fault, [label, footer]] of Object.entries(cases)) {
    it(`keeps its content if it ${fault}`, () => {
      const { part } = prepare(
        mail(
          `Content-Type: application/pdf\nContent-Transfer-Encoding: ${label}\n\n${btoa(content)}\n${footer}`,
        ),
      );
      assert.deepEqual(leafContents(part), [['application/pdf', content]]);
      assert.ok(isSevenBit(inspectForTransport([part])));
    });
  }
});
