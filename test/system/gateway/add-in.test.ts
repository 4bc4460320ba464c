/**
 * The mail add-in on a real gateway, whose portal is confined: files, sign-in, preview and delivery.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { ruleChoicesSchema, ruleSetFromChoices } from '#domain/policy/templates/rule-set-choices.ts';
import { EMPTY_DRAFT, runAddInGateway } from '#test/support/gateway/add-in.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';

const alice = 'alice@example.org';
const stranger = 'sam@stranger.example';

let stage: Awaited<ReturnType<typeof runAddInGateway>>;
let token: string;

before(async () => {
  stage = await runAddInGateway();
  const { admin } = stage.gateway;
  const readPolicyVersion = async (): Promise<number> =>
    (await admin.query<{ version: number }>('policy.state')).version;
  const book = ruleSetFromChoices(ruleChoicesSchema.parse({ withoutKey: 'pdf' }));
  await admin.mutate('policy.saveDraft', { book, version: await readPolicyVersion() });
  await admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });
  token = await stage.signIn(alice);
});
after(() => stage.gateway.remove());

const requestPreviewStatus = async (): Promise<number> =>
  (await stage.post('preview', { ...EMPTY_DRAFT, from: alice }, token)).status;

it('serves the manifest and the extension at the URLs that the admin API names', async () => {
  const { downloads } = await stage.gateway.admin.query<{ downloads: Record<string, string> }>(
    'addIn.status',
  );
  const manifest = await (await fetch(downloads.outlook!)).text();
  assert.ok(manifest.includes(`${stage.base}outlook/pane.html`));
  assert.match(manifest, /<Id>[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}<\/Id>/);
  const extension = Buffer.from(await (await fetch(downloads.thunderbird!)).arrayBuffer());
  assert.equal(extension.toString('latin1', 0, 2), 'PK');
  assert.ok(extension.includes('core/texts.json'));
});

it('reports on the checklist that other machines cannot reach the portal', async () => {
  assert.match(JSON.stringify(await stage.gateway.admin.query('checklist.list')), /add-in-unavailable/);
});

it("refuses to give the portal another listener's port, before anything restarts", async () => {
  const entries = [{ name: 'portal', value: `{address: 0.0.0.0, port: ${stage.gateway.insidePort}}` }];
  await assert.rejects(
    stage.gateway.admin.mutate('settings.preview', { entries }),
    /receive\.listeners\.0\.port: .* is in use by portal\.port too/,
  );
});

it('delivers a message as its preview predicted', async () => {
  const draft = { from: alice, to: [stranger, 'bob@example.org'] };
  assert.deepEqual(await stage.preview(token, draft), {
    recipients: [
      { address: stranger, result: 'unencrypted' },
      { address: 'bob@example.org', result: 'internal' },
    ],
    header: null,
    questions: [],
  });
  const { recipients, header } = await stage.preview(token, { ...draft, encrypt: true });
  assert.equal(recipients[0]?.result, 'pdf');
  const mail = `From: ${alice}\r\nTo: ${stranger}\r\nSubject: Hello\r\nX-Sealgate-Encrypt: ${header}\r\n\r\nThe secret text.\r\n`;
  await submit(stage.gateway.insidePort, { from: alice, to: [stranger], mail });
  const { text } = await stage.gateway.arrival(stranger);
  assert.match(text, /application\/pdf/);
  assert.doesNotMatch(text, /The secret text/);
});

it('with a second organisation, names the encryption method only for recipients that the user has written to', async () => {
  await stage.gateway.admin.mutate('organisations.add', { name: 'other', reason: 'test' });
  let results = '';
  const isRestricted = async (): Promise<boolean> => {
    const to = [stranger, 'new@stranger.example'];
    const { recipients } = await stage.preview(token, { from: alice, to, encrypt: true });
    results = recipients.map(({ result }) => result).join();
    return results === 'pdf,encrypted'; // Alice wrote to the first recipient in the previous test.
  };
  await until(isRestricted, 90_000, () => results);
});

it("sets the portal's URL without resetting the other PDF settings", async () => {
  const { admin, settingsFile } = stage.gateway;
  const getPolicy = async () => (await admin.query<{ policy: object }>('pdf.policy')).policy;
  const policy = { ...(await getPolicy()), subject: 'copied' };
  await admin.mutate('pdf.setPolicy', { policy });
  const portalUrl = 'https://secure.example.org:8443';
  await expectSuccess(cli('--config', settingsFile)('pdf', 'set-portal-url', portalUrl));
  assert.deepEqual(await getPolicy(), { ...policy, portalUrl });
});

it('invalidates all tokens when the preview is turned off and on', async () => {
  for (const { enabled, status } of [
    { enabled: false, status: 404 },
    { enabled: true, status: 401 },
  ]) {
    await stage.gateway.admin.mutate('addIn.setPreview', { enabled });
    await until(
      async () => (await requestPreviewStatus()) === status,
      30_000,
      () => `not ${status}`,
    );
  }
});
