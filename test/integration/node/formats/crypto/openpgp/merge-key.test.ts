/**
 * Copies of an external user's key, created and changed by GnuPG or by an attacker.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { splitKeyParts } from '#node/formats/crypto/openpgp/key-parts.ts';
import { mergeKey } from '#node/formats/crypto/openpgp/merge-key.ts';
import { packet, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import { describeKey, type OpenPgpKeyDescription } from '#node/formats/crypto/openpgp/public-key.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';

const bob = 'bob@partner.example';
const ED25519 = ['Key-Type: EDDSA', 'Key-Curve: ed25519', 'Subkey-Type: ECDH', 'Subkey-Curve: cv25519'];
const DAY_MS = 86_400_000;

let gpg: Gnupg;
let knownKey: Buffer;
let fingerprint: string;
before(async () => {
  gpg = new Gnupg('gpg');
  knownKey = gpg.makeKey(bob, ED25519);
  ({ fingerprint } = await describeKey(knownKey, Date.now()));
  gpg.mustRun(['--quick-set-expire', fingerprint, '10d']);
  gpg.mustRun(['--quick-set-expire', fingerprint, '10d', '*']);
  knownKey = exportKey();
});
after(() => gpg.close());

const exportKey = (): Buffer => gpg.mustRun(['--export', bob]);
const mergeAndDescribe = async (
  copy: Uint8Array,
  known: Uint8Array = knownKey,
): Promise<OpenPgpKeyDescription | null> => {
  const merged = await mergeKey(known, copy, Date.now());
  return merged && describeKey(merged, Date.now());
};

describe('a newer copy of a known key', () => {
  it('adds nothing if it is identical, or a minimal export of the same key', async () => {
    assert.equal(await mergeAndDescribe(knownKey), null);
    assert.equal(
      await mergeAndDescribe(gpg.mustRun(['--export-options', 'export-minimal', '--export', bob])),
      null,
    );
  });

  it('extends the expiry of the key, and an old copy does not undo that', async () => {
    gpg.mustRun(['--quick-set-expire', fingerprint, '1y']);
    gpg.mustRun(['--quick-set-expire', fingerprint, '1y', '*']);
    const newer = exportKey();
    const key = await mergeAndDescribe(newer);
    assert.ok((key?.expiresAtMs ?? 0) > Date.now() + 300 * DAY_MS);
    assert.deepEqual(key?.usages, ['sign', 'encrypt']);
    assert.equal(await mergeAndDescribe(knownKey, newer), null);
  });

  it('adds a subkey', async () => {
    gpg.mustRun(['--quick-add-key', fingerprint, 'cv25519', 'encr']);
    const key = await mergeAndDescribe(exportKey());
    assert.equal(key?.keyIds.length, 3);
  });

  it('does not bind the key to an additional address', async () => {
    gpg.mustRun(['--quick-add-uid', fingerprint, 'Bob <director@partner.example>']);
    assert.deepEqual((await mergeAndDescribe(exportKey()))?.addresses, [bob]);
  });

  it('revokes the key if it carries a revocation', async () => {
    const certificate = gpg.mustRun(
      ['--command-fd', '0', '--no-batch', '--gen-revoke', fingerprint],
      'y\n0\n\ny\n',
    );
    gpg.mustRun(['--import'], certificate);
    assert.equal((await mergeAndDescribe(exportKey()))?.status, 'revoked');
  });
});

describe('a copy that someone else has modified', () => {
  let eve: Buffer;
  before(() => {
    eve = gpg.makeKey('eve@evil.example', ED25519);
  });
  const concatPackets = (...packets: Uint8Array[]): Buffer => Buffer.concat(packets);

  it('adds nothing: neither a subkey, nor a revocation, nor a later binding', async () => {
    const bobParts = splitKeyParts(knownKey);
    const eveParts = splitKeyParts(eve);
    const foreign = eveParts.at(-1)!;
    assert.equal(
      await mergeAndDescribe(concatPackets(knownKey, foreign.packet, ...foreign.signatures)),
      null,
    );
    const binding = Buffer.from(bobParts.at(-1)!.signatures[0]!);
    binding[binding.length - 1] ^= 1;
    assert.equal(await mergeAndDescribe(concatPackets(knownKey, binding)), null);
    const revocation = packet(TAG.signature, Buffer.from('0420160800060502', 'hex'), Buffer.alloc(60));
    assert.equal(
      await mergeAndDescribe(
        concatPackets(bobParts[0]!.packet, revocation, knownKey.subarray(bobParts[0]!.packet.length)),
      ),
      null,
    );
    assert.equal(await mergeAndDescribe(eve), null);
  });
});
