/** The demo commands and `cloud secrets`, against the admin API with in-memory services. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { type Cli, cli, good, json } from '../../../../support/node/admin/cli/cli-run.ts';
import { type RunningWeb, runningWeb } from '../../../../support/node/admin/server/running-web.ts';

let web: RunningWeb;
let run: Cli;
before(async () => {
  web = await runningWeb();
  run = cli('--data', web.layout.root);
});
after(() => web?.dispose());

it('sends, lists, shows, replies to and clears demo messages', async () => {
  const mails = () => json<{ id: string; protection: string }[]>(run('try-out', '--json'));
  await good(run('try-out', 'send', 'openpgp'));
  const [{ id = '', protection = '' } = {}] = await mails();
  assert.equal(protection, 'openpgp-encrypted');
  assert.match(await good(run('try-out', 'show', id)), /encryption: \S+, signature: /);
  await good(run('try-out', 'answer', id));
  await good(run('try-out', 'clear'));
  assert.deepEqual(await mails(), []);
  assert.equal((await run('try-out', 'answer', id)).code, 1);
});

it('shows the secrets of a cloud mail server', async () => {
  assert.match(await good(run('cloud', 'words', 'school')), /outgoing +\S+/);
});
