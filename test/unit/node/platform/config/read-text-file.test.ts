/** Password files as editors and shells write them. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { readPasswordFile, TextFileError } from '#node/platform/config/read-text-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-text-'));
after(() => rmSync(folder, { recursive: true }));

function passwordIn(content: string | Uint8Array): string {
  const file = join(folder, 'password.txt');
  writeFileSync(file, content);
  return readPasswordFile(file);
}

describe('a password file', () => {
  it('loses its byte-order mark and one line ending, and nothing else', () => {
    const password = ' Jäger und Söhne ';
    for (const end of ['', '\n', '\r\n', '\r']) {
      for (const mark of ['', '\ufeff']) {
        assert.equal(passwordIn(`${mark}${password}${end}`), password);
        assert.equal(passwordIn(Buffer.from(`${mark}${password}${end}`, 'utf16le')), password);
      }
    }
    assert.equal(passwordIn('two lines\n\n'), 'two lines\n');
  });

  it('in a legacy code page is rejected instead of being misread', () => {
    assert.throws(
      () => passwordIn(Buffer.from('Jäger\n', 'latin1')),
      (error) => error instanceof TextFileError && /password\.txt:1: .*save it as UTF-8/.test(error.message),
    );
  });
});
