/** The MIME tree: offsets into the original bytes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { HEADER_BYTES_MAX, HEADER_FIELDS_MAX } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { DEPTH_MAX, type MimeEntity, PARTS_MAX, parseMime, walkEntities } from '#domain/formats/mime/tree.ts';
import {
  fixture,
  fixtureNames,
  inChunks,
  mail,
  parseEntity,
} from '#test/support/domain/formats/mime/fixture.ts';

/** `type{children}` with the bodies of the leaves. */
function shape(bytes: Buffer, entity: MimeEntity): unknown {
  const type = entity.contentType.value;
  if (entity.children.length > 0) return { [type]: entity.children.map((child) => shape(bytes, child)) };
  return `${type}: ${bytes.toString('utf8', entity.bodyStart, entity.end)}`;
}

/** Asserts the invariants of every tree: ranges are ordered, nested and do not overlap. */
function assertPartition(entity: MimeEntity, sizeBytes: number): void {
  const { start, headerEnd, bodyStart, preambleEnd, epilogueStart, end } = entity;
  const isMultipart = entity.contentType.value.startsWith('multipart/');
  assert.ok(
    0 <= start && start <= headerEnd && headerEnd <= bodyStart && bodyStart <= end && end <= sizeBytes,
  );
  assert.equal(entity.header.start, start);
  assert.equal(entity.header.end, headerEnd);
  let offset = start;
  const lines = [...entity.header.fields, ...entity.header.malformed].sort((a, b) => a.start - b.start);
  for (const line of lines) {
    assert.equal(line.start, offset);
    offset = line.end;
  }
  assert.equal(offset, headerEnd);
  if (entity.children.length === 0) {
    assert.equal(preambleEnd, end);
    assert.equal(epilogueStart, end);
    return;
  }
  offset = isMultipart ? preambleEnd : bodyStart;
  assert.ok(bodyStart <= offset && offset <= epilogueStart && epilogueStart <= end);
  for (const child of entity.children) {
    assert.ok(
      offset <= child.start && child.end <= end,
      'a child lies within its parent, after the previous child',
    );
    if (!isMultipart) {
      assert.equal(child.start, bodyStart);
      assert.equal(child.end, end);
    }
    assertPartition(child, sizeBytes);
    offset = child.end;
  }
  if (isMultipart) assert.ok(offset <= epilogueStart);
}

describe('the MIME tree', () => {
  it('of a non-MIME message is a single text leaf', () => {
    const bytes = fixture('no-mime.eml');
    const root = parseEntity(bytes);
    assert.equal(root.contentType.value, 'text/plain');
    assert.equal(bytes.toString('latin1', root.bodyStart, root.end), 'No MIME at all.\r\n');
    assert.deepEqual(root.defects, []);
  });
  it('assigns the line ending before a boundary to the boundary (RFC 2046 §5.1.1)', () => {
    const bytes = fixture('signed-smime.eml');
    const [signed, signature] = parseEntity(bytes).children;
    assert.ok(signed && signature);
    const text = bytes.toString('utf8', signed.start, signed.end);
    assert.ok(text.startsWith('Content-Type: text/plain'), text);
    assert.ok(text.endsWith('Unterschrieben: Müller \r\n'), text);
    assert.equal(bytes.toString('latin1', signature.bodyStart, signature.end), 'MIIB');
  });
  it('nests, with preambles and epilogues', () => {
    const bytes = fixture('outlook-mixed.eml');
    const root = parseEntity(bytes);
    assert.equal(
      bytes.toString('latin1', root.bodyStart, root.preambleEnd),
      'This is a multi-part message in MIME format.\r\n',
    );
    assert.equal(bytes.toString('latin1', root.epilogueStart, root.end), '\r\n\r\n');
    assert.deepEqual(
      [...walkEntities(root)].map((e) => e.contentType.value),
      ['multipart/mixed', 'multipart/alternative', 'text/plain', 'text/html', 'application/vnd.ms-excel'],
    );
    assert.equal(root.children[1]?.encoding, 'base64');
  });
  it('descends into attached messages, and treats a line that only starts like a boundary as text', () => {
    const bytes = fixture('nested-forward.eml');
    assert.deepEqual(shape(bytes, parseEntity(bytes)), {
      'multipart/mixed': [
        'text/plain: See below.',
        {
          'message/rfc822': [
            { 'multipart/alternative': ['text/plain: Innen: für dich', 'text/html: <p>x</p>'] },
          ],
        },
        { 'message/rfc822': ['text/plain: --b1--x is no delimiter'] },
      ],
    });
  });
  it('treats the parts of a digest as messages', () => {
    const bytes = fixture('digest.eml');
    assert.deepEqual(shape(bytes, parseEntity(bytes)), {
      'multipart/digest': [
        { 'message/rfc822': ['text/plain: first'] },
        { 'message/rfc822': ['text/plain: second'] },
      ],
    });
  });
  it('keeps broken structures as leaves or unterminated multiparts, and flags them', () => {
    const defects = (name: string) => parseEntity(fixture(name)).defects;
    assert.deepEqual(defects('boundary-missing.eml'), ['boundary-missing']);
    assert.deepEqual(defects('boundary-never.eml'), ['no-parts', 'not-closed']);
    assert.deepEqual(defects('not-closed.eml'), ['not-closed']);
    assert.equal(parseEntity(fixture('not-closed.eml')).children.length, 2);
    assert.deepEqual(defects('no-body.eml'), ['header-not-ended']);
    assert.deepEqual(defects('header-in-pieces.eml'), ['header-malformed', 'content-type-twice']);
    const encoded = mail(
      'Content-Type: message/rfc822\nContent-Transfer-Encoding: base64\n\nU3ViamVjdDogeAoK\n',
    );
    assert.deepEqual(parseEntity(encoded).defects, ['encoded-composite']);
    assert.equal(parseEntity(encoded).children.length, 0);
  });
  it('finds empty parts', () => {
    const bytes = fixture('empty-parts.eml');
    const root = parseEntity(bytes);
    assert.deepEqual(
      root.children.map(({ start, bodyStart, end }) => ({
        partBytes: end - start,
        bodyBytes: end - bodyStart,
      })),
      [
        { partBytes: 0, bodyBytes: 0 },
        { partBytes: 0, bodyBytes: 0 },
        { partBytes: 24, bodyBytes: 0 },
        { partBytes: 26, bodyBytes: 0 },
      ],
    );
    assert.equal(root.end, bytes.length);
  });
  it('assigns a delimiter to the innermost of two equal boundaries', () => {
    const bytes = fixture('same-boundary.eml');
    assert.deepEqual(shape(bytes, parseEntity(bytes)), {
      'multipart/mixed': [{ 'multipart/alternative': ['text/plain: inner'] }, 'text/plain: outer'],
    });
  });
  it('parses lines that end in a bare LF as other mail readers do', () => {
    const bytes = Buffer.from(
      'Content-Type: multipart/mixed; boundary=x\n\n--x\nA: b\n\none\n--x\n\ntwo\n--x--\n',
    );
    assert.deepEqual(shape(bytes, parseEntity(bytes)), {
      'multipart/mixed': ['text/plain: one', 'text/plain: two'],
    });
  });
});

describe('the limits of the MIME tree', () => {
  const assertTooComplex = (bytes: Buffer, detail: RegExp): void => {
    const result = parseMime(toOctets(bytes));
    assert.ok(result.kind === 'failed' && result.name === 'too-complex');
    assert.match(result.detail, detail);
  };
  it('apply to the depth', () => {
    const buildNested = (depth: number): Buffer => {
      let text = '';
      for (let i = 1; i < depth; i += 1) text += `Content-Type: multipart/mixed; boundary=b${i}\n\n--b${i}\n`;
      return mail(`${text}\nleaf\n`);
    };
    assert.equal([...walkEntities(parseEntity(buildNested(DEPTH_MAX)))].length, DEPTH_MAX);
    assertTooComplex(buildNested(DEPTH_MAX + 1), /deeper/);
    assertTooComplex(mail('Content-Type: message/rfc822\n\n'.repeat(DEPTH_MAX + 1)), /deeper/);
  });
  it('apply to the number of parts', () => {
    const buildWithParts = (n: number) =>
      mail(`Content-Type: multipart/mixed; boundary=b\n\n${'--b\n\nx\n'.repeat(n)}--b--\n`);
    assert.equal(parseEntity(buildWithParts(PARTS_MAX - 1)).children.length, PARTS_MAX - 1);
    assertTooComplex(buildWithParts(PARTS_MAX), /parts/);
  });
  it('apply to the size and number of header fields', () => {
    assertTooComplex(mail(`A: ${'x'.repeat(HEADER_BYTES_MAX)}\n\n`), /longer/);
    assertTooComplex(Buffer.alloc(HEADER_BYTES_MAX + 1, 0x78), /longer/);
    assertTooComplex(mail(`${'A: b\n'.repeat(HEADER_FIELDS_MAX + 1)}\n`), /fields/);
    assert.equal(
      parseEntity(mail(`${'A: b\n'.repeat(HEADER_FIELDS_MAX)}\n`)).header.fields.length,
      HEADER_FIELDS_MAX,
    );
    const part = `--b\nX: ${'y'.repeat(HEADER_BYTES_MAX - 10)}\n\n`;
    assertTooComplex(
      mail(`Content-Type: multipart/mixed; boundary=b\n\n${part.repeat(20)}`),
      /total header size/,
    );
  });
  it('also bound the parsing time', () => {
    const started = process.cpuUsage(); // CPU time, so that a busy machine does not matter.
    const hostile = ['\n--', '\n--a', '--a\n', '\n', '-', '\r', '\n--b', '\n--ab\n', '--\n', '\n\n--a\r'];
    for (const piece of hostile) {
      const body = piece.repeat(Math.ceil(2_000_000 / piece.length));
      parseMime(toOctets(Buffer.from(`Content-Type: multipart/mixed; boundary=a\r\n\r\n${body}`)));
      parseMime(inChunks(Buffer.from(`Content-Type: multipart/mixed; boundary=a\r\n\r\n${body}`), 65_536));
    }
    assert.ok(process.cpuUsage(started).user < 20_000_000);
  });
});

describe('the MIME tree of random input', () => {
  const line = fc.constantFrom(
    '--a', '--b', '--a--', '--b--', '--a ', '--ab', '', '', 'text', 'Content-Type: multipart/mixed; boundary=a',
    'Content-Type: multipart/mixed; boundary=b', 'Content-Type: message/rfc822', 'Content-Type: multipart/digest; boundary=a',
    'Subject: x', ' folded', 'no field', '-', '--', 'Content-Transfer-Encoding: base64',
  ); // biome-ignore format: a table
  const lineEnd = fc.constantFrom('\r\n', '\r\n', '\r\n', '\n', '\r');
  const messages = fc
    .array(fc.tuple(line, lineEnd), { maxLength: 40 })
    .map((lines) => Buffer.from(lines.flat().join('')));

  it('has ordered, nested ranges that do not overlap', async () => {
    await fc.assert(
      fc.property(messages, (bytes) => assertPartition(parseEntity(bytes), bytes.length)),
      { seed: 23, numRuns: 8_000 },
    );
  });
  it('is the same however the bytes are chunked', async () => {
    const offsets = (entity: MimeEntity): unknown[] => [
      entity.start, entity.headerEnd, entity.bodyStart, entity.preambleEnd, entity.epilogueStart, entity.end,
      entity.contentType.value, [...entity.defects], entity.header.fields.map((f) => f.value), entity.children.map(offsets),
    ]; // biome-ignore format: a row
    await fc.assert(
      fc.property(messages, fc.integer({ min: 1, max: 50 }), (bytes, pieceBytes) => {
        assert.deepEqual(offsets(parseEntity(inChunks(bytes, pieceBytes))), offsets(parseEntity(bytes)));
      }),
      { seed: 24, numRuns: 4_000 },
    );
    for (const name of fixtureNames) {
      const bytes = fixture(name);
      for (const pieceBytes of [1, 2, 3, 7, 64, 1000]) {
        assert.deepEqual(
          offsets(parseEntity(inChunks(bytes, pieceBytes))),
          offsets(parseEntity(bytes)),
          name,
        );
      }
      assertPartition(parseEntity(bytes), bytes.length);
    }
  });
});
