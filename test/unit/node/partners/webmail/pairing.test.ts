/** A webmail server admits only gateways that were paired with a token, all from one owner. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, it } from 'node:test';
import { issuePairingToken, openPairing, type Pairing } from '#node/partners/webmail/link/pairing.ts';
import { parsePairingToken } from '#node/partners/webmail/protocol/pairing-token.ts';

const DAY_MS = 86_400_000;
const endpoint = { host: '::1', port: 8446, fingerprint: 'a'.repeat(64) };
let folder: string;
let nowMs: number;
let pairing: Pairing;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'sealgate-pairing-'));
  nowMs = 1000;
  pairing = openPairing(folder, () => nowMs);
});
afterEach(() => rmSync(folder, { recursive: true }));

const issueSecret = (forNewOwner = false): string =>
  parsePairingToken(issuePairingToken(folder, endpoint, { nowMs, forNewOwner }))?.secret ?? assert.fail();

it('a token works once, and expires after a day', () => {
  const secret = issueSecret();
  assert.equal(pairing.pair('one', 'wrong-secret', 'our-cluster'), 'no-token');
  assert.equal(pairing.pair('one', secret, 'our-cluster'), 'paired');
  assert.equal(pairing.pair('one', 'whatever', 'our-cluster'), 'known');
  assert.equal(pairing.pair('two', secret, 'our-cluster'), 'no-token');
  const expiredSecret = issueSecret();
  nowMs += DAY_MS + 1;
  assert.equal(pairing.pair('two', expiredSecret, 'our-cluster'), 'no-token');
});

it('a new token works without a restart, and invalidates the previous certificate', () => {
  pairing.pair('old', issueSecret(), 'our-cluster');
  assert.equal(pairing.pair('new', issueSecret(), 'our-cluster'), 'paired');
  assert.equal(pairing.isKnown('old'), false);
  assert.equal(pairing.isKnown('new'), true);
  assert.ok(openPairing(folder, () => nowMs).isKnown('new'));
});

it('another cluster is admitted only with a token created for that purpose', () => {
  pairing.pair('ours', issueSecret(), 'our-cluster');
  assert.equal(pairing.pair('theirs', issueSecret(), 'other-cluster'), 'other-owner');
  assert.ok(pairing.isKnown('ours'));
  assert.equal(pairing.pair('theirs', issueSecret(true), 'other-cluster'), 'paired');
  assert.ok(!pairing.isKnown('ours'));
});
