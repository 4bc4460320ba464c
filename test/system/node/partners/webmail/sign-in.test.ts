/**
 * Signing in and the account pages, with the real processes and no gateway.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { canonicalAddress, deriveMailboxName } from '#node/partners/webmail/front-end/visitor.ts';
import { totpCode } from '#node/platform/auth/totp.ts';
import { until } from '#test/support/gateway/until.ts';
import { visitorAt } from '#test/support/gateway/webmail-stage.ts';
import {
  ADDRESS,
  CLOCK_LATE_MS,
  type MailboxStage,
  mailboxStage,
  PASSWORD,
} from '#test/support/node/partners/webmail/mailbox-stage.ts';

const TOTP_STEP_MS = 30_000;
const cookieless = { redirect: 'manual' } as const;

describe('signing in to webmail', () => {
  let stage: MailboxStage;
  before(async () => {
    stage = await mailboxStage();
  });
  after(() => stage.close());

  it('leads to the linked message, even if the browser initially withholds the cookie', async () => {
    const name = await stage.put('From: anna@example.org\nSubject: Clause seven\n\nNew.\n');
    const requestMessage = (headers: Record<string, string>): Promise<Response> =>
      fetch(`${stage.url}/letters/${name}`, { ...cookieless, headers });
    const first = await (await requestMessage({ 'sec-fetch-site': 'cross-site' })).text();
    assert.match(first, /<meta http-equiv="refresh" content="0; url=\.\.\/letters\/m\.1\?again">/);
    const second = await (await requestMessage({ 'sec-fetch-site': 'same-origin' })).text();
    assert.ok(second.includes(`name="next" value="letters/${name}"`), second);
    const visitor = visitorAt(stage.url);
    const form = { address: ` ${ADDRESS.toUpperCase()} `, password: PASSWORD, next: `letters/${name}` };
    const signedIn = await visitor.post('/sign-in', form);
    assert.equal(signedIn.headers.get('location'), `./letters/${name}`);
    assert.ok((await (await visitor.get(`/letters/${name}?again`)).text()).includes('Clause seven'));
  });

  it('offers no sign-in code by email while the gateways are too old to send one', async () => {
    const visitor = visitorAt(stage.url);
    for (const path of ['/sign-in', '/forgot'])
      assert.doesNotMatch(await (await visitor.get(path)).text(), /send-code/);
    const response = await visitor.post('/send-code', { address: ADDRESS });
    assert.equal(response.status, 503);
    assert.match(await response.text(), /temporarily unavailable/);
  });

  it('maps an address with an umlaut and its ASCII form to the same mailbox', () => {
    const mailboxOf = (address: string): string => deriveMailboxName(canonicalAddress(address), 'a2V5');
    assert.equal(mailboxOf('Rita+case7@MÜLLER.example'), mailboxOf('rita+case7@xn--mller-kva.example'));
  });

  it('leaves input that is not an address unchanged', () => {
    assert.equal(canonicalAddress('no address'), 'no address');
  });

  it('restores a text that was submitted without JavaScript after the session expired, and saves it as a draft', async () => {
    await stage.put('From: anna@example.org\nSubject: Clause seven\n\nNew.\n');
    const visitor = await stage.signIn();
    const page = await (await visitor.get('/write')).text();
    const form = new FormData();
    for (const [, name = '', value = ''] of page.matchAll(/type="hidden" name="(\w+)" value="([^"]*)"/g))
      if (!form.has(name)) form.append(name, value);
    const typed = {
      to: 'anna@example.org',
      subject: 'An hour',
      message: 'Typed <for> an hour.\r\n\r\nDone.',
    };
    for (const [name, value] of Object.entries(typed)) form.append(name, value);
    form.append('file', new Blob(['photo']), 'photo.jpg');
    await visitor.post('/sign-out', { token: await visitor.token('/account') });
    let returnedPage = '';
    const isTextRestored = async (): Promise<boolean> => {
      const headers = { accept: 'text/html,*/*' };
      const response = await visitor.get('/write?kind=new&about=', { method: 'POST', body: form, headers });
      assert.equal(response.status, 401);
      returnedPage = await response.text();
      return returnedPage.includes('<textarea');
    };
    await until(isTextRestored, 10_000, () => returnedPage); // The session may just be ending.
    assert.match(returnedPage, /Typed &lt;for&gt; an hour\.\r?\n\r?\nDone\.<\/textarea>/);
    const again = new FormData();
    for (const [, name = '', value = ''] of returnedPage.matchAll(
      /type="hidden" name="(\w+)" value="([^"]*)"/g,
    ))
      again.append(name, value);
    again.append('message', typed.message);
    await visitor.signIn(ADDRESS, PASSWORD);
    const draftPage = await (await visitor.post('/draft', again)).text();
    assert.match(
      draftPage,
      /Draft saved[\s\S]*value="anna@example\.org" checked[\s\S]*value="An hour"[\s\S]*Typed &lt;for&gt;/,
    );
  });

  it('gives the same response for a wrong password and an unknown account', async () => {
    const readFailurePage = async (address: string): Promise<string> => {
      const response = await visitorAt(stage.url).signIn(address, 'wrong');
      assert.equal(response.status, 403);
      return (await response.text()).replaceAll(address, '');
    };
    assert.equal(await readFailurePage(ADDRESS), await readFailurePage('nobody@client.example'));
  });

  it("rejects anonymous requests, other methods, other sites and other sessions' forms", async () => {
    const first = await stage.signIn();
    const second = await stage.signIn();
    const foreignToken = await second.token('/account');
    const paths = [
      'account',
      'account/second',
      'account/app',
      'account/delete',
      'password',
      'inbox',
      'second',
    ];
    for (const path of paths) {
      const page = await (await fetch(`${stage.url}/${path}`, cookieless)).text();
      assert.ok(page.includes('name="password"'), path);
      assert.ok(!page.includes(ADDRESS), path);
      const posted = await first.post(`/${path}`, { token: foreignToken, password: PASSWORD });
      assert.ok([403, 404].includes(posted.status) || path === 'second', `${path} ${posted.status}`);
      assert.equal((await fetch(`${stage.url}/${path}`, { method: 'DELETE' })).status, 404, path);
    }
    const headers = { 'sec-fetch-site': 'cross-site' };
    const posted = await fetch(`${stage.url}/sign-in`, {
      method: 'POST',
      headers,
      body: new URLSearchParams(),
    });
    assert.equal(posted.status, 403);
    assert.equal((await first.get('/account')).status, 200);
  });

  it("lists the user's other sessions and ends them", async () => {
    const first = await stage.signIn();
    const second = await stage.signIn();
    const page = await (await first.get('/account')).text();
    const token = /name="token" value="([^"]+)"/.exec(page)?.[1] ?? '';
    for (const [, id = ''] of page.matchAll(/name="id" value="([^"]+)"/g))
      await first.post('/account/end', { token, id });
    assert.equal((await second.get('/inbox')).status, 401);
    assert.equal((await first.get('/inbox')).status, 200);
    assert.equal((await first.post('/sign-out', { token })).headers.get('location'), './signed-out');
    assert.equal((await first.get('/inbox')).status, 401);
  });

  it('sets up and removes an authenticator app with the password, accepts each code once, and accepts a recovery code', async () => {
    const visitor = await stage.signIn();
    const token = await visitor.token('/account');
    for (const path of ['app', 'passkey', 'recovery'])
      assert.equal((await visitor.post(`/account/${path}`, { token })).status, 403, 'needs the password');
    assert.equal((await visitor.post('/account/confirm', { token, password: 'wrong' })).status, 403);
    assert.doesNotMatch(await (await visitor.get('/account/app')).text(), /otpauth/);
    await visitor.post('/account/confirm', { token, password: PASSWORD });
    const setUp = await (await visitor.get('/account/app')).text();
    const secret = (/<code>([A-Z2-7 ]+)<\/code>/.exec(setUp)?.[1] ?? '').replaceAll(' ', '');
    const step = Math.floor((Date.now() + CLOCK_LATE_MS) / TOTP_STEP_MS);
    const html = await (await visitor.post('/account/app', { token, code: totpCode(secret, step) })).text();
    const [recovery = ''] = [...html.matchAll(/<code>([0-9a-z-]{34})<\/code>/g)].map(
      ([, code]) => code ?? '',
    );
    const repeated = await visitor.post('/account/app', { token, code: totpCode(secret, step) });
    assert.ok((await repeated.text()).includes(`<code>${recovery}</code>`), 'a reload shows the same codes');
    const second = visitorAt(stage.url);
    assert.equal((await second.signIn(ADDRESS, PASSWORD)).headers.get('location'), './second');
    assert.equal((await second.get('/inbox')).headers.get('location'), './second');
    const form = await second.token('/second');
    assert.equal((await second.post('/second', { token: form, code: totpCode(secret, step) })).status, 403);
    const next = await second.post('/second', { token: form, code: totpCode(secret, step + 1) });
    assert.equal(next.headers.get('location'), './inbox');
    assert.equal((await second.get('/inbox')).status, 200);
    const third = visitorAt(stage.url);
    await third.signIn(ADDRESS, PASSWORD);
    const last = await third.post('/second', {
      token: await third.token('/second'),
      code: recovery.toUpperCase(),
    });
    assert.equal(last.headers.get('location'), './inbox');
    const page = await third.token('/account/second');
    const removed = { token: page, what: 'app' };
    assert.equal((await third.post('/account/remove', removed)).status, 403);
    await third.post('/account/confirm', { token: page, password: PASSWORD });
    assert.equal((await third.post('/account/remove', removed)).status, 303);
    assert.equal((await visitorAt(stage.url).signIn(ADDRESS, PASSWORD)).headers.get('location'), './inbox');
  });

  it('ends the other sessions when the password is changed', async () => {
    const first = await stage.signIn();
    const second = await stage.signIn();
    const newPassword = 'seven hills under a green piano';
    const token = await first.token('/password');
    const form = { token, password: newPassword, again: newPassword };
    assert.equal(
      (await first.post('/password', { ...form, current: 'not the current password' })).status,
      422,
    );
    assert.equal((await second.get('/inbox')).status, 200);
    assert.equal((await first.post('/password', { ...form, current: PASSWORD })).status, 303);
    assert.equal((await second.get('/inbox')).status, 401);
    assert.equal((await first.get('/inbox')).status, 200);
    const revertForm = { token, current: newPassword, password: PASSWORD, again: PASSWORD };
    assert.equal((await first.post('/password', revertForm)).status, 303);
  });

  it('is required again after several wrong passwords in an open mailbox', async () => {
    const visitor = await stage.signIn();
    const token = await visitor.token('/account/delete');
    const guess = async (password: string): Promise<number> =>
      (await visitor.post('/account/delete', { token, password })).status;
    for (let i = 0; i < 6; i++) assert.equal(await guess(`wrong ${i}`), 403);
    assert.ok([401, 403].includes(await guess(PASSWORD)), 'even the correct password is now rejected');
    const isSignedOut = async (): Promise<boolean> => (await visitor.get('/inbox')).status === 401;
    await until(isSignedOut, 10_000, () => 'still signed in');
  });

  it('deletes the account and all its content, only with the right password', async () => {
    await stage.put('From: anna@example.org\nSubject: Not read\n\nNew.\n');
    const visitor = await stage.signIn();
    const token = await visitor.token('/account/delete');
    assert.equal((await visitor.post('/account/delete', { token, password: 'wrong' })).status, 403);
    assert.equal((await visitor.post('/account/delete', { token, password: PASSWORD })).status, 200);
    assert.deepEqual(await stage.store.listItems(stage.mailbox), []);
    const notes = stage.notes.map(({ note }) => note);
    const last = new Set(notes.slice(notes.indexOf('closed')));
    assert.deepEqual(
      [...last],
      ['closed', 'ended'],
      'the gateway is notified of the closed account and of its unread messages',
    );
    assert.equal((await visitorAt(stage.url).signIn(ADDRESS, PASSWORD)).status, 403);
  });
});
