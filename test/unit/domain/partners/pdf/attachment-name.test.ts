/** Sanitising attachment names. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { deduplicateNames, sanitizeAttachmentName } from '#domain/partners/pdf/attachment-name.ts';

const FALLBACK = 'attachment';

describe('the name of an attachment', () => {
  it('is preserved in any script', () => {
    for (const name of [
      'Befund Müller.pdf',
      '報告書.pdf',
      'תוצאות.docx',
      'a.b.c.tar.gz',
      '👍.png',
      'hidden',
    ]) {
      assert.equal(sanitizeAttachmentName(name, FALLBACK), name);
    }
  });

  it('contains no path', () => {
    assert.equal(sanitizeAttachmentName('../../etc/passwd', FALLBACK), '_.._etc_passwd');
    assert.equal(sanitizeAttachmentName('C:\\Windows\\evil.exe', FALLBACK), 'C__Windows_evil.exe');
    assert.equal(sanitizeAttachmentName('a\uff0fb\u2215c', FALLBACK), 'a_b_c');
    assert.equal(sanitizeAttachmentName('file.txt:stream', FALLBACK), 'file.txt_stream');
  });

  it('is never a reserved device name', () => {
    assert.equal(sanitizeAttachmentName('CON.pdf', FALLBACK), '_CON.pdf');
  });

  it('is the fallback if nothing is left of it', () => {
    assert.equal(sanitizeAttachmentName('...', FALLBACK), FALLBACK);
    assert.equal(sanitizeAttachmentName('', FALLBACK), FALLBACK);
  });

  it('contains no invisible characters', () => {
    assert.equal(sanitizeAttachmentName('invoice\u202efdp.exe', FALLBACK), 'invoicefdp.exe');
    assert.equal(sanitizeAttachmentName('a\u0000b\r\nc\u200b.pdf', FALLBACK), 'abc.pdf');
    assert.equal(sanitizeAttachmentName('a      .exe', FALLBACK), 'a .exe');
  });

  it('is sanitised even with a million dots, which would take minutes in quadratic time', () =>
    assert.match(sanitizeAttachmentName(`a${'.'.repeat(1_000_000)}b.pdf. `, FALLBACK), /^a.*\.pdf$/));

  it('is short enough for any file system, and keeps its extension', () => {
    const name = sanitizeAttachmentName(`${'語'.repeat(300)}.pdf`, FALLBACK);
    assert.ok(Buffer.byteLength(name) <= 180);
    assert.ok(name.endsWith('.pdf'));
  });

  it('is non-empty, short, and free of slashes and control characters for any input', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 120 }), (text) => {
        const name = sanitizeAttachmentName(text, FALLBACK);
        assert.doesNotMatch(name, /[/\\\u0000-\u001f\u007f\u202a-\u202e\u2066-\u2069]/);
        assert.ok(name.length > 0 && Buffer.byteLength(name) <= 180 && name.isWellFormed());
        assert.ok(name !== '.' && name !== '..');
      }),
      { seed: 1 },
    );
  });
});

describe('names in one PDF', () => {
  it('are made unique', () => {
    assert.deepEqual(deduplicateNames(['a.pdf', 'A.PDF', 'a.pdf', 'a (2).pdf', 'b']), [
      'a.pdf',
      'A (2).PDF',
      'a (3).pdf',
      'a (2) (2).pdf',
      'b',
    ]);
  });

  it('are distinct for any list', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.constantFrom('a', 'a (2)', 'A', 'a.b', 'a (2).b'), { maxLength: 40 }),
        (names) => {
          const distinct = deduplicateNames(names).map((name) => name.toLowerCase());
          assert.equal(new Set(distinct).size, names.length);
        },
      ),
      { seed: 1 },
    );
  });
});
