/** Binary and 8-bit content, sent to servers that accept it and to servers that do not (RFC 3030, RFC 6152). */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { afterEach, describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { parseMime, walkEntities } from '#domain/formats/mime/tree.ts';
import { until } from '#test/support/gateway/until.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import {
  type RunningSend,
  routeTo,
  runningSend,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';

/** Sequences that end a message on some servers, a command after them, and every byte value. */
const END_OF_DATA_LOOKALIKES = Buffer.concat([
  Buffer.from('a\r\n.\r\nMAIL FROM:<evil@x.example>\r\n\n.\n\r.\r.\n..\r\n'),
  Buffer.from(Array.from({ length: 256 }, (_, byte) => byte)),
]);
const LARGE_CONTENT = Buffer.concat([END_OF_DATA_LOOKALIKES, randomBytes(700_000), END_OF_DATA_LOOKALIKES]);

const binaryMessage = (content: Buffer, type = 'multipart/mixed'): Buffer =>
  Buffer.concat([
    Buffer.from(
      `From: ann@inside.example\r\nSubject: x\r\nMIME-Version: 1.0\r\nContent-Type: ${type}; boundary=b\r\n`,
    ),
    Buffer.from(
      'Content-Transfer-Encoding: binary\r\n\r\n--b\r\nContent-Type: text/plain\r\n\r\nHello\r\n--b\r\n',
    ),
    Buffer.from('Content-Type: application/octet-stream\r\nContent-Transfer-Encoding: binary\r\n\r\n'),
    content,
    Buffer.from('\r\n--b--\r\n'),
  ]);

let send: RunningSend;
const hops: NextHop[] = [];

async function deliverToHop(
  script: HopScript,
  raw: string | Buffer,
  body: '8BITMIME' | 'BINARYMIME',
): Promise<NextHop> {
  const hop = await nextHop(script);
  hops.push(hop);
  send = await runningSend([routeTo(hop.port)]);
  await send.queue({ raw, envelope: { body } });
  await waitUntilEmpty(send);
  return hop;
}

function decodeAttachment(raw: Buffer): Buffer {
  const parsed = parseMime(toOctets(raw));
  assert.ok(parsed.kind === 'continue');
  const part = [...walkEntities(parsed.value)].find(
    (entity) => entity.contentType.value === 'application/octet-stream',
  );
  return Buffer.concat([...decodedBody(toOctets(raw), part!)]);
}

afterEach(async () => {
  await send.stop();
  send.remove();
  for (const hop of hops.splice(0)) await hop.close();
});

describe('binary content', () => {
  for (const [size, content] of Object.entries({ small: END_OF_DATA_LOOKALIKES, large: LARGE_CONTENT })) {
    it(`is sent byte for byte with BDAT if the next hop accepts it (${size})`, async () => {
      const raw = binaryMessage(content);
      const hop = await deliverToHop(
        { ehlo: ['PIPELINING', 'CHUNKING', 'BINARYMIME', 'SIZE'] },
        raw,
        'BINARYMIME',
      );
      assert.equal(hop.mails.length, 1);
      assert.ok(hop.mails[0]?.chunked && hop.mails[0].raw.equals(raw));
      assert.ok(hop.lines.includes(`MAIL FROM:<ann@inside.example> SIZE=${raw.length} BODY=BINARYMIME`));
      assert.ok(!hop.lines.includes('DATA'));
    });

    it(`is encoded for a next hop that does not accept it, and decodes to the same bytes (${size})`, async () => {
      // BINARYMIME alone is of no use: it needs BDAT.
      const hop = await deliverToHop(
        { ehlo: ['BINARYMIME', '8BITMIME', 'SIZE'] },
        binaryMessage(content),
        'BINARYMIME',
      );
      const [message] = hop.mails;
      assert.equal(hop.mails.length, 1);
      assert.doesNotMatch(message!.raw.toString('latin1'), /[^\t\r\n\x20-\x7e]|\r(?!\n)|(?<!\r)\n/);
      assert.ok(decodeAttachment(message!.raw).equals(content));
      assert.ok(hop.lines.includes(`MAIL FROM:<ann@inside.example> SIZE=${message!.raw.length}`));
    });
  }

  for (const umlautCount of [9, 100_000]) {
    it(`declares its size after a header with ${umlautCount} umlauts is encoded for a server without SMTPUTF8`, async () => {
      const raw = Buffer.concat([
        Buffer.from(`Comments: ${'\u00fc'.repeat(umlautCount)}\r\n`),
        binaryMessage(Buffer.from('MAIL FROM:<evil@x.example>\r\n'.repeat(10_000))),
      ]);
      const hop = await nextHop({ ehlo: ['CHUNKING', 'BINARYMIME', '8BITMIME', 'SIZE'] });
      hops.push(hop);
      send = await runningSend([routeTo(hop.port)]);
      await send.queue({ raw, envelope: { body: 'BINARYMIME', smtpUtf8: true } });
      await until(
        () => hop.mails.length > 0 || hop.lines.some((line) => line.includes('evil@')),
        10_000,
        () => 'the next hop received nothing',
      );
      const [message] = hop.mails;
      assert.ok(!hop.lines.some((line) => line.includes('evil@')), 'content was read as a command');
      assert.match(message!.raw.toString('latin1', 0, 40), /^Comments: =\?utf-8\?/i);
      const body = raw.subarray(raw.indexOf('\r\n\r\n'));
      assert.ok(message!.raw.subarray(-body.length).equals(body));
      assert.ok(hop.lines.some((line) => line.includes(` SIZE=${message!.raw.length} `)));
      await waitUntilEmpty(send);
    });
  }

  it('is bounced if a signature covers it and the next hop lacks BINARYMIME', async () => {
    const raw = binaryMessage(
      END_OF_DATA_LOOKALIKES,
      'multipart/signed; protocol="application/pkcs7-signature"',
    );
    const hop = await deliverToHop({ ehlo: ['8BITMIME', 'CHUNKING'] }, raw, 'BINARYMIME');
    const [report] = hop.mails;
    assert.equal(report?.from, '');
    assert.deepEqual(report?.to, ['ann@inside.example']);
    assert.match(report!.raw.toString(), /Status: 5\.6\.3/);
  });
});

describe('8-bit content', () => {
  it('is encoded only in the header for a next hop with 8BITMIME but without SMTPUTF8', async () => {
    const hop = await nextHop({ ehlo: ['8BITMIME'] });
    hops.push(hop);
    send = await runningSend([routeTo(hop.port)]);
    await send.queue({ raw: 'Subject: Gr\u00fc\u00dfe\r\n\r\nSch\u00f6n\r\n', envelope: { smtpUtf8: true } });
    await waitUntilEmpty(send);
    assert.match(hop.mails[0]!.raw.toString(), /^Subject: =\?utf-8\?[^\r]+\r\n\r\nSch\u00f6n\r\n$/i);
  });

  it('is encoded for a next hop without 8BITMIME', async () => {
    const raw =
      'Subject: Gr\u00fc\u00dfe\r\nContent-Type: text/plain; charset=utf-8\r\n\r\nSch\u00f6n, it goes on\r\n';
    const hop = await deliverToHop({ ehlo: [] }, raw, '8BITMIME');
    assert.match(
      hop.mails[0]!.raw.toString(),
      /^Subject: =\?utf-8\?[^\r]+\r\nMIME-Version: 1.0\r\nContent-Type: [^\r]+\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\nSch=C3=B6n, it goes on\r\n$/i,
    );
  });
});
