/**
 * A message sent as a PDF can be read and replied to in the browser, with its files: by the PDF's password, the
 * recipient's account or a code.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { dataLayout } from '#node/platform/config/layout.ts';
import { freePort } from '#test/support/free-port.ts';
import {
  extractPdf,
  extractPdfPassword,
  extractSubject,
  extractText,
  type PdfPartner,
  pdfPartner,
} from '#test/support/gateway/pdf-partner.ts';
import { until } from '#test/support/gateway/until.ts';
import { alice, type Visitor, type WebmailStage, webmailStage } from '#test/support/gateway/webmail-stage.ts';
import { tracesInFolder } from '../node/partners/webmail/search-traces.ts';

const bob = 'bob@partner.example';
const PORTAL = 'https://portal.example.org';
const ACCOUNT_PASSWORD = 'green piano over seven hills';
const WAIT_MS = 60_000;
const bodyWith = (file: string): string =>
  [
    '--m\r\nContent-Type: text/plain\r\n\r\nThe plan is attached.\r\n--m\r\nContent-Type: text/csv; name=plan.csv',
    `Content-Disposition: attachment; filename=plan.csv\r\n\r\n${file}\r\n--m--`,
  ].join('\r\n');
const HEADERS =
  'Disposition-Notification-To: alice@example.org\r\nCc: tom@example.org\r\nMIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=m\r\n';

describe('a message sent as a PDF', () => {
  let stage: WebmailStage;
  let portalUrl: string;
  let reader: PdfPartner;
  /** Bob's current password. */
  let password: string;
  before(async () => {
    reader = pdfPartner();
    const port = await freePort();
    portalUrl = `http://127.0.0.1:${port}`;
    stage = await webmailStage({ portal: { port } });
    const encrypt = (method: string, more = {}) => ({
      do: 'encrypt',
      methods: [method],
      otherwise: 'hold',
      ...more,
    });
    const rule = (name: string, when: object, ...actions: object[]) => ({
      name,
      when,
      passes: [{ actions }],
    });
    await stage.publish([
      rule('in', { direction: 'incoming' }, { do: 'decrypt' }),
      rule('webmail', { subjectContains: 'Webmail' }, encrypt('webmail')),
      rule('code', { subjectContains: 'Code' }, encrypt('pdf', { signIn: ['password', 'email'] })),
      rule('out', { direction: 'outgoing' }, encrypt('pdf'), { do: 'linkFiles', above: 1 }),
    ] as never);
  });
  after(async () => {
    await stage?.gateway.remove();
    reader.remove();
  });

  /** `path` is the link in the email that carries the PDF. Resolves once the message is on the webmail server. */
  async function send(subject: string, to = bob, file = 'day;work') {
    const id = await stage.send({ to: [to], subject, headers: HEADERS, body: bodyWith(file) });
    const carrier = await stage.waitForPdfMessage(to, id);
    const text = extractText(carrier);
    const path = /https:\/\/mail\.example\.org(\/p\/\w{20})\s/.exec(text)?.[1] ?? assert.fail(text);
    await until(
      async () => (await stage.visitor().get(path)).ok,
      WAIT_MS,
      () => path,
    );
    return { id, path, text, pdf: extractPdf(carrier) };
  }

  async function followRedirects(visitor: Visitor, first: Response): Promise<{ url: string; page: string }> {
    let response = first;
    while (response.status === 303)
      response = await visitor.get(new URL(response.headers.get('location') ?? '', response.url).href);
    return { url: response.url, page: await response.text() };
  }
  const open = async (visitor: Visitor, path: string) => followRedirects(visitor, await visitor.get(path));
  const signIn = async (visitor: Visitor, path: string, typed: string) =>
    followRedirects(visitor, await visitor.post(path, { password: typed }));
  const getField = (page: string, name: string): string =>
    new RegExp(`name="${name}" value="([^"]+)"`).exec(page)?.[1] ?? assert.fail(page);

  it('is read and replied to with one sign-in on a new installation', async () => {
    const { id, path, pdf } = await send('The plan');
    password = extractPdfPassword(await stage.waitForNotice(id), bob);
    assert.equal(reader.link(pdf, password), `https://mail.example.org${path}`);
    const visitor = stage.visitor();
    assert.match(
      (await open(visitor, path)).page,
      /from Alice Example.*name="password"[^>]*inputmode="numeric"/s,
    );
    assert.equal((await visitor.post(path, { password: 'another one' })).status, 403);
    const { url, page } = await signIn(visitor, path, password.replace(/\d{5}/g, '$& '));
    assert.ok(page.includes('The plan is attached.'), page);
    assert.ok(!page.includes('/account"'), page);
    assert.equal(await (await visitor.get(`${url}/files/0`)).text(), 'day;work');

    const compose = await open(visitor, `${url}/answer?all=1`);
    const form = new FormData();
    for (const name of ['token', 'submission', 'kind', 'about', 'to', 'cc', 'subject'])
      form.set(name, getField(compose.page, name));
    form.set('message', 'Agreed.');
    assert.equal((await visitor.post(compose.url, form)).status, 303);
    const reply = await stage.gateway.arrival(alice, ({ sender }) => sender === bob);
    assert.deepEqual(reply.recipients, [alice, 'tom@example.org']);
    assert.ok(reply.text.includes(`In-Reply-To: ${id}`));
    assert.ok(extractText(reply).startsWith('Agreed.'));

    assert.match((await open(visitor, (await send('Second')).path)).page, /<h1>Second/);
  });

  it('has a button for its large files, which open with the same password', async () => {
    await stage.setPolicy({});
    const eva = 'eva@partner.example';
    const file = `${'x'.repeat(70)}\r\n`.repeat(20_000);
    const { id, path, pdf, text } = await send('Large', eva, file);
    const notice = await stage.waitForNotice(id);
    const pdfPassword = extractPdfPassword(notice, eva);
    assert.equal(extractText(notice).match(/Password:/g)?.length, 1);
    assert.match(text, /attachments are too large/);
    assert.match(reader.text(pdf, pdfPassword), /Open attachments/);
    assert.deepEqual(reader.attachments(pdf, pdfPassword), []);
    const visitor = stage.visitor();
    assert.equal((await visitor.post(path, { password })).status, 403);
    const { url } = await signIn(visitor, path, pdfPassword);
    assert.equal(await (await visitor.get(`${url}/files/0`)).text(), file);
    assert.equal((await visitor.get('/write')).status, 403, 'the policy allows no replies here');
    const receipt = await stage.gateway.arrival(alice, (mail) => extractSubject(mail) === 'Read: Large');
    assert.match(extractText(receipt), /eva@partner\.example opened your message/);
  });

  it('links to the portal for replies if only readOnline is set, and reopens at its full URL after signing in again', async () => {
    await stage.setPolicy({ readOnline: true, portalUrl: PORTAL });
    const visitor = stage.visitor();
    const { url, page } = await signIn(visitor, (await send('Read only')).path, password);
    assert.ok(page.includes(`href="${PORTAL}/answer/`), page);
    await visitor.post('/sign-out', { token: getField(page, 'token') });
    await until(
      async () => (await visitor.get(url)).status === 401,
      WAIT_MS,
      () => url,
    );
    const signedOutPage = (await open(visitor, url)).page;
    const address = getField(signedOutPage, 'address');
    const next = getField(signedOutPage, 'next');
    assert.equal((await visitor.post('/sign-in', { address, next, password })).status, 303);
    assert.equal((await open(visitor, next.replace('letters', `/pdf/${address}`))).url, url);
  });

  it("opens with the recipient's account, which the PDF's password does not open", async () => {
    await stage.setPolicy({ singleSignIn: true, portalUrl: PORTAL });
    const owner = stage.visitor();
    const first = await stage.passwordFor(await stage.send({ to: [bob], subject: 'Webmail only' }));
    await stage.gateway.arrival(bob, (mail) => mail.text.includes('/m/'));
    await owner.signIn(bob, first);
    await owner.post('/password', {
      token: await owner.token('/password'),
      password: ACCOUNT_PASSWORD,
      again: ACCOUNT_PASSWORD,
    });
    const { path } = await send('For both');
    const canOpenMessage = async () => (await open(owner, path)).page.includes('<h1>For both');
    await until(canOpenMessage, WAIT_MS, () => 'no copy in the account');
    assert.match((await signIn(stage.visitor(), path, ACCOUNT_PASSWORD)).page, /<h1>For both/);

    const visitor = stage.visitor();
    await signIn(visitor, path, password);
    const { page } = await open(visitor, '/inbox');
    assert.ok(page.includes('For both'), page);
    assert.ok(!page.includes('Webmail only'), page);
  });

  it('opens with an emailed code only if its rule allows one; otherwise the sender is asked for the password', async () => {
    const zoe = 'zoe@partner.example';
    const strict = await send('Strict', zoe);
    const pdfPassword = extractPdfPassword(await stage.waitForNotice(strict.id), zoe);
    const { path } = await send('Code', zoe);
    const visitor = stage.visitor();
    const readAction = async (link: string) =>
      /action="\.\.(\/m\/\w+)"/.exec((await open(visitor, `${link}?forgot`)).page)?.[1];
    await until(
      async () => (await readAction(path)) !== undefined,
      WAIT_MS,
      () => 'no code is offered',
    );
    const codePage = await followRedirects(
      visitor,
      await visitor.post((await readAction(path)) ?? '', { send: 'email' }),
    );
    const mail = await stage.gateway.arrival(zoe, (message) => /\d{4} \d{4}/.test(extractText(message)));
    const code = /\d{4} \d{4}/.exec(extractText(mail))?.[0] ?? '';
    assert.match(
      (await followRedirects(visitor, await visitor.post(codePage.url, { code }))).page,
      /<h1>Code/,
    );
    assert.match((await open(visitor, strict.path)).page, /name="password"/);
    assert.doesNotMatch((await open(visitor, '/inbox')).page, /Strict/);
    assert.equal(await readAction(strict.path), undefined);

    assert.match(
      await (await visitor.post(strict.path, { ask: 'sender' })).text(),
      /We have asked Alice Example/,
    );
    const request = await stage.gateway.arrival(alice, ({ text }) => text.includes('has forgotten the PDF'));
    assert.ok(extractText(request).includes(pdfPassword));
  });

  it('still opens with its old password after a password change, but replying needs the new one', async () => {
    const { path } = await send('Before');
    const { page } = await signIn(stage.visitor(), path, password);
    const link = new RegExp(`href="${PORTAL}(/answer/[^"]+)"`).exec(page)?.[1] ?? assert.fail(page);
    const portal = stage.visitor();
    const form = await signIn(portal, `${portalUrl}${link}`, password);
    const chosen = { password: 'A walk by the lake 71', again: 'A walk by the lake 71' };
    assert.ok(
      (await portal.post(`${portalUrl}/password`, { token: getField(form.page, 'token'), ...chosen })).ok,
    );

    const later = await send('After');
    const visitor = stage.visitor();
    assert.equal((await visitor.post(later.path, { password })).status, 403);
    assert.match((await signIn(visitor, path, password)).page, /<h1>Before/);
    assert.match((await open(visitor, '/write')).page, /enter your current PDF password/);
    assert.match((await signIn(visitor, later.path, chosen.password)).page, /<h1>After/);
    assert.equal((await visitor.get('/write')).status, 200);
  });

  it("leaves nothing readable on the webmail server's disk", () => {
    const secrets = [bob, alice, 'Alice Example', 'The plan', 'Agreed.', password];
    const { webmail } = dataLayout(join(stage.gateway.folder, 'data'));
    assert.deepEqual(tracesInFolder(webmail, secrets), []);
  });
});
