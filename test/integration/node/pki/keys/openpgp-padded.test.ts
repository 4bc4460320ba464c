/** Private P-256 keys as GnuPG 2.1.5 exported them, with a zero byte in front of the secret number. */
import assert from 'node:assert/strict';
import { createCipheriv, createHash, randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { packet, scanPackets, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import { importOpenPgpKey } from '#node/pki/keys/process/openpgp-keys.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';

const ALGORITHM_ECDH = 18;
const dora = 'dora@example.org';
let gnupg: GnupgPartner;
let exportedKey: Buffer;

before(() => {
  gnupg = gnupgPartner('other@example.org');
  gnupg.run(['--quick-generate-key', dora, 'nistp256', 'default', 'never']);
  const [, fingerprint = ''] =
    /^fpr:+([0-9A-F]+):/m.exec(gnupg.run(['--with-colons', '-k', dora]).toString()) ?? [];
  gnupg.run(['--quick-add-key', fingerprint, 'nistp256', 'encr', 'never']);
  exportedKey = gnupg.run(['--export-secret-keys', dora]);
});
after(() => gnupg?.remove());

/** `lock` turns the padded number into the data that follows the public part. */
function buildPaddedKey(lock: (secret: Buffer) => Buffer): Buffer {
  const pieces = [...scanPackets(exportedKey)].map(({ tag, start, bodyStart, end }) => {
    if (tag !== TAG.secretKey && tag !== TAG.secretSubkey) return exportedKey.subarray(start, end);
    const content = exportedKey.subarray(bodyStart, end);
    // Skip the public part: version, time, algorithm, curve OID, point, and for ECDH the KDF parameters.
    let offset = 7 + content[6]!;
    offset += 2 + Math.ceil(content.readUInt16BE(offset) / 8);
    if (content[5] === ALGORITHM_ECDH) offset += 1 + content[offset]!;
    assert.equal(content[offset], 0, 'exported without a passphrase');
    const digits = content.subarray(offset + 3, -2);
    const secret = Buffer.concat([Buffer.alloc(3), digits]);
    secret.writeUInt16BE((digits.length + 1) * 8);
    return packet(tag, content.subarray(0, offset), lock(secret));
  });
  return Buffer.concat(pieces);
}

const withoutPassphrase = (secret: Buffer): Buffer => {
  const checksum = Buffer.alloc(2);
  checksum.writeUInt16BE(secret.reduce((all, byte) => (all + byte) & 0xffff, 0));
  return Buffer.concat([Buffer.from([0]), secret, checksum]);
};

/** RFC 9580 §5.5.3: usage 254, AES-128, iterated and salted SHA-256 over 65,536 octets. */
const lockWith =
  (passphrase: string) =>
  (secret: Buffer): Buffer => {
    const salt = randomBytes(8);
    const iv = randomBytes(16);
    const hashed = Buffer.alloc(65_536, Buffer.concat([salt, Buffer.from(passphrase)]));
    const cipher = createCipheriv(
      'aes-128-cfb',
      createHash('sha256').update(hashed).digest().subarray(0, 16),
      iv,
    );
    const plain = Buffer.concat([secret, createHash('sha1').update(secret).digest()]);
    return Buffer.concat([Buffer.from([254, 7, 3, 8]), salt, Buffer.from([96]), iv, cipher.update(plain)]);
  };

describe('a private key with a padded number', () => {
  it('is the same key as without the padding', async () => {
    const expected = await importOpenPgpKey(exportedKey, '');
    for (const [key, passphrase] of [
      [buildPaddedKey(withoutPassphrase), ''],
      [buildPaddedKey(lockWith('geheim')), 'geheim'],
    ] as const) {
      const imported = await importOpenPgpKey(key, passphrase);
      assert.deepEqual(Buffer.from(imported.secretKey), Buffer.from(expected.secretKey));
    }
  });

  it('cannot be decrypted with another passphrase', async () => {
    await assert.rejects(importOpenPgpKey(buildPaddedKey(lockWith('geheim')), 'falsch'), {
      code: 'wrong-password',
    });
  });
});
