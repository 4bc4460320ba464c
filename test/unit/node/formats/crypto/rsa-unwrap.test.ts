/** Unwrapping a content key that was encrypted with RSA. */
import assert from 'node:assert/strict';
import { constants, createPublicKey, generateKeyPairSync, publicEncrypt, randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import type { HashName, KeyTransport } from '#node/formats/crypto/key-operations/port.ts';
import { unwrapRsa } from '#node/formats/crypto/rsa-unwrap.ts';

const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
const publicKey = createPublicKey(privateKey);
const PKCS1: KeyTransport = { scheme: 'rsa-pkcs1' };
const encryptRaw = (block: Buffer) =>
  publicEncrypt({ key: publicKey, padding: constants.RSA_NO_PADDING }, block);
const encryptPkcs1 = (key: Buffer) =>
  publicEncrypt({ key: publicKey, padding: constants.RSA_PKCS1_PADDING }, key);

describe('unwrapping an RSA transported key', () => {
  for (const lengthBytes of [5, 16, 24, 32]) {
    it(`returns the ${lengthBytes} bytes that were wrapped with PKCS#1 v1.5`, () => {
      const key = randomBytes(lengthBytes);
      assert.deepEqual(unwrapRsa(privateKey, PKCS1, encryptPkcs1(key), lengthBytes), key);
    });
  }

  for (const hash of ['sha1', 'sha224', 'sha256', 'sha384', 'sha512'] as HashName[]) {
    it(`returns the key that was wrapped with OAEP and ${hash}, with and without a label`, () => {
      const key = randomBytes(32);
      for (const label of [undefined, Buffer.from('label')]) {
        const options = { key: publicKey, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: hash };
        const wrapped = publicEncrypt(label ? { ...options, oaepLabel: label } : options, key);
        const transport: KeyTransport = { scheme: 'rsa-oaep', hash, mgfHash: hash, ...(label && { label }) };
        assert.deepEqual(unwrapRsa(privateKey, transport, wrapped, 32), key);
        assert.notDeepEqual(
          unwrapRsa(privateKey, { ...transport, label: Buffer.from('x') }, wrapped, 32),
          key,
        );
      }
    });
  }

  it('returns fresh random bytes of the expected length for any invalid input', () => {
    const key = randomBytes(32);
    const validBlock = Buffer.concat([Buffer.from([0, 2]), Buffer.alloc(221, 7), Buffer.from([0]), key]);
    assert.deepEqual(unwrapRsa(privateKey, PKCS1, encryptRaw(validBlock), 32), key);
    const corruptedBlock = (offset: number, value: number) => {
      const block = Buffer.from(validBlock);
      block[offset] = value;
      return encryptRaw(block);
    };
    const invalidInputs: Record<string, Buffer> = {
      'block type': corruptedBlock(1, 1),
      'first octet': corruptedBlock(0, 1),
      'zero in the padding': corruptedBlock(5, 0),
      'zero at the end of the padding': corruptedBlock(222, 0),
      'no separator': corruptedBlock(223, 7),
      'another key length': encryptPkcs1(randomBytes(31)),
      'too long': Buffer.alloc(257, 1),
      'above the modulus': Buffer.alloc(256, 0xff),
      empty: Buffer.alloc(0),
    };
    for (const [name, ciphertext] of Object.entries(invalidInputs)) {
      const first = unwrapRsa(privateKey, PKCS1, ciphertext, 32);
      const second = unwrapRsa(privateKey, PKCS1, ciphertext, 32);
      assert.equal(first.length, 32, name);
      assert.notDeepEqual(first, key, name);
      assert.notDeepEqual(first, second, name);
    }
    const oaep: KeyTransport = { scheme: 'rsa-oaep', hash: 'sha256', mgfHash: 'sha1' };
    for (const ciphertext of Object.values(invalidInputs)) {
      assert.equal(unwrapRsa(privateKey, oaep, ciphertext, 16).length, 16);
    }
  });

  it('accepts a ciphertext whose leading zeros were dropped', () => {
    const key = randomBytes(16);
    let wrapped = encryptPkcs1(key);
    while (wrapped[0] !== 0) wrapped = encryptPkcs1(key);
    assert.deepEqual(unwrapRsa(privateKey, PKCS1, wrapped.subarray(1), 16), key);
  });
});
