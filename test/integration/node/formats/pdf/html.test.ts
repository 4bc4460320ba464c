/** HTML messages in a PDF: what is shown, in which order, and what never is. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { htmlMail, pdfFixture, renderPdf, withPdf } from '#test/support/node/formats/pdf/pdf-tools.ts';

interface RenderedPdf {
  readonly text: string;
  readonly tags: string;
  readonly attachments: readonly string[];
  readonly pictures: number;
  readonly decryptedSource: string;
}

function renderHtml(html: string): RenderedPdf {
  return withPdf(renderPdf(htmlMail('Subject', html)), (disk) => {
    disk.check();
    const decryptedSource = disk.decryptedSource();
    return {
      text: disk.text().replace(/\s+/g, ' '),
      tags: disk.run('pdfinfo', ['-struct', disk.path]).out,
      attachments: disk.attachments(),
      pictures: decryptedSource.match(/\/Subtype \/Image/g)?.length ?? 0,
      decryptedSource,
    };
  });
}

const fixture = (name: string): RenderedPdf => renderHtml(pdfFixture(name).toString());

function assertInOrder(text: string, ...words: string[]): void {
  let offset = 0;
  for (const word of words) {
    const found = text.indexOf(word, offset);
    assert.ok(found >= 0, `${word} is not found after offset ${offset} in: ${text}`);
    offset = found + word.length;
  }
}

describe('an HTML message in the PDF', () => {
  it('treats tags and list types that are named like object members as unknown', () => {
    const { text } = renderHtml(
      '<constructor>first</constructor><ol type="constructor"><li>second</li></ol>',
    );
    assertInOrder(text, 'first', '1. second');
  });

  it('from a word processor keeps its lists, data table and signature image', () => {
    const { text, tags, attachments, pictures } = fixture('outlook.html');
    assertInOrder(
      text,
      'Entlassungsbrief',
      '• Medikation wie bisher',
      'Kontrolle in 6 Wochen',
      '◦ Telefon: 030 123456',
    );
    assertInOrder(
      text,
      'Wert',
      'Hämoglobin',
      '13,4 g/dl',
      '12–16',
      'Dr. Jürgen Groß',
      'Guten Tag Herr Doktor',
    );
    assert.match(tags, /Table[\s\S]*TR[\s\S]*TD/);
    assert.match(tags, /\n\s*L[\s\S]*LI[\s\S]*Lbl[\s\S]*LBody/);
    assert.match(tags, /Figure/);
    assert.equal(pictures, 2, 'the logo and its mask');
    assert.deepEqual(
      attachments,
      ['Image.gif', 'Image.jpg'],
      'images that the text does not show are attached',
    );
  });

  it('from a newsletter keeps its reading order, and its layout tables are not tagged as tables', () => {
    const { text, tags, decryptedSource } = fixture('newsletter.html');
    assertInOrder(
      text,
      'Autumn at the museum',
      'Dear friend',
      'Maps of the north',
      'Get your tickets',
      'City Museum',
    );
    assert.doesNotMatch(text, /preheader/);
    assert.doesNotMatch(tags.slice(tags.indexOf('H2')), /\bTable\b/);
    assert.match(text, /\[A print: image not shown\]/);
    assert.match(decryptedSource, /0\.173 0\.243 0\.314 rg/, 'the dark bar is drawn');
  });

  it('from a thread keeps its quotations, code, list numbers and headings', () => {
    const { text, tags } = fixture('thread.html');
    assertInOrder(
      text,
      'function add(a, b) {',
      'return a + b;',
      '3. third',
      '4. fourth',
      'a. inner',
      'b. inner two',
    );
    assertInOrder(text, 'A heading of second order', 'wrote:', 'Shall we meet on Monday?', 'quoted twice');
    assert.match(tags, /BlockQuote[\s\S]*BlockQuote/);
    assert.match(tags, /Code/);
    assert.match(tags, /H3/, 'below the subject, which is H1');
  });

  it('in a right-to-left script keeps its words and table headers', () => {
    const { text, tags } = fixture('hebrew.html');
    for (const word of ['סיכום ביקור', 'המשך טיפול', 'המוגלובין', 'English'])
      assert.ok(text.includes(word), word);
    assert.match(tags, /TH/);
  });

  it('that is malformed shows its text and nothing else', () => {
    const { text, decryptedSource, attachments } = fixture('broken.html');
    assertInOrder(text, 'one', 'two', 'bold both', 'another', 'red & large', 'White text', 'Press', 'quoted');
    assert.doesNotMatch(text, /script text|svg text|hidden|evil\.example\/ /);
    assert.match(text, /local file: image not shown/);
    assert.doesNotMatch(decryptedSource, /passwd|javascript/i);
    assert.deepEqual(attachments, ['Image.jpg', 'Image.png']);
  });

  it('shows where its links lead', () => {
    const html =
      '<p><a href="https://evil.example/login">https://bank.example/login</a> and <a href="https://www.same.example/">same.example</a> and <a href="mailto:a@b.example">a@b.example</a> and <a href="javascript:alert(1)">run</a> and <a href="https://evil.example/login">again</a></p>';
    const { text, tags } = renderHtml(html);
    assert.match(tags, /H2/); // A heading stays on the page of its list.
    assertInOrder(
      text,
      'https://bank.example/login[1]',
      'same.example and',
      'a@b.example and',
      'run and',
      'again[1]',
    );
    assertInOrder(text, 'Links in this message', '[1]', 'https://evil.example/login');
    assert.doesNotMatch(text, /\[2\]/);
  });

  it('does not use a text colour that is nearly the same as its background', () => {
    const { decryptedSource } = renderHtml(
      '<p style="color:#fefefe">pale</p><div style="background:#000"><p style="color:#111">dark</p></div>',
    );
    assert.doesNotMatch(decryptedSource, /0\.996 0\.996 0\.996 rg/);
    assert.doesNotMatch(decryptedSource, /0\.067 0\.067 0\.067 rg/);
  });

  it('hides what the message hides', () => {
    const hidden = [
      'style="display:none"',
      'style="visibility:hidden"',
      'style="font-size:0"',
      'style="max-height:0;overflow:hidden"',
      'style="mso-hide:all"',
      'hidden',
      'class="x"',
    ];
    const html = `<style>.x{display:none}</style>${hidden.map((attribute, i) => `<div ${attribute}>secret${i}</div><span ${attribute}>inner${i}</span>`).join('')}<p>seen</p>`;
    const { text } = renderHtml(html);
    assert.doesNotMatch(text, /secret|inner/);
    assert.ok(text.includes('seen'));
  });
});
