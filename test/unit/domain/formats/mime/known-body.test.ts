/** Parsing an entity whose body is already parsed. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { parseWithKnownBody } from '#domain/formats/mime/known-body.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { fixture, fixtureNames, mail, parseEntity } from '#test/support/domain/formats/mime/fixture.ts';

const toComparable = ({ header, children, ...rest }: MimeEntity): unknown => ({
  ...rest,
  header: {
    ...header,
    fields: header.fields.map(({ start, end, name, value }) => [start, end, name, value]),
  },
  children: children.map(toComparable),
});

/** Asserts that reusing the parsed body gives the same tree as a full parse. Returns whether the body was left unread. */
function assertSameTree(header: Uint8Array, bytes: Buffer, known: MimeEntity): boolean {
  const whole = toOctets(Buffer.concat([header, bytes.subarray(known.bodyStart, known.end)]));
  let readTo = 0;
  const watched: Octets = {
    ...whole,
    chunks(start, end = whole.sizeBytes) {
      readTo = Math.max(readTo, end);
      return whole.chunks(start, end);
    },
  };
  const result = parseWithKnownBody(watched, known);
  assert.deepEqual(
    result.kind === 'continue' && toComparable(result.value),
    toComparable(parseEntity(whole)),
  );
  return readTo < whole.sizeBytes;
}

it('gives the tree of a full parse for any header on the body of any part', async () => {
  const contentType = (text: string): string => `Content-Type: ${text}`;
  const types = [
    'multipart/mixed; boundary=a', 'multipart/mixed; boundary=b', 'multipart/digest; boundary=a',
    'multipart/mixed; boundary="a--"', 'message/rfc822', 'text/plain',
  ].map(contentType); // biome-ignore format: a table
  const lineEnd = fc.constantFrom('\r\n', '\r\n', '\r\n', '\r\n', '\n', '\r');
  const arbitraryLines = (maxLength: number, ...texts: string[]) =>
    fc.array(fc.tuple(fc.constantFrom(...texts), lineEnd), { maxLength }).map((list) => list.flat().join(''));
  const text = arbitraryLines(
    6,
    '--a',
    '--b',
    '--a--',
    '--b--',
    '',
    '',
    'text',
    'Subject: x',
    ' folded',
    ...types,
  );
  const arbitraryMultipart = (boundary: string, parts: fc.Arbitrary<string>) =>
    fc
      .tuple(
        arbitraryLines(1, 'text', ''),
        fc.array(parts, { maxLength: 3 }),
        arbitraryLines(2, 'text', '', '--a', '--b'),
      )
      .map(([preamble, list, epilogue]) =>
        [
          `${contentType(`multipart/mixed; boundary=${boundary}`)}\r\n\r\n${preamble}`,
          ...list.map((part) => `--${boundary}\r\n${part}\r\n`),
          `--${boundary}--${epilogue === '' ? '' : `\r\n${epilogue}`}`,
        ].join(''),
      );
  const messages = arbitraryMultipart(
    'a',
    fc.oneof(text, arbitraryMultipart('b', text), arbitraryMultipart('a', text)),
  );
  const fields = arbitraryLines(
    2,
    'Subject: x',
    'To: y',
    '',
    'no field',
    'Content-Transfer-Encoding: base64',
    ...types,
  );
  let unreadBodies = 0;
  await fc.assert(
    fc.property(messages, fields, fields, (message, before, after) => {
      const bytes = Buffer.from(message);
      for (const known of walkEntities(parseEntity(bytes))) {
        const ownHeader = message.slice(known.start, known.headerEnd);
        for (const header of [
          message.slice(known.start, known.bodyStart),
          `${before}${ownHeader}${after}\r\n`,
          ownHeader,
        ])
          if (assertSameTree(Buffer.from(header), bytes, known)) unreadBodies += 1;
      }
    }),
    { seed: 25, numRuns: 3_000 },
  );
  assert.ok(unreadBodies > 2_000, `the known body was reused only ${unreadBodies} times`);
});

it('gives the tree of a full parse for real messages', () => {
  for (const name of fixtureNames) {
    const bytes = fixture(name);
    for (const known of walkEntities(parseEntity(bytes)))
      assertSameTree(
        Buffer.concat([mail('X-New: 1\n'), bytes.subarray(known.start, known.bodyStart)]),
        bytes,
        known,
      );
  }
});
