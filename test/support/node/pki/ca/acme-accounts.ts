/** Accounts, nonces and signatures of the ACME test server: RFC 8555 §6.2 to §6.5, and §7.3. */
import { createHash, createHmac, createPublicKey, type JsonWebKey, randomBytes, verify } from 'node:crypto';

/** The external account binding that the CA gave its customer (RFC 8555 §7.3.4). */
export const BINDING = { id: 'contract-12', macKey: randomBytes(32).toString('base64url') };

export type Payload = Readonly<Record<string, unknown>>;

export interface Signed {
  /** The thumbprint of its key. */
  readonly account: string;
  readonly jwk: JsonWebKey;
  readonly payload: Payload;
}

interface Jws {
  readonly protected: string;
  readonly payload: string;
  readonly signature: string;
}

export const problem = (type: string, detail: string): Payload => ({
  type: `urn:ietf:params:acme:error:${type}`,
  detail,
});

const decodePart = (part: string) => JSON.parse(Buffer.from(part, 'base64url').toString() || 'null');

const thumbprint = ({ crv, kty, x, y }: JsonWebKey): string =>
  createHash('sha256').update(JSON.stringify({ crv, kty, x, y })).digest('base64url');

export class AcmeAccounts {
  readonly contacts: string[] = [];
  readonly #nonces = new Set<string>();
  readonly #keys = new Map<string, JsonWebKey>();

  nonce(): string {
    const nonce = randomBytes(16).toString('base64url');
    this.#nonces.add(nonce);
    return nonce;
  }

  /** Returns the sender and the payload, or why the request is rejected. */
  read(url: string, body: string): Signed | { readonly refused: Payload } {
    const jws = JSON.parse(body) as Jws;
    const head = decodePart(jws.protected) as Readonly<Record<'alg' | 'nonce' | 'url' | 'kid', string>> & {
      jwk?: JsonWebKey;
    };
    if (!this.#nonces.delete(head.nonce)) return { refused: problem('badNonce', 'nonce not known') };
    const jwk = head.jwk ?? this.#keys.get(head.kid?.split('/').at(-1) ?? '');
    if (!jwk) return { refused: problem('accountDoesNotExist', 'no such account') };
    const key = createPublicKey({ key: jwk, format: 'jwk' });
    const data = Buffer.from(`${jws.protected}.${jws.payload}`);
    const signature = Buffer.from(jws.signature, 'base64url');
    const isGood = verify('sha256', data, { key, dsaEncoding: 'ieee-p1363' }, signature);
    if (isGood && head.alg === 'ES256' && head.url === url) {
      return { account: thumbprint(jwk), jwk, payload: decodePart(jws.payload) };
    }
    return { refused: problem('unauthorized', 'bad signature') };
  }

  /** Returns null if it now has an account. */
  register(url: string, { jwk, account, payload }: Signed): Payload | null {
    if (this.#keys.has(account)) return null;
    const { contact = [], externalAccountBinding: jws } = payload as {
      contact?: string[];
      externalAccountBinding?: Jws;
    };
    if (!jws) return problem('externalAccountRequired', 'Contract missing');
    const mac = createHmac('sha256', Buffer.from(BINDING.macKey, 'base64url'));
    const isSigned = mac.update(`${jws.protected}.${jws.payload}`).digest('base64url') === jws.signature;
    const head = decodePart(jws.protected) as { kid: string; url: string };
    const isBound = thumbprint(decodePart(jws.payload)) === account && head.kid === BINDING.id;
    if (!isSigned || !isBound || head.url !== url) return problem('unauthorized', 'No such contract');
    this.#keys.set(account, jwk);
    this.contacts.push(...contact);
    return null;
  }
}
