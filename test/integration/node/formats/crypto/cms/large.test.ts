/** 50 MB through CMS in both directions with constant memory, measured in a child process. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { CmsUsers } from '#test/support/node/formats/crypto/cms/users.ts';

const MB = 1024 * 1024;
/** 20 to 30 MB is typical at any size. Buffering the whole message in any step would exceed this. */
const GROWN_BYTES_MAX = 64 * MB;

const users = new CmsUsers();
const child = fileURLToPath(new URL('large.child.ts', import.meta.url));

function assertConstantMemory(sizeBytes: number, cipher: string): void {
  const { keyPem } = users.person('rsa-2048');
  users.openssl('x509 -in rsa-2048.pem -outform DER -out large.der');
  const args = [child, keyPem, users.path('large.der'), String(sizeBytes), cipher];
  const result = JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }));
  assert.equal(result.isCorrect, true);
  assert.equal(result.contentBytes, sizeBytes);
  assert.ok(result.grownBytes < GROWN_BYTES_MAX, `grew by ${result.grownBytes} bytes`);
}

describe('a message of 50 MB', () => {
  it('is streamed through signing, verification, encryption and decryption, and 100 MB needs no more memory', () => {
    for (const sizeMb of [50, 100]) assertConstantMemory(sizeMb * MB, 'aes-256-cbc');
  });

  it('is also streamed with GCM, which releases nothing until the tag is verified', () => {
    assertConstantMemory(50 * MB, 'aes-256-gcm');
  });
});
