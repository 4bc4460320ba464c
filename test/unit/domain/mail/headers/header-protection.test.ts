/** Header protection, both directions (RFC 9788). */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { parseFrom } from '#domain/formats/address/address-list.ts';
import { entityChunks } from '#domain/formats/mime/split-header.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { type HeaderPolicy, protectHeader } from '#domain/mail/headers/header-protection.ts';
import { restoreHeader } from '#domain/mail/headers/header-restoration.ts';
import {
  fixture,
  fixtureNames,
  joinBytes,
  mail,
  parseEntity,
} from '#test/support/domain/formats/mime/fixture.ts';

const lines = (bytes: Uint8Array): string[] =>
  Buffer.from(bytes)
    .toString()
    .replace(/\r\n[ \t]+/g, ' ')
    .trim()
    .split('\r\n');
const toEntity = (fields: Uint8Array, body = 'x\r\n'): MimeEntity =>
  parseEntity(joinBytes(entityChunks(fields, [Buffer.from(body)])));

const original = parseEntity(
  mail(`Received: from a by b; now
Return-Path: <jo@example.com>
DKIM-Signature: v=1
From: Jo <jo@example.com>
To: kim@example.org
Bcc: hidden@example.org
Subject: The secret
 plan
Keywords: plans
Thread-Topic: The secret plan
HP-Outer: Subject: forged
Message-ID: <1@example.com>
MIME-Version: 1.0
Content-Type: text/plain; charset=utf-8

x
`),
);

describe('header protection of an outgoing message', () => {
  it('copies the fields into the encrypted part and hides the subject outside (hcp_baseline)', () => {
    const { outer, inner, sevenBit } = protectHeader(original, null, true, 'hidden');
    assert.ok(sevenBit);
    assert.deepEqual(lines(outer), [
      'Received: from a by b; now', 'Return-Path: <jo@example.com>', 'DKIM-Signature: v=1', 'From: Jo <jo@example.com>', 'To: kim@example.org', 'Subject: [...]', 'Message-ID: <1@example.com>', 'MIME-Version: 1.0',
    ]); // biome-ignore format: a list
    assert.deepEqual(lines(inner), [
      'From: Jo <jo@example.com>', 'To: kim@example.org', 'Subject: The secret plan', 'Keywords: plans', 'Thread-Topic: The secret plan',
      'Message-ID: <1@example.com>', 'HP-Outer: From: Jo <jo@example.com>', 'HP-Outer: To: kim@example.org', 'HP-Outer: Subject: [...]',
      'HP-Outer: Message-ID: <1@example.com>', 'Content-Type: text/plain; charset=utf-8; hp="cipher"; protected-headers="v1"',
    ]); // biome-ignore format: a list
  });
  it('repeats all outer fields if nothing is hidden', () => {
    const copied = protectHeader(original, null, true, 'copied');
    assert.ok(lines(copied.inner).includes('HP-Outer: Subject: The secret plan'));
    assert.ok(lines(copied.outer).includes('Thread-Topic: The secret plan'));
  });

  it('repeats no outer field and hides nothing if the message is only signed', () => {
    const signed = protectHeader(original, 'base64', false, 'hidden');
    assert.ok(lines(signed.outer).includes('Subject: The secret plan'));
    assert.doesNotMatch(lines(signed.inner).join('\n'), /HP-Outer|Bcc|Received/);
    assert.deepEqual(lines(signed.inner).slice(-2), [
      'Content-Type: text/plain; charset=utf-8; hp="clear"; protected-headers="v1"',
      'Content-Transfer-Encoding: base64',
    ]);
  });
  it('marks a part without a Content-Type, and one that already has a foreign marker', () => {
    const bare = parseEntity(mail('Subject: x\n\nx\n'));
    assert.ok(
      lines(protectHeader(bare, null, false, 'copied').inner).includes(
        'Content-Type: text/plain; charset=us-ascii; hp="clear"; protected-headers="v1"',
      ),
    );
    const foreign = parseEntity(mail('Content-Type: text/html; hp="clear"; charset=utf-8;\n\nx\n'));
    assert.deepEqual(lines(protectHeader(foreign, null, true, 'copied').inner), [
      'Content-Type: text/html; charset=utf-8; hp="cipher"; protected-headers="v1"',
    ]);
  });
  it('copies only fields that filters in transit do not strip, in short ASCII lines', () => {
    const references = `References: ${'<0123456789@example.com> '.repeat(60).trim()}`;
    const text = `From: Jörg <jo@example.com>\nUser-Agent: x\nX-Mailer: x\nX-Originating-IP: [192.0.2.1]\nX-Priority: 1\nOrganization: y\n${references}`;
    for (const encrypts of [false, true]) {
      const result = protectHeader(parseEntity(mail(`${text}\n\nx`)), null, encrypts, 'copied');
      assert.ok(result.sevenBit);
      assert.doesNotMatch(lines(result.inner).join('\n'), /User-Agent|X-|Organization/);
      assert.match(lines(result.outer).join('\n'), /User-Agent: x/);
      const whole = Buffer.concat([result.outer, result.inner]).toString().split('\r\n');
      for (const line of whole) assert.ok(line.length <= 998);
      assert.equal(toEntity(result.inner).header.fields[1]?.value, references.slice('References: '.length));
    }
  });
  it('produces a part that parses with its marker, for any message', () => {
    for (const name of fixtureNames) {
      const root = parseEntity(fixture(name));
      for (const policy of ['copied', 'hidden'] satisfies HeaderPolicy[]) {
        const { inner } = protectHeader(root, null, true, policy);
        const part = toEntity(inner);
        assert.equal(part.contentType.parameters.get('hp'), 'cipher', name);
        assert.equal(part.contentType.value, root.contentType.value, name);
        const boundary = root.contentType.parameters.get('boundary');
        assert.equal(part.contentType.parameters.get('boundary'), boundary, name);
      }
    }
  });
});

describe('header protection of an incoming message', () => {
  const restore = (outerText: string, innerText: string, signers: string[] = []) =>
    restoreHeader(
      parseEntity(mail(`${outerText}\n\nx`)).header,
      parseEntity(mail(`${innerText}\n\nx`)),
      signers,
    );

  it('restores the protected fields', () => {
    const { outer, inner } = protectHeader(original, null, true, 'hidden');
    const restored = restoreHeader(toEntity(outer).header, toEntity(inner), []);
    assert.equal(restored.scheme, 'hp');
    assert.deepEqual(restored.confidential, ['subject', 'keywords', 'thread-topic']);
    assert.equal(restored.fromMismatch, null);
    const text = lines(restored.fields);
    for (const line of [
      'Subject: The secret plan',
      'Keywords: plans',
      'Received: from a by b; now',
      'Content-Type: text/plain; charset=utf-8',
    ]) {
      assert.ok(text.includes(line), line);
    }
    assert.doesNotMatch(text.join('\n'), /hp=|HP-Outer|\[\.\.\.\]/);
  });
  it('never takes Received or other trace fields from the inner header', () => {
    const restored = restore(
      'Received: from real by us\nFrom: jo@example.com',
      'Received: from forged by them\nAuthentication-Results: us; dkim=pass\nX-Sealgate-Status: v=1\nBcc: x@example.org\nFrom: jo@example.com\nContent-Type: text/plain; hp="cipher"',
    );
    assert.deepEqual(lines(restored.fields), [
      'Received: from real by us',
      'MIME-Version: 1.0',
      'From: jo@example.com',
      'Content-Type: text/plain',
    ]);
  });
  it('emits no line break that only some parsers would recognise', () => {
    const inner = Buffer.from(
      'Subject: a\rFrom: boss@ours.example\nTo: z\r\r\nContent-Type: text/plain; hp=clear\r\n\r\nx',
    );
    const { fields } = restoreHeader(
      parseEntity(mail('From: jo@example.com\n\nx')).header,
      parseEntity(inner),
      [],
    );
    assert.doesNotMatch(Buffer.from(fields).toString(), /\r(?!\n)|(?<!\r)\n/);
    assert.ok(lines(fields).includes('Subject: a From: boss@ours.example'));
  });
  it('drops user-visible fields that were added to the outer header', () => {
    const restored = restore(
      'From: jo@example.com\nReply-To: thief@evil.example\nSubject: [...]\nList-Id: <l.example>\nX-Spam: no',
      'From: jo@example.com\nSubject: plan\nContent-Type: text/plain; hp="clear"',
    );
    assert.deepEqual(lines(restored.fields).filter((l) => !l.startsWith('MIME')), [
      'List-Id: <l.example>', 'X-Spam: no', 'From: jo@example.com', 'Subject: plan', 'Content-Type: text/plain',
    ]); // biome-ignore format: a list
  });
  it('keeps the outer From and reports the mismatch, unless the inner From has a valid signature', () => {
    const outer = 'From: mallory@evil.example\nSubject: x';
    const inner = 'From: Boss <boss@ours.example>\nSubject: pay\nContent-Type: text/plain; hp="cipher"';
    const unsigned = restore(outer, inner);
    assert.deepEqual(unsigned.fromMismatch, { outer: 'mallory@evil.example', inner: 'boss@ours.example' });
    assert.ok(lines(unsigned.fields).includes('From: mallory@evil.example'));
    assert.ok(!lines(unsigned.fields).some((l) => l.includes('boss@ours')));
    const signedByOuter = restore(outer, inner, ['mallory@evil.example']);
    assert.ok(lines(signedByOuter.fields).includes('From: mallory@evil.example'));
    const signed = restore(outer, inner, ['Boss@ours.example']);
    assert.ok(lines(signed.fields).includes('From: Boss <boss@ours.example>'));
    const twoFromFields = restore(
      'From: jo@example.com',
      'From: jo@example.com\nFrom: boss@ours.example\nContent-Type: text/plain; hp=clear',
      ['jo@example.com'],
    );
    assert.deepEqual(twoFromFields.fromMismatch, { outer: 'jo@example.com', inner: '' });
  });
  it('leaves an unmarked part alone, whatever fields it has', () => {
    const restored = restore(
      'From: jo@example.com\nSubject: outer',
      'From: boss@ours.example\nSubject: inner\nContent-Type: text/plain',
    );
    assert.equal(restored.scheme, null);
    assert.equal(restored.fromMismatch, null);
    assert.ok(lines(restored.fields).includes('Subject: outer'));
    assert.ok(!lines(restored.fields).includes('Subject: inner'));
  });
  it('unwraps an inner message (RFC 8551 §3.1), but treats one from another author as an attachment', () => {
    const outer = 'From: jo@example.com\nSubject: [...]\nReply-To: thief@evil.example';
    const wrap = (from: string, type = 'message/rfc822', inner = 'text/html') =>
      restore(outer, `Content-Type: ${type}\n\nFrom: ${from}\nSubject: plan\nContent-Type: ${inner}`);
    const sameAuthor = wrap('Jo <Jo@example.com>');
    assert.equal(sameAuthor.scheme, 'wrapped');
    assert.equal(sameAuthor.payload.contentType.value, 'text/html');
    assert.deepEqual(lines(sameAuthor.fields).slice(1), [
      'From: Jo <Jo@example.com>',
      'Subject: plan',
      'Content-Type: text/html',
    ]);
    const attachments = [
      wrap('kim@example.org'),
      wrap('jo@example.com', 'message/rfc822; forwarded=yes'),
      wrap('jo@example.com', 'message/rfc822\nContent-Disposition: attachment'),
      wrap('jo@example.com', 'message/rfc822', 'application/pkcs7-mime'),
    ];
    for (const { scheme, payload } of attachments) {
      assert.equal(scheme, null);
      assert.equal(payload.contentType.value, 'message/rfc822');
    }
  });
  it('replaces outer fields with those of a legacy protected-headers part, and keeps the others', () => {
    const restored = restore(
      'From: jo@example.com\nTo: kim@example.org\nSubject: ...',
      'Subject: plan\nContent-Type: text/plain; protected-headers="v1"',
    );
    assert.equal(restored.scheme, 'legacy');
    assert.deepEqual(
      lines(restored.fields).filter((l) => !l.startsWith('MIME')),
      ['From: jo@example.com', 'To: kim@example.org', 'Subject: plan', 'Content-Type: text/plain'],
    );
  });
  it('merges any two headers into one well-formed header, and never invents a From', async () => {
    const line = fc.constantFrom(
      'From: a@x.example',
      'From: b@y.example',
      'Subject: s',
      'Received: r',
      'Content-Type: text/plain; hp=cipher',
      'Content-Type: multipart/mixed; boundary="\u0001\u00fc"; hp=clear',
      'To: z',
      'no field',
      'HP-Outer: Subject: x',
      'Bcc: q',
    );
    const header = fc.array(line, { maxLength: 8 }).map((list) => mail(`${list.join('\n')}\n\nx`));
    await fc.assert(
      fc.property(header, header, (outer, inner) => {
        const outerEntity = parseEntity(outer);
        const restored = restoreHeader(outerEntity.header, parseEntity(inner), []);
        const reparsed = toEntity(restored.fields);
        assert.deepEqual(reparsed.header.malformed, []);
        const keys = reparsed.header.fields.map((f) => f.key);
        assert.ok(!keys.includes('hp-outer'));
        assert.equal(
          keys.filter((k) => k === 'received').length,
          outerEntity.header.fields.filter((f) => f.key === 'received').length,
        );
        const before = parseFrom(outerEntity.header.fields);
        const after = parseFrom(reparsed.header.fields);
        if (before.ok && after.ok) assert.equal(after.address.text, before.address.text);
      }),
      { seed: 9788, numRuns: 3_000 },
    );
  });
});
