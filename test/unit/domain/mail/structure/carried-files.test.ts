/** What counts as an attachment, and as a meeting request. Disguised cases: test/integration/node/mail/pipeline/never-unencrypted.test.ts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { extractMessageProperties } from '#domain/mail/properties.ts';
import { findFilesInText } from '#domain/mail/structure/files-in-text.ts';
import { CLIENT_MESSAGES } from '#test/support/client-messages.ts';
import { mail, parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import {
  binaryPart,
  calendar,
  multipart,
  part,
} from '#test/support/node/mail/pipeline/disguised-messages.ts';

function extractProperties(entity: string) {
  const bytes = mail(entity.replaceAll('\r', ''));
  return extractMessageProperties(toOctets(bytes), parseEntity(bytes));
}
const attachmentNames = (entity: string): string[] =>
  extractProperties(entity).attachments.map(({ name, isOpaque }) => (isOpaque ? 'opaque' : name));
const picture = binaryPart('image/png; name=logo.png', 'png', 'Content-ID: <logo@x>');
const multipartRelated = (html: string): string => multipart('related', [part('text/html', html), picture]);

describe('attachments', () => {
  it('include an image only if the HTML does not show it inline', () => {
    const withPictures = Object.entries(CLIENT_MESSAGES).filter(([name]) => name.includes('within the text'));
    assert.ok(withPictures.length > 0);
    for (const [name, entity] of withPictures) assert.deepEqual(attachmentNames(entity), [], name);
    assert.deepEqual(attachmentNames(multipartRelated('<img src="cid:logo%40x">')), []);
    assert.deepEqual(attachmentNames(multipartRelated('<p>No picture</p>')), ['logo.png']);
  });

  it('include an image that only an attached message refers to', () => {
    const attached = part('message/rfc822; name=a.eml', part('text/html', '<img src="cid:logo@x">'));
    assert.deepEqual(attachmentNames(multipart('related', [attached, picture])), ['a.eml', 'logo.png']);
  });

  it('of an Outlook item cannot be inspected', () => {
    const namesInItem = (type: string, storage: string): string[] =>
      attachmentNames(binaryPart(type, Buffer.from(storage, 'utf16le').toString('latin1')));
    for (const type of ['application/vnd.ms-outlook', 'application/octet-stream; name=Findings.MSG'])
      assert.deepEqual(namesInItem(type, '__attach_version1.0_#00000000'), ['opaque']);
    assert.deepEqual(namesInItem('application/vnd.ms-outlook; name=a.msg', '__recip_version1.0_#00000000'), [
      'a.msg',
    ]);
  });

  it('are found in a long text, however it is chunked', () => {
    const text = Buffer.from(`${'prose\r\n'.repeat(10)}begin 644 a.pdf\r\n\r\n#86)C\r\nend\r\n`);
    for (let offset = 0; offset < text.length; offset += 1)
      assert.deepEqual(findFilesInText([text.subarray(0, offset), text.subarray(offset)]), [
        { name: 'a.pdf', type: '' },
      ]);
  });

  it('are found in a text by their encoding, not by words', () => {
    const namesInText = (body: string): string[] => attachmentNames(part('text/plain', body));
    assert.deepEqual(namesInText('begin 644 my scan.pdf\n#86)C\n`\nend'), ['my scan.pdf']);
    assert.deepEqual(namesInText('=ybegin line=128 size=3 name=scan.pdf\nabc\n=yend'), ['scan.pdf']);
    const labelled = 'Content-Transfer-Encoding: x-uuencode\n\nbegin 644 a.pdf\n#86)C\n`\nend\n';
    assert.deepEqual(attachmentNames(labelled), ['a.pdf']);
    assert.deepEqual(namesInText('begin 2027 with a plan\nand keep to it'), []);
    assert.deepEqual(namesInText('-----BEGIN PGP MESSAGE-----\nComment: x\n\nowGbwMvM'), ['opaque']);
    assert.deepEqual(namesInText('-----BEGIN PGP MESSAGE-----\n\nhQEMA9AU'), []);
  });

  it('include unnamed text that is not a body, and a signed document', () => {
    assert.deepEqual(
      attachmentNames(multipart('mixed', [part('text/plain', 'x'), part('text/csv', 'a,b')])),
      ['unnamed.csv'],
    );
    assert.deepEqual(attachmentNames(binaryPart('application/pkcs7-mime; name=invoice.xml.p7m', 'x')), [
      'invoice.xml.p7m',
    ]);
  });

  it('have every name under which a client may save them, and count once', () => {
    const cases = [
      ['application/octet-stream; name="a.pdf"', 'attachment; filename=""'],
      ['application/octet-stream; name="a.pdf"', 'attachment; filename=ATT00001.bin'],
      ['application/octet-stream; filename="a.pdf"', 'attachment'],
      ['application/octet-stream', 'attachment filename="a.pdf"'],
      ['application/octet-stream', 'filename="a.pdf"'],
      ['application/octet-stream', "attachment; filename='a.pdf'"],
      ['application/octet-stream', 'attachment; filename="a.pdf."'],
      ['application/octet-stream', 'attachment; filename*1="a."; filename*2="pdf"'],
      ['application/octet-stream; charset=utf-8 name="a.pdf"', 'attachment'],
      ['application/octet-stream', 'attachment; filename="=?ibm850?B?YS5wZGY=?="'],
      ['application/octet-stream', 'attachment\nContent-Description: a.pdf'],
      ['application/octet-stream', 'attachment\nContent-Location: a.pdf'],
      ['application/pdf', 'attachment; filename=a'],
    ] as const;
    for (const [type, disposition] of cases) {
      const { attachments } = extractProperties(binaryPart(type, 'x', `Content-Disposition: ${disposition}`));
      assert.ok(
        attachments.some(({ name }) => name === 'a.pdf'),
        `${type}, ${disposition}`,
      );
      assert.equal(attachments.filter(({ isInside }) => !isInside).length, 1);
    }
    const usual = binaryPart('image/jpeg; name=a.JPG', 'x', 'Content-Disposition: inline; filename=ab.jpg');
    assert.deepEqual(attachmentNames(usual), ['ab.jpg']);
  });

  it('have the type that their extension implies, and the reverse', () => {
    assert.deepEqual(extractProperties(binaryPart('application/octet-stream; name=a.PDF', 'x')).attachments, [
      { name: 'a.PDF', type: 'application/octet-stream' },
      { name: 'a.PDF', type: 'application/pdf', isInside: true },
    ]);
    assert.deepEqual(attachmentNames(binaryPart('application/vnd.ms-excel', 'x')), ['unnamed.xls']);
  });

  it('are opaque where only a lenient client finds them', () => {
    const closed = part('multipart/mixed; boundary=b', '--b\n\nHello\n--b--\n');
    assert.deepEqual(attachmentNames(`${closed}--b\n${picture}\n--b--\n`), ['opaque']);
    assert.deepEqual(attachmentNames(`${closed}Scanned for viruses\n--b--\n`), []);
    assert.deepEqual(attachmentNames(binaryPart('application/octet-stream;\nname=a.pdf', 'content')), [
      'opaque',
    ]);
  });

  it('are not reported as opaque if a bounce returns only the header of a multipart message', () => {
    const returned = part('message/rfc822', part('multipart/mixed; boundary=gone', ''));
    assert.ok(!attachmentNames(multipart('report', [part('text/plain', 'x'), returned])).includes('opaque'));
  });

  it('are opaque after the first 50 encoded messages', () => {
    const encoded = binaryPart('message/rfc822; name=a.eml', part('text/plain', 'x'));
    assert.deepEqual(attachmentNames(multipart('mixed', Array(51).fill(encoded))).slice(49), [
      'a.eml',
      'opaque',
    ]);
  });
});

describe('a meeting request', () => {
  it('may have an inline logo, a link to a file and an alarm sound, but no attached image', () => {
    const valarm = ['BEGIN:VALARM', 'ATTACH;VALUE=URI:Chord', 'END:VALARM'];
    const event = calendar('REQUEST', 'ATTACH;FILENAME="a:b":https://files.example/1', ...valarm);
    const request = part('text/calendar; method=REQUEST; name=meeting.ics', event);
    assert.ok(
      extractProperties(multipart('alternative', [multipartRelated('<img src="cid:logo@x">'), request]))
        .isCalendar,
    );
    assert.ok(
      !extractProperties(multipart('alternative', [multipartRelated('<p>Hello</p>'), request])).isCalendar,
    );
  });
});

describe('a message from outside', () => {
  it('is not encrypted if its armour holds only compressed data', () => {
    assert.ok(!extractProperties(part('text/plain', '-----BEGIN PGP MESSAGE-----\n\nowGbwMvM')).isEncrypted);
    assert.ok(extractProperties(part('text/plain', '-----BEGIN PGP MESSAGE-----\n\nhQEMA9AU')).isEncrypted);
  });
});
