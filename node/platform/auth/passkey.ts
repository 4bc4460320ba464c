/**
 * Verifies passkey registration and authentication (Web Authentication Level 2).
 *
 * No attestation is requested, so a registration is unsigned and the public key as extracted by the browser is as
 * trustworthy as one that we would extract (§5.2.1.1). No CBOR parsing is needed.
 */
import { createHash, createPublicKey, type KeyObject, timingSafeEqual, verify } from 'node:crypto';
import { z } from 'zod';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';

const USER_PRESENT = 0x01; // §6.1
const USER_VERIFIED = 0x04;
const FLAGS_OFFSET = 32;
const AUTHENTICATOR_DATA_BYTES_MIN = 37;

const base64url = z
  .string()
  .regex(/^[\w-]+$/)
  .max(4000);

export const passkeySchema = z.object({
  id: base64url,
  /** SubjectPublicKeyInfo. */
  publicKey: base64url,
  atMs: z.number(),
});

export type Passkey = Readonly<z.infer<typeof passkeySchema>>;

/** The site that a passkey is bound to, which makes it useless to a lookalike site. */
export interface RelyingParty {
  readonly origin: string;
  /** Host name. */
  readonly rpId: string;
}

const registrationSchema = z.object({
  id: base64url,
  client: base64url,
  publicKey: base64url,
  data: base64url,
});
const assertionSchema = z.object({ id: base64url, client: base64url, data: base64url, signature: base64url });
const clientSchema = z.object({ type: z.string(), challenge: z.string(), origin: z.string() });

export const toRelyingParty = (url: string): RelyingParty => {
  const { origin, hostname } = new URL(url);
  return { origin, rpId: hostname };
};

/** `json` comes from the page's script. Returns null if it is malformed, or for another challenge or origin. */
export function verifyRegistration(
  json: string,
  challenge: string,
  relyingParty: RelyingParty,
  atMs: number,
): Passkey | null {
  const created = registrationSchema.safeParse(parseJsonOrNull(json));
  if (!created.success) return null;
  const { id, client, publicKey, data } = created.data;
  if (!matchesClientData(client, 'webauthn.create', challenge, relyingParty)) return null;
  if (
    !matchesAuthenticatorData(Buffer.from(data, 'base64url'), relyingParty) ||
    parsePublicKey(publicKey) === null
  )
    return null;
  return { id, publicKey, atMs };
}

/** Returns the passkey that signed the assertion (§7.2), or null. */
export function verifyAssertion(
  json: string,
  passkeys: readonly Passkey[],
  challenge: string,
  relyingParty: RelyingParty,
): Passkey | null {
  const assertion = assertionSchema.safeParse(parseJsonOrNull(json));
  if (!assertion.success) return null;
  const { id, client, signature } = assertion.data;
  const authenticatorData = Buffer.from(assertion.data.data, 'base64url');
  const passkey = passkeys.find((candidate) => candidate.id === id);
  const key = parsePublicKey(passkey?.publicKey ?? '');
  if (
    !passkey ||
    !key ||
    !matchesClientData(client, 'webauthn.get', challenge, relyingParty) ||
    !matchesAuthenticatorData(authenticatorData, relyingParty)
  ) {
    return null;
  }
  const signed = Buffer.concat([authenticatorData, sha256(Buffer.from(client, 'base64url'))]);
  const algorithm = key.asymmetricKeyType === 'ed25519' ? null : 'sha256';
  return verify(algorithm, signed, key, Buffer.from(signature, 'base64url')) ? passkey : null;
}

/** The passkey id and user-verification flag that an assertion claims. Trust them only after `verifyAssertion` has succeeded. */
export function readAssertionClaims(
  json: string,
): { readonly id: string; readonly isVerified: boolean } | null {
  const assertion = assertionSchema.safeParse(parseJsonOrNull(json));
  if (!assertion.success) return null;
  const flags = Buffer.from(assertion.data.data, 'base64url')[FLAGS_OFFSET] ?? 0;
  return { id: assertion.data.id, isVerified: (flags & USER_VERIFIED) !== 0 };
}

const sha256 = (bytes: Uint8Array | string): Buffer => createHash('sha256').update(bytes).digest();

function matchesClientData(
  client: string,
  type: string,
  challenge: string,
  { origin }: RelyingParty,
): boolean {
  const parsed = clientSchema.safeParse(parseJsonOrNull(Buffer.from(client, 'base64url').toString('utf8')));
  return (
    parsed.success &&
    parsed.data.type === type &&
    parsed.data.challenge === challenge &&
    parsed.data.origin === origin
  );
}

function matchesAuthenticatorData(authenticatorData: Buffer, { rpId }: RelyingParty): boolean {
  if (authenticatorData.length < AUTHENTICATOR_DATA_BYTES_MIN) return false;
  const isPresent = ((authenticatorData[FLAGS_OFFSET] ?? 0) & USER_PRESENT) !== 0;
  return isPresent && timingSafeEqual(authenticatorData.subarray(0, FLAGS_OFFSET), sha256(rpId));
}

function parsePublicKey(spki: string): KeyObject | null {
  try {
    const key = createPublicKey({ key: Buffer.from(spki, 'base64url'), format: 'der', type: 'spki' });
    return ['ec', 'ed25519', 'rsa'].includes(key.asymmetricKeyType ?? '') ? key : null;
  } catch {
    return null;
  }
}
