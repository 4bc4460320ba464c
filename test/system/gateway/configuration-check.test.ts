/**
 * The configuration check on a real gateway: at Publish, in `sealgate apply`, on the checklist and in the status.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import type { Alert } from '#node/admin/server/api/alert-source.ts';
import { freePort } from '#test/support/free-port.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { type Cli, cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';

const NO_SERVER =
  /There is no webmail server, so messages to recipients without a key are bounced\. Rules: Patients\./;
const UNTRUSTED =
  /will warn about signatures from the built-in CA\. Rules: Patients\. They sign mail from clinic\.example/;
const ruleSetWith = (signIn: string) => ({
  version: 1,
  commands: { secure: 'secure' },
  rules: [
    {
      name: 'Patients',
      when: { all: [{ direction: 'outgoing' }, { command: 'secure' }] },
      passes: [
        {
          actions: [
            { do: 'sign' },
            { do: 'encrypt', methods: ['smime', 'webmail'], signIn: [signIn], otherwise: 'back-to-sender' },
          ],
        },
      ],
    },
    { name: 'Other', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
  ],
});

let gateway: Gateway;
let run: Cli;

before(async () => {
  const [port, linkPort] = await Promise.all([freePort(), freePort()]);
  const webmail = { port, linkPort, linkHost: '127.0.0.1', behindTls: true, freeBytesMin: 0 };
  gateway = await runGateway({ webmail });
  run = cli('--config', gateway.settingsFile);
  await addOurDomain(gateway, 'clinic.example');
});
after(() => gateway?.remove());

function writeInputFile(content: object): string {
  const file = join(gateway.folder, 'input.yaml');
  writeFileSync(file, JSON.stringify(content));
  return file;
}

const setUrl = (url: string) =>
  gateway.admin.mutate('webmail.setPolicy', { policy: { url }, reason: 'test' });

async function listAlertCodes(): Promise<string[]> {
  const { alarms } = await gateway.admin.query<{ alarms: Alert[] }>('status.overview');
  return alarms.map(({ code }) => code).filter((code) => code !== 'conversations-unprotected');
}

it('names a missing webmail server when rules are saved and published', async () => {
  assert.deepEqual(await listAlertCodes(), []);
  assert.match(await expectSuccess(run('policy', 'draft', writeInputFile(ruleSetWith('email')))), NO_SERVER);
  assert.deepEqual(await listAlertCodes(), [], 'a draft sends nothing');
  const published = await expectSuccess(run('policy', 'publish', '--reason', 'test'));
  assert.match(published, NO_SERVER);
  assert.match(published, UNTRUSTED);
});

it('shows the missing server in the status and on the checklist, while the gateway stays ready', async () => {
  const status = await run('status');
  assert.equal(status.code, 1);
  assert.match(status.out, NO_SERVER);
  assert.doesNotMatch(status.out, UNTRUSTED);
  const checklist = (await run('checklist')).out;
  assert.match(checklist, /^configuration +open/m);
  assert.match(checklist, /^public-links +open/m);
  assert.match(checklist, NO_SERVER);
  assert.match(checklist, UNTRUSTED);
  assert.equal((await fetch(`${gateway.webUrl}/readyz`)).status, 200);
});

it('alerts until webmail has a public URL; the alert can be dismissed for an intranet URL, but not for loopback', async () => {
  const token = /SGW1\.\S+/.exec(gateway.output())?.[0] ?? assert.fail(gateway.output());
  await gateway.admin.mutate('webmail.addServer', { name: 'local', token });
  assert.deepEqual(await listAlertCodes(), ['webmail-no-url']);
  await setUrl('https://webmail.clinic.internal/');
  assert.deepEqual(await listAlertCodes(), ['link-not-public']);
  for (const item of ['configuration', 'public-links'])
    await expectSuccess(run('checklist', 'dismiss', item));
  assert.deepEqual(await listAlertCodes(), []);
  await setUrl('http://127.0.0.1:8445/');
  assert.deepEqual(await listAlertCodes(), ['link-loopback']);
  for (const item of ['configuration', 'public-links'])
    await expectSuccess(run('checklist', 'restore', item));
  await setUrl('https://secure.clinic.de/');
  assert.deepEqual(await listAlertCodes(), []);
  assert.match((await run('checklist')).out, /^configuration +done\s+public-links +done/m);
});

it("checks the rules in an applied file against that file's settings", async () => {
  const file = writeInputFile({ webmailPolicy: { url: 'https://10.0.0.5/' }, ruleBook: ruleSetWith('sms') });
  const plan = await expectSuccess(run('apply', file, '--dry-run'));
  assert.match(plan, /There is no SMS provider, so messages to recipients without a key are bounced/);
  assert.match(plan, /cannot open links to https:\/\/10\.0\.0\.5\//);
  assert.match(plan, /Replies to protected messages can leave unencrypted/);
  assert.deepEqual(await listAlertCodes(), []);
});
