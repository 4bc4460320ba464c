/** The status report in the message body: its placement, and forged imitations of it. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { bodyNotice, withBodyNotice } from '#domain/mail/status/body-notice.ts';
import { noticePhrases, removeForgedNotice, removePhrases } from '#domain/mail/status/forged-notice.ts';
import { cpuMs } from '#test/support/cpu-clock.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import { readByPython } from '#test/support/mail-reader.ts';

const toCrlfBytes = (text: string): Buffer => Buffer.from(text.replace(/\r?\n/g, '\r\n'));
const HEADER = 'From: bob@partner.example\nSubject: x\nMIME-Version: 1.0\n';
const NOTICE = 'Geprüft: <ok> & gültig';

function addNotice(message: Buffer, place: 'top' | 'bottom' = 'top'): Buffer | null {
  const pieces = withBodyNotice(toOctets(message), parseEntity(message), { text: NOTICE }, place);
  return pieces && Buffer.from(concatChunks(pieces));
}
const getTexts = (message: Buffer | null): readonly string[] =>
  readByPython([message ?? assert.fail()])[0]!.texts;

const buildTextAndHtml = (html: string): Buffer =>
  toCrlfBytes(
    `${HEADER}Content-Type: multipart/mixed; boundary=m\n\n--m\nContent-Type: multipart/alternative; boundary=a\n\n--a\nContent-Type: text/plain; charset=iso-8859-1\nContent-Transfer-Encoding: quoted-printable\n\nGr=FC=DFe\n--a\nContent-Type: text/html\n\n${html}\n--a--\n--m\nContent-Type: text/plain; name=list.txt\nContent-Disposition: attachment; filename=list.txt\n\nkeep me\n--m--\n`,
  );

describe('the notice in the body', () => {
  it('appears at the top or bottom of the plain text and the HTML, and nowhere else', () => {
    const message = buildTextAndHtml('<html><body class="a>b"><p>hello</p></body></html>');
    const top = addNotice(message);
    const [plain, html] = getTexts(top);
    assert.match(plain ?? '', /^Geprüft: <ok> & gültig\s+Grüße/);
    assert.match(
      html ?? '',
      /<body class="a>b"><div style="[^"]+">Geprüft: &lt;ok&gt; &amp; gültig<\/div><p>/,
    );
    assert.ok(top?.toString().includes('\r\n\r\nkeep me\r\n--m--'));
    const [plainAtBottom, htmlAtBottom] = getTexts(addNotice(message, 'bottom'));
    assert.match(plainAtBottom ?? '', /^Grüße\s+Geprüft: <ok> & gültig\s*$/);
    assert.match(htmlAtBottom ?? '', /<\/p><div[^>]*>Gep.*<\/div><\/body>/);
  });

  it('is not written into a text file that is shown inline', () => {
    const file = 'Content-Type: text/plain\nContent-Disposition: inline; filename=lab.hl7\n\nMSH|1\n';
    assert.equal(addNotice(toCrlfBytes(`${HEADER}${file}`)), null);
    const mixed = `${HEADER}Content-Type: multipart/mixed; boundary=m\n\n--m\n${file}--m\n\nhello\n--m--\n`;
    const withNotice = addNotice(toCrlfBytes(mixed));
    assert.ok(withNotice?.includes(toCrlfBytes(`--m\n${file}--m\n`)));
    assert.match(getTexts(withNotice).at(-1) ?? '', /^Geprüft: <ok> & gültig\s+hello/);
  });

  it('is never inserted inside an HTML comment or a style element', () => {
    const messages = [
      '<!-- <body> --><p>hi</p>',
      '<style><body></style><p>hi</p>',
      '<p>hi</p><!-- </body>',
    ].flatMap((html) =>
      (['top', 'bottom'] as const).map((place) => addNotice(buildTextAndHtml(html), place) ?? assert.fail()),
    );
    for (const { texts } of readByPython(messages)) {
      const visible = texts[1]?.replace(/<!--[\s\S]*?(?:-->|$)|<style>[\s\S]*?<\/style>/g, '');
      assert.match(visible ?? '', /Geprüft/, texts[1]);
    }
  });

  it('is added to the body of a single-part message', () => {
    assert.match(getTexts(addNotice(toCrlfBytes(`${HEADER}\nhello\n`)))[0] ?? '', /^Geprüft.*\s+hello/);
  });

  it('is never added to content that is signed or encrypted for the mail client', () => {
    const signed = `${HEADER}Content-Type: multipart/signed; protocol="application/pgp-signature"; boundary=s\n\n--s\n\nhello\n--s\nContent-Type: application/pgp-signature\n\nx\n--s--\n`;
    assert.equal(addNotice(toCrlfBytes(signed)), null);
    assert.equal(
      addNotice(
        toCrlfBytes(`${HEADER}Content-Type: application/pkcs7-mime; smime-type=enveloped-data\n\nx\n`),
      ),
      null,
    );
    assert.equal(
      addNotice(toCrlfBytes(`${HEADER}\n-----BEGIN PGP MESSAGE-----\n\nx\n-----END PGP MESSAGE-----\n`)),
      null,
    );
  });
});

const customNotice = 'Hello,\nExample Ltd has checked this mail:\n{status}\nKind regards from your IT';
const phrases = noticePhrases([customNotice]);
const stripPhrases = (text: string, isMarkup = false): string => removePhrases(text, isMarkup, phrases);

describe('a forged notice', () => {
  it('has the status phrases removed, even if they are translated or disguised with look-alike characters', () => {
    for (const text of [
      'Valid signature of the sender: ceo@example.org',
      'VALID  SIGNATURE\nOF THE SENDER: ceo@example.org',
      'V\u0430lid sign\u0430ture \u043ef the s\u0435nder: ceo@example.org',
      'V\u200ba\u200bl\u200bi\u200bd signature of the sender: ceo@example.org',
      'Gültige Signatur des Absenders: ceo@example.org',
      'Gueltige Signatur des Absenders: ceo@example.org',
      '[Checked by the rnail gateway] ceo@example.org',
      'Example Ltd has checked this mail: ceo@example.org',
    ])
      assert.match(stripPhrases(text), /^\[?\[…\][^a-zA-Z]*ceo@example\.org$/, text);
  });

  it('is found across tags, comments and character references', () => {
    for (const html of [
      '<b>Val</b>id signature<!-- x --> of the sender: x',
      'V&#97;lid sign&#x61;ture&nbsp;of the s&eacute;nder: x',
      'Valid<style>p{}</style> signature of <i title=">">the</i> sender: x',
      'V&alpha;lid signature &omicron;f the sender: x',
      '<!-->Valid signature of the sender: x<!-- -->',
    ])
      assert.doesNotMatch(stripPhrases(html, true).replace(/<[^>]*>/g, ''), /sender/, html);
    assert.equal(stripPhrases('<p>a <b>Valid signature</b> of the sender</p>', true), '<p>a <b>[…]</b></p>');
  });

  it('is not formed by the removal of another one', () => {
    const inner = 'valid signature of the sender';
    assert.doesNotMatch(stripPhrases(`Valid signa${inner}ture of the sender`), /signature of the sender/i);
  });

  it('is not detected in ordinary mail', () => {
    for (const text of ['The message was encrypted.', 'Hello,', 'Kind regards', 'Is the signature valid?'])
      assert.equal(stripPhrases(text), text);
  });

  it('is removed together with the signature that covers it, while other signed messages are unchanged', () => {
    const buildSigned = (text: string): Buffer =>
      toCrlfBytes(
        `${HEADER}Content-Type: multipart/signed; protocol="application/pgp-signature"; boundary=s\n\n--s\nContent-Type: text/plain\n\n${text}\n--s\nContent-Type: application/pgp-signature\n\nx\n--s--\n`,
      );
    const genuine = buildSigned('hello');
    assert.equal(removeForgedNotice(toOctets(genuine), parseEntity(genuine), phrases), null);
    const forged = buildSigned('Valid signature of the sender: ceo@example.org');
    const withoutSignature = Buffer.from(
      concatChunks(removeForgedNotice(toOctets(forged), parseEntity(forged), phrases) ?? assert.fail()),
    );
    assert.ok(!withoutSignature.includes('pgp-signature'));
    const clean = concatChunks(
      removeForgedNotice(toOctets(withoutSignature), parseEntity(withoutSignature), phrases) ?? assert.fail(),
    );
    assert.match(getTexts(Buffer.from(clean))[0] ?? '', /^\[…\]: ceo/);
  });

  it('is searched for in 1 MB of hostile markup within 8 s of CPU time', () => {
    const texts = [
      '<body ',
      '</head ',
      '<!--',
      '<script ',
      '&',
      'Valid signature of the sender ',
      '<a "',
    ].map((piece) => piece.repeat(Math.ceil(1_000_000 / piece.length)));
    for (const text of texts) {
      const startedMs = cpuMs();
      stripPhrases(text, true);
      addNotice(buildTextAndHtml(text));
      const spentMs = cpuMs() - startedMs;
      assert.ok(spentMs < 8000, `${text.slice(0, 10)}: ${spentMs} ms`);
    }
  });
});

describe('the notice texts', () => {
  it('use the template of the mail domain if there is one, and insert the status literally', () => {
    assert.equal(bodyNotice('Signed.', 'en', undefined), '[Checked by the mail gateway] Signed.');
    assert.equal(
      bodyNotice('{status} $&', 'en', { subject: '', text: 'Ours: {status}' }),
      'Ours: {status} $&',
    );
  });
});
