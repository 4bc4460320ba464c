/** Messages in which one piece of content is spread over several parts, as Proton Mail and PGP Partitioned send them. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import {
  bob,
  buildMessage,
  dora,
  multipart,
  type OpeningStage,
  openingStage,
  type ReadMail,
} from './opening-stage.ts';

let stage: OpeningStage;
before(async () => {
  stage = await openingStage();
});
after(() => stage?.remove());

const textPart = (content: string | Buffer): string => `Content-Type: text/plain\r\n\r\n${content}`;
const filePart = (name: string, content: Buffer, type = 'application/octet-stream'): string =>
  `Content-Type: ${type}; name="${name}"\r\nContent-Transfer-Encoding: base64\r\n\r\n${content.toString('base64').replace(/.{76}/g, '$&\r\n')}`;
const encrypt = (content: string, ...args: string[]): Buffer => stage.gpg([...args, '--encrypt'], content);
const signedBy = (address: string): string[] => ['--sign', '--local-user', address];
const signedText = (): string => textPart(encrypt('see the offer\n', '--armor', ...signedBy(bob)));
const readParts = (...parts: string[]): Promise<ReadMail> =>
  stage.read(buildMessage(multipart('multipart/mixed', ...parts)));

describe('PGP/MIME that was converted to multipart/mixed', () => {
  const readConverted = (body: string): Promise<ReadMail> => {
    const entity = `Subject: the real subject\r\nContent-Type: text/plain; protected-headers="v1"\r\n\r\nsecret plans\r\n`;
    return readParts(
      textPart(body),
      filePart('attachment.pgp', Buffer.from('Version: 1\r\n\r\n'), 'application/pgp-encrypted'),
      filePart('encrypted.asc', encrypt(entity, '--armor', ...signedBy(bob))),
    );
  };

  it('is decrypted and verified if the only other text is the placeholder of Proton Mail Bridge', async () => {
    const mail = await readConverted('Empty Message');
    assert.equal(mail.status, 'decrypted-verified');
    assert.equal(mail.subject, 'the real subject');
    assert.equal(mail.text.trim(), 'secret plans');
  });

  it('keeps any other text, and is then not reported as verified', async () => {
    const mail = await readConverted('Empty Message\r\nPay to the new account.');
    assert.equal(mail.status, 'decrypted-not-verified');
    assert.match(mail.text, /new account/);
  });
});

describe('the text of a message in an encrypted file', () => {
  const PLAINTEXT = 'Grüße aus Köln';
  const bodyText = ({ parts }: ReadMail): string =>
    parts.flatMap((part) => (part.name === '' ? part.text.trim() : [])).join('\n');

  it('becomes the body if nothing else is there', async () => {
    const armour = encrypt(PLAINTEXT, '--armor');
    for (const part of [
      filePart('message', armour),
      filePart('noname', encrypt(PLAINTEXT, '--armor', '--set-filename', 'msg.txt')),
      filePart('encrypted.asc', armour, 'text/plain'),
      filePart('msg.gpg', encrypt(PLAINTEXT)),
    ])
      for (const mail of [await readParts(textPart(''), part), await stage.read(buildMessage(part))]) {
        assert.equal(mail.status, 'decrypted');
        assert.equal(bodyText(mail), PLAINTEXT);
        assert.deepEqual(mail.files, {});
      }
  });

  it('becomes the body and attachments if it is a PGP/MIME payload', async () => {
    const entity = multipart(
      'multipart/mixed',
      textPart('see the offer'),
      filePart('offer.pdf', Buffer.from('%PDF')),
    );
    const mail = await readParts(textPart(''), filePart('encrypted.asc', encrypt(entity, ...signedBy(bob))));
    assert.equal(mail.status, 'decrypted-verified');
    assert.equal(bodyText(mail), 'see the offer');
    assert.deepEqual(mail.files, { 'offer.pdf': Buffer.from('%PDF') });
  });

  it('is attached beside other text, so that a reply cannot quote it', async () => {
    const mail = await readParts(
      textPart('Please reply.'),
      filePart('message', encrypt(PLAINTEXT, '--armor')),
    );
    assert.doesNotMatch(bodyText(mail), /Köln/);
    assert.ok(mail.files['decrypted-message.txt']?.includes(PLAINTEXT));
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
      const mail = await withSignature(signature, type);
      assert.match(mail.report, /^The message was encrypted\. Each part of the message is signed by bob@/);
      assert.doesNotMatch(mail.report, /not checked/);
      assert.equal(mail.status, 'decrypted-not-verified');
      assert.equal(mail.subject, 'plans');
      assert.deepEqual(
        mail.parts.map(({ name }) => name),
        ['', 'offer.pdf', 'offer.pdf.sig'],
      );
      assert.deepEqual(mail.files, { 'offer.pdf': Buffer.from(OFFER), 'offer.pdf.sig': signature });
    }
  });

  it('does not count if it covers other content, or is not the sender’s', async () => {
    for (const signature of [sign('%PDF another offer'), sign(OFFER, dora), Buffer.from('no signature')]) {
      const mail = await withSignature(signature);
      assert.match(mail.subject, /only partly signed/);
      assert.deepEqual(mail.files['offer.pdf.sig'], signature);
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
  const withHtml = (...args: string[]): Promise<ReadMail> =>
    readParts(signedText(), filePart('PGPexch.htm.pgp', encrypt(HTML, ...args)));

  it('becomes the alternative to the text if the sender signed both', async () => {
    const mail = await withHtml(...signedBy(bob));
    assert.deepEqual(
      mail.parts.map((part) => [part.type, part.name, part.text.trim()]),
      [
        ['text/plain', '', 'see the offer'],
        ['text/html', '', HTML],
      ],
    );
    assert.equal(mail.version.entity.children[0]?.contentType.value, 'multipart/alternative');
    assert.match(mail.report, /Each part of the message is signed by bob@/);
  });

  it('stays a file if the sender did not sign it, so that it cannot replace the signed text', async () => {
    for (const args of [[], signedBy(dora)]) {
      const mail = await withHtml(...args);
      assert.deepEqual(mail.files, { 'PGPexch.htm': Buffer.from(HTML) });
      assert.ok(mail.parts.every(({ type }) => type !== 'text/html'));
    }
  });
});
