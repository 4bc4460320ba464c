/** A password with umlauts, in the encodings that programs of various ages and systems use for PKCS#12 files. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { readPkcs12 } from '#node/formats/crypto/pkcs12/read-pkcs12.ts';

const PASSWORD = ' Grüße 2026!';
const MODERN: string[] = [];
const LEGACY = ['-keypbe', 'PBE-SHA1-3DES', '-certpbe', 'PBE-SHA1-3DES', '-macalg', 'sha1'];
let folder: string;

/** OpenSSL uses the bytes of the password file unchanged. */
function exportPkcs12(password: Buffer, options: readonly string[]): Buffer {
  writeFileSync(join(folder, 'password'), password);
  const files = ['-in', 'cert.pem', '-inkey', 'key.pem', '-passout', 'file:password'];
  return execFileSync('openssl', ['pkcs12', '-export', ...files, ...options], { cwd: folder });
}

before(() => {
  folder = mkdtempSync(join(tmpdir(), 'sealgate-p12-'));
  const args = ['-keyout', 'key.pem', '-out', 'cert.pem', '-subj', '/CN=hans', '-newkey', 'rsa:2048'];
  execFileSync('openssl', ['req', '-x509', '-nodes', ...args], { cwd: folder, stdio: 'ignore' });
});
after(() => rmSync(folder, { recursive: true }));

describe('a password with umlauts opens a file', () => {
  const console850 = Buffer.from(' Gr\x81\xe1e 2026!', 'latin1');
  const octetsAsCharacters = Buffer.from(Buffer.from(PASSWORD).toString('latin1'));
  const written: readonly (readonly [string, Buffer, string[]])[] = [
    ['as the standard requires (Windows, OpenSSL with UTF-8)', Buffer.from(PASSWORD), LEGACY],
    ['by OpenSSL 3 with UTF-8', Buffer.from(PASSWORD), MODERN],
    ['by OpenSSL 3 in a Latin-1 terminal', Buffer.from(PASSWORD, 'latin1'), MODERN],
    ['by OpenSSL on the command line of Windows', console850, MODERN],
    ['by an old program on the command line of Windows', console850, LEGACY],
    ['by OpenSSL 1.0 with UTF-8', octetsAsCharacters, LEGACY],
    ['on a Mac', Buffer.from(PASSWORD.normalize('NFD')), MODERN],
  ];
  for (const [origin, bytes, options] of written) {
    it(`that was written ${origin}`, () =>
      assert.equal(readPkcs12(exportPkcs12(bytes, options), PASSWORD).keys.length, 1));
  }

  it('unless the file was written with another password', () => {
    const other = exportPkcs12(Buffer.from('Gruesse'), MODERN);
    assert.throws(() => readPkcs12(other, PASSWORD), { code: 'wrong-password' });
  });
});
