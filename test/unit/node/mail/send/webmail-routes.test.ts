/** A message for a mailbox goes only to a webmail server, even while the servers are unknown, down or removed. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import type { DestinationSpec, Router } from '#node/mail/routing/mailer-table.ts';
import { asRedundantCopy, newAttempt } from '#node/mail/send/attempts/attempt.ts';
import { queueFollowUps } from '#node/mail/send/attempts/follow-up.ts';
import { openWebmailRoutes, waitsForWebmail } from '#node/mail/send/webmail-routes.ts';
import { parseReplyResult } from '#node/mail/smtp-client/delivery-result.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import type { FollowUpMessage, QueueHeader } from '#node/storage/queue/queue-header.ts';
import type { WebmailFile } from '#node/storage/queue/webmail-state.ts';
import { importBoxPrivateKey, newBoxKey, openWithPrivateKey } from '#node/storage/spool/sealed-box.ts';
import { Sealer } from '#node/storage/spool/sealed-file.ts';

const EXPIRES_AT_MS = 90_000;
const headerFor = (server: string): QueueHeader =>
  ({
    v: 1,
    queueId: 'mail',
    kind: 'mail',
    createdAtMs: 0,
    webmail: {
      server,
      delivery: { item: { expiresAtMs: EXPIRES_AT_MS } },
      headerBytes: 0,
      beside: ['mail.two'],
    },
  }) as unknown as QueueHeader;

describe('the route of a message for a mailbox', () => {
  const { privateKey, publicKey } = newBoxKey();
  const mustNotRoute: Router = () => assert.fail('the mailer table must not be used');
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'sealgate-routes-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  async function routeTo(
    server: string,
    names: readonly string[] | null,
    change: object = {},
  ): Promise<DestinationSpec> {
    const path = join(folder, 'webmail.sgf');
    const connection = { host: '127.0.0.1', port: 1, secret: '', identity: { certificate: '', key: '' } };
    const servers = (names ?? []).map((name) => ({
      name,
      fingerprint: name.repeat(9),
      ...connection,
      ...change,
    }));
    const file: WebmailFile = { v: 1, servers, settings: {} };
    if (names) writeFileSync(path, Buffer.concat(new Sealer(publicKey).sealAll(file, [])));
    const key = importBoxPrivateKey(privateKey);
    const routes = await openWebmailRoutes(
      path,
      async (box) => openWithPrivateKey(key, box),
      createProcessLog('test'),
    );
    routes.stop();
    return routes.wrapRouter(mustNotRoute)('mia@client.example', false, false, headerFor(server));
  }

  it('waits as long as no server is known', async () => {
    for (const names of [null, []]) {
      const { deferralReason, key } = await routeTo('one', names);
      assert.match(deferralReason ?? '', /not known/);
      assert.ok(waitsForWebmail(key, 'one'));
    }
  });

  it('leads to its server immediately, and to another if that one is removed', async () => {
    assert.match((await routeTo('two', ['one', 'two'])).key, /^webmail\/two\//);
    assert.match((await routeTo('gone', ['one', 'two'])).key, /^webmail\/one\//);
  });

  it('is another destination once the server has another address or other credentials', async () => {
    const { key } = await routeTo('one', ['one']);
    for (const change of [{ host: '192.0.2.1' }, { port: 2 }, { identity: { certificate: 'new', key: '' } }])
      assert.notEqual((await routeTo('one', ['one'], change)).key, key);
  });
});

describe('a notification that is queued after a delivery to a mailbox', () => {
  it('gets its full queue lifetime, however long that delivery took', async () => {
    const queued: QueueHeader[] = [];
    const ports = {
      enqueueFollowUps: async (messages: readonly FollowUpMessage[]) =>
        void queued.push(...messages.map(({ header }) => header)),
      progress: { notify() {} },
      now: () => EXPIRES_AT_MS,
      log: createProcessLog('test'),
    };
    const then = [{ header: { ...headerFor('one'), queueId: 'notification' }, mail: '' }];
    const attempt = newAttempt({ ...headerFor('one'), envelope: { recipients: [] } as never, then }, null, 1);
    assert.ok(
      await queueFollowUps(ports, attempt, [parseReplyResult('250 2.0.0 delivered to the mailbox', false)]),
    );
    assert.deepEqual(
      queued.map(({ queueId, createdAtMs }) => ({ queueId, createdAtMs })),
      [{ queueId: 'notification', createdAtMs: EXPIRES_AT_MS }],
    );
  });
});

describe('the delay of a message for a mailbox', () => {
  it('is treated as that of ordinary mail while no server has the message', () => {
    assert.equal(asRedundantCopy(headerFor('one'), null, () => false).kind, 'mail');
  });

  it('is treated as that of an expiring extra copy once another server has the message, also after a restart', () => {
    const redundant = asRedundantCopy(headerFor('one'), null, (id) => id === 'mail.two');
    assert.equal(redundant.kind, 'copy');
    assert.equal(redundant.expiresAtMs, EXPIRES_AT_MS);
    assert.equal(asRedundantCopy(headerFor('one'), { expiresAtMs: EXPIRES_AT_MS }, () => false).kind, 'copy');
  });
});
