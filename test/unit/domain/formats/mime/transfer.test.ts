/** Base64 and quoted-printable as streams. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { base64Size, decodeBase64, encodeBase64 } from '#domain/formats/mime/base64.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { decodeQuotedPrintable, encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { decodedBody, decodedPrefix } from '#domain/formats/mime/transfer.ts';
import {
  fixture,
  inChunks,
  joinBytes,
  joinText,
  parseEntity,
} from '#test/support/domain/formats/mime/fixture.ts';

const octets = fc.uint8Array({ maxLength: 700 });
const pieceBytes = fc.integer({ min: 1, max: 130 });
const fromBase64 = (text: string) => joinText(decodeBase64([Buffer.from(text)]));
const fromQuotedPrintable = (text: string) => joinText(decodeQuotedPrintable([Buffer.from(text)]));

describe('base64', () => {
  it("matches Node's output, in lines of 76 characters", async () => {
    await fc.assert(
      fc.property(octets, pieceBytes, (bytes, size) => {
        const lines = joinText(encodeBase64(inChunks(bytes, size).chunks()));
        assert.equal(lines.replaceAll('\r\n', ''), Buffer.from(bytes).toString('base64'));
        assert.equal(base64Size(bytes.length), lines.length);
        for (const line of lines.split('\r\n').slice(0, -2)) assert.equal(line.length, 76);
        assert.ok(bytes.length === 0 ? lines === '' : lines.endsWith('\r\n'));
      }),
      { seed: 64, numRuns: 2_000 },
    );
  });
  it('takes linear time if the last line is full and padded', () => {
    const bytes = Buffer.alloc(57 * 30_000 - 1, 'text');
    const encoded = Buffer.concat([...encodeBase64([bytes])]);
    const before = process.cpuUsage();
    assert.ok(Buffer.concat([...decodeBase64([encoded])]).equals(bytes));
    assert.ok(process.cpuUsage(before).user < 2_000_000);
  });
  it('round-trips, however it is chunked or wrapped', async () => {
    const width = fc.integer({ min: 1, max: 100 });
    await fc.assert(
      fc.property(
        octets,
        pieceBytes,
        width,
        fc.constantFrom('\r\n', '\n', ' \r\n'),
        (bytes, size, chars, end) => {
          const text = Buffer.from(bytes)
            .toString('base64')
            .replace(new RegExp(`.{${chars}}`, 'g'), `$&${end}`);
          assert.deepEqual(
            joinBytes(decodeBase64(inChunks(Buffer.from(text), size).chunks())),
            Buffer.from(bytes),
          );
        },
      ),
      { seed: 65, numRuns: 3_000 },
    );
    const large = Buffer.alloc(300_000, 'large body ');
    assert.deepEqual(
      joinBytes(decodeBase64(inChunks(joinBytes(encodeBase64([large])), 65_536).chunks())),
      large,
    );
    assert.deepEqual(joinBytes(decodeBase64([Buffer.from(large.toString('base64'))])), large);
  });
  it('accepts the deviations found in real mail', () => {
    assert.equal(fromBase64('SGFs bG8=\r\n'), 'Hallo');
    assert.equal(fromBase64('SGFsbG8'), 'Hallo');
    assert.equal(fromBase64('SGFsbG8=SGFsbG8=\r\nSGFs\r\n'), 'HalloHalloHal');
    assert.equal(fromBase64('S!G*F\0sbG8=\r\n-- footer'), `Hallo${Buffer.from('--footer', 'base64')}`);
    assert.equal(fromBase64('===='), '');
    assert.equal(fromBase64('SGFsbG8='.repeat(20)), 'Hallo'.repeat(20));
  });
  it('agrees with a simple decoder on any bytes', async () => {
    const referenceDecode = (bytes: Uint8Array): Buffer => {
      const text = Buffer.from(bytes)
        .toString('latin1')
        .replace(/[^A-Za-z0-9+/=_-]/g, '');
      const out: Buffer[] = [];
      for (const group of text.match(/[^=]+/g) ?? []) out.push(Buffer.from(group, 'base64'));
      return Buffer.concat(out);
    };
    const noisyBytes = fc.array(fc.constantFrom(...Buffer.from('AbC9+/_-= \r\n\r\n=!\u00ff', 'latin1')), {
      maxLength: 300,
    });
    const line = fc.constantFrom('AbC9\r\n', 'AbC9\n', 'AbC9+\n', 'AbC\r\n', 'Ab\nC\n', 'AbC=\n', 'A=C9\r\n', 'A!C9\n'); // biome-ignore format: a table
    const lines = fc.array(line, { maxLength: 30 }).map((list) => [...Buffer.from(list.join(''))]);
    await fc.assert(
      fc.property(fc.oneof(noisyBytes, lines), pieceBytes, (list, size) => {
        const bytes = Uint8Array.from(list);
        assert.deepEqual(joinBytes(decodeBase64(inChunks(bytes, size).chunks())), referenceDecode(bytes));
      }),
      { seed: 66, numRuns: 5_000 },
    );
  });
});

describe('quoted-printable', () => {
  it('round-trips, in short ASCII lines that no relay alters and no boundary can match', async () => {
    const texts = fc.oneof(
      octets,
      fc
        .array(fc.constantFrom('From ', '.', '--', '\r\n', ' ', '\t', '=', 'ü', 'word', '\r', '\n'), {
          maxLength: 200,
        })
        .map((l) => Buffer.from(l.join(''))),
    );
    await fc.assert(
      fc.property(texts, pieceBytes, (bytes, size) => {
        const encoded = joinBytes(encodeQuotedPrintable(inChunks(bytes, size).chunks()));
        for (const line of encoded.toString('latin1').split('\r\n')) {
          assert.ok(line.length <= 76);
          assert.match(line, /^[\x20-\x7e\t]*$/);
          assert.doesNotMatch(line, /^(From |\.|--)|[ \t]$/);
        }
        assert.deepEqual(
          joinBytes(decodeQuotedPrintable(inChunks(encoded, size).chunks())),
          Buffer.from(bytes),
        );
      }),
      { seed: 67, numRuns: 4_000 },
    );
  });
  it('accepts the deviations found in real mail', () => {
    assert.equal(fromQuotedPrintable('a=20b=C3=BC=c3=bc'), 'a büü');
    assert.equal(fromQuotedPrintable('soft=\r\nbreak=  \r\n=\nend'), 'softbreakend');
    assert.equal(fromQuotedPrintable('trailing  \t\r\nspace \n'), 'trailing\r\nspace\n');
    assert.equal(fromQuotedPrintable('a = b =Z1 =4'), 'a = b =Z1 =4');
    assert.equal(fromQuotedPrintable('x=\rA'), 'x=\rA');
    assert.equal(fromQuotedPrintable(`a${' '.repeat(5_000)}b`), `a${' '.repeat(5_000)}b`);
  });
  it('is decoded in linear time', () => {
    const started = process.cpuUsage(); // CPU time, so that a busy machine does not matter.
    for (const hostile of [' ', '=', '=\r', ' =', '\t\r']) fromQuotedPrintable(hostile.repeat(1_500_000));
    assert.ok(process.cpuUsage(started).user < 10_000_000);
  });
});

describe('the content of a part', () => {
  it('is its body without the transfer encoding', () => {
    const bytes = fixture('outlook-mixed.eml');
    const leaf = parseEntity(bytes).children[0]!.children[0]!;
    const text = joinBytes(decodedBody(toOctets(bytes), leaf)).toString('latin1');
    assert.ok(text.startsWith('Grüße, die Tabelle'));
    assert.ok(text.includes('weich umbrochen.\r\n'));
    const table = parseEntity(bytes).children[1]!;
    assert.equal(joinBytes(decodedBody(toOctets(bytes), table)).toString('hex', 0, 8), 'd0cf11e0a1b11ae1');
  });
});

describe('the start of a body', () => {
  it('is decoded as a chunk of at most 256 bytes, followed by the rest of the content', async () => {
    const encodings = { base64: encodeBase64, binary: (pieces: Uint8Array[]) => pieces };
    await fc.assert(
      fc.property(octets, fc.constantFrom('base64', 'binary'), (content, encoding) => {
        const header = Buffer.from(`Content-Transfer-Encoding: ${encoding}\r\n\r\n`);
        const bytes = Buffer.concat([header, joinBytes(encodings[encoding]([content]))]);
        const pieces = [...decodedPrefix(toOctets(bytes), parseEntity(bytes))];
        assert.ok((pieces[0]?.length ?? 0) <= 256);
        assert.deepEqual(joinBytes(pieces), Buffer.from(content));
      }),
      { seed: 66, numRuns: 300 },
    );
  });
});

describe('uuencode', () => {
  const FILE = 'begin 644 a.bin\r\n#86)C\r\n#_P\r\n`\r\nend\r\n';
  function decodeInChunks(body: string, label: string, size: number): string {
    const bytes = Buffer.from(`Content-Transfer-Encoding: ${label}\r\n\r\n${body}`);
    return joinBytes(decodedBody(inChunks(bytes, size), parseEntity(bytes))).toString('latin1');
  }

  it('is decoded under each label, also without its trailing spaces', () => {
    for (const label of ['x-uuencode', 'uuencode', 'x-uue'])
      for (const size of [1, 7, 100]) assert.equal(decodeInChunks(FILE, label, size), 'abc\xff\0\0');
  });
  it('is left encoded if decoding would drop text', () => {
    for (const body of ['Hello\r\n', `${FILE}Regards\r\n`, FILE + FILE])
      assert.equal(decodeInChunks(body, 'uuencode', 7), body);
  });
});
