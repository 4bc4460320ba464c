/**
 * This version opens the oldest data folder, written before the first release, with a message still in the spool. The hash
 * chain continues and the message is delivered. The folder is never regenerated.
 */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { PublicRootStore } from '#node/admin/features/pki/public-roots/public-root-rows.ts';
import { runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { releaseClock } from './release-clock.ts';

const FIXTURE = 'test/system/upgrade/fixtures/format-1';
/** The position of the event log's head when the folder was written. */
const HEAD_MIN = 15;

describe('data in log format 1', () => {
  it('is opened with its keys and rules, and both the spooled message and a new one are delivered', async () => {
    Object.assign(process.env, releaseClock('format-1')); // The gateway inherits it.
    const gateway = await runGateway({}, undefined, (data) => {
      mkdirSync(data, { recursive: true });
      cpSync(FIXTURE, data, { recursive: true });
    });
    try {
      const spooled = await gateway.arrival('bob@partner.example');
      assert.match(spooled.text, /smime-type=enveloped-data/, 'the mail that waited in the spool');
      const { status } = await gateway.admin.query<{ status: GatewayStatus }>('status.overview');
      assert.ok(Number(status.log?.head) >= HEAD_MIN);
      assert.equal(status.log?.writable, true);
      const mail =
        'From: alice@example.org\r\nTo: bob@partner.example\r\nSubject: after the upgrade\r\n\r\nhello\r\n';
      await submit(gateway.insidePort, { from: 'alice@example.org', to: ['bob@partner.example'], mail });
      await gateway.arrival('bob@partner.example', (m) => m.text.includes('after the upgrade'));
      const ownCertificates = await gateway.admin.query<{ total: number }>('certificates.list', {
        kind: 'own',
      });
      assert.ok(ownCertificates.total >= 2, 'the keys of its user are present');
      const policy = await gateway.admin.query<{ published: { book: { rules: { name: string }[] } } }>(
        'policy.state',
      );
      assert.ok(policy.published.book.rules.some((rule) => rule.name === 'Outgoing'));
      const roots = await gateway.admin.query<PublicRootStore>('publicRoots.list');
      assert.equal(roots.enabled, false, 'the upgrade does not enable public roots');
      assert.equal(roots.isSetUp, false, 'the upgrade does not set up public roots');
      assert.ok(roots.roots.length > 0);
    } finally {
      await gateway.remove();
    }
  });
});
