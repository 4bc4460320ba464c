/** The setup wizard's test of a mail server. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createSecureContext } from 'node:tls';
import { probeServer } from '#node/admin/features/system/setup/probe-server.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { testCa } from '#test/support/node/mail/send/test-ca.ts';

it('reports an untrusted certificate without advice about Node.js', async (t) => {
  const ca = testCa();
  const hop = await nextHop({ tls: createSecureContext(ca.issue('DNS:localhost')) });
  t.after(async () => {
    await hop.close();
    ca.remove();
  });
  const server = { host: '127.0.0.1', port: hop.port, tls: 'mandatory' } as const;
  const findings = await probeServer(server, settingsSchema.parse({}), { sender: '', recipients: [] });
  assert.match(findings.find(({ code }) => code === 'tls-unverified')?.detail ?? '', /certificate$/);
  assert.doesNotMatch(JSON.stringify(findings), /Node\.js/);
});
