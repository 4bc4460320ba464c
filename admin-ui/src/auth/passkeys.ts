/** Registers a passkey or signs in with one (WebAuthn), in the format that node/platform/auth/passkey.ts reads. */
import {
  browserSupportsWebAuthn,
  bufferToBase64URLString,
  startAuthentication,
  startRegistration,
} from '@simplewebauthn/browser';
import { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';

const ALGORITHMS = [-7, -8, -257]; // ES256, EdDSA, RS256 (COSE)
const USER_ID_BYTES = 16;

/** Browsers require TLS or localhost, and a host name instead of an IP address. */
export const supportsPasskeys = (): boolean =>
  browserSupportsWebAuthn() && !/^[\d.]+$|:/.test(location.hostname);

const toDescriptors = (ids: readonly string[]) => ids.map((id) => ({ type: 'public-key' as const, id }));

function throwNoPasskey(): never {
  throw new TextError('secondStep.noPasskey');
}

export async function createPasskey(operator: string, credentialIds: readonly string[]) {
  const challenge = await api.session.challenge.mutate();
  const userId = bufferToBase64URLString(crypto.getRandomValues(new Uint8Array(USER_ID_BYTES)).buffer);
  const { id, response } = await startRegistration({
    optionsJSON: {
      challenge,
      rp: { name: 'Sealgate' },
      user: { id: userId, name: operator, displayName: operator },
      pubKeyCredParams: ALGORITHMS.map((alg) => ({ type: 'public-key', alg })),
      excludeCredentials: toDescriptors(credentialIds),
      authenticatorSelection: { residentKey: 'preferred', userVerification: 'preferred' },
    },
  }).catch(throwNoPasskey);
  const { clientDataJSON: client, publicKey = '', authenticatorData: data = '' } = response;
  // `told` is the API's field for the authenticator's response (legacy name).
  return { challenge, told: JSON.stringify({ id, client, publicKey, data }) };
}

/** Without `credentialIds`, the passkey replaces the password, so it must verify the user by PIN or biometrics. */
export async function signWithPasskey(credentialIds: readonly string[] | null) {
  const challenge = await api.session.challenge.mutate();
  const { id, response } = await startAuthentication({
    optionsJSON: {
      challenge,
      allowCredentials: toDescriptors(credentialIds ?? []),
      userVerification: credentialIds === null ? 'required' : 'discouraged',
    },
  }).catch(throwNoPasskey);
  const { clientDataJSON: client, authenticatorData: data, signature } = response;
  return { challenge, told: JSON.stringify({ id, client, data, signature }) }; // legacy name
}
