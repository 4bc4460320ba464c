/** Invalid ID tokens (OpenID Connect Core 1.0, section 3.1.3.7). No real provider would issue them, so this one is hand-made. */

import assert from 'node:assert/strict';
import { createHmac, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { describe, it } from 'node:test';
import type { Provider } from '#domain/admin/operators/sign-in-settings.ts';
import { completeAuthorization, discover } from '#node/admin/features/access/operators/oidc-client.ts';
import { openTicket, sealSecret, sealTicket } from '#node/admin/features/access/operators/sealed-values.ts';
import type { SignInDeps } from '#node/admin/features/access/operators/sign-in-deps.ts';

const ISSUER = 'https://id.example.org';
const CHECKS = { page: 'https://gateway.example.org', state: 's', nonce: 'n', verifier: 'v'.repeat(43) };
const newKeys = () => generateKeyPairSync('ec', { namedCurve: 'P-256' });
const providerKeys = newKeys();
/** `sealToken` only encodes the data, and does not encrypt it. */
const deps = {
  nowMs: Date.now,
  keys: {
    sealToken: async ({ data }: { data: Uint8Array }) => Buffer.from(data).toString('base64url'),
    openToken: async ({ token }: { token: string }) => Buffer.from(token, 'base64url'),
  },
} as unknown as SignInDeps;
const signWith = (key: KeyObject) => (signed: Buffer) =>
  sign('sha256', signed, { key, dsaEncoding: 'ieee-p1363' });

async function readSubject({
  claims = {},
  header = {},
  signer = signWith(providerKeys.privateKey),
  issuer = ISSUER,
}) {
  const now = Math.floor(Date.now() / 1000);
  const payload = {
    iss: ISSUER,
    aud: 'sealgate',
    sub: 'u-1',
    nonce: 'n',
    iat: now,
    exp: now + 3600,
    ...claims,
  };
  const signed = [{ alg: 'ES256', ...header }, payload]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  const responses: Record<string, object> = {
    '/.well-known/openid-configuration': {
      issuer,
      token_endpoint: `${ISSUER}/token`,
      jwks_uri: `${ISSUER}/keys`,
      id_token_signing_alg_values_supported: ['ES256', 'HS256', 'none'],
    },
    '/keys': { keys: [providerKeys.publicKey.export({ format: 'jwk' })] },
    '/token': {
      access_token: 'a',
      token_type: 'Bearer',
      id_token: `${signed}.${signer(Buffer.from(signed)).toString('base64url')}`,
    },
  };
  const exchange = async ({ url }: { url: string }) => {
    const bytes = Buffer.from(JSON.stringify(responses[new URL(url).pathname]));
    return { kind: 'ok', status: 200, headers: { 'content-type': ['application/json'] }, bytes } as never;
  };
  const secret = await sealSecret(deps, 'secret');
  const provider = { issuer: ISSUER, clientId: 'sealgate', secret, rolesClaim: '', trust: '' } as Provider;
  const configuration = await discover({ ...deps, fetch: { exchange } }, provider);
  return (await completeAuthorization(configuration, provider, '?code=c&state=s', CHECKS)).subject;
}

describe('an ID token', () => {
  it('is valid only from this issuer, for this client and this sign-in, and within its lifetime', async () => {
    assert.equal(await readSubject({}), 'u-1');
    for (const claims of [
      { iss: 'https://id.example.net' },
      { aud: 'other' },
      { nonce: 'old' },
      { exp: 1000 },
    ])
      await assert.rejects(readSubject({ claims }), JSON.stringify(claims));
    await assert.rejects(
      readSubject({ issuer: `${ISSUER}/`, claims: { iss: `${ISSUER}/` } }),
      /identifies itself as/,
    );
  });

  it('is valid only if it is signed by a key that the issuer publishes', async () => {
    const other = newKeys();
    const header = { jwk: other.publicKey.export({ format: 'jwk' }) };
    await assert.rejects(readSubject({ header, signer: signWith(other.privateKey) }));
    await assert.rejects(readSubject({ header: { alg: 'none' }, signer: () => Buffer.alloc(0) }));
    const signer = (signed: Buffer) => createHmac('sha256', 'secret').update(signed).digest();
    await assert.rejects(readSubject({ header: { alg: 'HS256' }, signer }));
  });
});

describe('a sign-in ticket', () => {
  it('is valid only for its own step, and only briefly', async () => {
    const ticket = await sealTicket(deps, 'challenge', {});
    assert.deepEqual(await openTicket(deps, 'challenge', ticket), {});
    assert.equal(await openTicket(deps, 'provider', ticket), null);
    assert.equal(
      await openTicket({ ...deps, nowMs: () => Date.now() + 3_600_000 }, 'challenge', ticket),
      null,
    );
  });
});
