/**
 * Sanitising a message's HTML for display: no active content and no lost text. Remote URLs in CSS are kept; the frame's
 * Content-Security-Policy blocks them (test/system/node/partners/webmail/reading.test.ts).
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Parser } from 'htmlparser2';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { type SanitisedHtml, sanitiseHtml } from '#node/partners/webmail/mailbox/sanitise-html.ts';

const logo = { contentType: { value: 'image/png' } } as MimeEntity;
const sanitise = (html: string, showsRemoteImages = false): SanitisedHtml =>
  sanitiseHtml(html, {
    showsRemoteImages,
    resolveImage: (source) => (source === 'cid:logo' ? logo : undefined),
  });
const getText = ({ pieces }: SanitisedHtml): string =>
  pieces.map((piece) => (typeof piece === 'string' ? piece : 'PICTURE')).join('');

const HOSTILE: Readonly<Record<string, string>> = {
  'a script': '<script>alert(1)</script>',
  'an event handler': '<img src=x onerror=alert(1)>',
  'markup in an SVG style': '<svg><style><img src=x onerror=alert(1)></style></svg>',
  'markup in a MathML style': '<math><mi><style><img src onerror=alert(1)></style></mi></math>',
  'a script URL with a line break': '<a href="java\nscript:alert(1)">a</a>',
  'a script URL after a space': '<a href=" javascript:alert(1)">a</a>',
  'a data URL': '<a href="data:text/html,<script>alert(1)</script>">a</a>',
  'a form':
    '<form action="https://evil.example"><input name=password><button formaction=x>go</button></form>',
  'a redirect': '<meta http-equiv=refresh content="0;url=https://evil.example">',
  'a base URL and a remote style sheet':
    '<base href="https://evil.example/"><link rel=stylesheet href="https://evil.example/a.css">',
  'frames and embedded objects':
    '<iframe src="https://evil.example"></iframe><object data=x></object><embed src=x>',
  'a broken end tag in a style': '<style></sty</style><script>alert(1)</script>',
  'a comment that starts in a style': '<style>a{}<!--</style><img src="https://evil.example/x.png">-->',
  'a remote background in a style':
    '<p style="background:url(https://evil.example/x)" onclick=alert(1)>p</p>',
  'a remote image with markup in its alternative text':
    '<img src="https://evil.example/a.png" srcset="https://evil.example/b.png 2x" alt="&quot;><script>alert(1)</script>">',
  'quotation marks in an attribute': '<div title="&quot; onmouseover=&quot;alert(1)">t</div>',
  'an end tag in an attribute': '<noscript><p title="</noscript><img src=x onerror=alert(1)>"></noscript>',
  'a template and a video poster':
    '<template><script>alert(1)</script></template><video poster="https://evil.example/v"></video>',
  'a remote table background': '<table background="https://evil.example/t.png"><tr><td>cell',
  'stray end tags': '</div></body></html><plaintext>',
};
const ELEMENT = /^(?:a|b|body|br|div|font|i|bdi|img|p|span|style|table|tr|td)$/;
const ATTRIBUTE = /^(?:href|title|target|rel|style|alt|src|color)$/;

function assertSafeHtml(html: string): void {
  const parser = new Parser({
    onopentag(tag, attributes) {
      assert.match(tag, ELEMENT, html);
      for (const [key, value] of Object.entries(attributes)) {
        assert.match(key, ATTRIBUTE, html);
        if (key === 'href') assert.match(value, /^(?:https?:\/\/|mailto:|tel:|#)/, html);
        if (key === 'src') assert.match(value, /^(?:PICTURE$|data:image\/)/, html);
      }
    },
  });
  parser.end(html);
}

describe('the HTML of a message', () => {
  for (const [description, sample] of Object.entries(HOSTILE))
    it(`keeps only allowed elements, attributes and link targets if it has ${description}`, () =>
      assertSafeHtml(getText(sanitise(sample))));

  it('keeps only allowed markup however the samples are combined and truncated', () => {
    const samples = Object.values(HOSTILE);
    let seed = 20_261_220;
    const random = (below: number): number => {
      seed = (Math.imul(seed, 1_103_515_245) + 12_345) >>> 0;
      return Math.floor((seed / 2 ** 32) * below);
    };
    for (let i = 0; i < 3_000; i += 1) {
      const mixed = Array.from({ length: 1 + random(4) }, () => {
        const sample = samples[random(samples.length)] ?? '';
        return random(2) === 0 ? sample : sample.slice(random(sample.length));
      }).join('');
      assertSafeHtml(getText(sanitise(mixed)));
    }
  });

  it('keeps text, tables and styling', () => {
    const html = getText(
      sanitise('<style>p{color:red}</style><table><tr><td style="color:red">Clause <b>seven'),
    );
    assert.match(html, /p\{color:red\}.*<td style="color:red">Clause <b>seven<\/b><\/td>/);
  });

  it('shows embedded images, and remote images only on request', () => {
    const html = '<img src="cid:logo" alt="Logo"><img src="http://example.com/a.png" alt="Harbour">';
    const blocked = sanitise(html);
    assert.match(getText(blocked), /<img src="PICTURE" alt="Logo"><i>\[<bdi>Harbour<\/bdi>\]<\/i>/);
    assert.ok(blocked.hasBlockedImages && blocked.images.has(logo));
    const sanitised = sanitise(html, true);
    assert.match(getText(sanitised), /src="https:\/\/example\.com\/a\.png"/);
    assert.ok(!sanitised.hasBlockedImages);
  });

  it('reports a remote background in a style as a blocked image', () => {
    assert.equal(sanitise('<p style="background:url(https://evil.example/x)">p</p>').hasBlockedImages, true);
  });

  it('never shows tracking pixels', () => {
    const pixel = sanitise('<img src="https://count.example/1.gif" width="1" height="1">', true);
    assert.equal(getText(pixel), '');
    assert.ok(!pixel.hasBlockedImages);
  });

  it("shows a link's target, unless its text already does", () => {
    const hasLinkNote = (href: string, text: string): boolean =>
      getText(sanitise(`<a href="${href}">${text}</a>`)).includes('<bdi>');
    assert.ok(hasLinkNote('https://evil.example/', 'https://bank.example'));
    assert.ok(hasLinkNote('https://bank.example.evil.example/', 'bank.example'));
    assert.ok(hasLinkNote('https://bank.example@evil.example/', 'bank.example@evil.example'));
    assert.ok(hasLinkNote('https://evil.example/', 'click here'));
    assert.ok(!hasLinkNote('https://www.bank.example/a', 'www.bank.example'));
    assert.ok(!hasLinkNote('mailto:anna@example.org', 'anna@example.org'));
  });

  it('is truncated if it is too long or nested too deeply', () => {
    const long = sanitise(`<p>${'a '.repeat(400_000)}</p>`);
    assert.ok(long.isTruncated && getText(long).length < 700_000);
    assert.ok(sanitise('<b>'.repeat(50_000)).pieces.length < 1_000);
  });
});
