/** Links, footers and large photos in a PDF, as poppler sees them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { standardTemplate } from '#domain/partners/pdf/standard-texts.ts';
import type { PdfRequest } from '#node/formats/pdf/port.ts';
import {
  htmlMail,
  multipartMail,
  part,
  pdfFixture,
  renderPdf,
  textMail,
  withPdf,
} from '#test/support/node/formats/pdf/pdf-tools.ts';

const renderAndInspect = (message: Buffer, changes: Partial<PdfRequest> = {}) =>
  withPdf(renderPdf(message, { reply: null, ...changes }), (pdfFile) => {
    pdfFile.check(false);
    const links = pdfFile.links().map(({ text, url }) => `${text.replace(/\[\d\]/, '')} > ${url}`.trim());
    return {
      links: links.filter((link) => !link.startsWith('>')),
      pages: pdfFile
        .text()
        .split('\f')
        .slice(0, -1)
        .map((page) => page.replace(/\s+/g, ' ')),
      attachments: pdfFile.attachments(),
    };
  });
const linksIn = (html: string): string[] => renderAndInspect(htmlMail('Links', html)).links;

describe('a link in a PDF', () => {
  it('opens from its text and from the list of links', () => {
    assert.deepEqual(linksIn('<p>Please <a href="https://sign.example/ä b">sign it here</a> today.</p>'), [
      'sign it here > https://sign.example/%C3%A4%20b',
      'https://sign.example/ä%20b > https://sign.example/%C3%A4%20b',
    ]);
  });

  it('opens only from the list if its text names another address', () => {
    for (const text of ['https://bank.example', 'bank.example', 'bank.\u200bexample', 'bank.example.other'])
      assert.deepEqual(linksIn(`<a href="https://bank.example.other.example/">${text}</a>`), [
        'https://bank.example.other.example/ > https://bank.example.other.example/',
      ]);
  });

  it('never opens a script, a file or a disguised host', () => {
    for (const href of ['javascript:alert(1)', 'file:///c:/x', 'https://bank.example@other.example/'])
      assert.deepEqual(linksIn(`<a href="${href}">here</a>`), []);
  });

  it('to a telephone number gets no footnote', () => {
    const { links, pages } = renderAndInspect(
      htmlMail('Call', '<a href="tel:+442079460000">020 7946 0000</a>'),
    );
    assert.deepEqual(links, ['020 7946 0000 > tel:+442079460000']);
    assert.doesNotMatch(pages.join(), /\[1\]/);
  });

  it('stays on its text in a table that is scaled down', () => {
    const cells = '<td nowrap>Consultation-fees</td>'.repeat(4);
    const html = `<p>Fees</p><table><tr>${cells}<td><a href="mailto:a@b.example">?</a></td></tr></table>`;
    assert.deepEqual(linksIn(html), ['? > mailto:a@b.example']);
  });

  it('works in plain text', () => {
    const { links } = renderAndInspect(textMail('Plain', 'See https://a.example/x?y=1.\nThanks.'));
    assert.equal(links[0], 'https://a.example/x?y=1 > https://a.example/x?y=1');
  });

  it('to large files is a button on the cover, which does not claim that they are inside', () => {
    const files = { url: 'https://mail.example/f', hasSamePassword: true };
    const { links, pages } = renderAndInspect(textMail('Files', 'Text'), { files });
    assert.equal(links[0], 'Open attachments > https://mail.example/f');
    assert.doesNotMatch(pages[0] ?? '', /inside this document/);
    assert.equal(pages.length, 2);
  });
});

describe('a long footer', () => {
  const withFooter = (footer: string) => {
    const template = standardTemplate('Harper Lane', 'en');
    return renderAndInspect(textMail('Footer', 'Text'), {
      template: { ...template, texts: { ...template.texts, footer } },
    });
  };
  const address =
    'Harper Lane LLP, 12 Chancery Lane, London WC2A 1PL. Regulated by the Solicitors Regulation Authority. ';

  it('wraps on every page, with working links', () => {
    const { pages, links } = withFooter(`${address}Privacy: https://harper.example/privacy`);
    assert.ok(pages.every((page) => page.includes('https://harper.example/privacy')));
    assert.equal(links.length, pages.length);
  });

  it('is complete on the cover if the margin cannot hold it', () => {
    assert.match(withFooter(`${address.repeat(4)}The end.`).pages[0] ?? '', /The end\./);
  });
});

describe('a photo', () => {
  const inline = (type: string, name: string, content: Buffer) =>
    part(
      [`Content-Type: image/${type}`, 'Content-ID: <p@x>', `Content-Disposition: inline; filename=${name}`],
      content,
    );

  it('is shown at 24 megapixels, and mentioned if it is too large', () => {
    const textWith = (width: number, height: number): string => {
      const photo = pdfFixture('photo.jpg');
      const frame = Math.max(
        ...['ffc00011', 'ffc20011'].map((marker) => photo.lastIndexOf(marker, undefined, 'hex')),
      );
      photo.writeUInt16BE(height, frame + 5);
      photo.writeUInt16BE(width, frame + 7);
      const parts = [part(['Content-Type: text/plain'], 'Look'), inline('jpeg', 'IMG_1.jpg', photo)];
      return withPdf(renderPdf(multipartMail('Photo', 'multipart/mixed', parts)), (pdfFile) =>
        pdfFile.text(),
      );
    };
    assert.doesNotMatch(textWith(6000, 4000), /not shown/);
    assert.match(textWith(16_000, 12_000), /IMG_1\.jpg: image attached, not shown here/);
  });

  it('in HEIC format is mentioned in the text, and attached under its name', () => {
    const html = part(['Content-Type: text/html'], '<p>Look</p><img src="cid:p@x">');
    const message = multipartMail('Photo', 'multipart/related', [
      html,
      inline('heic', 'IMG_2.HEIC', Buffer.alloc(99)),
    ]);
    const { pages, attachments } = renderAndInspect(message);
    assert.match(pages[1] ?? '', /IMG_2\.HEIC: image attached/);
    assert.deepEqual(attachments, ['IMG_2.HEIC']);
  });
});
