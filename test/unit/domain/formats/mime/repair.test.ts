/** What is mended in mails of the own programs, and what stays. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { attachmentsOf } from '#domain/formats/mime/attachment.ts';
import { type Octets, octetsOf } from '#domain/formats/mime/octets.ts';
import { repairMail } from '#domain/formats/mime/repair.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { bytesOf, mail, parsed } from '../../../../support/domain/formats/mime/fixture.ts';

/** As the mail line does it: until nothing is left to mend. */
function mended(text: string): string {
  let octets: Octets = octetsOf(mail(text));
  for (let turn = 0; turn < 4; turn += 1) {
    const next = repairMail(octets, parsed(octets), () => `new${turn}`);
    if (next === null) break;
    octets = octetsOf(bytesOf(next.chunks()));
  }
  return bytesOf(octets.chunks()).toString().replaceAll('\r\n', '\n');
}

describe('a mail of a script', () => {
  it('keeps fields without an address in its header', () => {
    for (const text of [
      'Subject: Backup\nFrom: backup\nTo: admin\n\nok\n',
      'From: Scanner 2nd floor\nSubject: Scan\nTo: Office\n\nok\n',
      'From: a@b.example\nTo: c@d.example\nCc:\n\nok\n',
      'From: a@b.example\nDate: Fri, 18 Dec 2026\n\nok\n',
    ]) {
      assert.equal(mended(text), text);
    }
  });
  it('keeps its From where the empty line is missing', () => {
    assert.equal(
      mended('Subject: Backup\nTo: admin\nFrom: Backup Server\nAll went well.\n'),
      'Subject: Backup\nTo: admin\nFrom: Backup Server\n\nAll went well.\n',
    );
  });
  it('has its text as text, from the first line that is no field', () => {
    assert.equal(
      mended('Subject: Backup\nHost: db1\nDate: yesterday\n\nok\n'),
      'Subject: Backup\n\nHost: db1\nDate: yesterday\n\nok\n',
    );
  });
});

describe('text beside the parts', () => {
  const multipart = (before: string, after: string): string =>
    `From: a@b.example\nMIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=b\n\n${before}--b\n\nx\n--b--\n${after}`;

  it('stays a preamble or an epilogue in a well-formed message', () => {
    for (const type of ['mixed', 'alternative', 'related', 'report; report-type=delivery-status']) {
      for (const [before, after] of [
        ['Your client is too old for this.\n', ''],
        ['', 'scanned for viruses\n'],
        ['Für alte Programme\n', '--b--\nfooter\n'],
      ] as const) {
        const text = multipart(before, after).replace('/mixed', `/${type}`);
        assert.equal(mended(text), text);
      }
    }
  });
  it('becomes a part where a fault hides it', () => {
    assert.match(mended(multipart('', '--b\n\nsecond part\n--b--\n')), /^--new0\n\n+second part\n--new0--$/m);
    assert.match(mended(multipart('Hello Kim\n', '').replace('\n\n', '\n')), /^--new0\n\nHello Kim\n/m);
  });
});

describe('a mail that is encrypted or signed as a whole', () => {
  it('stays that, with an odd line in its header', () => {
    for (const type of [
      'application/pkcs7-mime; smime-type=enveloped-data',
      'multipart/signed; boundary=b',
    ]) {
      const text = `From: a@b.example\nan odd line\nSubject: x\nContent-Type: ${type}\n\n--b\n\nx\n--b--\n`;
      assert.equal(mended(text), text);
    }
  });
});

describe('an attachment in a malformed multipart', () => {
  const HEAD = 'Content-Type: multipart/mixed; boundary="b+"\n';
  const PDF = 'Content-Type: application/pdf; name=a.pdf\nContent-Transfer-Encoding: base64\n\nJVBERg==\n';
  const body = (file: string): string => `--b+\n\nHello\n--b+\n${file}--b+--\n`;
  const cases = {
    'after the close delimiter': `${HEAD}\n--b+\n\nHello\n--b+--\n\n--b+\n${PDF}--b+--\n`,
    'between close delimiters': `${HEAD}\n--b+\n\nHello\n--b+--\n${PDF}--b+--\n`,
    'with its name on an unindented line': `${HEAD}\n${body(PDF.replace(' name', '\nname'))}`,
    'with that line last in its header': `${HEAD}\n${body('Content-Disposition: attachment;\nfilename=a.pdf\n\n%PDF\n')}`,
    'in a base64 body': `${HEAD}Content-Transfer-Encoding: base64\n\n${mail(body(PDF)).toString('base64')}\n`,
  };
  for (const [where, text] of Object.entries(cases)) {
    it(`keeps its name and content ${where}`, () => {
      const octets = octetsOf(mail(mended(text)));
      const files = attachmentsOf(parsed(octets)).map(({ name, entity }) => [
        name,
        bytesOf(decodedBody(octets, entity)).toString(),
      ]);
      assert.deepEqual(files, [['a.pdf', '%PDF']]);
    });
  }
});
