/**
 * Signing in from a message's link by each method, what each session may open, and "Forgot password?".
 *
 * @story
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import { totpCode } from '#node/platform/auth/totp.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { type CapturedMail, decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  alice,
  extractMessageLink,
  type Visitor,
  type WebmailStage,
  webmailStage,
} from '#test/support/gateway/webmail-stage.ts';
import { type SmsProviderMock, startSmsProvider } from '#test/support/sms/provider.ts';
import { tracesInFolder } from '../node/partners/webmail/search-traces.ts';

const mia = 'mia@client.example';
const leo = 'leo@client.example';
const NUMBER = '+41791234567';
const CHOSEN_PASSWORD = 'green piano over seven hills';
const CODE = /\b\d{4} \d{4}\b/;
const WAIT_MS = 60_000;
const RULES: Readonly<Record<string, SignInMethod[]>> = {
  mailed: ['email'],
  either: ['password', 'email'],
  secret: ['password'],
  texted: ['sms'],
};

const extractCode = ({ text }: CapturedMail): string =>
  CODE.exec(decodeQuotedPrintable(text))?.[0] ?? assert.fail(text);

describe('signing in to webmail', () => {
  let stage: WebmailStage;
  /** Mia's links, by rule. */
  const links: Record<string, string> = {};
  const secrets: string[] = [];
  let shortPassword = '';
  let byEmail: Visitor;
  let provider: SmsProviderMock;

  before(async () => {
    provider = await startSmsProvider();
    stage = await webmailStage({ fetch: { allowPrivate: ['127.0.0.1/32'] } });
    const settings = { provider: { kind: 'http', url: `${provider.url}?to={number}&text={text}` } };
    await stage.gateway.admin.mutate('sms.set', { settings, reason: 'test' });
    await stage.setWebmailPolicy({ shortPasswords: true });
    await stage.publish(
      Object.entries(RULES).map(([name, signIn]) => ({
        name,
        when: { subjectContains: name },
        passes: [{ actions: [{ do: 'encrypt', methods: ['webmail'], signIn, otherwise: 'back-to-sender' }] }],
      })) as never,
    );
  });
  after(() => Promise.all([stage?.gateway.remove(), provider?.stop()]));

  /** The next email to this address that matches. */
  function waitForNextMail(to: string, pattern: RegExp): Promise<CapturedMail> {
    const earlier = new Set(stage.gateway.delivered);
    return stage.gateway.arrival(
      to,
      (mail) => !earlier.has(mail) && pattern.test(decodeQuotedPrintable(mail.text)),
    );
  }

  async function send(to: string, rule: string): Promise<{ id: string; link: string }> {
    const notification = waitForNextMail(to, /has sent you a secure message/);
    const id = await stage.send({ to: [to], subject: `Contract ${rule}`, body: `Clause ${rule}.` });
    return { id, link: extractMessageLink(await notification) };
  }

  /** Follows redirects, and returns the page. */
  async function followRedirects(visitor: Visitor, first: Response): Promise<string> {
    let response = first;
    while (response.status === 303)
      response = await visitor.get(new URL(response.headers.get('location') ?? '', response.url).href);
    return response.text();
  }
  const open = async (visitor: Visitor, path = ''): Promise<string> =>
    followRedirects(visitor, await visitor.get(path));

  async function requestEmailedCode(visitor: Visitor, link = '', to = mia): Promise<string> {
    const mail = waitForNextMail(to, CODE);
    assert.match(
      await followRedirects(visitor, await visitor.post(link, { send: 'email' })),
      /autocomplete="one-time-code"/,
    );
    const code = extractCode(await mail);
    secrets.push(code.replace(' ', ''));
    return code;
  }

  async function choosePassword(visitor: Visitor): Promise<string> {
    const token = await visitor.token('/password');
    return followRedirects(
      visitor,
      await visitor.post('/password', { token, password: CHOSEN_PASSWORD, again: CHOSEN_PASSWORD }),
    );
  }

  it('opens a message with an emailed code, which is sent on request and works once', async () => {
    const { id, link } = await send(mia, 'mailed');
    links.mailed = link;
    assert.match(link, /^\/m\/[A-Za-z0-9]{20}$/);
    byEmail = stage.visitor();
    const page = await open(byEmail, link);
    assert.match(page, /Secure message from Alice Example/);
    assert.doesNotMatch(page, /name="password"|Contract/);
    const code = await requestEmailedCode(byEmail, link);
    assert.equal(stage.gateway.delivered.filter(({ recipients }) => recipients.includes(mia)).length, 2);
    const enter = (visitor: Visitor, typed: string) => visitor.post(`${link}?code=email`, { code: typed });
    assert.match(await (await enter(byEmail, '0000')).text(), /Incorrect code/);
    assert.match(await followRedirects(byEmail, await enter(byEmail, code)), /Clause mailed/);
    assert.match(await (await enter(stage.visitor(), code)).text(), /no longer valid/);
    assert.deepEqual(stage.listNotices(id), [], 'the sender gets no password');
  });

  it('gives the sender a short password with the first message that needs one', async () => {
    const { id, link } = await send(mia, 'secret');
    links.secret = link;
    shortPassword = await stage.passwordFor(id);
    secrets.push(shortPassword);
    assert.match(shortPassword, /^\d{10}$/);
    assert.doesNotMatch(
      decodeQuotedPrintable((await stage.waitForNotice(id)).text),
      /old one no longer works/,
    );
    links.either = (await send(mia, 'either')).link;
    const isSignedOut = async () => (await byEmail.get('/inbox')).status === 401;
    await until(isSignedOut, WAIT_MS, stage.gateway.output);
    assert.ok((await open(byEmail, '/inbox')).includes(`href=".${links.mailed}">Sign in with a code`));
    const page = await open(stage.visitor(), link);
    assert.match(page, /name="password"[^>]*inputmode="numeric"/);
    assert.doesNotMatch(page, /name="send"/);
    const deliveredBefore = stage.gateway.delivered.length;
    assert.doesNotMatch(await open(stage.visitor(), `${link}?code=email`), /one-time-code/);
    assert.equal((await stage.visitor().post(link, { send: 'email' })).status, 200);
    assert.equal(stage.gateway.delivered.length, deliveredBefore);
  });

  it('shows a code session only the messages that allow the code, and no account settings', async () => {
    byEmail = stage.visitor();
    const code = await requestEmailedCode(byEmail, links.either);
    await byEmail.post(`${links.either}?code=email`, { code });
    const inbox = await open(byEmail, '/inbox');
    assert.match(inbox, /Contract mailed/);
    assert.doesNotMatch(inbox, /Contract secret|href="\.\/(account|own-key)"/);
    assert.match(await open(byEmail, '/inbox?q=secret'), /Found: 0/);
    const [, path = ''] = /opens with your password\. <a href="\.([^"]+)"/.exec(inbox) ?? assert.fail(inbox);
    for (const part of ['', '/print', '/message.eml', '/files.zip', '/forward'])
      assert.doesNotMatch(await open(byEmail, `${path}${part}`), /Clause|Contract/, part);
    const token = await byEmail.token('/inbox');
    await byEmail.post('/delete', { token, letter: path.split('/')[2] ?? '', sure: '1' });
    assert.match(await open(byEmail, '/inbox'), /opens with your password/);
    const form = { token, password: CHOSEN_PASSWORD, again: CHOSEN_PASSWORD };
    for (const route of ['/password', '/account/confirm', '/account/app', '/account/delete', '/own-key'])
      assert.equal((await byEmail.post(route, form)).status, 403, route);
  });

  it('upgrades a code session with the short password, which must then be replaced', async () => {
    const link = links.secret ?? '';
    assert.match(await (await byEmail.post(link, { password: '0000000000' })).text(), /Incorrect password/);
    const dictated = `${shortPassword.slice(0, 5)} ${shortPassword.slice(5)}`;
    assert.match(
      await followRedirects(byEmail, await byEmail.post(link, { password: dictated })),
      /Choose a password/,
    );
    assert.match(await choosePassword(byEmail), /Clause secret/);
    assert.equal((await open(byEmail, '/inbox')).match(/<bdi>Contract/g)?.length, 3);
    assert.equal((await stage.visitor().signIn(mia, shortPassword)).status, 403);
  });

  it('hides the drafts of a password session from a session that has only a code', async () => {
    async function saveDraft(visitor: Visitor, subject: string): Promise<void> {
      const page = await open(visitor, '/write');
      const [, token = ''] = /<form[^>]*id="reply"[\s\S]*?name="token" value="([^"]+)"/.exec(page) ?? [];
      const form = new FormData();
      for (const [name, value] of Object.entries({ token, kind: 'new', subject, message: 'x' }))
        form.append(name, value);
      assert.equal((await visitor.post('/draft', form)).status, 200);
    }
    const codeSession = stage.visitor();
    await codeSession.post(`${links.mailed}?code=email`, {
      code: await requestEmailedCode(codeSession, links.mailed),
    });
    await saveDraft(byEmail, 'Strong draft');
    await saveDraft(codeSession, 'Weak draft');
    assert.deepEqual((await open(codeSession, '/drafts')).match(/\w+ draft</g), ['Weak draft<']);
    assert.deepEqual((await open(byEmail, '/drafts')).match(/\w+ draft</g), ['Weak draft<', 'Strong draft<']);
  });

  it('says who is signed in when someone else opens a link', async () => {
    const { link } = await send(leo, 'mailed');
    const page = await open(byEmail, link);
    assert.match(page, /mia@client\.example is signed in on this device/);
    assert.match(
      await open(byEmail, '/letters/m.1'),
      /You are signed in as mia@client\.example.*Sign in as someone else/s,
    );
  });

  it('opens a message that requires an SMS code only with that code, and reports if the SMS was not sent', async () => {
    await stage.gateway.admin.mutate('sms.setNumber', { address: leo, number: NUMBER, reason: 'test' });
    const texted = (await send(leo, 'texted')).link;
    const mailed = (await send(leo, 'mailed')).link;
    const history = await stage.gateway.admin.query<{ kind: string }[]>('webmail.history', { address: leo });
    assert.ok(history.some(({ kind }) => kind === 'PhoneNumberSet'));
    const visitor = stage.visitor();
    await visitor.post(`${mailed}?code=email`, { code: await requestEmailedCode(visitor, mailed, leo) });
    const inbox = await open(visitor, '/inbox');
    assert.doesNotMatch(inbox, /Contract texted/);
    const [, path] = /with a code by SMS\. <a href="\.([^"]+)"/.exec(inbox) ?? assert.fail(inbox);
    assert.match(await open(visitor, path), /The code will be sent to your mobile phone/);
    provider.response.status = 500;
    assert.match(await (await visitor.post(texted, { send: 'sms' })).text(), /could not be sent/);
    provider.response.status = 200;
    assert.match(
      await followRedirects(visitor, await visitor.post(texted, { send: 'sms' })),
      /SMS to \+41 ••• ••67/,
    );
    const { to, text } = provider.messages.at(-1) ?? assert.fail();
    const [, code = ''] = /^(\d{8}) .*\n\n@mail\.example\.org #\1$/.exec(text) ?? assert.fail(text);
    assert.equal(to, NUMBER);
    const other = stage.visitor();
    assert.equal((await other.post(`${mailed}?code=email`, { code })).status, 403);
    assert.match(
      await followRedirects(other, await other.post(`${texted}?code=sms`, { code })),
      /Clause texted/,
    );
    assert.doesNotMatch(await open(other, '/inbox'), /Contract mailed/, 'although its key could open it');
  });

  it('sends at most five codes if none of them is entered', async () => {
    const { link } = await send(leo, 'mailed');
    const statuses: number[] = [];
    for (let i = 0; i < 6; i++) statuses.push((await stage.visitor().post(link, { send: 'email' })).status);
    assert.deepEqual(statuses, [303, 303, 303, 303, 303, 429]);
  });

  it('does not let an emailed code bypass 2FA, and still asks for the code after 2FA if the message requires it', async () => {
    const link = links.mailed ?? '';
    const code = await requestEmailedCode(stage.visitor(), link);
    const token = await byEmail.token('/account');
    await byEmail.post('/account/confirm', { token, password: CHOSEN_PASSWORD });
    const setUp = await open(byEmail, '/account/app');
    const [, secret = ''] = /href="otpauth:[^"]*secret=([A-Z2-7]+)/.exec(setUp) ?? assert.fail(setUp);
    const step = Math.floor(Date.now() / 30_000);
    await byEmail.post('/account/app', { token, code: totpCode(secret, step) });
    const visitor = stage.visitor();
    assert.match(
      await (await visitor.post(`${link}?code=email`, { code })).text(),
      /sign in with your password first/,
    );
    await visitor.post(link, { password: CHOSEN_PASSWORD });
    const second = { token: await visitor.token('/second'), code: totpCode(secret, step + 1) };
    const page = await followRedirects(visitor, await visitor.post('/second', second));
    assert.match(page, /Send me a code by email/);
    assert.match(
      await followRedirects(visitor, await visitor.post(`${link}?code=email`, { code })),
      /Clause mailed/,
    );
    assert.match(await open(visitor, links.secret), /Clause secret/);
  });

  it('sends the sender one request to replace a forgotten password, and does not reveal whether an account exists', async () => {
    const visitor = stage.visitor();
    const request = waitForNextMail(alice, /asks for a new password/);
    assert.match(
      await (await visitor.post(`${links.secret}?forgot`, { ask: 'yes' })).text(),
      /We have asked Alice Example/,
    );
    const requestReset = async (address: string) =>
      (await (await visitor.post('/forgot', { address })).text()).replaceAll(address, '');
    assert.equal(await requestReset(mia), await requestReset('nobody@client.example'));
    const [, path = ''] =
      /mail\.example\.org(\/reset\/[\w-]+)/.exec(decodeQuotedPrintable((await request).text)) ?? [];
    assert.match(await open(visitor, path), /has been requested for mia@client\.example/);
    assert.match(await open(visitor, `${path.slice(0, -5)}AAAAA`), /has expired or is incomplete/);
    assert.equal(
      (await stage.visitor().signIn(mia, CHOSEN_PASSWORD)).status,
      303,
      'opening the page changes nothing',
    );
    const issued = waitForNextMail(alice, /New password for/);
    const done = await (await visitor.post(path, { confirm: 'yes' })).text();
    const [password = ''] = /\b\d{5} \d{5}\b/.exec(decodeQuotedPrintable((await issued).text)) ?? [];
    assert.ok(password !== '', done);
    assert.ok(!done.includes(password.slice(0, 5)), done);
    const acceptsNewPassword = async () =>
      (await stage.visitor().signIn(mia, password)).headers.get('location') === './second';
    await stage.gateway.arrival(mia, ({ text }) => /New password for your/.test(text));
    await until(acceptsNewPassword, WAIT_MS, stage.gateway.output);
    assert.match(await open(visitor, path), /has already been issued/);
    assert.equal(
      stage.gateway.delivered.filter(({ text }) => /asks for a new password/.test(text)).length,
      1,
    );
  });

  it('leaves no address, name, link or short secret on the disk of the webmail server', () => {
    const tokens = Object.values(links).map((link) => link.slice('/m/'.length));
    const { webmail } = dataLayout(join(stage.gateway.folder, 'data'));
    assert.deepEqual(
      tracesInFolder(webmail, [
        mia,
        alice,
        NUMBER.slice(3),
        'Alice Example',
        'Contract',
        ...tokens,
        ...secrets,
      ]),
      [],
    );
  });
});
