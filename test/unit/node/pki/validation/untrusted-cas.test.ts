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
function listCasAfter(...runs: readonly Mails[]): SeenCa[] {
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

const recordMessage = (watch: UntrustedCaTracker, signer: string, authority: X509Certificate): void => {
  watch.recordUntrusted(certificate(signer, false), authority);
  watch.recordMessage(signedBy(signer));
};

describe('the list of CAs awaiting a trust decision', () => {
  it('has one entry per CA, also after a restart', () => {
    const mails: Mails = (watch) => {
      for (const signer of ['ann', 'bob', 'ann']) recordMessage(watch, signer, certificate('a'));
    };
    const [first, ...others] = listCasAfter(mails, mails);
    assert.equal(first?.mails, 6);
    assert.deepEqual(first?.addresses, ['ann@x.example', 'bob@x.example']);
    assert.deepEqual(others, []);
  });

  it('keeps the CAs that partners use while an attacker creates a new CA for each message', () => {
    const cas = listCasAfter((watch) => {
      for (const _ of [1, 2]) recordMessage(watch, 'ann', certificate('real'));
      for (let i = 0; i < 500; i++) recordMessage(watch, `s${i}`, certificate(`made-${i}`));
    });
    assert.equal(cas.length, 50);
    assert.ok(cas.some(({ sha256 }) => sha256 === 'real'));
    assert.ok(
      cas.some(({ sha256 }) => sha256 === 'made-499'),
      'a new one is always seen',
    );
  });

  it('drops CAs that are no longer used', () => {
    const cas = listCasAfter((watch, later) => {
      recordMessage(watch, 'ann', certificate('old'));
      later(91 * DAY_MS);
      recordMessage(watch, 'bob', certificate('new'));
    });
    assert.deepEqual(
      cas.map(({ sha256 }) => sha256),
      ['new'],
    );
  });

  it('ignores a modified message, a self-signed certificate and an oversized certificate', () => {
    const cas = listCasAfter((watch) => {
      watch.recordUntrusted(certificate('ann', false), certificate('a'));
      watch.recordMessage(signedBy('ann', { problem: 'bytes-altered' }));
      const own = certificate('self');
      watch.recordUntrusted(own, own);
      watch.recordMessage(signedBy('self'));
      recordMessage(watch, 'leaf', certificate('no-authority', false));
      recordMessage(watch, 'huge', certificate('huge', true, 100_000));
    });
    assert.deepEqual(cas, []);
  });

  it('works without its file if that cannot be written, as on a full disk', () => {
    const watch = trackUntrustedCas({ seenCas: '/dev/null/authorities.json' }, () => 1_000_000_000_000);
    recordMessage(watch, 'ann', certificate('a'));
    assert.doesNotThrow(() => watch.stop());
  });
});
