/** What mail clients write around their ciphertext. Disguised cases: test/integration/node/mail/pipeline/never-unencrypted.test.ts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { restorePgpMime } from '#domain/mail/structure/restore-pgp-mime.ts';
import { detectWholeEncryption } from '#domain/mail/structure/whole-encryption.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';

/** A session key packet, and a packet of encrypted data. */
const PACKETS = Buffer.from([0xc1, 2, 3, 0, 0xd2, 3, 1, 7, 7]).toString('base64');
const armour = (headers = '\n'): string =>
  `-----BEGIN PGP MESSAGE-----\n${headers}${PACKETS}\n-----END PGP MESSAGE-----\n`;

function getEncryption(entity: string): string | null {
  const bytes = Buffer.from(entity.replaceAll('\n', '\r\n'));
  return detectWholeEncryption(toOctets(bytes), parseEntity(bytes));
}

describe('a message that a mail client has encrypted', () => {
  it('may have the usual preamble, but no other text', () => {
    const withPreamble = (text: string): string | null =>
      getEncryption(
        `Content-Type: multipart/encrypted; protocol="application/pgp-encrypted"; boundary=b\n\n${text}\n` +
          `--b\nContent-Type: application/pgp-encrypted\n\nVersion: 1\n` +
          `--b\nContent-Type: application/octet-stream\n\n${armour()}--b--\n`,
      );
    const usual = [
      'This is an OpenPGP/MIME encrypted message (RFC 4880 and 3156)',
      'This message is in MIME format and has been PGP encrypted.',
      'This is a multi-part message in MIME format...',
    ];
    for (const text of usual) assert.equal(withPreamble(text), 'openpgp', text);
    assert.equal(withPreamble('This is a positive result.'), null);
  });

  it('may have armor headers, and a no-break space on its empty line', () => {
    const inline = (headers: string): string | null =>
      getEncryption(`Content-Type: text/plain; charset=utf-8\n\n${armour(headers)}`);
    assert.equal(inline('Version: Mailvelope v5.1.2\nComment: https://mailvelope.com\n\n'), 'openpgp');
    assert.equal(inline('Charset: utf-8\n\u00a0\n'), 'openpgp');
    assert.equal(inline('\u00a0The result is positive.\n'), null);
  });
});

describe('inline PGP from webmail', () => {
  const block = armour('Version: Mailvelope v5.1.2\nComment: https://mailvelope.com\n\n');
  const lines = block.trimEnd().split('\n');
  const text = (content = block): string => `Content-Type: text/plain; charset=utf-8\n\n${content}`;
  const html = (content: string): string => `Content-Type: text/html; charset=utf-8\n\n${content}`;
  const multipart = (subtype: string, ...parts: string[]): string =>
    `Content-Type: multipart/${subtype}; boundary=${subtype}\n\n` +
    `${parts.map((part) => `--${subtype}\n${part}\n`).join('')}--${subtype}--\n`;
  const plainHtml = `<div>${lines.join('<br>')}</div>`;
  const textAndHtml = multipart('alternative', text(), html(plainHtml));

  const EDITORS: Record<string, string> = {
    'line breaks and a link': `<div dir="ltr">${lines.join('<br>')}<br></div>`.replace(
      'https://mailvelope.com',
      '<a href="$&/" target="_blank">https://mail<wbr>velope.com</a>',
    ),
    'a block for each line':
      '<html>\n<head>\n<meta http-equiv="Content-Type" content="text/html; charset=utf-8">\n' +
      '<style type="text/css" style="display:none;"> P {margin-top:0;} </style>\n</head>\n<body dir="ltr">\n' +
      lines
        .map((line) => `<div style="font-family: &quot;Aptos&quot;">\n${line || '&nbsp;'}</div>\n`)
        .join('') +
      '</body>\n</html>\n',
    'preformatted text': `<!DOCTYPE html><pre>${block}</pre>`,
    'wrapped source and references': plainHtml.replace('END PGP', 'END\n PGP').replace('wQ', '&#119;Q'),
  };
  for (const [name, markup] of Object.entries(EDITORS))
    it(`is encrypted, with or without a plain text: ${name}`, () => {
      assert.equal(getEncryption(html(markup)), 'openpgp');
      assert.equal(getEncryption(multipart('alternative', text(), html(markup))), 'openpgp');
    });

  it('may be the only part of another multipart', () => {
    assert.equal(getEncryption(multipart('mixed', textAndHtml)), 'openpgp');
  });

  it('is not encrypted if the HTML has anything else, visible or not', () => {
    const additions = [
      'Positive',
      '<div class="signature">Dr Ada</div>',
      '<blockquote>Positive</blockquote>',
      '<div style="display:none">Positive</div>',
      '<!-- Positive -->',
      '<![CDATA[Positive]]>',
      '<title>Positive</title>',
      '<textarea>Positive</textarea>',
      '<svg><text>Positive</text></svg>',
      '<img src="data:image/png;base64,AAAA">',
      '<span title="Positive"></span>',
      '<meta name="description" content="Positive">',
      '<a href="https://files.example/positive"></a>',
      '<div style="background:url(data:image/png;base64,AAAA)"></div>',
      '<style>p::after{content:"Positive"}</style>',
      '<style>/* Positive */ p{}</style>',
      '<style>Positive</style>',
      '<Positive>',
      '<div Positive',
    ];
    for (const addition of additions)
      for (const markup of [addition + plainHtml, plainHtml + addition]) {
        assert.equal(getEncryption(html(markup)), null, markup);
        assert.equal(getEncryption(multipart('alternative', text(), html(markup))), null, markup);
      }
  });

  it('is not encrypted if anything else in the message is readable', () => {
    const file = 'Content-Type: application/pdf\n\n%PDF';
    const messages = [
      multipart('alternative', text(`${block}-- \nDr Ada`), html(plainHtml)),
      multipart('alternative', text('Positive'), html(plainHtml)),
      multipart('alternative', text(), html('Positive')),
      multipart('alternative', text(), html(plainHtml), 'Content-Type: text/calendar\n\nPositive'),
      multipart('alternative', text(), multipart('related', html(plainHtml), file)),
      multipart('alternative', text(), `Content-Description: Positive\n${html(plainHtml)}`),
      multipart('mixed', textAndHtml, file),
      multipart('mixed', `Content-Disposition: attachment; filename=positive.txt\n${text()}`),
      textAndHtml.replace('\n\n', '\n\nPositive\n'),
      `${textAndHtml}Positive\n`,
      `Content-Type: message/rfc822\n\nSubject: Positive\n${textAndHtml}`,
    ];
    for (const message of messages) assert.equal(getEncryption(message), null, message);
  });
});

describe('PGP/MIME that Exchange has converted', () => {
  const EMPTY = 'Content-Type: text/plain\n\n';
  const CONTROL = 'Content-Type: application/pgp-encrypted; name=ATT00001\n\nVersion: 1\n';
  const DATA = `Content-Type: application/octet-stream; name=encrypted.asc\n\n${armour()}`;
  const multipartMixed = (...parts: string[]): string =>
    `Subject: Offer\nContent-Type: multipart/mixed; boundary=b\n\n${parts.map((part) => `--b\n${part}\n`).join('')}--b--\n`;
  function restore(message: string): string | null {
    const bytes = Buffer.from(message.replaceAll('\n', '\r\n'));
    const restored = restorePgpMime(toOctets(bytes), parseEntity(bytes), () => 'new');
    return (
      restored &&
      Buffer.concat([...restored.chunks()])
        .toString()
        .replaceAll('\r\n', '\n')
    );
  }

  it('is already encrypted, and regains its structure', () => {
    for (const message of [multipartMixed(EMPTY, CONTROL, DATA), multipartMixed(CONTROL, DATA)]) {
      assert.equal(getEncryption(message), 'openpgp');
      const restored = restore(message) ?? '';
      assert.match(restored, /^Subject: Offer\n(?:MIME-Version: 1.0\n)?Content-Type: multipart\/encrypted;/);
      assert.ok(restored.endsWith(`--new\n${DATA}\n--new--\n`));
      assert.equal(getEncryption(restored), 'openpgp');
    }
  });

  it('is neither treated as encrypted nor restored if anything in it is readable', () => {
    for (const message of [
      multipartMixed(`${EMPTY}The result is positive.`, CONTROL, DATA),
      multipartMixed('Content-Type: text/plain; name=positive.txt\n\n', CONTROL, DATA),
      multipartMixed(EMPTY, `${CONTROL}positive`, DATA),
      multipartMixed(EMPTY, CONTROL, `${DATA}positive`),
      multipartMixed(EMPTY, CONTROL, DATA, `${EMPTY}positive`),
      `${multipartMixed(EMPTY, CONTROL, DATA)}positive\n`,
    ]) {
      assert.equal(getEncryption(message), null, message);
      assert.equal(restore(message), null, message);
    }
  });
});
