/** Makes a passkey, or signs with one (Web Authentication), in the form that node/platform/auth/passkey.ts reads. */
import { api } from '../api/client.ts';
import { TextError } from '../api/error-text.ts';

const ALGORITHMS = [-7, -8, -257]; // ES256, EdDSA, RS256 (COSE)

/** Browsers want TLS or localhost, and a host name. */
export const hasPasskeys = (): boolean =>
  'PublicKeyCredential' in window && !/^[\d.]+$|:/.test(location.hostname);

const octetsOf = (text: string) =>
  Uint8Array.from(atob(text.replace(/-/g, '+').replace(/_/g, '/')), (one) => one.charCodeAt(0));
const textOf = (octets: ArrayBuffer | null): string =>
  btoa(String.fromCharCode(...new Uint8Array(octets ?? new ArrayBuffer(0))))
    .replace(/\+/g, '-')
    .replace(/\//g, '_')
    .replace(/=+$/, '');
const listOf = (ids: readonly string[]) =>
  ids.map((id) => ({ type: 'public-key' as const, id: octetsOf(id) }));

async function given(asked: Promise<Credential | null>): Promise<PublicKeyCredential> {
  const credential = await asked.catch(() => null);
  if (credential === null) throw new TextError('secondStep.noPasskey');
  return credential as PublicKeyCredential;
}

export async function makePasskey(operator: string, known: readonly string[]) {
  const challenge = await api.session.challenge.mutate();
  const { id, response } = await given(
    navigator.credentials.create({
      publicKey: {
        challenge: octetsOf(challenge),
        rp: { name: 'Sealgate' },
        user: { id: crypto.getRandomValues(new Uint8Array(16)), name: operator, displayName: operator },
        pubKeyCredParams: ALGORITHMS.map((alg) => ({ type: 'public-key', alg })),
        excludeCredentials: listOf(known),
        authenticatorSelection: { residentKey: 'preferred', userVerification: 'preferred' },
      },
    }),
  );
  const made = response as AuthenticatorAttestationResponse;
  const [client, publicKey, data] = [
    made.clientDataJSON,
    made.getPublicKey(),
    made.getAuthenticatorData(),
  ].map(textOf);
  return { challenge, told: JSON.stringify({ id, client, publicKey, data }) };
}

/** `known` null: in place of the password, so with PIN or finger. */
export async function signWithPasskey(known: readonly string[] | null) {
  const challenge = await api.session.challenge.mutate();
  const { id, response } = await given(
    navigator.credentials.get({
      publicKey: {
        challenge: octetsOf(challenge),
        allowCredentials: listOf(known ?? []),
        userVerification: known === null ? 'required' : 'discouraged',
      },
    }),
  );
  const signed = response as AuthenticatorAssertionResponse;
  const [client, data, signature] = [signed.clientDataJSON, signed.authenticatorData, signed.signature].map(
    textOf,
  );
  return { challenge, told: JSON.stringify({ id, client, data, signature }) };
}
