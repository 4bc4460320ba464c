/** Nothing that was signed or encrypted is dropped: a payload without a MIME header becomes text or a file. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { deflateSync } from 'node:zlib';
import {
  buildMessage,
  clearSigned,
  type DecryptionStage,
  decryptionStage,
  type MessageSummary,
  pgpEncrypted,
  pkcs7,
} from './decryption-stage.ts';

let stage: DecryptionStage;
before(async () => {
  stage = await decryptionStage();
});
after(() => stage?.remove());

const BODY = 'Please do NOT pay the invoice 4711.\r\n\r\nThe other invoices can be paid today.\r\n';

/** One DER element. */
function element(tag: number, ...content: Buffer[]): Buffer {
  const body = Buffer.concat(content);
  const length = Buffer.from([0x84, 0, 0, 0, 0]);
  length.writeUInt32BE(body.length, 1);
  return Buffer.concat([Buffer.from([tag]), length, body]);
}
const oid = (hex: string): Buffer =>
  Buffer.from(`06${(hex.length / 2).toString(16).padStart(2, '0')}${hex}`, 'hex');

/** CompressedData (RFC 3274). */
function buildCompressed(content: string): Buffer {
  const inside = element(0x30, oid('2a864886f70d010701'), element(0xa0, element(0x04, deflateSync(content))));
  const zlib = element(0x30, oid('2a864886f70d0109100308'));
  const body = element(0x30, Buffer.from('020100', 'hex'), zlib, inside);
  return element(0x30, oid('2a864886f70d0109100109'), element(0xa0, body));
}

/** Each form in which a payload can arrive. */
const WRAPPERS: Readonly<Record<string, (payload: string) => string>> = {
  'S/MIME, opaque-signed': (payload) => pkcs7(stage.cmsSign(payload)),
  'S/MIME, clear-signed': (payload) => clearSigned(payload, stage.cmsSign(payload, [])),
  'S/MIME, encrypted with AES-CBC': (payload) => pkcs7(stage.cmsEncrypt(payload)),
  'S/MIME, encrypted with AES-GCM': (payload) => pkcs7(stage.cmsEncrypt(payload, ['-aes-256-gcm'])),
  'S/MIME, clear-signed, then encrypted': (payload) =>
    pkcs7(stage.cmsEncrypt(clearSigned(payload, stage.cmsSign(payload, [])))),
  'S/MIME, compressed': (payload) => pkcs7(buildCompressed(payload)),
  'PGP/MIME, encrypted': (payload) => pgpEncrypted(stage.gpg(['--armor', '--encrypt'], payload)),
};

const PAYLOADS: Readonly<Record<string, string>> = {
  'a text with an empty line': BODY,
  'a text whose first line looks like a field': `Note: do NOT pay the invoice 4711.\r\n\r\nThe others today.\r\n`,
  'a text that begins with a subject': `Subject: invoice 4711\r\nDo NOT pay it.\r\n\r\nThe others today.\r\n`,
  'one line': 'Do NOT pay the invoice 4711.',
  'letters beyond ASCII': 'Bitte die Rechnung 4711 NICHT überweisen.\r\n\r\nGrüße\r\n',
};

const normaliseSpaces = (text: string): string => text.replace(/\s+/g, ' ').trim();

describe('text that was signed or encrypted without a MIME header', () => {
  for (const [wrapper, wrap] of Object.entries(WRAPPERS)) {
    for (const [name, payload] of Object.entries(PAYLOADS)) {
      it(`is read in full (${wrapper}): ${name}`, async () => {
        const message = await stage.read(buildMessage(wrap(payload)));
        assert.ok(
          normaliseSpaces(message.text).includes(normaliseSpaces(payload)),
          `${message.report}\n${message.text}`,
        );
        assert.doesNotMatch(message.status, /not-opened|not-verified/, message.report);
      });
    }
  }

  it('is recognised as text in ANSI and in UTF-16', async () => {
    const text = 'Bitte NICHT überweisen.\r\n\r\nGrüße\r\n';
    for (const encoding of ['latin1', 'utf16le'] as const) {
      const mark = encoding === 'utf16le' ? '\ufeff' : '';
      const message = await stage.read(
        buildMessage(pkcs7(stage.cmsEncrypt(Buffer.from(mark + text, encoding)))),
      );
      assert.equal(message.text, text);
    }
  });
});

describe('a signed or encrypted payload', () => {
  const readSigned = (payload: string | Buffer): Promise<MessageSummary> =>
    stage.read(buildMessage(pkcs7(stage.cmsSign(payload))));

  it('has its text begin at the first header line that is not a field', async () => {
    const message = await readSigned(
      'Content-Type: text/plain\r\nDo NOT pay 4711.\r\n\r\nThe others today.\r\n',
    );
    assert.match(message.text, /^Do NOT pay 4711\.\r\n\r\nThe others today\./);
  });

  const PDF = Buffer.from([0x25, 0x50, 0x44, 0x46, 0, 1, 2, 0xff, 10]);
  const XML = '<?xml version="1.0"?>\n<Invoice/>\n';

  it('stays unchanged if it is a signed document and the only part, even inside encryption', async () => {
    const documents = [
      ['application/pkcs7-mime', 'offer.pdf.p7m', PDF],
      ['application/x-pkcs7-mime; smime-type=signed-data', 'invoice.xml.p7m', XML],
      ['application/octet-stream', 'INVOICE.P7M', XML],
      ['application/pkcs7-mime', 'message.eml.p7m', 'Content-Type: text/plain\r\n\r\nhello\r\n'],
    ] as const;
    for (const [type, name, content] of documents) {
      const document = stage.cmsSign(content);
      const part = pkcs7(document, `${type}; name="${name}"`);
      for (const entity of [part, pkcs7(stage.cmsEncrypt(part))]) {
        const message = await stage.read(buildMessage(entity));
        assert.deepEqual(message.files, { [name]: document });
        assert.equal(message.parts.length, 1);
        assert.equal(message.subject, 'plans');
        assert.equal(message.version.verdict.signature, 'none');
      }
    }
  });

  it('is verified as a message if it is a MIME entity, even under a name other than smime.p7m', async () => {
    const der = stage.cmsSign('Content-Type: text/plain\r\n\r\nhello\r\n');
    const message = await stage.read(buildMessage(pkcs7(der, 'application/pkcs7-mime; name="Message.p7m"')));
    assert.equal(message.status, 'verified');
    assert.equal(message.text, 'hello\r\n');
  });

  it('is shown, with the signed original attached, if it is a document named smime.p7m', async () => {
    for (const content of [PDF, XML]) {
      const original = stage.cmsSign(content);
      const message = await stage.read(buildMessage(pkcs7(original)));
      assert.match(message.parts[0]?.text ?? '', /^%PDF|<Invoice/);
      assert.deepEqual(message.files['signed-original.p7m.bin'], original);
      assert.equal(message.parts[1]?.type, 'application/octet-stream');
      assert.equal(message.version.signatureRemoved, true);
    }
  });

  it('keeps its name and its line endings if it is an encrypted text file', async () => {
    const decryptFile = async (name: string, cipher: string): Promise<unknown> => {
      const part = pkcs7(stage.cmsEncrypt(XML, [cipher]), `application/pkcs7-mime; name="${name}.p7m"`);
      return (await stage.read(buildMessage(part))).files;
    };
    assert.deepEqual(await decryptFile('invoice.xml', '-aes-256-gcm'), { 'invoice.xml': Buffer.from(XML) });
    assert.deepEqual(await decryptFile('orders.csv', '-aes256'), { 'orders.csv': Buffer.from(XML) });
    // CBC text may have been altered, and the name is outside the encryption.
    assert.deepEqual(await decryptFile('page.html', '-aes256'), { 'page.html.txt': Buffer.from(XML) });
  });

  it('keeps its type and content if it is a MIME entity', async () => {
    const entity = 'Content-Type: text/html; charset=utf-8\r\n\r\n<p>Grüße</p>\r\n';
    const message = await readSigned(entity);
    assert.deepEqual(message.parts, [{ type: 'text/html', name: '', text: '<p>Grüße</p>\r\n' }]);
  });
});
