/**
 * The SASL exchanges for AUTH (RFC 4954). Each client response yields a challenge or the result. No I/O.
 *
 * The mechanisms are PLAIN (RFC 4616), LOGIN (never standardised, but all that many printers support) and SCRAM-SHA-256
 * (RFC 5802, RFC 7677), with which the password never leaves the device.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { hmac, type ScramVerifier, sha256 } from '#node/platform/auth/scram.ts';
import type { AuthOutcome, PasswordCheck } from './password-check.ts';

export const MECHANISMS = ['PLAIN', 'LOGIN', 'SCRAM-SHA-256'] as const;
export type Mechanism = (typeof MECHANISMS)[number];

export type SaslStep =
  { readonly challenge: string } | { readonly name: string; readonly outcome: AuthOutcome } | 'malformed';

/** `response` is null if the client sent no initial response. */
export type Exchange = (response: Buffer | null) => SaslStep | Promise<SaslStep>;

export function createSaslExchange(mechanism: Mechanism, check: PasswordCheck, peer: string): Exchange {
  if (mechanism === 'PLAIN') return createPlainExchange(check, peer);
  return mechanism === 'LOGIN' ? createLoginExchange(check, peer) : createScramExchange(check, peer);
}

const createPlainExchange =
  (check: PasswordCheck, peer: string): Exchange =>
  async (response) => {
    if (response === null) return { challenge: '' };
    const [authzid, name, password, ...extra] = response.toString('utf8').split('\0');
    if (password === undefined || extra.length > 0) return 'malformed';
    // Some devices send only the authorisation identity. Acting as another identity is not allowed.
    const identity = name || authzid || '';
    if (authzid !== '' && authzid !== identity) return { name: identity, outcome: 'wrong' };
    return { name: identity, outcome: await check.verifyPassword(identity, password, peer) };
  };

function createLoginExchange(check: PasswordCheck, peer: string): Exchange {
  let name: string | null = null;
  return async (response) => {
    if (response === null) return { challenge: 'Username:' };
    if (name === null) {
      name = response.toString('utf8');
      return { challenge: 'Password:' };
    }
    return { name, outcome: await check.verifyPassword(name, response.toString('utf8'), peer) };
  };
}

const NONCE_BYTES = 18;
/** RFC 5802 §7, without channel binding: `n,[a=…],` and then `n=<name>,r=<nonce>`. */
const CLIENT_FIRST = /^([ny],(?:a=([^,]*))?,)(n=([^,]+),r=([\x21-\x2b\x2d-\x7e]+))$/;
const CLIENT_FINAL = /^(c=([^,]+),r=([^,]+)),p=([A-Za-z0-9+/]{43}=)$/;

function createScramExchange(check: PasswordCheck, peer: string): Exchange {
  let firstRound: { header: string; first: string; name: string; nonce: string } | null = null;
  let finalStep: SaslStep | null = null;
  return (response) => {
    if (response === null) return { challenge: '' };
    // The client has received our proof, which cannot be sent with the success reply (RFC 4954 §4).
    if (finalStep !== null) return finalStep;
    const text = response.toString('utf8');
    if (firstRound === null) {
      const [, header = '', authzid, bare = '', encodedName = '', clientNonce = ''] =
        CLIENT_FIRST.exec(text) ?? [];
      const name = encodedName.replaceAll('=2C', ',').replaceAll('=3D', '=');
      if (header === '' || (authzid !== undefined && authzid !== encodedName)) return 'malformed';
      const nonce = clientNonce + randomBytes(NONCE_BYTES).toString('base64');
      const { salt, rounds } = check.getScramParameters(name, peer);
      const challenge = `r=${nonce},s=${salt.toString('base64')},i=${rounds}`;
      firstRound = { header, first: `${bare},${challenge}`, name, nonce };
      return { challenge };
    }
    const { header, first, name, nonce } = firstRound;
    const [, withoutProof = '', binding = '', echoedNonce, proof = ''] = CLIENT_FINAL.exec(text) ?? [];
    if (echoedNonce !== nonce || Buffer.from(binding, 'base64').toString() !== header) return 'malformed';
    const authMessage = `${first},${withoutProof}`;
    let serverProof = '';
    const matches = ({ storedKey, serverKey }: ScramVerifier): boolean => {
      const signature = hmac(storedKey, authMessage);
      const clientKey = Buffer.from(proof, 'base64').map((octet, i) => octet ^ signature[i]!);
      if (!timingSafeEqual(sha256(clientKey), storedKey)) return false;
      serverProof = hmac(serverKey, authMessage).toString('base64');
      return true;
    };
    const outcome = check.verifyProof(name, peer, matches);
    if (typeof outcome === 'string') return { name, outcome };
    finalStep = { name, outcome };
    return { challenge: `v=${serverProof}` };
  };
}
