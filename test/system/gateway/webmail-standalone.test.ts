/**
 * A webmail server on its own machine, without a local gateway: pairing, delivery, a clean shutdown and a restart.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { type WebmailServer, webmailServer } from '#test/support/gateway/webmail-server.ts';
import { extractWebmailPassword, visitorAt } from '#test/support/gateway/webmail-stage.ts';
import { PROGRAM } from '#test/support/program.ts';

const mia = 'mia@client.example';
const CHOSEN_PASSWORD = 'green piano over seven hills';

describe('a standalone webmail server', () => {
  let server: WebmailServer;
  let gateway: Gateway;

  before(async () => {
    server = await webmailServer();
    await server.start();
    gateway = await runGateway();
    await addOurDomain(gateway, 'example.org');
  });
  after(async () => {
    await server?.remove();
    await gateway?.remove();
  });

  it('has settings that `config check` understands', () => {
    const args = [PROGRAM, 'config', 'check', '--config', server.settingsFile];
    const checked = spawnSync(process.execPath, args, { encoding: 'utf8' });
    assert.equal(checked.status, 0, checked.stdout + checked.stderr);
  });

  it('shows a token, and accepts a message from the gateway that was given it', async () => {
    await server.pairWith(gateway);
    const stage = pdfStage(gateway);
    const encrypt = { do: 'encrypt', methods: ['webmail'], otherwise: 'back-to-sender' };
    await stage.publish([
      { name: 'partners', when: { direction: 'outgoing' }, passes: [{ actions: [encrypt] }] },
    ] as never);
    const id = await stage.send({ to: [mia], subject: 'The contract', body: 'Clause seven is new.' });
    await gateway.arrival(mia);
    const visitor = visitorAt(server.url);
    const password = extractWebmailPassword(await stage.waitForNotice(id));
    assert.equal((await visitor.signIn(mia, password)).status, 303);
    const token = await visitor.token('/password');
    const changed = await visitor.post('/password', {
      token,
      password: CHOSEN_PASSWORD,
      again: CHOSEN_PASSWORD,
    });
    assert.equal(changed.status, 303, await changed.text());
    assert.match(await (await visitor.get('/inbox')).text(), /The contract/);
  });

  it("has none of a gateway's files", () => {
    assert.deepEqual(readdirSync(join(server.folder, 'data')).sort(), ['owners', 'run', 'webmail']);
  });

  it('stops cleanly, and keeps its data across a restart and a kill', async () => {
    assert.equal(await server.stop('SIGTERM'), 0, server.output());
    for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
      await server.start();
      const visitor = visitorAt(server.url);
      assert.equal((await visitor.signIn(mia, CHOSEN_PASSWORD)).status, 303);
      assert.match(await (await visitor.get('/inbox')).text(), /The contract/);
      assert.doesNotMatch(server.output(), /SGW1/);
      await server.stop(signal);
    }
  });
});
