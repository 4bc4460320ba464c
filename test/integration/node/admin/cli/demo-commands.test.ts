/** The demo commands and `cloud secrets`, against a gateway in the test's process. */

import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { until } from '#test/support/gateway/until.ts';
import { type Cli, cli, expectSuccess, json } from '#test/support/node/admin/cli/cli-run.ts';
import { type RunningWeb, runningWeb } from '#test/support/node/admin/server/running-web.ts';

const WAIT_MS = 60_000;

let web: RunningWeb;
let run: Cli;
before(async () => {
  web = await runningWeb({ settings: { tryOut: true }, withMail: true });
  run = cli('--data', web.layout.root);
});
after(() => web?.dispose());

it('sends, lists, shows, replies to and clears demo messages', async () => {
  const listMessages = () => json<{ id: string; protection: string }[]>(run('try-out', '--json'));
  await expectSuccess(run('try-out', 'send', 'openpgp'));
  await until(
    async () => (await listMessages()).length === 1,
    WAIT_MS,
    () => 'no message',
  );
  const [{ id = '', protection = '' } = {}] = await listMessages();
  assert.equal(protection, 'openpgp-encrypted');
  assert.match(await expectSuccess(run('try-out', 'show', id)), /encryption: \S+, signature: /);
  await expectSuccess(run('try-out', 'answer', id));
  await until(
    async () => (await listMessages()).length === 2,
    WAIT_MS,
    () => 'no reply',
  );
  await expectSuccess(run('try-out', 'clear'));
  assert.deepEqual(await listMessages(), []);
  assert.equal((await run('try-out', 'answer', id)).code, 1);
});

it('shows the secrets of a cloud mail server', async () => {
  const settings = {
    kind: 'google-workspace',
    domains: ['school.example'],
    host: '127.0.0.1',
    relayHost: '127.0.0.1',
  };
  await web.admin.mutate('cloud.add', { name: 'school', settings });
  assert.match(await expectSuccess(run('cloud', 'words', 'school')), /outgoing +\S+/);
});
