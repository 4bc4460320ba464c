/** Compares the chunked code with a simple implementation, for any split of the input. */
import assert from 'node:assert/strict';
import { createCipheriv, createDecipheriv, createSecretKey, hash } from 'node:crypto';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { armourMessage, writeArmour } from '#node/formats/crypto/openpgp/armour.ts';
import {
  dearmour,
  dearmourChunks,
  IrregularArmourError,
} from '#node/formats/crypto/openpgp/armoured-message.ts';
import { cfbBodyBytes, decryptCfb, encryptCfb } from '#node/formats/crypto/openpgp/cfb-data.ts';
import { BLOCK_BYTES_MAX, ChunkReader } from '#node/formats/crypto/openpgp/chunks.ts';
import { splitPackets } from '#node/formats/crypto/openpgp/packet-splitter.ts';
import { scanPackets } from '#node/formats/crypto/openpgp/packets.ts';

const seed = 9580;
const noise = (sizeBytes: number): Buffer =>
  createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(Buffer.alloc(sizeBytes));

/** Every piece is in the same memory, which the next one overwrites. */
function* borrowedChunks(whole: Uint8Array, pieceBytes: number): Generator<Uint8Array> {
  const reusedBuffer = Buffer.alloc(pieceBytes);
  for (let offset = 0; offset < whole.length; offset += pieceBytes) {
    const piece = whole.subarray(offset, offset + pieceBytes);
    reusedBuffer.set(piece);
    yield reusedBuffer.subarray(0, piece.length);
  }
}

const concatChunks = (pieces: Iterable<Uint8Array>): Buffer => Buffer.concat([...pieces]);
const pieceSizes = fc.constantFrom(1, 7, 66, 1000, 4097, BLOCK_BYTES_MAX + 1);

describe('armour in pieces', () => {
  it('has the checksum of RFC 9580 §6.1.1', () => {
    for (const size of [0, 1, 7, 8, 9, 57, 1003]) {
      let crc = 0xb704ce;
      for (const byte of noise(size)) {
        crc ^= byte << 16;
        for (let bit = 0; bit < 8; bit++) crc = crc & 0x800000 ? (crc << 1) ^ 0x1864cfb : crc << 1;
      }
      const line = `\r\n=${Buffer.of(crc >> 16, crc >> 8, crc).toString('base64')}\r\n-----END`;
      const written = concatChunks(armourMessage(borrowedChunks(noise(size), 21), true));
      assert.ok(written.includes(line));
      assert.ok(writeArmour('MESSAGE', noise(size)).includes(line));
      assert.deepEqual(dearmour(written), noise(size));
    }
  });

  it('is read by the streaming reader in the forms that programs write', async () => {
    const forms = fc.tuple(
      fc.nat(9000),
      fc.boolean(),
      fc.constantFrom('\n', '\r\n'),
      fc.constantFrom('', 'Version: GnuPG v1\r\n'),
    );
    await fc.assert(
      fc.property(forms, pieceSizes, ([size, checksum, lineEnd, field], pieceBytes) => {
        const text = writeArmour('MESSAGE', noise(size), { checksum }).toString().replace('\n', `\n${field}`);
        const message = Buffer.from(text.replaceAll('\r\n', lineEnd));
        assert.deepEqual(concatChunks(dearmourChunks(borrowedChunks(message, pieceBytes))), noise(size));
      }),
      { seed, numRuns: 100 },
    );
  });

  it('is, after random edits, either rejected as irregular or read exactly as in memory', async () => {
    const tokens = fc.constantFrom(
      '',
      '=',
      '-',
      '_',
      ' ',
      '\n',
      'A',
      'AAAA',
      '\0',
      '\u00a0',
      '\nA: b=\n',
      '=3D',
      '\n-----END PGP MESSAGE-----\n',
      '\n-----BEGIN PGP MESSAGE-----\n',
    );
    const position = fc.oneof(fc.integer({ min: -120, max: 60 }), fc.nat(8000));
    const edits = fc.array(fc.tuple(position, fc.nat(2), tokens), { minLength: 1, maxLength: 2 });
    let acceptedCount = 0;
    await fc.assert(
      fc.property(fc.nat(2), edits, pieceSizes, (extra, list, pieceBytes) => {
        let text = writeArmour('MESSAGE', noise(6000 + extra)).toString();
        for (const [offset, removed, token] of list)
          text = text.slice(0, offset) + token + text.slice(offset).slice(removed);
        const message = Buffer.from(text, 'latin1');
        let read: Buffer;
        try {
          read = concatChunks(dearmourChunks(borrowedChunks(message, Math.max(66, pieceBytes))));
        } catch (error) {
          assert.ok(error instanceof IrregularArmourError);
          return;
        }
        acceptedCount += 1;
        assert.deepEqual(read, dearmour(message));
      }),
      { seed, numRuns: 1500 },
    );
    assert.ok(acceptedCount > 100);
  });
});

describe('SEIPDv1 data in pieces', () => {
  // The digest at the end lies before, across and after the end of a run.
  const sizes = [
    0,
    1,
    15,
    ...[41, 40, 39, 30, 20, 19, 18, 17].map((n) => BLOCK_BYTES_MAX - n),
    2 * BLOCK_BYTES_MAX + 5,
  ];

  it('can be decrypted by OpenSSL in one piece, and is rejected after any change', () => {
    for (const [i, size] of sizes.entries()) {
      const key = createSecretKey(noise(16 + 8 * (i % 3)));
      const body = concatChunks(encryptCfb(new ChunkReader(borrowedChunks(noise(size), 1000)), size, key));
      assert.equal(body.length, cfbBodyBytes(size));
      const plain = createDecipheriv(`aes-${128 + 64 * (i % 3)}-cfb`, key, Buffer.alloc(16)).update(
        body.subarray(1),
      );
      assert.deepEqual(plain.subarray(14, 16), plain.subarray(16, 18));
      assert.ok(plain.subarray(18, -22).equals(noise(size)));
      assert.equal(plain.subarray(-20).toString('hex'), hash('sha1', plain.subarray(0, -20)));
      const decrypt = (data: Buffer): Buffer =>
        concatChunks(decryptCfb(new ChunkReader(borrowedChunks(data, 777)), data.length, key));
      assert.ok(decrypt(body).equals(noise(size)));
      assert.throws(() => decrypt(body.subarray(0, -1)), { code: 'malformed' });
      for (const offset of [
        0,
        1,
        18,
        body.length >> 1,
        body.length - 21,
        body.length - 20,
        body.length - 1,
      ]) {
        const changed = Buffer.from(body);
        changed[offset]! ^= 1;
        assert.throws(() => decrypt(changed), { code: 'malformed' });
      }
    }
  });
});

describe('packets in pieces', () => {
  const hex = (text: string): Buffer => Buffer.from(text, 'hex');
  const listTagsAndLengths = (message: Uint8Array, pieceBytes: number): [number, number][] => {
    const found: [number, number][] = [];
    for (const { tag, isStart, octets } of splitPackets(borrowedChunks(message, pieceBytes))) {
      if (isStart) found.push([tag, 0]);
      assert.ok(octets.every((byte) => byte === 0x55));
      found.at(-1)![1] += octets.length;
    }
    return found;
  };
  const body = (sizeBytes: number): Buffer => Buffer.alloc(sizeBytes, 0x55);

  it('are split correctly for every form of length (RFC 9580 §4.2.3)', () => {
    const message = concatChunks([
      hex('c264'),
      body(100),
      hex('c2c5fb'),
      body(1723),
      hex('c2ff000186a0'),
      body(100_000),
      hex('ca00'),
      hex('cbef'),
      body(32_768),
      hex('e1'),
      body(2),
      hex('e0'),
      body(1),
      hex('c5dd'),
      body(1693),
      hex('cbe9'),
      body(512),
      hex('00'),
      hex('88e5'),
      body(229),
      hex('89c001'),
      body(49_153),
      hex('8a00000003'),
      body(3),
      hex('a3'),
      body(9),
    ]);
    const expected: [tag: number, bodyBytes: number][] = [
      [2, 100],
      [2, 1723],
      [2, 100_000],
      [10, 0],
      [11, 34_464],
      [11, 512],
      [2, 229],
      [2, 49_153],
      [2, 3],
      [8, 9],
    ];
    for (const pieceBytes of [3, 512, 1_000_000])
      assert.deepEqual(listTagsAndLengths(message, pieceBytes), expected);
  });

  it('are split as the in-memory parser splits them, or are malformed for both', async () => {
    // Data packets in both formats, and octets that are short or partial lengths but begin no packet.
    const parts = fc.constantFrom(
      ...'cb00 cb0101 cbe001 cbe10101 cbff00000001 ac00 ad0001 ae00000000 af 00 01'.split(' '),
    );
    const tagsOrCode = (read: () => { tag: number }[]): unknown => {
      try {
        return read().map(({ tag }) => tag);
      } catch (error) {
        return (error as { code: string }).code ?? assert.fail(error as Error);
      }
    };
    let acceptedCount = 0;
    await fc.assert(
      fc.property(fc.array(parts, { maxLength: 5 }), fc.integer({ min: 1, max: 9 }), (list, pieceBytes) => {
        const message = hex(list.join(''));
        const listPacketStarts = () =>
          [...splitPackets(borrowedChunks(message, pieceBytes))].filter(({ isStart }) => isStart);
        const found = tagsOrCode(listPacketStarts);
        if (Array.isArray(found)) acceptedCount += 1;
        assert.deepEqual(
          found,
          tagsOrCode(() => [...scanPackets(message)]),
        );
      }),
      { seed, numRuns: 1000 },
    );
    assert.ok(acceptedCount > 100);
  });

  it('are malformed if they are cut off, or have a partial length but are not data packets', () => {
    for (const bad of ['55', 'cb', 'cbc5', 'cb0255', 'cbe055', 'cbff0000', '8900', 'c2e05500'])
      assert.throws(() => listTagsAndLengths(hex(bad), 1), { code: 'malformed' }, bad);
  });
});
