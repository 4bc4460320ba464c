/** Sanitising attachment names. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { deduplicateNames, sanitizeAttachmentName } from '#domain/partners/pdf/attachment-name.ts';

describe('the name of an attachment', () => {
  it('is preserved in any script', () => {
    for (const name of [
      'Befund Müller.pdf',
      '報告書.pdf',
      'תוצאות.docx',
      'a.b.c.tar.gz',
      '👍.png',
      '.hidden'.slice(1),
    ]) {
      assert.equal(sanitizeAttachmentName(name, 'x'), name);
    }
  });

  it('contains no path', () => {
    assert.equal(sanitizeAttachmentName('../../etc/passwd', 'x'), '_.._etc_passwd');
    assert.equal(sanitizeAttachmentName('C:\\Windows\\evil.exe', 'x'), 'C__Windows_evil.exe');
    assert.equal(sanitizeAttachmentName('a\uff0fb\u2215c', 'x'), 'a_b_c');
    assert.equal(sanitizeAttachmentName('file.txt:stream', 'x'), 'file.txt_stream');
    assert.equal(sanitizeAttachmentName('CON.pdf', 'x'), '_CON.pdf');
    assert.equal(sanitizeAttachmentName('...', 'x'), 'x');
    assert.equal(sanitizeAttachmentName('', 'x'), 'x');
  });

  it('contains no invisible characters', () => {
    assert.equal(sanitizeAttachmentName('invoice\u202efdp.exe', 'x'), 'invoicefdp.exe');
    assert.equal(sanitizeAttachmentName('a\u0000b\r\nc\u200b.pdf', 'x'), 'abc.pdf');
    assert.equal(sanitizeAttachmentName('a      .exe', 'x'), 'a .exe');
  });

  it('is sanitised even with a million dots, which would take minutes in quadratic time', () =>
    assert.match(sanitizeAttachmentName(`a${'.'.repeat(1_000_000)}b.pdf. `, 'x'), /^a.*\.pdf$/));

  it('is short enough for any file system, and keeps its extension', () => {
    const name = sanitizeAttachmentName(`${'語'.repeat(300)}.pdf`, 'x');
    assert.ok(Buffer.byteLength(name) <= 180);
    assert.ok(name.endsWith('.pdf'));
  });

  it('is harmless for any input', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 120 }), (text) => {
        const name = sanitizeAttachmentName(text, 'fallback');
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
