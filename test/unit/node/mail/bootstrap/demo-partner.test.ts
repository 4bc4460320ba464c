/**
 * The demo mode's partner is recorded once, as trusted, however often the gateway starts.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { foldStream } from '#domain/kernel/decider.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { importDemoPartner } from '#node/mail/bootstrap/demo-partner.ts';
import { loadDemoPartner } from '#node/mail/demo/demo-partner.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { collect, openLog } from '#test/support/consensus/scratch-log.ts';

describe('the demo partner at the first start', () => {
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-first-')));
  const now = Date.now();
  let log: Awaited<ReturnType<typeof openLog>>;
  const ledger = () => ({
    readStream: (stream: string) => collect(log.readStream(stream)),
    append: (...[batch, expect]: Parameters<Parameters<typeof importDemoPartner>[0]['append']>) =>
      log.append(batch, { expect }),
  });

  before(async () => {
    log = await openLog(join(layout.root, 'log'));
  });
  after(async () => {
    await log?.close();
    rmSync(layout.root, { recursive: true, force: true });
  });

  it('is skipped if its keys do not appear within the timeout', async () => {
    assert.equal(await importDemoPartner(ledger(), layout, now, 100), false);
  });

  it('is trusted as if by an operator, with the first start as the reason', async () => {
    const { smime } = await loadDemoPartner(layout, now);
    assert.equal(await importDemoPartner(ledger(), layout, now), true);
    const stored = await collect(log.readStream(certificateStream(smime.certificate.sha256)));
    const certificate = foldStream(certificateDecider, stored);
    assert.equal(certificate.status === 'known' && certificate.trust, 'trusted');
    assert.equal(stored[0]?.actor, 'system');
    assert.equal((await log.head()).position, 2n);
  });

  it('is not imported again', async () => {
    assert.equal(await importDemoPartner(ledger(), layout, now + 60_000), true);
    assert.equal((await log.head()).position, 2n);
  });
});
