/** Time stamps (RFC 3161), made and checked by `openssl ts`. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { after, describe, it } from 'node:test';
import { signDetached } from '#node/formats/crypto/cms/sign.ts';
import { readTimeStampResponse, writeTimeStampQuery } from '#node/formats/crypto/time-stamp/query.ts';
import { readTimeStamp } from '#node/formats/crypto/time-stamp/token.ts';
import { MAIL, read, request } from '#test/support/node/formats/crypto/cms/messages.ts';
import { CmsUsers } from '#test/support/node/formats/crypto/cms/users.ts';
import { opensslTsa, TSA_POLICY } from '#test/support/node/formats/crypto/time-stamp/openssl-tsa.ts';

const tsa = opensslTsa();
after(() => tsa.remove());
const users = new CmsUsers();

const buildQuery = (data: Uint8Array, policy: string | null = null, nonce = 0xfedcba9876543210n): Buffer =>
  writeTimeStampQuery({ imprint: createHash('sha256').update(data).digest(), nonce, policy });

function requestToken(data: Uint8Array, policy?: string): Uint8Array {
  const response = readTimeStampResponse(tsa.answer(buildQuery(data, policy)));
  if (response.kind === 'refused') throw new Error(response.reason);
  return response.token;
}

describe('a time stamp', () => {
  const text = Buffer.from('the stamped content');
  it('from openssl is parsed with its time, policy, nonce and certificates', () => {
    const stamp = readTimeStamp(requestToken(text), text);
    assert.ok(stamp);
    assert.ok(Math.abs(stamp.atMs - Date.now()) < 60_000);
    assert.equal(stamp.policy, TSA_POLICY);
    assert.equal(stamp.nonce, 0xfedcba9876543210n);
    assert.equal(stamp.certificate.subject.rdns.at(-1)?.[0]?.value, 'Clock');
    assert.equal(stamp.certificates.length, 2);
    assert.equal(readTimeStamp(requestToken(text, '1.2.3.4.5'), text)?.policy, '1.2.3.4.5');
  });

  it('that is refused comes with a reason', () => {
    const readResponse = (query: Uint8Array) => readTimeStampResponse(tsa.answer(query));
    assert.deepEqual(readResponse(buildQuery(text, '1.9.9')), {
      kind: 'refused',
      reason:
        'the server does not support the requested policy; server message: Requested policy is not supported.',
    });
    assert.equal(readResponse(Buffer.from('nonsense')).kind, 'refused');
    const page = readTimeStampResponse(Buffer.from('<html>Please sign in</html>'));
    assert.deepEqual(page, {
      kind: 'refused',
      reason: 'the response is not a time stamp response',
    });
  });

  it('is rejected for other content or if it is truncated, and no changed bit alters its time or signer', () => {
    const token = requestToken(text);
    assert.equal(readTimeStamp(token, Buffer.from('something else')), null);
    for (let offset = 0; offset < token.length; offset += 7) {
      const altered = Uint8Array.from(token);
      altered[offset] = (altered[offset] as number) ^ 1;
      const stamp = readTimeStamp(altered, text);
      if (stamp === null) continue;
      // The accompanying root certificate is not covered by the signature.
      assert.equal(stamp.atMs, readTimeStamp(token, text)?.atMs);
      assert.equal(stamp.certificate.sha256, readTimeStamp(token, text)?.certificate.sha256);
    }
    assert.equal(readTimeStamp(token.subarray(0, -1), text), null);
    assert.equal(readTimeStamp(new Uint8Array(0), text), null);
  });
});

describe('a signature with a time stamp', () => {
  it('has the stamp over its signature value, which openssl verifies', async () => {
    let signatureValue: Uint8Array = new Uint8Array(0);
    const cms = await signDetached([MAIL], {
      ...request(users.person('rsa-2048'), { scheme: 'rsa-pkcs1', hash: 'sha256' }),
      requestTimeStamp: async (signature) => {
        signatureValue = signature;
        return requestToken(signature);
      },
    });
    const report = read(cms, MAIL);
    assert.equal(report.problem, null);
    const [signer] = report.signers;
    assert.deepEqual(Buffer.from(signer?.signature ?? []), Buffer.from(signatureValue));
    assert.equal(signer?.timeStamps.length, 1);
    const token = signer?.timeStamps[0] ?? new Uint8Array(0);
    assert.ok(readTimeStamp(token, signatureValue));

    writeFileSync(`${tsa.folder}/token`, token);
    writeFileSync(`${tsa.folder}/value`, signatureValue);
    const check = ['ts', '-verify', '-data', 'value', '-in', 'token', '-token_in', '-CAfile', 'root.pem'];
    assert.match(tsa.run(check).toString(), /OK/);
    writeFileSync(users.path('p7s'), cms);
    writeFileSync(users.path('mail'), MAIL);
    users.openssl('cms -verify -binary -inform DER -in p7s -content mail -CAfile ca.pem -out out');
    const printed = users.openssl('cms -cmsout -inform DER -in p7s -print -noout').toString();
    assert.match(printed, /unsignedAttrs:\s+object: id-smime-aa-timeStampToken/);
  });

  it('counts as one without a stamp if its unsigned attributes cannot be parsed', async () => {
    const cms = await signDetached([MAIL], {
      ...request(users.person('rsa-2048'), { scheme: 'rsa-pkcs1', hash: 'sha256' }),
      requestTimeStamp: async () => Buffer.from('0400', 'hex'),
    });
    const report = read(cms, MAIL);
    assert.equal(report.problem, null);
    assert.deepEqual(report.signers[0]?.timeStamps, []);
  });
});
