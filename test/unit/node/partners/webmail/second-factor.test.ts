/** Tests authenticator app codes against the vectors of RFC 6238, and passkeys against a test authenticator. */
import assert from 'node:assert/strict';
import { createHash, generateKeyPairSync, sign } from 'node:crypto';
import { describe, it } from 'node:test';
import { toRelyingParty, verifyAssertion, verifyRegistration } from '#node/platform/auth/passkey.ts';
import { findTotpStep, totpCode } from '#node/platform/auth/totp.ts';

const SECRET = 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ'; // `12345678901234567890`, as in RFC 6238, appendix B.

describe('authenticator app codes', () => {
  it('match RFC 6238, appendix B, in six digits', () => {
    const vectors = { 59: '287082', 1111111109: '081804', 1234567890: '005924', 20000000000: '353130' };
    for (const [seconds, code] of Object.entries(vectors))
      assert.equal(totpCode(SECRET, Math.floor(Number(seconds) / 30)), code);
  });

  it('work once, with a tolerance of half a minute either way', () => {
    const step = findTotpStep(SECRET, '287 082', 0, 59_000);
    assert.equal(step, 1);
    assert.equal(findTotpStep(SECRET, '287082', 1, 59_000), null);
    assert.equal(findTotpStep(SECRET, '287082', 0, 89_000), 1);
    assert.equal(findTotpStep(SECRET, '287082', 0, 120_000), null);
  });
});

describe('a passkey', () => {
  const relyingParty = toRelyingParty('https://mail.example.org/webmail');
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const toBase64Url = (bytes: Uint8Array | string): string => Buffer.from(bytes).toString('base64url');
  const buildClientData = (type: string, challenge: string, origin = relyingParty.origin): string =>
    toBase64Url(JSON.stringify({ type, challenge, origin }));
  const authenticatorData = Buffer.concat([
    createHash('sha256').update('mail.example.org').digest(),
    Buffer.from([1, 0, 0, 0, 0]),
  ]);
  const spki = toBase64Url(publicKey.export({ format: 'der', type: 'spki' }));
  const registrationResponse = (clientData: string): string =>
    JSON.stringify({ id: 'abc', client: clientData, publicKey: spki, data: toBase64Url(authenticatorData) });
  const assertionResponse = (clientData: string): string => {
    const signed = Buffer.concat([
      authenticatorData,
      createHash('sha256').update(Buffer.from(clientData, 'base64url')).digest(),
    ]);
    const signature = toBase64Url(sign('sha256', signed, privateKey));
    return JSON.stringify({ id: 'abc', client: clientData, data: toBase64Url(authenticatorData), signature });
  };

  it('signs in only on the site where it was created, and for the issued challenge', () => {
    const passkey =
      verifyRegistration(
        registrationResponse(buildClientData('webauthn.create', 'q1')),
        'q1',
        relyingParty,
        5,
      ) ?? assert.fail();
    assert.equal(
      verifyAssertion(
        assertionResponse(buildClientData('webauthn.get', 'q2')),
        [passkey],
        'q2',
        relyingParty,
      ),
      passkey,
    );
    assert.equal(
      verifyAssertion(
        assertionResponse(buildClientData('webauthn.get', 'q2')),
        [passkey],
        'q3',
        relyingParty,
      ),
      null,
    );
    const otherOrigin = buildClientData('webauthn.get', 'q2', 'https://mail.example.com');
    assert.equal(verifyAssertion(assertionResponse(otherOrigin), [passkey], 'q2', relyingParty), null);
    assert.equal(
      verifyAssertion(assertionResponse(buildClientData('webauthn.get', 'q2')), [], 'q2', relyingParty),
      null,
    );
    const changed = JSON.parse(assertionResponse(buildClientData('webauthn.get', 'q2')));
    assert.equal(
      verifyAssertion(
        JSON.stringify({ ...changed, signature: toBase64Url('no') }),
        [passkey],
        'q2',
        relyingParty,
      ),
      null,
    );
    for (const malformed of ['', '{}', 'null', '['])
      assert.equal(verifyRegistration(malformed, 'q1', relyingParty, 5), null);
  });
});
