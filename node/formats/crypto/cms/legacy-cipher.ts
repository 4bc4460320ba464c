/**
 * RC2, RC4 and DES, for reading old mail when explicitly enabled. Node's OpenSSL offers them only through its legacy
 * provider, so RC2 comes from node-forge, RC4 is implemented here, and DES is triple DES with three identical keys.
 */
import { createDecipheriv } from 'node:crypto';
import type { WeakCipher } from '#domain/policy/rules/rule-set.ts';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { loadRc2Library } from '#node/formats/crypto/rc2-library.ts';

/** The part of node:crypto's deciphers that is used. `final` throws for wrong padding. */
export interface Decipher {
  update(chunk: Uint8Array): Uint8Array;
  final(): Uint8Array;
}

interface LegacyCipher {
  readonly displayName: string;
  readonly weakCipher: WeakCipher;
  readonly keyBytes: number;
  readonly decipher: (key: Uint8Array) => Decipher;
}

const DES_BLOCK_BYTES = 8;
const RC2_BLOCK_BYTES = 8;
/** The identifier does not carry the key length, and S/MIME never defined a different one. */
const RC4_KEY_BYTES = 16;
/** RFC 3370 §5.2: rc2ParameterVersion to effective key bits. */
const RC2_BITS: Readonly<Record<number, number>> = { 160: 40, 120: 64, 58: 128 };
/** RFC 2268 §6: without a version the effective key has 32 bits. */
const RC2_BITS_DEFAULT = 32;

/** Returns null for any other cipher. Throws Asn1Error for invalid parameters. */
export function readLegacyCipher({ oid, parameters }: AlgorithmIdentifier): LegacyCipher | null {
  switch (oid) {
    case OID.desCbc: {
      const iv = validateIv(parameters === null ? null : readBer(parameters).octets());
      const decipher = (key: Uint8Array) =>
        createDecipheriv('des-ede3-cbc', Buffer.concat([key, key, key]), iv);
      return { displayName: 'DES', weakCipher: 'des', keyBytes: DES_BLOCK_BYTES, decipher };
    }
    case OID.rc2Cbc:
      return readRc2Cipher(parameters);
    case OID.rc4:
      return { displayName: 'RC4', weakCipher: 'rc4', keyBytes: RC4_KEY_BYTES, decipher: rc4 };
    default:
      return null;
  }
}

function validateIv(iv: Uint8Array | null): Uint8Array {
  if (iv === null || iv.length !== DES_BLOCK_BYTES) {
    throw new Asn1Error('malformed', 'invalid initialisation vector length');
  }
  return iv;
}

function readRc2Cipher(parameters: Uint8Array | null): LegacyCipher {
  const element = parameters === null ? null : readBer(parameters);
  const isIvOnly = element !== null && element.tag === TAG.octetString;
  const fields = element === null || isIvOnly ? null : element.children();
  const version = fields?.peek === TAG.integer ? fields.number() : null;
  const bits = version === null ? RC2_BITS_DEFAULT : RC2_BITS[version];
  if (bits === undefined) throw new Asn1Error('unsupported', 'unsupported RC2 key size');
  const iv = validateIv(isIvOnly ? element.octets() : (fields?.octets() ?? null));
  const decipher = (key: Uint8Array) => rc2Decipher(key, bits, iv);
  return { displayName: `RC2-${bits}`, weakCipher: 'rc2', keyBytes: bits / 8, decipher };
}

/** node-forge removes padding only if all output is buffered, so the last block is held back and unpadded here. */
function rc2Decipher(key: Uint8Array, bits: number, iv: Uint8Array): Decipher {
  const forge = loadRc2Library();
  const cipher = forge.rc2.createDecryptionCipher(toBinaryString(key), bits);
  cipher.start(toBinaryString(iv), undefined as never);
  let lastBlock: Buffer = Buffer.alloc(0);
  let size = 0;
  return {
    update: (chunk) => {
      size += chunk.length;
      cipher.update(forge.util.createBuffer(toBinaryString(chunk)));
      const plaintext = Buffer.concat([lastBlock, Buffer.from(cipher.output.getBytes(), 'latin1')]);
      const released = Math.max(0, plaintext.length - RC2_BLOCK_BYTES);
      lastBlock = plaintext.subarray(released);
      return plaintext.subarray(0, released);
    },
    final: () => {
      const padding = lastBlock.at(-1) ?? 0;
      const isValid = padding >= 1 && padding <= RC2_BLOCK_BYTES && lastBlock.length === RC2_BLOCK_BYTES;
      const end = lastBlock.length - padding;
      if (!isValid || size % RC2_BLOCK_BYTES !== 0) throw new Error('wrong padding');
      if (lastBlock.subarray(end).some((byte) => byte !== padding)) throw new Error('wrong padding');
      return lastBlock.subarray(0, end);
    },
  };
}

const toBinaryString = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

export function rc4(key: Uint8Array): Decipher {
  const state = Uint8Array.from({ length: 256 }, (_, i) => i);
  const swap = (a: number, b: number) => {
    const previous = state[a] as number;
    state[a] = state[b] as number;
    state[b] = previous;
  };
  for (let i = 0, j = 0; i < 256; i++) {
    j = (j + (state[i] as number) + (key[i % key.length] as number)) & 0xff;
    swap(i, j);
  }
  let i = 0;
  let j = 0;
  const update = (chunk: Uint8Array) =>
    chunk.map((byte) => {
      i = (i + 1) & 0xff;
      j = (j + (state[i] as number)) & 0xff;
      swap(i, j);
      return byte ^ (state[((state[i] as number) + (state[j] as number)) & 0xff] as number);
    });
  return { update, final: () => new Uint8Array(0) };
}
