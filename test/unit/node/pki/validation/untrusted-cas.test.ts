/** What outside senders can add to the list of CAs awaiting a trust decision. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { NO_PROTECTION, type Verdict } from '#domain/mail/structure/verdict.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import {
  readSeenCas,
  type SeenCa,
  trackUntrustedCas,
  type UntrustedCaTracker,
} from '#node/pki/validation/untrusted-authorities.ts';

const DAY_MS = 86_400_000;

/** Has only the fields that the list reads. */
const certificate = (sha256: string, isCa = true, sizeBytes = 900): X509Certificate =>
  ({
    sha256,
    der: Buffer.alloc(sizeBytes),
    extensions: { basicConstraints: { ca: isCa }, keyUsage: null },
  }) as unknown as X509Certificate;

const signedBy = (fingerprint: string, change: Partial<Verdict> = {}): Verdict => ({
  ...NO_PROTECTION,
  signature: 'not-verified',
  problem: 'not-trusted',
  signer: { name: '', addresses: [`${fingerprint}@x.example`], fingerprint, issuer: null, claimedAtMs: null },
  ...change,
});

type Scenario = (tracker: UntrustedCaTracker, advance: (ms: number) => void) => void;

/** The file's content after these messages and a restart. */
function listCasAfter(...runs: readonly Scenario[]): SeenCa[] {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-seen-'));
  const layout = { seenCas: join(folder, 'authorities.json') };
  let nowMs = 1_000_000_000_000;
  try {
    for (const run of runs) {
      const tracker = trackUntrustedCas(layout, () => nowMs);
      run(tracker, (ms) => {
        nowMs += ms;
      });
      tracker.stop();
    }
    return readSeenCas(layout);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const recordMessage = (tracker: UntrustedCaTracker, signer: string, ca: X509Certificate): void => {
  tracker.recordUntrusted(certificate(signer, false), ca);
  tracker.recordMessage(signedBy(signer));
};

describe('the list of CAs awaiting a trust decision', () => {
  it('has one entry per CA, also after a restart', () => {
    const scenario: Scenario = (tracker) => {
      for (const signer of ['ann', 'bob', 'ann']) recordMessage(tracker, signer, certificate('a'));
    };
    const [first, ...others] = listCasAfter(scenario, scenario);
    assert.equal(first?.mails, 6);
    assert.deepEqual(first?.addresses, ['ann@x.example', 'bob@x.example']);
    assert.deepEqual(others, []);
  });

  it('keeps the CAs that partners use while an attacker creates a new CA for each message', () => {
    const cas = listCasAfter((tracker) => {
      for (let i = 0; i < 2; i++) recordMessage(tracker, 'ann', certificate('real'));
      for (let i = 0; i < 500; i++) recordMessage(tracker, `s${i}`, certificate(`made-${i}`));
    });
    assert.equal(cas.length, 50);
    assert.ok(cas.some(({ sha256 }) => sha256 === 'real'));
    assert.ok(
      cas.some(({ sha256 }) => sha256 === 'made-499'),
      'a new CA is always listed',
    );
  });

  it('drops CAs that are no longer used', () => {
    const cas = listCasAfter((tracker, advance) => {
      recordMessage(tracker, 'ann', certificate('old'));
      advance(91 * DAY_MS);
      recordMessage(tracker, 'bob', certificate('new'));
    });
    assert.deepEqual(
      cas.map(({ sha256 }) => sha256),
      ['new'],
    );
  });

  it('ignores a modified message, a self-signed signer, an issuer that is not a CA and an oversized certificate', () => {
    const cas = listCasAfter((tracker) => {
      tracker.recordUntrusted(certificate('ann', false), certificate('a'));
      tracker.recordMessage(signedBy('ann', { problem: 'bytes-altered' }));
      const selfSigned = certificate('self');
      tracker.recordUntrusted(selfSigned, selfSigned);
      tracker.recordMessage(signedBy('self'));
      recordMessage(tracker, 'leaf', certificate('not-a-ca', false));
      recordMessage(tracker, 'huge', certificate('huge', true, 100_000));
    });
    assert.deepEqual(cas, []);
  });

  it('works without its file if that cannot be written, as on a full disk', () => {
    const tracker = trackUntrustedCas({ seenCas: '/dev/null/authorities.json' }, () => 1_000_000_000_000);
    recordMessage(tracker, 'ann', certificate('a'));
    assert.doesNotThrow(() => tracker.stop());
  });
});
