/** Normalising header fields so that every relay accepts them: ASCII, short lines and the same meaning. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseAddressList } from '#domain/formats/address/address-list.ts';
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { parseHeader } from '#domain/formats/mime/header.ts';
import { normaliseField } from '#domain/formats/mime/normalise-field.ts';
import { cpuMs } from '#test/support/cpu-clock.ts';

const parseField = (bytes: Uint8Array) => parseHeader(bytes, 0)!.fields[0]!;
const normalise = (bytes: Buffer): Buffer => Buffer.from(normaliseField(parseField(bytes)));

describe('a raw field', () => {
  it('is converted to ASCII, from both UTF-8 and Latin-1', () => {
    const cases = {
      'Subject: Straßenfest in Köln': 'Subject: =?UTF-8?B?U3RyYcOfZW5mZXN0IGluIEvDtmxu?=',
      'From: Jörg Müller <a@b.example>': 'From: =?UTF-8?B?SsO2cmcgTcO8bGxlcg==?= <a@b.example>',
      'From: "Müller, Jörg" <a@b.example>': 'From: =?UTF-8?B?TcO8bGxlciwgSsO2cmc=?= <a@b.example>',
      'To: info@bücher.example': 'To: info@xn--bcher-kva.example',
      'To: Ann <ann@x.example>, < info@bücher.example >':
        'To: Ann <ann@x.example>, < info@xn--bcher-kva.example >',
      'To: a@b.example (Büro)': 'To: a@b.example (=?UTF-8?B?QsO8cm8=?=)',
      'Message-ID: <bü@x.example>': 'Message-ID: <b%C3%BC@x.example>',
      'Content-Type: application/pdf; name="Übersicht.pdf"':
        "Content-Type: application/pdf; name*=UTF-8''%C3%9Cbersicht.pdf",
    };
    for (const [raw, ascii] of Object.entries(cases)) {
      for (const encoding of ['utf8', 'latin1'] as const) {
        assert.equal(normalise(Buffer.from(`${raw}\r\n`, encoding)).toString(), `${ascii}\r\n`);
      }
    }
  });
  it('keeps the whole of a badly quoted file name', () => {
    const cases = {
      '; filename=Tür (2).pdf': 'T%C3%BCr%20%282%29.pdf',
      '; filename=Tür.pdf (comment)': 'T%C3%BCr.pdf',
      '; filename="Tür "A".pdf"': 'T%C3%BCr%20%22A%22.pdf',
      ' filename="Tür.pdf"': 'T%C3%BCr.pdf',
    };
    for (const [raw, name] of Object.entries(cases)) {
      const { value } = parseField(normalise(Buffer.from(`Content-Disposition: attachment${raw}\r\n`)));
      assert.equal(value, `attachment; filename*=UTF-8''${name}`);
    }
  });
  it('is encoded once if there are raw bytes inside or next to an encoded word', () => {
    const cases = {
      'Subject: =?iso-8859-1?Q?Fr\xf6sche?=': 'Frösche',
      'Subject: =?iso-8859-1?Q?Fr\xf6sche im Teich?= =?iso-8859-1?Q?_f=FCr_dich?=':
        'Frösche im Teich für dich',
      'Subject: =?koi8-r?q?\xcd\xc9\xd2?=': 'мир',
      'Subject: =?utf-8?Q?Fr\xc3\xb6sche?=': 'Frösche',
      'Subject: =?utf-8?Q?Fr\xf6sche?=': 'Frösche',
      'Subject: =?iso-8859-1?Q?Fr\xc3\xb6sche?=': 'Frösche',
      'Subject: =?utf-8?B?RnLDtnNjaGU=?= und Kr\xf6ten': 'Frösche und Kröten',
      'To: =?iso-8859-1?Q?J\xf6rg?= <j@x.example>': 'Jörg <j@x.example>',
      'To: "=?iso-8859-1?Q?J=F6rg?= M\xfcller" <j@x.example>': 'Jörg Müller <j@x.example>',
      'To: j@x.example (=?iso-8859-1?Q?B=FCro?= K\xf6ln)': 'j@x.example (Büro Köln)',
      'Content-Type: text/csv; name="=?iso-8859-1?Q?Fr\xf6sche.csv?="': 'text/csv; name="Frösche.csv"',
    };
    for (const [raw, shown] of Object.entries(cases)) {
      const normalised = normalise(Buffer.from(`${raw}\r\n`, 'latin1'));
      assert.match(normalised.toString('latin1'), /^[\0-\x7f]+$/);
      assert.equal(decodeEncodedWords(parseField(normalised).value), shown);
    }
    const unknown = normalise(Buffer.from('Subject: =?cp850?Q?=94?= \xf6\r\n', 'latin1'));
    assert.equal(unknown.toString(), 'Subject: =?cp850?Q?=94?= =?UTF-8?B?IMO2?=\r\n');
  });
  it('keeps UTF-8 only in a local part, which has no ASCII form', () => {
    assert.equal(normalise(Buffer.from('To: Jörg <jörg@bücher.example>\r\n')).toString(),
      'To: =?UTF-8?B?SsO2cmc=?= <jörg@xn--bcher-kva.example>\r\n'); // biome-ignore format: two texts
  });
  it('is folded if it is too long, with the same content', () => {
    const mailboxes = Array.from({ length: 900 }, (_, i) => `"Last, First ${i}" <user${i}@example.org>`);
    const cases = [
      `To: ${mailboxes.join(',')}`,
      `To: ${mailboxes.join(', ')}`,
      `References: ${'<id@example.org>'.repeat(300)}`,
      `Subject: ${'word '.repeat(900).trim()}`,
      `Subject: ${'x'.repeat(5_000)}`,
      `List-Id: <${'x'.repeat(3_000)}>`,
    ];
    for (const text of cases) {
      const normalised = normalise(Buffer.from(`${text}\r\n`));
      for (const line of normalised.toString().split('\r\n'))
        assert.ok(line.length <= 998, text.slice(0, 40));
      const before = parseField(Buffer.from(text)).value;
      const after = decodeEncodedWords(parseField(normalised).value);
      assert.equal(after.replace(/\s/g, ''), before.replace(/\s/g, ''));
      const originalList = parseAddressList(before);
      const normalisedList = parseAddressList(parseField(normalised).value);
      if (text.startsWith('To:')) assert.deepEqual(normalisedList, originalList);
    }
  });
  it('is unchanged if it is valid', () => {
    const bytes = Buffer.from('To: "Jo"\t<a@b.example>,\r\n\tc@d.example\r\n');
    assert.deepEqual(normalise(bytes), bytes);
  });
  it('is always written in lines that every relay accepts, whatever it contains', () => {
    for (const name of ['Subject', 'To', 'References', 'Content-Type', 'Received', 'X-Any']) {
      for (const text of [
        `a${'\t '.repeat(2_000)}b`,
        `é${' '.repeat(2_000)}b`,
        `a${' \r\n '.repeat(900)}b`,
      ]) {
        const normalised = normalise(Buffer.from(`${name}: ${text}\r\n`));
        for (const line of normalised.toString().split('\r\n')) assert.ok(line.length <= 998, name);
        assert.match(decodeEncodedWords(parseField(normalised).value), /^\S+\s.*b$|_b$/u, name);
      }
    }
  });
  it('is scanned once, however many unterminated tokens it has', () => {
    const beginnings = ['<', '\\"', '(\\', '(', '"a', ' ', '\t ', '( '];
    for (const name of ['To', 'Subject']) {
      for (const text of beginnings) {
        const raw = Buffer.from(`${name}: é${text.repeat(120_000 / text.length)}x\r\n`);
        const startMs = cpuMs();
        normalise(raw);
        parseAddressList(parseField(raw).value);
        // Takes a few hundred milliseconds, or over half a minute if each opening token rescans the rest.
        assert.ok(cpuMs() - startMs < 12_000, `${name}: ${text}`);
      }
    }
  });
});
