/**
 * Demo mode's own webmail: it needs no setup, and nothing of it is left when demo mode ends.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { after, before, describe, it } from 'node:test';
import type { WebmailPolicy } from '#domain/partners/webmail/webmail-policy.ts';
import { isDemoStore } from '#node/partners/webmail/store/demo-mailboxes.ts';
import { cli, succeeds } from '#test/support/cluster/run-cluster.ts';
import { freePort } from '#test/support/free-port.ts';
import { mia, publishWebmailRules, serversInSync } from '#test/support/gateway/built-in-webmail.ts';
import { pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';

const BUILT_IN = 'built-in-test-gateway';
const WAIT_MS = 120_000;

describe('webmail in demo mode', () => {
  let gateway: Gateway;
  const getPrintedUrl = (): string =>
    /Webmail +(http:\S+)/.exec(gateway.output())?.[1] ?? assert.fail(gateway.output());
  const waitForPolicyUrl = (url: string | null): Promise<void> =>
    until(
      async () => (await gateway.admin.query<WebmailPolicy>('webmail.policy')).url === url,
      WAIT_MS,
      gateway.output,
    );
  const countStoredMessages = async (): Promise<number | undefined> =>
    (await serversInSync(gateway, [BUILT_IN]))[0]?.health?.counts?.items;

  before(async () => {
    const demo = `tryOut: true\nmailboxPort: ${await freePort()}\n`;
    gateway = await runGateway({}, undefined, (_, file) => writeFileSync(file, demo, { flag: 'a' }));
  });
  after(() => gateway?.remove());

  it('runs on loopback, paired, at the URL that it prints', async () => {
    assert.match(getPrintedUrl(), /^http:\/\/127\.0\.0\.1:\d+\/$/);
    await waitForPolicyUrl(getPrintedUrl());
    await publishWebmailRules(gateway);
    await pdfStage(gateway).send({ to: [mia], subject: 'A demo message' });
    await until(async () => (await countStoredMessages()) === 1, WAIT_MS, gateway.output);
    assert.match(await (await fetch(getPrintedUrl())).text(), /example\.org/);
  });

  it('tells `sealgate webmail` that there is nothing to start', async () => {
    const { out } = await succeeds(cli(gateway.settingsFile, 'webmail'));
    assert.ok(out.includes(`already runs webmail at ${getPrintedUrl()}`), out);
  });

  it('moves to another port if its own is taken', async (t) => {
    const previous = getPrintedUrl();
    await gateway.stop();
    const portOccupant = createServer().listen(Number(new URL(previous).port), '127.0.0.1');
    t.after(() => portOccupant.close());
    await once(portOccupant, 'listening');
    await gateway.start();
    assert.notEqual(getPrintedUrl(), previous);
    await waitForPolicyUrl(getPrintedUrl());
    await until(async () => (await countStoredMessages()) === 1, WAIT_MS, gateway.output);
  });

  it('leaves no server and no URL when demo mode ends', async () => {
    await gateway.stop();
    const text = readFileSync(gateway.settingsFile, 'utf8');
    writeFileSync(gateway.settingsFile, text.replace('tryOut: true', 'tryOut: false'));
    await gateway.start();
    assert.doesNotMatch(gateway.output(), /Webmail/);
    await waitForPolicyUrl(null);
    await serversInSync(gateway, []);
  });

  it("starts without the demo's messages when it is turned on later", async () => {
    const section = { builtIn: true, port: await freePort(), linkPort: await freePort() };
    await succeeds(
      cli(gateway.settingsFile, 'config', 'set', 'webmail', JSON.stringify(section), '--reason', 'test'),
    );
    assert.equal(await countStoredMessages(), 0);
    await waitForPolicyUrl(null);
  });
});

it('stops treating the mailboxes as samples as soon as demo mode ends', async (t) => {
  const demo = `tryOut: true\nmailboxPort: ${await freePort()}\n`;
  const webmail = { builtIn: true, port: await freePort(), linkPort: await freePort() };
  const gateway = await runGateway({ webmail }, undefined, (_, file) =>
    writeFileSync(file, demo, { flag: 'a' }),
  );
  t.after(() => gateway.remove());
  assert.ok(isDemoStore(gateway.layout.webmail));
  await succeeds(cli(gateway.settingsFile, 'setup', 'apply', '--leave-demo', '--reason', 'test'));
  await until(() => !isDemoStore(gateway.layout.webmail), WAIT_MS, gateway.output);
});
