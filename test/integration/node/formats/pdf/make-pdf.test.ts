/** A message as an encrypted PDF, read by third-party programs. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { standardTemplate } from '#domain/partners/pdf/standard-texts.ts';
import { makePdf } from '#node/formats/pdf/make-pdf.ts';
import { readByPdfJs } from '#test/support/node/formats/pdf/pdf-reader.ts';
import {
  multipartMail,
  PASSWORD,
  PdfOnDisk,
  part,
  pdfFixture,
  pdfRequest,
  renderPdf,
  textMail,
  withPdf,
} from '#test/support/node/formats/pdf/pdf-tools.ts';

const REPORT = Buffer.from('%PDF-1.4 the report itself, with the word Zanzibar in it');
const MESSAGE = multipartMail('Your results, Kilimanjaro', 'multipart/mixed', [
  part(
    ['Content-Type: text/plain; charset=utf-8', 'Content-Transfer-Encoding: 8bit'],
    'Dear Bo,\r\n\r\nthe laboratory found Samarkand in your blood. 👍\r\n',
  ),
  part(['Content-Type: application/pdf', 'Content-Disposition: attachment; filename="Timbuktu.pdf"'], REPORT),
  part(
    ['Content-Type: image/png', 'Content-Disposition: attachment; filename="scan.png"'],
    pdfFixture('logo.png'),
  ),
]);

describe('the PDF of a message', () => {
  for (const algorithm of ['aes-256', 'aes-128'] as const) {
    it(`is encrypted with ${algorithm}, and qpdf, Poppler and PDF.js read it with the password`, async () => {
      const password = 'Wolke-Anker-7';
      const pdf = renderPdf(MESSAGE, { algorithm, password, attachOriginal: true });
      withPdf(
        pdf,
        (pdfFile) => {
          pdfFile.check();
          const { out } = pdfFile.run('qpdf', ['--show-encryption', pdfFile.path]);
          assert.match(out, algorithm === 'aes-256' ? /R = 6/ : /R = 4/);
          assert.match(
            out,
            algorithm === 'aes-256' ? /file encryption method: AESv3/ : /file encryption method: AESv2/,
          );
          assert.match(out, /stream encryption method: AES/);
          const text = pdfFile.text();
          for (const word of [
            'Kilimanjaro',
            'Samarkand',
            'Dr. Ada Sender',
            '28 November 2026',
            'Reply securely',
            'Timbuktu.pdf',
          ]) {
            assert.ok(text.includes(word), `${word} is not in the text`);
          }
          assert.deepEqual(pdfFile.attachments().sort(), [
            'Timbuktu.pdf',
            'original message.eml',
            'scan.png',
          ]);
          assert.deepEqual(pdfFile.attachment('Timbuktu.pdf'), REPORT);
          assert.deepEqual(pdfFile.attachment('original message.eml'), MESSAGE);
          assert.deepEqual(pdfFile.attachment('scan.png'), pdfFixture('logo.png'));
        },
        password,
      );
      const pdfJsResult = await readByPdfJs(pdf, password);
      assert.ok(pdfJsResult.text.includes('Samarkand in your blood'));
      assert.deepEqual(pdfJsResult.attachments, ['Timbuktu.pdf', 'original message.eml', 'scan.png']);
      assert.equal(pdfJsResult.language, 'en');
    });
  }

  it('does not open with no password, a wrong one, or one that differs only in case or a trailing space', async () => {
    const pdf = renderPdf(MESSAGE);
    withPdf(pdf, (pdfFile) => {
      for (const wrong of ['', 'wrong', PASSWORD.toLowerCase(), `${PASSWORD} `]) {
        assert.notEqual(pdfFile.run('qpdf', ['--check', pdfFile.path], wrong).status, 0);
        assert.notEqual(pdfFile.run('pdftotext', [pdfFile.path, '-'], wrong).status, 0);
        assert.notEqual(pdfFile.run('pdfdetach', ['-list', pdfFile.path], wrong).status, 0);
      }
    });
    await assert.rejects(readByPdfJs(pdf, 'wrong'), { name: 'PasswordException' });
    await assert.rejects(readByPdfJs(pdf, ''), { name: 'PasswordException' });
  });

  it('opens with passwords of any script', async () => {
    for (const password of [
      'пароль-Ключ',
      '密码パスワード',
      'סיסמה',
      'كلمة السر',
      'clé à molette',
      '🔑🔑🔑',
      'x'.repeat(127),
    ]) {
      const pdf = renderPdf(textMail('Any', 'The word is Samarkand.'), { password });
      const inspectPdf = (pdfFile: PdfOnDisk) => {
        assert.equal(pdfFile.run('qpdf', ['--check', pdfFile.path]).status, 0, password);
        // Poppler's tools accept only 32 bytes on the command line.
        if (Buffer.byteLength(password) <= 32) assert.ok(pdfFile.text().includes('Samarkand'), password);
      };
      withPdf(pdf, inspectPdf, password);
      assert.ok((await readByPdfJs(pdf, password)).text.includes('Samarkand'), password);
    }
  });

  it('opens with the normalised password, however it was typed (SASLprep, RFC 4013)', () => {
    const pdf = renderPdf(textMail('Any', 'The word is Samarkand.'), {
      password: 'ﬁle\u00a0cafe\u0301\u00ad',
    });
    withPdf(pdf, (pdfFile) => assert.ok(pdfFile.text().includes('Samarkand')), 'file café');
  });

  it('rejects an invalid password', () => {
    const findPasswordProblem = (password: string, algorithm: 'aes-256' | 'aes-128' = 'aes-256') => {
      const result = makePdf(pdfRequest(MESSAGE, { password, algorithm }));
      return 'refused' in result ? result.refused : null;
    };
    assert.equal(findPasswordProblem(''), 'empty');
    assert.equal(findPasswordProblem('\u00ad'), 'empty');
    assert.equal(findPasswordProblem('a\r\nb'), 'prohibited');
    assert.equal(findPasswordProblem('x'.repeat(128)), 'too-long');
    assert.equal(findPasswordProblem('пароль', 'aes-128'), 'not-latin');
    assert.equal(findPasswordProblem('x'.repeat(33), 'aes-128'), 'too-long');
  });

  it('reveals nothing outside the encryption: no text, name, type or structure', () => {
    for (const algorithm of ['aes-256', 'aes-128'] as const) {
      const pdf = renderPdf(MESSAGE, { algorithm, password: 'Wolke-Anker-7', attachOriginal: true });
      const raw = pdf.toString('latin1');
      const words = [
        'Kilimanjaro',
        'Samarkand',
        'Zanzibar',
        'Timbuktu',
        'scan.png',
        'ada@clinic',
        'bo@partner',
        'Ada Sender',
        'reply.clinic',
        'token-1',
        'Lake Clinic',
        'application',
        'image/png',
        'message',
        'Filespec',
        'StructElem',
        'noto',
        '/URI',
        '/Outlines',
        'Wolke',
      ];
      for (const word of words) {
        const utf16 = Buffer.from(word, 'utf16le').swap16();
        for (const needle of [Buffer.from(word), utf16, Buffer.from(utf16.toString('hex'))]) {
          assert.equal(raw.includes(needle.toString('latin1')), false, `${word} is readable (${algorithm})`);
        }
      }
    }
  });

  it('has different O, U, OE, UE and Perms entries each time it is generated', () => {
    const first = renderPdf(MESSAGE);
    const second = renderPdf(MESSAGE);
    const entries = (pdf: Buffer) =>
      [...pdf.toString('latin1').matchAll(/\/(?:O|U|OE|UE|Perms) (<[0-9a-f]+>)/g)].map((m) => m[1]);
    assert.equal(entries(first).length, 5);
    for (const entry of entries(first)) assert.ok(!entries(second).includes(entry));
  });

  it('has one link, the button, and no other active content', () => {
    withPdf(renderPdf(MESSAGE), (pdfFile) => {
      const source = pdfFile.decryptedSource();
      assert.equal(source.match(/\/S \/URI/g)?.length, 1);
      assert.equal(source.match(/\/Subtype \/Link/g)?.length, 1);
      assert.ok(source.includes('(https://reply.clinic.example/r/token-1)'));
      assert.doesNotMatch(
        source,
        /\/(?:JavaScript|JS|AcroForm|OpenAction|AA|Launch|SubmitForm|GoToR|RichMedia|XFA)\b/,
      );
    });
    withPdf(renderPdf(MESSAGE, { reply: null }), (pdfFile) =>
      assert.doesNotMatch(pdfFile.decryptedSource(), /\/URI/),
    );
    assert.throws(() =>
      makePdf(pdfRequest(MESSAGE, { reply: { url: 'http://plain.example/', untilMs: 0 } })),
    );
  });

  it('is tagged, has bookmarks, a title and its language', () => {
    const template = standardTemplate('Klinik am See', 'de');
    withPdf(renderPdf(MESSAGE, { template, language: 'de' }), (pdfFile) => {
      const source = pdfFile.decryptedSource();
      assert.match(source, /\/Marked true/);
      assert.match(source, /\/Lang \(de\)/);
      assert.match(source, /\/DisplayDocTitle true/);
      assert.match(source, /\/AFRelationship/);
      const info = pdfFile.run('pdfinfo', [pdfFile.path]).out;
      assert.match(info, /Title: +Your results, Kilimanjaro/);
      assert.match(info, /Tagged: +yes/);
      const tree = pdfFile.run('pdfinfo', ['-struct-text', pdfFile.path]).out;
      assert.match(tree, /H1[\s\S]*Your results, Kilimanjaro/);
      assert.match(tree, /P \(block\)\s+"the laboratory found Samarkand/);
      assert.match(tree, /Link[\s\S]*Sicher antworten/);
      const outline = pdfFile.run('mutool', ['show', pdfFile.path, 'outline']).out;
      assert.match(outline, /Deckblatt[\s\S]*Your results, Kilimanjaro[\s\S]*Möchten Sie antworten/);
    });
  });

  it('is available in four languages', () => {
    const buttons = {
      en: 'Reply securely',
      de: 'Sicher antworten',
      nl: 'Veilig antwoorden',
      fr: 'Répondre en toute sécurité',
    };
    for (const language of LANGUAGES) {
      const template = {
        ...standardTemplate('Lake Clinic', language),
        page: 'a4' as const,
        logo: pdfFixture('logo.png'),
      };
      withPdf(renderPdf(MESSAGE, { language, template }), (pdfFile) => {
        pdfFile.check();
        assert.ok(pdfFile.text().includes(buttons[language]));
      });
    }
  });

  it('links to the message itself, with different wording, if it is read online', () => {
    const reply = { url: 'https://mail.clinic.example/pdf/1/2', untilMs: 1, opensMessage: true as const };
    withPdf(renderPdf(MESSAGE, { reply }), (pdfFile) => {
      const text = pdfFile.text();
      assert.ok(text.includes('Open in browser'), text);
      assert.ok(!text.includes('Reply securely'), text);
    });
  });

  it("substitutes only the template's placeholders, once", () => {
    const message = textMail('{company} {{7*7}} {constructor}', 'Hello.');
    const standard = standardTemplate('Lake Clinic', 'en');
    const texts = { ...standard.texts, cover: 'About {subject}, {nothing}, {__proto__}.' };
    withPdf(renderPdf(message, { template: { ...standard, texts } }), (pdfFile) => {
      const text = pdfFile.text().replace(/\s+/g, ' ');
      assert.ok(text.includes('About {company} {{7*7}} {constructor}, {nothing}, {__proto__}.'), text);
    });
  });

  it('is complete for a message without text: the message itself is attached', () => {
    const message = multipartMail('Sealed', 'application/pkcs7-mime', ['']);
    withPdf(renderPdf(message), (pdfFile) => {
      pdfFile.check();
      assert.deepEqual(pdfFile.attachments(), ['original message.eml']);
      assert.ok(pdfFile.text().includes('This message has no text.'));
    });
  });
});

describe('a PDF on disk', () => {
  it('fails the check that these tests rely on if it is damaged', () => {
    const pdf = renderPdf(MESSAGE);
    pdf.fill(0, pdf.length >> 1, (pdf.length >> 1) + 2_000);
    const pdfFile = new PdfOnDisk(pdf);
    assert.throws(() => pdfFile.check());
    pdfFile.close();
  });
});
