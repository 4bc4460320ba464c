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
const certificate = (sha256: string, isAuthority = true, sizeBytes = 900): X509Certificate =>
  ({
    sha256,
    der: Buffer.alloc(sizeBytes),
    extensions: { basicConstraints: { ca: isAuthority }, keyUsage: null },
  }) as unknown as X509Certificate;

const signedBy = (fingerprint: string, change: Partial<Verdict> = {}): Verdict => ({
  ...NO_PROTECTION,
  signature: 'not-verified',
  problem: 'not-trusted',
  signer: { name: '', addresses: [`${fingerprint}@x.example`], fingerprint, issuer: null, claimedAtMs: null },
  ...change,
});

type Mails = (watch: UntrustedCaTracker, later: (ms: number) => void) => void;

/** The file's content after these messages and a restart. */
function seenAfter(...runs: readonly Mails[]): SeenCa[] {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-seen-'));
  const layout = { seenCas: join(folder, 'authorities.json') };
  let nowMs = 1_000_000_000_000;
  try {
    for (const run of runs) {
      const watch = trackUntrustedCas(layout, () => nowMs);
      run(watch, (ms) => {
        nowMs += ms;
      });
      watch.stop();
    }
    return readSeenCas(layout);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const mailOf = (watch: UntrustedCaTracker, signer: string, authority: X509Certificate): void => {
  watch.recordUntrusted(certificate(signer, false), authority);
  watch.recordMessage(signedBy(signer));
};

describe('the list of CAs awaiting a trust decision', () => {
  it('has one entry per CA, also after a restart', () => {
    const mails: Mails = (watch) => {
      for (const signer of ['ann', 'bob', 'ann']) mailOf(watch, signer, certificate('a'));
    };
    const [first, ...others] = seenAfter(mails, mails);
    assert.equal(first?.mails, 6);
    assert.deepEqual(first?.addresses, ['ann@x.example', 'bob@x.example']);
    assert.deepEqual(others, []);
  });

  it('keeps the CAs that partners use while an attacker creates a new CA for each message', () => {
    const seen = seenAfter((watch) => {
      for (const _ of [1, 2]) mailOf(watch, 'ann', certificate('real'));
      for (let i = 0; i < 500; i++) mailOf(watch, `s${i}`, certificate(`made-${i}`));
    });
    assert.equal(seen.length, 50);
    assert.ok(seen.some(({ sha256 }) => sha256 === 'real'));
    assert.ok(
      seen.some(({ sha256 }) => sha256 === 'made-499'),
      'a new one is always seen',
    );
  });

  it('drops CAs that are no longer used', () => {
    const seen = seenAfter((watch, later) => {
      mailOf(watch, 'ann', certificate('old'));
      later(91 * DAY_MS);
      mailOf(watch, 'bob', certificate('new'));
    });
    assert.deepEqual(
      seen.map(({ sha256 }) => sha256),
      ['new'],
    );
  });

  it('ignores a modified message, a self-signed certificate and an oversized certificate', () => {
    const seen = seenAfter((watch) => {
      watch.recordUntrusted(certificate('ann', false), certificate('a'));
      watch.recordMessage(signedBy('ann', { problem: 'bytes-altered' }));
      const own = certificate('self');
      watch.recordUntrusted(own, own);
      watch.recordMessage(signedBy('self'));
      mailOf(watch, 'leaf', certificate('no-authority', false));
      mailOf(watch, 'huge', certificate('huge', true, 100_000));
    });
    assert.deepEqual(seen, []);
  });

  it('works without its file if that cannot be written, as on a full disk', () => {
    const watch = trackUntrustedCas({ seenCas: '/dev/null/authorities.json' }, () => 1_000_000_000_000);
    mailOf(watch, 'ann', certificate('a'));
    assert.doesNotThrow(() => watch.stop());
  });
});
