/** What a worker caches: signer validation results and partners' announcements. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { announceSigner } from '#node/mail/pipeline/decrypt/report-signer.ts';
import { validateSigner } from '#node/mail/pipeline/decrypt/signer-validation.ts';
import type { SignerResult } from '#node/pki/validation/port.ts';

const IDENTITY = { name: 'Bob', addresses: [], fingerprint: 'ab', issuer: 'CA', claimedAtMs: null };

function countingCaller(responses: (SignerResult | null)[]): {
  callMain: CallMain;
  countCalls: () => number;
} {
  let count = 0;
  const callMain = (async () => responses[Math.min(count++, responses.length - 1)]) as unknown as CallMain;
  return { callMain, countCalls: () => count };
}

const request = (certificate: string, atMs = 1000) => ({
  certificate: Buffer.from(certificate),
  extraCertificates: [Buffer.from('issuer')],
  atMs,
});

test('a validation result is valid only for the log position at which it was computed', async () => {
  const { callMain, countCalls } = countingCaller([
    { problem: null, identity: IDENTITY },
    { problem: 'revoked', identity: IDENTITY },
  ]);
  const findProblemAt = async (position: string | null) =>
    (await validateSigner(callMain, request('one'), position)).problem;
  assert.equal(await findProblemAt('17'), null);
  assert.equal(await findProblemAt('17'), null);
  assert.equal(countCalls(), 1);
  assert.equal(await findProblemAt('18'), 'revoked'); // After the next event in the log, it is computed again.
  assert.equal(await findProblemAt(null), 'revoked');
  assert.equal(await findProblemAt(null), 'revoked');
  assert.equal(countCalls(), 4);
});

test('a different certificate, different supporting material or a different time is a cache miss', async () => {
  const { callMain, countCalls } = countingCaller([{ problem: null, identity: IDENTITY }]);
  await validateSigner(callMain, request('two'), '20');
  await validateSigner(callMain, request('three'), '20');
  await validateSigner(callMain, { ...request('two'), extraCertificates: [] }, '20');
  // The same bytes, split at a different place.
  await validateSigner(callMain, { ...request('twois'), extraCertificates: [Buffer.from('suer')] }, '20');
  await validateSigner(callMain, request('two', 3_600_000), '20');
  assert.equal(countCalls(), 5);
});

test('an announcement is reported again only if it contains something new', async () => {
  const { callMain, countCalls } = countingCaller([null]);
  const announced = {
    address: 'bob@partner.example',
    capabilities: [{ oid: '2.16.840.1.101.3.4.1.46', parameters: null }],
    certificate: 'ab',
    signedAtMs: 1,
    replyCertificate: null,
    messageRef: { spoolId: 'a', messageId: null },
  };
  await announceSigner(callMain, announced);
  await announceSigner(callMain, { ...announced, signedAtMs: 2 });
  assert.equal(countCalls(), 1);
  await announceSigner(callMain, { ...announced, certificate: 'cd' });
  await announceSigner(callMain, { ...announced, certificate: 'cd', capabilities: [] });
  await announceSigner(callMain, { ...announced, address: 'eve@partner.example' });
  assert.equal(countCalls(), 4);
  // A different encryption certificate is new; another message with the same one is not.
  const eve = {
    ...announced,
    address: 'eve@partner.example',
    replyCertificate: { certificate: Buffer.from('encryption'), others: [] },
  };
  await announceSigner(callMain, eve);
  await announceSigner(callMain, { ...eve, messageRef: { spoolId: 'b', messageId: null } });
  assert.equal(countCalls(), 5);
});
