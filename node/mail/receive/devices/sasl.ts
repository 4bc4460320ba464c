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
  return mechanism === 'LOGIN' ? createLoginExchange(check, peer) : new ScramExchange(check, peer).respond;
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

/** What the second round of SCRAM needs from the first. */
interface ScramRound {
  /** The GS2 header, which the client must repeat. */
  readonly header: string;
  /** Both messages of the round, as they are signed. */
  readonly messages: string;
  readonly name: string;
  readonly nonce: string;
}

class ScramExchange {
  readonly #check: PasswordCheck;
  readonly #peer: string;
  #firstRound: ScramRound | null = null;
  #finalStep: SaslStep | null = null;

  constructor(check: PasswordCheck, peer: string) {
    this.#check = check;
    this.#peer = peer;
  }

  readonly respond: Exchange = (response) => {
    if (response === null) return { challenge: '' };
    // The client has received our proof, which cannot be sent with the success reply (RFC 4954 §4).
    if (this.#finalStep !== null) return this.#finalStep;
    const text = response.toString('utf8');
    return this.#firstRound === null
      ? this.#onClientFirst(text)
      : this.#onClientFinal(text, this.#firstRound);
  };

  #onClientFirst(text: string): SaslStep {
    const [, header = '', authzid, bare = '', encodedName = '', clientNonce = ''] =
      CLIENT_FIRST.exec(text) ?? [];
    const name = encodedName.replaceAll('=2C', ',').replaceAll('=3D', '=');
    if (header === '' || (authzid !== undefined && authzid !== encodedName)) return 'malformed';
    const nonce = clientNonce + randomBytes(NONCE_BYTES).toString('base64');
    const { salt, rounds } = this.#check.getScramParameters(name, this.#peer);
    const challenge = `r=${nonce},s=${salt.toString('base64')},i=${rounds}`;
    this.#firstRound = { header, messages: `${bare},${challenge}`, name, nonce };
    return { challenge };
  }

  #onClientFinal(text: string, { header, messages, name, nonce }: ScramRound): SaslStep {
    const [, withoutProof = '', binding = '', echoedNonce, proof = ''] = CLIENT_FINAL.exec(text) ?? [];
    if (echoedNonce !== nonce || Buffer.from(binding, 'base64').toString() !== header) return 'malformed';
    const authMessage = `${messages},${withoutProof}`;
    let serverProof = '';
    const matches = ({ storedKey, serverKey }: ScramVerifier): boolean => {
      const signature = hmac(storedKey, authMessage);
      const clientKey = Buffer.from(proof, 'base64').map((octet, i) => octet ^ signature[i]!);
      if (!timingSafeEqual(sha256(clientKey), storedKey)) return false;
      serverProof = hmac(serverKey, authMessage).toString('base64');
      return true;
    };
    const outcome = this.#check.verifyProof(name, this.#peer, matches);
    if (typeof outcome === 'string') return { name, outcome };
    this.#finalStep = { name, outcome };
    return { challenge: `v=${serverProof}` };
  }
}
