/** Reading, checking and writing public OpenPGP keys. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import * as fc from 'fast-check';
import { generateKey, type PrivateKey, revokeKey } from 'openpgp';
import { armourKeys } from '#node/formats/crypto/openpgp/armour.ts';
import { encryptOpenPgp } from '#node/formats/crypto/openpgp/encrypt.ts';
import { KEY_BYTES_MAX, KEY_SIGNATURES_MAX } from '#node/formats/crypto/openpgp/key-cache.ts';
import { packet, scanPackets, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import { describeKey, importPublicKeys } from '#node/formats/crypto/openpgp/public-key.ts';
import { parseUserIdAddress } from '#node/formats/crypto/openpgp/user-id-address.ts';
import { cpuMs } from '#test/support/cpu-clock.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';

const HOUR_MS = 3600_000;
const importOptions = { atMs: Date.now() + 1000, selfSignaturesOnly: false };

async function generateTestKey(
  options: Partial<Parameters<typeof generateKey>[0]> = {},
): Promise<PrivateKey> {
  const userIDs = [{ name: 'Alice', email: 'alice@example.net' }];
  const { privateKey } = await generateKey({ userIDs, ...options, format: 'object' });
  return privateKey;
}
const toPublicKeyBytes = (key: PrivateKey): Uint8Array => key.toPublic().write();

describe('public OpenPGP keys', () => {
  let gpg: Gnupg;
  before(() => {
    gpg = new Gnupg('gpg');
  });
  after(() => gpg.close());

  it('are read from armour and binary, several in one file, each with its own outcome', async () => {
    const a = toPublicKeyBytes(await generateTestKey());
    const b = toPublicKeyBytes(await generateTestKey({ userIDs: [{ email: 'bob@example.net' }] }));
    const secret = await generateTestKey();
    const unknownVersion = Buffer.from(b);
    unknownVersion[2] = 99; // The version follows the two bytes of the packet header.
    const files: [name: string, file: Uint8Array, keyCount: number, refusals: string[]][] = [
      ['one binary key', a, 1, []],
      ['two binary keys', Buffer.concat([a, b]), 2, []],
      ['two keys in one armour', armourKeys([a, b]), 2, []],
      [
        'text between two armours',
        Buffer.concat([armourKeys([a]), Buffer.from('\r\nsome text\r\n'), armourKeys([b])]),
        2,
        [],
      ],
      ['an armoured secret key', Buffer.from(secret.armor()), 0, ['secret-key']],
      ['a binary secret key', secret.write(), 0, ['secret-key']],
      [
        'a public and a secret key',
        Buffer.concat([armourKeys([a]), Buffer.from(secret.armor())]),
        1,
        ['secret-key'],
      ],
      ['an unknown version before a good key', Buffer.concat([unknownVersion, a]), 1, ['malformed']],
      ['random bytes', randomBytes(200).fill(0x01, 0, 1), 0, ['malformed']],
      ['plain text', Buffer.from('no key at all'), 0, ['malformed']],
      ['an empty file', Buffer.alloc(0), 0, ['malformed']],
      ['truncated armour', armourKeys([a]).subarray(0, 200), 0, ['malformed']],
    ];
    for (const [name, file, count, reasons] of files) {
      const { keys, refused } = await importPublicKeys(file, importOptions);
      assert.equal(keys.length, count, name);
      assert.deepEqual(
        refused.map(({ reason }) => reason),
        reasons,
        name,
      );
    }
  });

  it('are written so that GnuPG reads them', async () => {
    const keys = [
      toPublicKeyBytes(await generateTestKey()),
      toPublicKeyBytes(await generateTestKey({ userIDs: [{ email: 'bob@example.net' }] })),
    ];
    const imported = gpg.run(['--import'], armourKeys(keys));
    assert.match(imported.stderr, /Total number processed: 2/);
  });

  it('report their properties and capabilities', async () => {
    const key = await generateTestKey({ type: 'rsa', rsaBits: 2048, keyExpirationTime: 3600 });
    const description = await describeKey(toPublicKeyBytes(key), importOptions.atMs);
    assert.equal(description.fingerprint, key.getFingerprint());
    assert.equal(description.keyIds.length, 2);
    assert.equal(description.algorithm, 'RSA-2048');
    assert.equal(description.weak, false);
    assert.deepEqual(description.userIds, ['Alice <alice@example.net>']);
    assert.deepEqual(description.addresses, ['alice@example.net']);
    assert.equal(description.status, 'valid');
    assert.equal(description.expiresAtMs, key.getCreationTime().getTime() + HOUR_MS);
    const later = await describeKey(toPublicKeyBytes(key), importOptions.atMs + 2 * HOUR_MS);
    assert.equal(later.status, 'expired');
    assert.deepEqual(later.usages, []);
  });

  it('are never used for encryption if revoked, expired or signing-only', async () => {
    const { privateKey, revocationCertificate } = await generateKey({
      userIDs: [{ email: 'alice@example.net' }],
      format: 'object',
    });
    const { publicKey: revoked } = await revokeKey({
      key: privateKey.toPublic(),
      revocationCertificate,
      format: 'object',
    });
    assert.equal((await describeKey(revoked.write(), importOptions.atMs)).status, 'revoked');
    const expired = toPublicKeyBytes(
      await generateTestKey({ keyExpirationTime: 10, date: new Date(Date.now() - HOUR_MS) }),
    );
    const signingOnly = toPublicKeyBytes(await generateTestKey({ subkeys: [] }));
    assert.deepEqual((await describeKey(signingOnly, importOptions.atMs)).usages, ['sign']);
    for (const publicKey of [revoked.write(), expired, signingOnly]) {
      const request = { content: Buffer.from('x'), signer: null, atMs: importOptions.atMs };
      await assert.rejects(encryptOpenPgp({ ...request, recipients: [{ publicKey, hidden: false }] }), {
        code: 'recipient-key-unusable',
      });
    }
  });

  it('bind no address through a user ID that they did not sign', async () => {
    const key = toPublicKeyBytes(await generateTestKey());
    const packets = [...scanPackets(key)];
    const userId = packets.find(({ tag }) => tag === TAG.userId);
    assert.ok(userId);
    const forged = Buffer.concat([
      key.subarray(0, userId.start),
      packet(TAG.userId, Buffer.from('Victim <victim@example.com>')),
      key.subarray(userId.start),
    ]);
    const swapped = Buffer.from(key);
    swapped.set(Buffer.from('Mallo <mallo@example.net>'), userId.bodyStart);
    for (const altered of [forged, swapped]) {
      const { keys } = await importPublicKeys(altered, importOptions);
      for (const { addresses } of keys)
        assert.ok(addresses.every((address) => address === 'alice@example.net'));
    }
  });

  it('are rejected if flooded, and keep only their self-signatures if they come from a key server', async () => {
    const key = toPublicKeyBytes(await generateTestKey());
    const stranger = toPublicKeyBytes(await generateTestKey());
    const foreign = [...scanPackets(stranger)].find(({ tag }) => tag === TAG.signature);
    assert.ok(foreign);
    const foreignPacket = stranger.subarray(foreign.start, foreign.end);
    const floodWithSignatures = (count: number): Buffer => {
      const packets = [...scanPackets(key)];
      const index = packets.findIndex(({ tag }) => tag === TAG.signature);
      const cut = packets[index]?.end as number;
      const flood = Array.from({ length: count }, () => foreignPacket);
      return Buffer.concat([key.subarray(0, cut), ...flood, key.subarray(cut)]);
    };
    const file = floodWithSignatures(KEY_SIGNATURES_MAX + 1);
    const started = cpuMs();
    assert.equal((await importPublicKeys(file, importOptions)).refused[0]?.reason, 'too-large');
    const large = floodWithSignatures(Math.ceil(KEY_BYTES_MAX / foreignPacket.length) * 3);
    const { keys } = await importPublicKeys(large, { ...importOptions, selfSignaturesOnly: true });
    assert.deepEqual(Buffer.from(keys[0]?.publicKey as Uint8Array), Buffer.from(key));
    assert.deepEqual(keys[0]?.usages, ['sign', 'encrypt']);
    assert.ok(cpuMs() - started < 5_000);
  });
});

describe('a file of public keys, mangled in any way (fuzz)', () => {
  it('is read or rejected, and never throws', async () => {
    const rsa = toPublicKeyBytes(await generateTestKey({ type: 'rsa', rsaBits: 2048 }));
    const ecc = toPublicKeyBytes(await generateTestKey());
    for (const [seed, file] of [rsa, ecc, armourKeys([ecc])].entries()) {
      const changes = fc.array(fc.tuple(fc.nat(file.length - 1), fc.nat(255)), {
        minLength: 1,
        maxLength: 6,
      });
      await fc.assert(
        fc.property(changes, fc.nat(file.length), fc.boolean(), async (list, cut, selfSignaturesOnly) => {
          const altered = Buffer.from(cut % 3 === 0 ? file.subarray(0, cut) : file);
          for (const [index, value] of list) if (index < altered.length) altered[index] = value;
          const { keys } = await importPublicKeys(altered, { ...importOptions, selfSignaturesOnly });
          for (const { addresses } of keys) assert.ok(addresses.every((a) => a === 'alice@example.net'));
        }),
        { numRuns: 250, seed: seed + 1 },
      );
    }
  });
});

describe('the address of a user id', () => {
  it('is extracted only if the user ID contains exactly one well-formed address', () => {
    const cases: [string, string | null][] = [
      ['Alice <alice@example.net>', 'alice@example.net'],
      ['Alice (work) <Alice@EXAMPLE.net>', 'Alice@example.net'],
      ['alice@example.net', 'alice@example.net'],
      ['"Alice <x@y.example>" <alice@example.net>', null],
      ['Alice <alice@example.net> (on leave)', 'alice@example.net'],
      ['Alice <alice@example.net', null],
      ['<a@example.net><b@example.net>', null],
      ['alice@example.net, bob@example.net', null],
      ['alice@example.net\0', null],
      ['Alice', null],
      ['', null],
    ];
    for (const [userId, address] of cases) assert.equal(parseUserIdAddress(userId), address, userId);
  });
});
