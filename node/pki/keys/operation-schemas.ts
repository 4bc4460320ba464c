/** The schemas of private key operations, shared by software and HSM keys. */
import { z } from 'zod';

const octets = z.instanceof(Uint8Array);
export const hash = z.enum(['sha1', 'sha224', 'sha256', 'sha384', 'sha512']);
const SALT_BYTES_MAX = 64; // RFC 8017 §9.1: as long as the digest; SHA-512 has the longest.

export const algorithm = z.discriminatedUnion('type', [
  z.strictObject({
    type: z.literal('rsa'),
    bits: z.union([z.literal(2048), z.literal(3072), z.literal(4096)]),
  }),
  z.strictObject({ type: z.literal('ec'), curve: z.enum(['P-256', 'P-384', 'P-521']) }),
  z.strictObject({ type: z.literal('ed25519') }),
  z.strictObject({ type: z.literal('x25519') }),
  z.strictObject({ type: z.literal(['ml-kem-768', 'ml-kem-1024', 'ml-dsa-65', 'ml-dsa-87']) }),
]);

export const scheme = z.discriminatedUnion('scheme', [
  z.strictObject({ scheme: z.literal('rsa-pkcs1'), hash }),
  z.strictObject({
    scheme: z.literal('rsa-pss'),
    hash,
    saltBytes: z.number().int().min(0).max(SALT_BYTES_MAX),
  }),
  z.strictObject({ scheme: z.literal('ecdsa'), hash }),
  z.strictObject({ scheme: z.literal('ed25519') }),
  z.strictObject({ scheme: z.literal('ml-dsa'), set: z.literal([44, 65, 87]) }),
]);

export const transport = z.discriminatedUnion('scheme', [
  z.strictObject({ scheme: z.literal('rsa-pkcs1') }),
  z.strictObject({ scheme: z.literal('rsa-oaep'), hash, mgfHash: hash, label: octets.optional() }),
]);

export const wrappedKey = z.strictObject({
  transportKey: octets,
  privateKey: octets,
});
