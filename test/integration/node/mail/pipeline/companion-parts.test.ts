/** Messages in which one piece of content is spread over several parts, as Proton Mail and PGP Partitioned send them. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import {
  bob,
  buildMessage,
  type DecryptionStage,
  decryptionStage,
  dora,
  type MessageSummary,
  multipart,
} from './decryption-stage.ts';

let stage: DecryptionStage;
before(async () => {
  stage = await decryptionStage();
});
after(() => stage?.remove());

const textPart = (content: string | Buffer): string => `Content-Type: text/plain\r\n\r\n${content}`;
const filePart = (name: string, content: Buffer, type = 'application/octet-stream'): string =>
  `Content-Type: ${type}; name="${name}"\r\nContent-Transfer-Encoding: base64\r\n\r\n${content.toString('base64').replace(/.{76}/g, '$&\r\n')}`;
const encrypt = (content: string, ...args: string[]): Buffer => stage.gpg([...args, '--encrypt'], content);
const signedBy = (address: string): string[] => ['--sign', '--local-user', address];
const signedText = (): string => textPart(encrypt('see the offer\n', '--armor', ...signedBy(bob)));
const readParts = (...parts: string[]): Promise<MessageSummary> =>
  stage.read(buildMessage(multipart('multipart/mixed', ...parts)));

describe('PGP/MIME that was converted to multipart/mixed', () => {
  const readConverted = (body: string): Promise<MessageSummary> => {
    const entity = `Subject: the real subject\r\nContent-Type: text/plain; protected-headers="v1"\r\n\r\nsecret plans\r\n`;
    return readParts(
      textPart(body),
      filePart('attachment.pgp', Buffer.from('Version: 1\r\n\r\n'), 'application/pgp-encrypted'),
      filePart('encrypted.asc', encrypt(entity, '--armor', ...signedBy(bob))),
    );
  };

  it('is decrypted and verified if the only other text is the placeholder of Proton Mail Bridge', async () => {
    const message = await readConverted('Empty Message');
    assert.equal(message.status, 'decrypted-verified');
    assert.equal(message.subject, 'the real subject');
    assert.equal(message.text.trim(), 'secret plans');
  });

  it('keeps any other text, and is then not reported as verified', async () => {
    const message = await readConverted('Empty Message\r\nPay to the new account.');
    assert.equal(message.status, 'decrypted-not-verified');
    assert.match(message.text, /new account/);
  });
});

describe('the text of a message in an encrypted file', () => {
  const PLAINTEXT = 'Grüße aus Köln';
  const bodyText = ({ parts }: MessageSummary): string =>
    parts.flatMap((part) => (part.name === '' ? part.text.trim() : [])).join('\n');

  it('becomes the body if nothing else is there', async () => {
    const armour = encrypt(PLAINTEXT, '--armor');
    for (const part of [
      filePart('message', armour),
      filePart('noname', encrypt(PLAINTEXT, '--armor', '--set-filename', 'msg.txt')),
      filePart('encrypted.asc', armour, 'text/plain'),
      filePart('msg.gpg', encrypt(PLAINTEXT)),
    ])
      for (const message of [await readParts(textPart(''), part), await stage.read(buildMessage(part))]) {
        assert.equal(message.status, 'decrypted');
        assert.equal(bodyText(message), PLAINTEXT);
        assert.deepEqual(message.files, {});
      }
  });

  it('becomes the body and attachments if it is a PGP/MIME payload', async () => {
    const entity = multipart(
      'multipart/mixed',
      textPart('see the offer'),
      filePart('offer.pdf', Buffer.from('%PDF')),
    );
    const message = await readParts(
      textPart(''),
      filePart('encrypted.asc', encrypt(entity, ...signedBy(bob))),
    );
    assert.equal(message.status, 'decrypted-verified');
    assert.equal(bodyText(message), 'see the offer');
    assert.deepEqual(message.files, { 'offer.pdf': Buffer.from('%PDF') });
  });

  it('is attached beside other text, so that a reply cannot quote it', async () => {
    const message = await readParts(
      textPart('Please reply.'),
      filePart('message', encrypt(PLAINTEXT, '--armor')),
    );
    assert.doesNotMatch(bodyText(message), /Köln/);
    assert.ok(message.files['decrypted-message.txt']?.includes(PLAINTEXT));
  });

  it('stays a file if it has a name of its own', async () => {
    const table = 'a;b\n1;2\n';
    for (const [name, part] of [
      ['report.csv', filePart('encrypted.asc', encrypt(table, '--armor', '--set-filename', 'report.csv'))],
      ['report', filePart('report', encrypt(table, '--armor'))],
    ] as const)
      for (const body of ['', 'See the file.'])
        assert.deepEqual((await readParts(textPart(body), part)).files, { [name]: Buffer.from(table) });
  });
});

describe('a detached signature beside an encrypted file', () => {
  const OFFER = '%PDF offer';
  const sign = (content: string, by = bob): Buffer =>
    stage.gpg(['--local-user', by, '--detach-sign'], content);
  const withSignature = (signature: Buffer, type = 'application/pgp-signature', ...others: string[]) =>
    readParts(
      signedText(),
      filePart('offer.pdf.pgp', encrypt(OFFER)),
      filePart('offer.pdf.sig', signature, type),
      ...others,
    );

  it('counts for the decrypted file, and is delivered with it', async () => {
    const signature = sign(OFFER);
    for (const type of ['application/pgp-signature', 'application/octet-stream']) {
      const message = await withSignature(signature, type);
      assert.match(message.report, /^The message was encrypted\. Each part of the message is signed by bob@/);
      assert.doesNotMatch(message.report, /not checked/);
      assert.equal(message.status, 'decrypted-not-verified');
      assert.equal(message.subject, 'plans');
      assert.deepEqual(
        message.parts.map(({ name }) => name),
        ['', 'offer.pdf', 'offer.pdf.sig'],
      );
      assert.deepEqual(message.files, { 'offer.pdf': Buffer.from(OFFER), 'offer.pdf.sig': signature });
    }
  });

  it('does not count if it covers other content, or is not the sender’s', async () => {
    for (const signature of [sign('%PDF another offer'), sign(OFFER, dora), Buffer.from('no signature')]) {
      const message = await withSignature(signature);
      assert.match(message.subject, /only partly signed/);
      assert.deepEqual(message.files['offer.pdf.sig'], signature);
    }
  });

  it('does not cover a second part of the same name', async () => {
    const type = 'application/pgp-signature';
    const others = [
      filePart('offer.pdf.sig', Buffer.from('added'), type),
      filePart('offer.pdf.pgp', encrypt('%PDF forged')),
    ];
    for (const other of others)
      assert.match((await withSignature(sign(OFFER), type, other)).subject, /only partly signed/);
  });
});

describe('the HTML of a PGP Partitioned message', () => {
  const HTML = '<p>see the <a href="https://partner.example/">offer</a>, Grüße</p>';
  const withHtml = (...args: string[]): Promise<MessageSummary> =>
    readParts(signedText(), filePart('PGPexch.htm.pgp', encrypt(HTML, ...args)));

  it('becomes the alternative to the text if the sender signed both', async () => {
    const message = await withHtml(...signedBy(bob));
    assert.deepEqual(
      message.parts.map((part) => [part.type, part.name, part.text.trim()]),
      [
        ['text/plain', '', 'see the offer'],
        ['text/html', '', HTML],
      ],
    );
    assert.equal(message.version.entity.children[0]?.contentType.value, 'multipart/alternative');
    assert.match(message.report, /Each part of the message is signed by bob@/);
  });

  it('stays a file if the sender did not sign it, so that it cannot replace the signed text', async () => {
    for (const args of [[], signedBy(dora)]) {
      const message = await withHtml(...args);
      assert.deepEqual(message.files, { 'PGPexch.htm': Buffer.from(HTML) });
      assert.ok(message.parts.every(({ type }) => type !== 'text/html'));
    }
  });
});
