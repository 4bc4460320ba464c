/**
 * A domain whose MX record points to the gateway itself and that has no row in the mailer table, as in a new
 * installation or after a row is removed.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { dialHost } from '#node/mail/smtp-client/dial-host.ts';
import { nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { runningSend, waitUntil } from '#test/support/node/mail/send/running-send.ts';

it('mail waits with a reason if DNS would only route it back to the gateway', async () => {
  const gatewayItself = await nextHop({
    on: (line) => (line.startsWith('EHLO') ? '250-Gateway.test.example\r\n250 PIPELINING' : undefined),
  });
  const backup = await nextHop();
  const send = await runningSend([], {}, () => (_spec, options) => {
    const { port } = options.excludedServers.length === 0 ? gatewayItself : backup;
    return dialHost('127.0.0.1', port, { ...options, excludedServers: [] });
  });
  try {
    const queueId = await send.queue({ recipients: ['bob@ours.example'] });
    const findDeferredRecord = () =>
      existsSync(join(send.layout.trace, 'send.jsonl'))
        ? send.trace().find(({ event }) => event === 'deferred')
        : undefined;
    await waitUntil(
      () => findDeferredRecord() !== undefined || gatewayItself.mails.length + backup.mails.length > 0,
      'tried',
    );
    assert.match(findDeferredRecord()?.reply ?? '', /names this gateway itself: .* mailer table/);
    assert.equal(gatewayItself.mails.length, 0);
    assert.equal(backup.mails.length, 0);
    assert.deepEqual(send.queued(), [queueId]);
  } finally {
    await send.stop();
    send.remove();
    await gatewayItself.close();
    await backup.close();
  }
});
