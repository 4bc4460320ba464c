/** Building the MIME message for a reply that was written in a browser. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseAddressList } from '#domain/formats/address/address-list.ts';
import { listAttachments } from '#domain/formats/mime/attachment.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { type HeaderFields, MessageBuilder } from '#node/partners/page-kit/message-builder.ts';

const head: HeaderFields = {
  from: 'patient@mail.example',
  to: ['doctor@clinic.example'],
  cc: [],
  subject: 'Re: Befund',
  inReplyTo: '<1@clinic.example>',
  atMs: 1_770_000_000_000,
  references: '',
  quoted: '',
};

interface UploadedFile {
  readonly name: string;
  readonly type: string;
  readonly pieces: readonly Uint8Array[];
}

function buildMessage(changes: Partial<HeaderFields>, message: string, files: readonly UploadedFile[]) {
  const builder = new MessageBuilder('b0undary');
  const parts = [builder.begin({ ...head, ...changes }, message)];
  for (const { name, type, pieces } of files) {
    parts.push(
      builder.beginFile(name, type),
      ...pieces.map((piece) => builder.encodeChunk(piece)),
      builder.endFile(),
    );
  }
  parts.push(builder.end());
  const octets = toOctets(Buffer.concat(parts));
  const parsed = parseMime(octets);
  assert.ok(parsed.kind === 'continue');
  return { octets, entity: parsed.value };
}

describe('the message built for a reply', () => {
  it('contains the text and each file unchanged, however they are chunked', () => {
    const photo = Buffer.from(Array.from({ length: 1000 }, (_, i) => (i * 7) % 256));
    const pieces = [photo.subarray(0, 1), photo.subarray(1, 100), photo.subarray(100)];
    const { octets, entity } = buildMessage({}, 'Grüße\nund Dank', [
      { name: 'Foto 1.jpg', type: 'image/jpeg', pieces },
      { name: 'leer.txt', type: 'text/plain', pieces: [] },
    ]);
    assert.equal(firstValue(entity.header, 'subject'), 'Re: Befund');
    assert.equal(firstValue(entity.header, 'in-reply-to'), '<1@clinic.example>');
    const [text, jpeg, emptyFile] = entity.children.map((part) =>
      Buffer.concat([...decodedBody(octets, part)]),
    );
    assert.equal(text!.toString(), 'Grüße\r\nund Dank');
    assert.deepEqual(jpeg, photo);
    assert.equal(emptyFile!.length, 0);
    assert.deepEqual(
      listAttachments(entity).map(({ name, type }) => ({ name, type })),
      [
        { name: 'Foto 1.jpg', type: 'image/jpeg' },
        { name: 'leer.txt', type: 'text/plain' },
      ],
    );
  });

  it('allows no header injection through a subject, a name or a type', () => {
    const injection = 'x\r\nBcc: eve@evil.example\u2028';
    const { entity } = buildMessage(
      { subject: injection, inReplyTo: '<a\r\nBcc: eve@evil.example>' },
      'text',
      [{ name: `${injection}.txt`, type: 'text/html\r\nX-Evil: 1', pieces: [Buffer.from('x')] }],
    );
    assert.equal(firstValue(entity.header, 'bcc'), null);
    assert.equal(firstValue(entity.header, 'in-reply-to'), null);
    const [file] = listAttachments(entity);
    assert.equal(file?.type, 'application/octet-stream');
    assert.equal(firstValue(entity.children[1]!.header, 'x-evil'), null);
  });

  it('numbers files with the same name', () => {
    const files = ['image.jpg', 'Image.jpg', 'image.jpg'].map((name) => ({
      name,
      type: 'image/jpeg',
      pieces: [],
    }));
    assert.deepEqual(
      listAttachments(buildMessage({}, '', files).entity).map(({ name }) => name),
      ['image.jpg', 'Image (2).jpg', 'image (3).jpg'],
    );
  });

  it("keeps the author's name as text in From", () => {
    for (const name of ['Lopez, Mia', 'Jürgen "J." Müller', 'x" <eve@evil.example>,\r\n"y']) {
      const list = parseAddressList(
        firstValue(buildMessage({ fromName: name }, '', []).entity.header, 'from') ?? '',
      );
      assert.deepEqual(
        list.ok && list.mailboxes.map((mailbox) => ({ name: mailbox.name, address: mailbox.address.text })),
        [{ name: name.replace('\r\n', ' '), address: head.from }],
      );
    }
  });

  it('strips paths and direction overrides from file names', () => {
    const names = ['../../etc/passwd', 'C:\\Users\\a\\b.txt', '..', '', 'a\u202egpj.exe'];
    const { entity } = buildMessage(
      {},
      'text',
      names.map((name) => ({ name, type: 'text/plain', pieces: [] })),
    );
    assert.deepEqual(
      listAttachments(entity).map((a) => a.name),
      ['passwd', 'b.txt', 'file', 'file (2)', 'agpj.exe'],
    );
  });
});
