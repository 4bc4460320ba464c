/** A hidden subject on its way out, to a client without header protection, and back in through a gateway (RFC 9788). */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { firstValue } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { walkEntities } from '#domain/formats/mime/tree.ts';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import { buildInnerEntity } from '#node/mail/pipeline/content/inner-entity.ts';
import { withoutSignatures } from '#node/mail/pipeline/rewrite/remove-signatures.ts';
import { joinBytes, parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import { readByPython } from '#test/support/mail-reader.ts';
import {
  bob,
  buildMessage,
  clearSigned,
  type DecryptionStage,
  decryptionStage,
  multipart,
  pgpEncrypted,
  pkcs7,
} from './decryption-stage.ts';

const SUBJECT = 'Größe <5 € & 日本';
const ENCODED_SUBJECT = `=?utf-8?b?${Buffer.from(SUBJECT).toString('base64')}?=`;

let stage: DecryptionStage;
before(async () => {
  stage = await decryptionStage();
});
after(() => stage?.remove());

/** Entities are strings with one character per byte. */
const part = (type: string, body: string, encoding = '8bit'): string =>
  `Content-Type: ${type}\r\nContent-Transfer-Encoding: ${encoding}\r\n\r\n${body}`;
const base64Part = (type: string, bytes: Buffer): string =>
  part(type, `${bytes.toString('base64')}\r\n`, 'base64');
const toMessage = (entity: string, subject = ENCODED_SUBJECT): Buffer =>
  Buffer.from(buildMessage(entity).replace('Subject: plans', `Subject: ${subject}`), 'latin1');

interface Protection {
  readonly method?: 'smime' | 'openpgp';
  readonly encrypts?: boolean;
  readonly headers?: 'hidden' | 'copied';
}

function protect(
  message: Buffer,
  { method = 'smime', encrypts = true, headers = 'hidden' }: Protection = {},
): Buffer {
  const version = {
    octets: toOctets(message),
    entity: parseEntity(message),
    verdict: NO_PROTECTION,
    isUnwrapped: false,
  };
  const inner = buildInnerEntity(version, method, encrypts, headers);
  const bytes = joinBytes(inner.chunks());
  assert.equal(inner.sizeBytes(), bytes.length);
  return bytes;
}

const encrypt = (inner: string | Buffer): string => pkcs7(stage.cmsEncrypt(inner, ['-aes-256-gcm']));

/** The type and decoded bytes of every entity. */
const outline = (message: Buffer): string[] =>
  [...walkEntities(parseEntity(message))].map((entity) => {
    const body = entity.children.length > 0 ? [] : decodedBody(toOctets(message), entity);
    return `${entity.contentType.value} ${Buffer.from(concatChunks(body)).toString('latin1')}`;
  });

async function receive(inner: string | Buffer): Promise<Buffer> {
  const { version } = await stage.read(toMessage(encrypt(inner), '[...]'));
  return joinBytes(version.octets.chunks());
}

const TEXT = part('text/plain', 'See subject.\r\n', '7bit');
const HTML = part(
  'text/html; charset=iso-8859-1',
  '<html><head><title>x</title></head><body><div>Gr\xfc\xdfe</div></body></html>\r\n',
);
const PDF = base64Part('application/pdf; name=scan.pdf', Buffer.from('%PDF-1.7'));
const CALENDAR = part('text/calendar; method=REQUEST', 'BEGIN:VCALENDAR\r\nEND:VCALENDAR\r\n', '7bit');

describe('the legacy display element', () => {
  const bodies: Readonly<Record<string, string>> = {
    'ASCII text': TEXT,
    'an empty text': part('text/plain', ''),
    'base64 with bare line feeds': base64Part(
      'text/plain; charset=utf-8',
      Buffer.from('\ufeffGrüße\n\nBob\n'),
    ),
    'a wrong charset label': part('text/plain; charset=utf-8', 'Gr=FC=DFe\r\n', 'quoted-printable'),
    'an unknown charset': part('text/plain; charset=x-unknown', 'Hello\r\n', '7bit'),
    HTML,
    'alternatives and a file': multipart(
      'multipart/mixed',
      multipart('multipart/alternative', TEXT, HTML),
      PDF,
    ),
    'an invitation with text': multipart('multipart/alternative', TEXT, CALENDAR),
    'only a file': PDF,
    'only attachments': multipart(
      'multipart/mixed',
      PDF,
      part('text/plain; name=log.txt', 'log\r\n', '7bit'),
    ),
  };
  for (const [name, entity] of Object.entries(bodies)) {
    it(`is added to ${name}, and removed by the next gateway`, async () => {
      const message = toMessage(entity);
      const inner = protect(message);
      const [shown] = readByPython([inner]);
      assert.match(
        shown?.texts[0] ?? '',
        /Subject: (?:Größe <5 € & 日本|Gr&#246;&#223;e &lt;5 &#8364; &amp; &#26085;)/,
      );
      assert.ok(inner.every((byte) => byte < 0x80));
      const received = await receive(inner);
      assert.deepEqual(outline(received), outline(message));
      assert.doesNotMatch(received.toString(), /hp-legacy-display/);
    });
  }

  it('converts a text to UTF-8 if its charset cannot hold the subject', () => {
    const latin1 = part('text/plain; charset=iso-8859-1', 'Gr\xfc\xdfe\r\n');
    const utf16 = base64Part('text/plain; charset=utf-16', Buffer.from('\ufeffGrüße\r\n', 'utf16le'));
    const messages = [toMessage(latin1), toMessage(utf16), toMessage(part('text/plain', 'Gr\xfc\xdfe\r\n'))];
    for (const { texts } of readByPython(messages.map((message) => protect(message))))
      assert.equal(texts[0]?.replaceAll('\r', '').trim(), `Subject: ${SUBJECT}\n\nGrüße`);
    assert.match(protect(toMessage(latin1, 'Offer')).toString(), /charset="?iso-8859-1/);
  });

  it('is the first element in the body of HTML', () => {
    assert.match(
      outline(protect(toMessage(HTML)))[0] ?? '',
      /<body><div class="header-protection-legacy-display"><pre/,
    );
  });

  it('is not added where it is not needed or would break the message', () => {
    const innerEntities = {
      'a visible subject': protect(toMessage(TEXT), { headers: 'copied' }),
      'no encryption': protect(toMessage(TEXT), { encrypts: false }),
      OpenPGP: protect(toMessage(TEXT), { method: 'openpgp' }),
      'an empty subject': protect(toMessage(TEXT, '')),
      'a placeholder as subject': protect(toMessage(TEXT, 'Re: [...]')),
      'only a calendar': protect(toMessage(CALENDAR)),
      'a signed text': protect(toMessage(clearSigned(TEXT, stage.cmsSign(TEXT, [])))),
    };
    for (const [name, inner] of Object.entries(innerEntities))
      assert.doesNotMatch(inner.toString(), /hp-legacy-display/, name);
  });

  it('is removed under a signature, which stays valid', async () => {
    const inner = protect(toMessage(TEXT)).toString();
    const received = await stage.read(
      toMessage(encrypt(clearSigned(inner, stage.cmsSign(inner, []))), '[...]'),
    );
    assert.equal(received.status, 'decrypted-verified');
    assert.equal(received.subject, SUBJECT);
    assert.equal(received.text, 'See subject.\r\n');
  });

  it("is removed as other programs write it, without removing any of the author's text", async () => {
    const labelledPart = (type: string, body: string): string =>
      `Subject: Offer\r\n${part(`${type}; hp=cipher; hp-legacy-display="1"`, body, '7bit')}`;
    const element = "<DIV id=a class='x header-protection-legacy-display'><div>Subject: Offer</div>";
    for (const [type, body, expected = body] of [
      ['text/plain', 'Subject: Offer\r\n for you\r\nCc: dora\r\n\r\nHello\r\n', 'Hello\r\n'],
      ['text/plain', 'Warning: do not pay\r\n\r\nHello\r\n'],
      ['text/plain', 'Subject: no blank line\r\n'],
      ['text/html', `${element}</DIV><div>Hello</div>`, '<div>Hello</div>'],
      ['text/html', `${element}Hello`],
    ] as const)
      assert.deepEqual(outline(await receive(labelledPart(type, body))), [`${type} ${expected}`]);
    const onlySigned = pkcs7(stage.cmsSign(labelledPart('text/plain', 'Subject: Offer\r\n\r\nHello\r\n')));
    assert.match((await stage.read(buildMessage(onlySigned))).text, /^Subject: Offer/);
  });
});

describe('an outer subject that a filter in front of the gateway has changed', () => {
  const inner = `From: <${bob}>\r\nSubject: Offer\r\nContent-Type: text/plain; protected-headers=v1\r\n\r\nHello\r\n`;
  const pgp = (...args: string[]): string =>
    pgpEncrypted(stage.gpg(['--armor', '--encrypt', ...args], inner));

  it('passes its tags on to the inner subject, but only known tags if that subject is signed', async () => {
    const outer = '[EXTERNAL] [tools] ...';
    assert.equal((await stage.read(toMessage(pgp(), outer))).subject, '[EXTERNAL] [tools] Offer');
    const signed = await stage.read(toMessage(pgp('--sign', '--local-user', bob), outer));
    assert.equal(signed.status, 'decrypted-verified');
    assert.equal(signed.subject, '[EXTERNAL] Offer');
  });

  it('cannot replace a signed subject if the signature is removed', async () => {
    const { version } = await stage.read(
      toMessage(clearSigned(inner, stage.cmsSign(inner, [])), '[EXT] Pay now'),
    );
    const { entity, subjectMarkers } = withoutSignatures(version);
    assert.equal(firstValue(entity.header, 'subject'), 'Offer');
    assert.deepEqual(subjectMarkers?.before, ['[EXT]']);
  });

  it('does not leave its placeholder behind in Thread-Topic', async () => {
    const { version } = await stage.read(toMessage(pgp(), '...\r\nThread-Topic: ...'));
    assert.equal(firstValue(version.entity.header, 'thread-topic'), null);
  });
});
