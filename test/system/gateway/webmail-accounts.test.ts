/**
 * Managing webmail accounts and passwords: resets by the sender or an administrator, and passwords that an invited user
 * chooses before anything is sent.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { pdfPolicySchema } from '#domain/partners/pdf/pdf-policy.ts';
import type { WebmailServerRow } from '#node/admin/features/partners/webmail/webmail-service.ts';
import type { Page } from '#node/admin/server/api/admin-request.ts';
import type { WebmailAccountRow } from '#node/partners/webmail-accounts/manage-accounts.ts';
import { totpCode } from '#node/platform/auth/totp.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Visitor, type WebmailStage, webmailStage } from '#test/support/gateway/webmail-stage.ts';
import { type Cli, cli, expectSuccess, json } from '#test/support/node/admin/cli/cli-run.ts';

const mia = 'mia@client.example';
const ida = 'ida@client.example';
/** Long enough for its invitation token to exceed Fastify's default limit for a route parameter. */
const noah = 'noah.alexander.van-der-westhuizen.outpatient-clinic@client.example';
const CHOSEN_PASSWORD = 'green piano over seven hills';
const WAIT_MS = 60_000;

describe('webmail accounts', () => {
  let stage: WebmailStage;
  let run: Cli;
  before(async () => {
    stage = await webmailStage();
    run = cli('--data', join(stage.gateway.folder, 'data'));
    await stage.publish([
      {
        name: 'partners',
        when: { direction: 'outgoing' },
        passes: [{ actions: [{ do: 'encrypt', methods: ['webmail'], otherwise: 'back-to-sender' }] }],
      },
    ] as never);
  });
  after(() => stage.gateway.remove());

  async function choosePassword(visitor: Visitor): Promise<void> {
    const token = await visitor.token('/password');
    const submit = (password: string) => visitor.post('/password', { token, password, again: password });
    const changed = await submit(CHOSEN_PASSWORD);
    assert.equal(changed.status, 303, await changed.text());
    assert.equal((await submit(CHOSEN_PASSWORD)).status, 303, 'the same form again, as after a reload');
    assert.equal(
      (await submit(`${CHOSEN_PASSWORD} too`)).status,
      422,
      'another password needs the current one',
    );
  }
  const inboxHas = async (visitor: Visitor, subject: string): Promise<boolean> =>
    (await (await visitor.get('/inbox')).text()).includes(subject);

  it('are listed on the command line before their first sign-in, and can be reset there', async () => {
    const id = await stage.send({ to: [ida], subject: 'The contract', body: 'Clause seven is new.' });
    await stage.gateway.arrival(ida);
    const lostPassword = await stage.passwordFor(id);
    const { rows } = await json<Page<WebmailAccountRow>>(
      run('webmail', 'accounts', '--state', 'waiting', '--json'),
    );
    assert.deepEqual(
      rows.map((row) => ({ address: row.address, state: row.state })),
      [{ address: ida, state: 'told' }],
    );
    const password = (
      await expectSuccess(run('webmail', 'reset-password', ida, '--reason', 'she has lost it'))
    ).trim();
    const visitor = stage.visitor();
    await until(
      async () => (await visitor.signIn(ida, password)).status === 303,
      WAIT_MS,
      () => stage.gateway.output(),
    );
    assert.equal((await stage.visitor().signIn(ida, lostPassword)).status, 403);
    assert.match(
      await expectSuccess(run('webmail', 'history', ida)),
      /WebmailPasswordReset +cli +she has lost it \(system user [^)]+\)\n.*WebmailAccountOpened/s,
    );
  });

  it('can be reset so that only the sender learns the password', async () => {
    const out = await expectSuccess(run('webmail', 'reset-for-sender', ida, '--reason', 'lost again'));
    const [, sender = ''] =
      /^reset; the new password is queued for (\S+@example\.org)\n$/.exec(out) ?? assert.fail(out);
    const { text } = await stage.gateway.arrival(sender, (mail) =>
      mail.text.includes(`New password for ${ida}`),
    );
    const [, digits = ''] = /^\s*(\d[\d ]{8,})\r?$/m.exec(decodeQuotedPrintable(text)) ?? assert.fail(text);
    await until(
      async () => (await stage.visitor().signIn(ida, digits.replaceAll(' ', ''))).status === 303,
      WAIT_MS,
      stage.gateway.output,
    );
  });

  it('are hosted on a server whose state the command line shows', async () => {
    let servers: readonly WebmailServerRow[] = [];
    await until(
      async () => {
        servers = await json<WebmailServerRow[]>(run('webmail', 'servers', '--json'));
        return servers[0]?.health?.counts != null;
      },
      WAIT_MS,
      () => JSON.stringify(servers),
    );
    const output = await expectSuccess(run('webmail', 'status'));
    assert.match(output, /^dmz +127\.0\.0\.1:\d+ +ok/m);
    assert.match(output, /There is only one/);
  });

  it("are reset by a sender's subject command, and keep their messages", async () => {
    const first = await stage.passwordFor(
      await stage.send({ to: [mia], subject: 'The contract', body: 'a' }),
    );
    await stage.gateway.arrival(mia);
    const oldSession = stage.visitor();
    assert.equal((await oldSession.signIn(mia, first)).status, 303);
    await choosePassword(oldSession);
    const id = await stage.send({ to: [mia], subject: '{webmail-reset} Clause seven', body: 'b' });
    const second = await stage.passwordFor(id);
    assert.notEqual(second, first);
    const visitor = stage.visitor();
    await until(
      async () => (await visitor.signIn(mia, second)).status === 303,
      WAIT_MS,
      stage.gateway.output,
    );
    assert.equal((await stage.visitor().signIn(mia, CHOSEN_PASSWORD)).status, 403);
    await choosePassword(visitor);
    await until(() => inboxHas(visitor, 'Clause seven'), WAIT_MS, stage.gateway.output);
    assert.ok(await inboxHas(visitor, 'The contract'));
    assert.ok(!(await inboxHas(visitor, 'webmail-reset')));
  });

  it('are reset by a subject command only if To has exactly one address, and only for that address', async () => {
    const ada = 'ada@client.example';
    const leo = 'leo@client.example';
    const readPassword = async (to: string) =>
      stage.passwordFor(await stage.send({ to: [to], subject: 'First' }));
    const adaPassword = await readPassword(ada);
    const leoPassword = await readPassword(leo);
    const subject = '{webmail-reset} New password';
    await stage.send({ to: [ada, leo], subject });
    await stage.gateway.arrival('alice@example.org', ({ text }) =>
      /No\s+password\s+was\s+reset/.test(text.replaceAll('=\r\n', '')),
    );
    const id = await stage.send({ to: [ada], bcc: [leo], headers: `Cc: ${leo}\r\n`, subject });
    const renewed = await stage.passwordFor(id);
    assert.notEqual(renewed, adaPassword);
    const canSignIn = async (address: string, password: string) =>
      (await stage.visitor().signIn(address, password)).status === 303;
    await until(() => canSignIn(ada, renewed), WAIT_MS, stage.gateway.output);
    await until(() => canSignIn(leo, leoPassword), WAIT_MS, stage.gateway.output);
  });

  it('can have 2FA removed if the user has lost it, but keep it on a password reset', async () => {
    const { admin, output, arrival } = stage.gateway;
    const visitor = stage.visitor();
    await visitor.signIn(mia, CHOSEN_PASSWORD);
    await visitor.post('/account/confirm', {
      token: await visitor.token('/account'),
      password: CHOSEN_PASSWORD,
    });
    const page = await (await visitor.get('/account/app')).text();
    const [, secret = ''] = /<code>([A-Z2-7 ]+)<\/code>/.exec(page) ?? assert.fail(page);
    const code = totpCode(secret.replaceAll(' ', ''), Math.floor(Date.now() / 30_000));
    const token = await visitor.token('/account/app');
    assert.match(await (await visitor.post('/account/app', { token, code })).text(), /<li><code>/);
    const input = { address: mia, reason: 'her telephone fell into the sea' };
    const { password } = (await admin.mutate('webmail.resetPassword', input)) as { password: string };
    const hasLostAccess = async (session: Visitor) => !(await inboxHas(session, 'The contract'));
    await until(() => hasLostAccess(visitor), WAIT_MS, output);
    const waiting = stage.visitor();
    assert.equal((await waiting.signIn(mia, password)).headers.get('location'), './second');
    await admin.mutate('webmail.removeSecondStep', input);
    await until(async () => (await waiting.get('/second')).status !== 200, WAIT_MS, output);
    const newSession = stage.visitor();
    assert.equal((await newSession.signIn(mia, password)).headers.get('location'), './inbox');
    await choosePassword(newSession);
    assert.ok(!(await hasLostAccess(newSession)));
    await arrival(mia, ({ text }) => decodeQuotedPrintable(text).includes('authenticator app'));
  });

  it('are reset, closed and reopened by an administrator', async () => {
    const { admin, output } = stage.gateway;
    const input = { address: mia, reason: 'she called' };
    const signedIn = stage.visitor();
    assert.equal((await signedIn.signIn(mia, CHOSEN_PASSWORD)).status, 303);
    const reset = (await admin.mutate('webmail.resetPassword', input)) as { password: string };
    const canSignIn = async (password: string) =>
      (await stage.visitor().signIn(mia, password)).status === 303;
    await until(() => canSignIn(reset.password), WAIT_MS, output);
    // Sessions that used the old password have ended.
    await until(async () => !(await inboxHas(signedIn, 'The contract')), WAIT_MS, output);
    await admin.mutate('webmail.close', input);
    await until(async () => !(await canSignIn(reset.password)), WAIT_MS, output);
    const again = (await admin.mutate('webmail.reopen', input)) as { password: string };
    const visitor = stage.visitor();
    await until(async () => (await visitor.signIn(mia, again.password)).status === 303, WAIT_MS, output);
    await choosePassword(visitor);
    assert.ok(await inboxHas(visitor, 'The contract'));
  });

  it('get a message once even if the address is listed twice, and reveal no Bcc recipient', async () => {
    const eva = 'eva@client.example';
    const blind = 'blind@client.example';
    const to = [eva, 'Eva@Client.example'];
    const id = await stage.send({ to, bcc: [blind], subject: 'To several', body: 'c' });
    const notice = decodeQuotedPrintable((await stage.waitForNotice(id)).text);
    const getPassword = (address: string) =>
      new RegExp(`${address}\\s+In a secure[^]*?Password: (\\d+)`, 'i').exec(notice)?.[1] ??
      assert.fail(notice);
    const visitor = stage.visitor();
    await until(
      async () => (await visitor.signIn(eva, getPassword(eva))).status === 303,
      WAIT_MS,
      stage.gateway.output,
    );
    await choosePassword(visitor);
    await until(() => inboxHas(visitor, 'To several'), WAIT_MS, stage.gateway.output);
    const inbox = await (await visitor.get('/inbox')).text();
    assert.equal(inbox.split('<bdi>To several').length, 2, inbox);
    const [, path = ''] = /href="[^"]*(letters\/m\.[^"?]+)/.exec(inbox) ?? [];
    assert.ok(!(await (await visitor.get(`/${path}`)).text()).includes('blind@'));
    const other = stage.visitor();
    assert.equal((await other.signIn(blind, getPassword(blind))).status, 303);
  });

  it('start with a password that the user chooses, if the policy says so', async () => {
    const policy = pdfPolicySchema.parse({ selfRegistration: true, singleSignIn: false }); // The PDF portal is not enabled.
    await stage.gateway.admin.mutate('pdf.setPolicy', { policy, reason: 'test' });
    await stage.send({ to: [noah], subject: 'The secret plan', body: 'Nobody knows.' });
    const invitation = await stage.gateway.arrival(noah);
    const [, path = ''] =
      /https:\/\/mail\.example\.org(\/welcome\/\S+)/.exec(decodeQuotedPrintable(invitation.text)) ?? [];
    assert.ok(path !== '' && !invitation.text.includes('secret plan'), invitation.text);
    const visitor = stage.visitor();
    const page = await (await visitor.get(path)).text();
    const [, password = ''] = /name="password" value="([^"]+)"/.exec(page) ?? [];
    assert.equal((await visitor.signIn(noah, password)).status, 303);
    assert.ok(!(await inboxHas(visitor, 'The secret plan')));
    await choosePassword(visitor);
    let fetching = await visitor.get('/fetching');
    const hasOpened = async (): Promise<boolean> => {
      if (fetching.status === 303) return true;
      assert.equal(fetching.headers.get('refresh'), '2');
      fetching = await visitor.get('/fetching');
      return false;
    };
    await until(hasOpened, WAIT_MS, stage.gateway.output);
    assert.match(await (await visitor.get(fetching.headers.get('location') ?? '')).text(), /Nobody knows/);
    // The link has been used up.
    const late = await stage.visitor().post('/sign-in', { address: noah, password, invited: 'yes' });
    assert.equal(late.status, 403);
    assert.match(await late.text(), /This link works only until/);
  });

  it('require an emailed code, if the policy says so', async () => {
    await stage.setWebmailPolicy({ secondFactor: 'mail' });
    let visitor = stage.visitor();
    const requiresSecondFactor = async (): Promise<boolean> => {
      visitor = stage.visitor();
      return (await visitor.signIn(noah, CHOSEN_PASSWORD)).headers.get('location') === './second';
    };
    await until(requiresSecondFactor, WAIT_MS, stage.gateway.output);
    const token = await visitor.token('/second');
    const extractCode = (text: string) => /\b(\d{4} \d{4})\b/.exec(decodeQuotedPrintable(text))?.[1];
    const { text } = await stage.gateway.arrival(noah, (mail) => extractCode(mail.text) !== undefined);
    assert.equal((await visitor.post('/second', { token, code: '0000 000' })).status, 403);
    const right = await visitor.post('/second', { token, code: extractCode(text) ?? '' });
    assert.equal(right.headers.get('location'), './inbox');
    assert.ok(await inboxHas(visitor, 'The secret plan'));
  });
});
