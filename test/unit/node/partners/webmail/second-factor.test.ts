/** Tests authenticator app codes against the vectors of RFC 6238, and passkeys against a test authenticator. */
import assert from 'node:assert/strict';
import { createHash, generateKeyPairSync, sign } from 'node:crypto';
import { describe, it } from 'node:test';
import { newPasskey, relyingPartyOf, signingPasskey } from '#node/platform/auth/passkey.ts';
import { totpCode, totpStepOf } from '#node/platform/auth/totp.ts';

const SECRET = 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ'; // `12345678901234567890`, as in RFC 6238, appendix B.

describe('authenticator app codes', () => {
  it('match RFC 6238, appendix B, in six digits', () => {
    const vectors = { 59: '287082', 1111111109: '081804', 1234567890: '005924', 20000000000: '353130' };
    for (const [seconds, code] of Object.entries(vectors))
      assert.equal(totpCode(SECRET, Math.floor(Number(seconds) / 30)), code);
  });

  it('work once, with a tolerance of half a minute either way', () => {
    const step = totpStepOf(SECRET, '287 082', 0, 59_000);
    assert.equal(step, 1);
    assert.equal(totpStepOf(SECRET, '287082', 1, 59_000), null);
    assert.equal(totpStepOf(SECRET, '287082', 0, 89_000), 1);
    assert.equal(totpStepOf(SECRET, '287082', 0, 120_000), null);
  });
});

describe('a passkey', () => {
  const place = relyingPartyOf('https://mail.example.org/webmail');
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const text = (octets: Uint8Array | string): string => Buffer.from(octets).toString('base64url');
  const client = (type: string, challenge: string, origin = place.origin): string =>
    text(JSON.stringify({ type, challenge, origin }));
  const data = Buffer.concat([
    createHash('sha256').update('mail.example.org').digest(),
    Buffer.from([1, 0, 0, 0, 0]),
  ]);
  const spki = text(publicKey.export({ format: 'der', type: 'spki' }));
  const made = (said: string): string =>
    JSON.stringify({ id: 'abc', client: said, publicKey: spki, data: text(data) });
  const used = (said: string): string => {
    const signed = Buffer.concat([
      data,
      createHash('sha256').update(Buffer.from(said, 'base64url')).digest(),
    ]);
    const signature = text(sign('sha256', signed, privateKey));
    return JSON.stringify({ id: 'abc', client: said, data: text(data), signature });
  };

  it('signs in only on the site where it was created, and for the issued challenge', () => {
    const passkey = newPasskey(made(client('webauthn.create', 'q1')), 'q1', place, 5) ?? assert.fail();
    assert.equal(signingPasskey(used(client('webauthn.get', 'q2')), [passkey], 'q2', place), passkey);
    assert.equal(signingPasskey(used(client('webauthn.get', 'q2')), [passkey], 'q3', place), null);
    const elsewhere = client('webauthn.get', 'q2', 'https://mail.example.com');
    assert.equal(signingPasskey(used(elsewhere), [passkey], 'q2', place), null);
    assert.equal(signingPasskey(used(client('webauthn.get', 'q2')), [], 'q2', place), null);
    const changed = JSON.parse(used(client('webauthn.get', 'q2')));
    assert.equal(
      signingPasskey(JSON.stringify({ ...changed, signature: text('no') }), [passkey], 'q2', place),
      null,
    );
    for (const odd of ['', '{}', 'null', '[']) assert.equal(newPasskey(odd, 'q1', place, 5), null);
  });
});
