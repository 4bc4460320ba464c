/** `sealgate certs import` continues after a bad file, and reads a password file in any encoding. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';

const PASSWORD = 'Grüße 2026!';
let folder: string;
before(() => {
  folder = mkdtempSync(join(tmpdir(), 'sealgate-import-'));
});
after(() => rmSync(folder, { recursive: true }));

const createFile = (name: string, content: string | Buffer): string => {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
};

interface Call {
  readonly fileName: string;
  readonly password: string;
}

/** Runs against a gateway on which PASSWORD decrypts every file except `broken.pem`. */
async function runImport(args: readonly string[]) {
  const calls: string[] = [];
  function respond(procedure: string, { fileName, password }: Call) {
    calls.push(`${procedure} ${fileName}`);
    if (fileName === 'broken.pem')
      throw new CommandFailed('Nothing in this file could be read.', 'malformed');
    if (fileName.endsWith('.p12') && password !== PASSWORD)
      throw new CommandFailed('The password for this file is incorrect.', 'wrong-password');
    return { entries: [{ what: 'certificate', name: fileName, outcome: 'imported', note: '', id: null }] };
  }
  const { isOk, text } = await runWith(respond, 'certs', 'import', ...args);
  return { isOk, calls, text };
}

describe('an import of several files', () => {
  it('reports the result of each, and continues after one that cannot be read', async () => {
    const files = [
      createFile('a.pem', 'a'),
      createFile('broken.pem', 'b'),
      join(folder, 'gone.pem'),
      createFile('c.pem', 'c'),
    ];
    const { isOk, text } = await runImport(files);
    assert.equal(isOk, false);
    assert.match(text, /a\.pem:\n {2}imported {2}certificate {2}a\.pem/);
    assert.match(text, /broken\.pem: Nothing in this file could be read/);
    assert.match(text, /gone\.pem: .*no such file/);
    assert.match(text, /c\.pem:\n {2}imported/);
  });

  it('fails with the reason if there is only one file', async () => {
    await assert.rejects(runImport([createFile('broken.pem', 'b')]), /Nothing in this file could be read/);
  });

  it('only inspects the files in a dry run', async () => {
    const { calls } = await runImport([createFile('a.pem', 'a'), '--dry-run']);
    assert.deepEqual(calls, ['certificates.look a.pem']);
  });
});

describe('the password of a file', () => {
  const saved: Readonly<Record<string, Buffer>> = {
    'as UTF-8': Buffer.from(`${PASSWORD}\n`),
    'by Notepad': Buffer.from(`\ufeff${PASSWORD}\r\n`),
    'as UTF-16': Buffer.from(`\ufeff${PASSWORD}\r\n`, 'utf16le'),
    'as "ANSI"': Buffer.from(`${PASSWORD}\r\n`, 'latin1'),
  };
  for (const [how, bytes] of Object.entries(saved)) {
    it(`is read when it was saved ${how}`, async () => {
      const options = ['--password-file', createFile('password.txt', bytes)];
      assert.equal((await runImport([createFile('hans.p12', 'x'), ...options])).isOk, true);
    });
  }

  it('is reported if it is wrong, however it was saved', async () => {
    const options = ['--password-file', createFile('password.txt', Buffer.from('falsch für ihn', 'latin1'))];
    await assert.rejects(
      runImport([createFile('hans.p12', 'x'), ...options]),
      /password for this file is incorrect/,
    );
  });
});
