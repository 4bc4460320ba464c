/** CLI output: tables, and no terminal control sequences. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { formatTime, printable, render, table } from '#node/admin/cli/core/output.ts';

describe('a text with several lines', () => {
  it('gains no trailing spaces from CRLF, and a bare CR cannot overwrite a line', () => {
    assert.equal(render('a\r\n\r\nb\rc\nd'), 'a\n\nb c\nd');
  });
});

describe('a table', () => {
  it('has columns as wide as their widest cell', () => {
    assert.deepEqual(
      table(
        [
          ['a', 'x'],
          ['bbbb', ''],
        ],
        { id: ([id]) => id, why: ([, reason]) => reason },
      ),
      ['id    why', 'a     x', 'bbbb'],
    );
  });
  it('keeps untrusted text on one line, without control characters', () => {
    const reply = '550 no\r\n7  admin  trusted \x1b[2J\u202egnp.exe';
    assert.deepEqual(table([reply], { answer: (text) => text }), [
      'answer',
      '550 no  7  admin  trusted  [2J gnp.exe',
    ]);
  });
});

describe('printable text', () => {
  it('is unchanged if it is ordinary text', () => assert.equal(printable('Grüße, 你好'), 'Grüße, 你好'));
});

describe('a time', () => {
  it('is UTC to the second, or a dash', () => {
    assert.equal(formatTime(Date.UTC(2026, 10, 23, 20, 5, 6, 700)), '2026-11-23 20:05:06');
    assert.equal(formatTime(null), '-');
  });
});
