/**
 * Files that reach or leave the gateway through a browser are scanned, with real clamd.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Action } from '#domain/policy/actions.ts';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { filledForm } from '#test/support/gateway/compose-form.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { until } from '#test/support/gateway/until.ts';
import { runClamd, type ScannerProgram, VIRUS, VIRUS_NAME } from '#test/support/gateway/virus-scanners.ts';
import { alice, type Visitor, type WebmailStage, webmailStage } from '#test/support/gateway/webmail-stage.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';

const mia = 'mia@client.example';
const leo = 'leo@client.example';
const tom = 'tom@files.example';
const CONTACT = '/contact/example.org';
const WAIT_MS = 60_000;
let clamd: ScannerProgram;
let stage: WebmailStage;

before(async () => {
  clamd = await runClamd();
  stage = await webmailStage({ scan: { scanners: [{ type: 'clamd', server: `127.0.0.1:${clamd.port}` }] } });
  const scan: Action = { do: 'scan', infected: 'hold', unscannable: 'hold' };
  await stage.publish([
    { name: 'in', when: { direction: 'incoming' }, passes: [{ actions: [scan, { do: 'decrypt' }] }] },
    { name: 'files', when: { recipient: tom }, passes: [{ actions: [scan, { do: 'linkFiles', above: 1 }] }] },
    { name: 'plain', when: { recipient: leo }, passes: [{ actions: [scan, { do: 'nothing' }] }] },
    {
      name: 'webmail',
      when: { direction: 'outgoing' },
      passes: [
        { actions: [scan, { do: 'encrypt', methods: ['webmail'], otherwise: 'hold', headers: 'copied' }] },
      ],
    },
  ]);
  const sealgate = cli('--config', stage.gateway.settingsFile);
  await expectSuccess(sealgate('contact', 'set', 'uploadLinks=true'));
  await expectSuccess(sealgate('contact', 'add', alice, 'Reception'));
  const isPublished = async () => (await (await stage.visitor().get(CONTACT)).text()).includes('Reception');
  await until(isPublished, WAIT_MS, stage.gateway.output);
});
after(async () => {
  await stage?.gateway.remove();
  await clamd?.remove();
});

/** Waits until a message for `recipient` is quarantined as infected, and deletes it. */
async function assertQuarantined(recipient: string): Promise<void> {
  const listQuarantined = (): Promise<QuarantineRow[]> => stage.gateway.admin.query('queue.held');
  await until(async () => (await listQuarantined()).length > 0, WAIT_MS, stage.gateway.output);
  const [{ holdId, recipients, reason }] = (await listQuarantined()) as [QuarantineRow];
  assert.deepEqual(recipients, [recipient]);
  assert.equal(reason, `virus-found: ${VIRUS_NAME}`);
  assert.ok(!stage.gateway.delivered.some(({ text }) => text.includes('a.exe')));
  await stage.gateway.admin.mutate('queue.drop', { holdId, reason: 'test' });
}

async function upload(visitor: Visitor, path: string, fields: Record<string, string>): Promise<void> {
  const typed = { message: 'See the file.', ...fields };
  const { form } = await filledForm(visitor, path, typed, { 'a.exe': Buffer.from(VIRUS) });
  const response = await visitor.post(path, form);
  assert.equal(response.status, 303, await response.text());
}

const waitForEmailMatch = async (to: string, pattern: RegExp): Promise<string> =>
  pattern.exec(
    decodeQuotedPrintable(
      (await stage.gateway.arrival(to, ({ text }) => pattern.test(decodeQuotedPrintable(text)))).text,
    ),
  )![0];

describe('a virus is quarantined', () => {
  it('if it is sent from webmail', async () => {
    const visitor = stage.visitor();
    await visitor.signIn(mia, await stage.passwordFor(await stage.send({ to: [mia], subject: 'Hello' })));
    const password = 'green piano over seven hills';
    await visitor.post('/password', { token: await visitor.token('/password'), password, again: password });
    await upload(visitor, '/write', { to: alice, subject: 'Webmail' });
    await assertQuarantined(alice);
  });

  it('if it is sent from the contact page', async () => {
    const visitor = stage.visitor();
    await visitor.post(CONTACT, { address: leo, mailbox: 'Reception' });
    await visitor.post(`${CONTACT}/code`, {
      code: (await waitForEmailMatch(leo, /^\s*\d{4} \d{4}\s*$/m)).trim(),
    });
    await upload(visitor, `${CONTACT}/write`, { subject: 'Contact' });
    await assertQuarantined(alice);
  });

  it('if it is sent through an upload link', async () => {
    await stage.send({ to: [leo], subject: '{upload} Your documents' });
    await upload(stage.visitor(), await waitForEmailMatch(leo, /\/upload\/[\w-]{22}/), {});
    await assertQuarantined(alice);
  });

  for (const [recipient, how] of [
    ['eva@client.example', 'reaches a webmail mailbox'],
    [tom, 'becomes a linked file'],
  ] as const)
    it(`before it ${how}`, async () => {
      const content = btoa(VIRUS.padStart(1_200_000)).replace(/.{76}/g, '$&\r\n');
      await stage.send({
        to: [recipient],
        subject: 'Large',
        body: content,
        headers:
          'Content-Type: application/octet-stream; name=a.exe\r\nContent-Transfer-Encoding: base64\r\n',
      });
      await assertQuarantined(recipient);
      assert.ok(!stage.gateway.delivered.some(({ recipients }) => recipients.includes(recipient)));
    });
});
