/**
 * The portal's pages and forms over HTTP. The back end is a stub, so that each of its responses can be forced;
 * test/system/gateway/portal-story.test.ts uses the real one.
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, beforeEach, describe, it } from 'node:test';
import { listAttachments } from '#domain/formats/mime/attachment.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import type {
  LinkState,
  PortalBackend,
  SessionView,
  SignInResult,
  Submission,
} from '#node/partners/portal/backend/port.ts';
import { openWithPrivateKey } from '#node/storage/spool/sealed-box.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';
import {
  type DemoPortal,
  demoBranding,
  demoPortal,
  MESSAGE_KEY,
  valid,
} from '#test/support/node/partners/portal/demo-portal.ts';

const defaultLinkState: LinkState = {
  kind: 'reply',
  branding: demoBranding,
  language: 'de',
  sender: 'doctor@clinic.example',
  username: 'patient@mail.example (PDF)',
  isNumeric: true,
  codeMethods: [],
  charactersMin: 12,
  chosenAtMs: null,
};
let linkState: LinkState = defaultLinkState;
let signInResult: SignInResult = { kind: 'wrong' };
let view: SessionView = valid;
let submissions: Submission[] = [];

const backend: PortalBackend = {
  open: async () => linkState,
  signIn: async () => signInResult,
  resume: async () => null,
  sendCode: async () => ({ kind: 'sent' }),
  signInWithCode: async () => signInResult,
  askSender: async () => ({ kind: 'unavailable' }),
  confirm: async () => signInResult,
  register: async ({ password }) =>
    password === 'short' ? { kind: 'refused', problem: 'too-short' } : { kind: 'registered' },
  view: async ({ session }) => (session === 'good' ? view : { kind: 'ended' }),
  changePassword: async () => ({ kind: 'registered' }),
  setLanguage: async () => {},
  listReplies: async () => [{ atMs: 1_770_000_000_000, attachments: 2, sizeBytes: 2_000_000 }],
  signOut: async () => ({ kind: 'ended' }),
  submit: async (submission) => {
    submissions.push(submission);
    return { kind: 'sent' };
  },
};

let portal: DemoPortal;

before(async () => {
  portal = await demoPortal(backend);
});
after(() => portal.dispose());

beforeEach(() => {
  linkState = defaultLinkState;
  view = valid;
  submissions = [];
});

const get = (path: string, cookie = ''): Promise<Response> =>
  fetch(`${portal.url}/${path}`, { redirect: 'manual', headers: { cookie } });

const post = (
  path: string,
  body: URLSearchParams | FormData,
  headers: Record<string, string> = {},
): Promise<Response> => fetch(`${portal.url}/${path}`, { method: 'POST', redirect: 'manual', body, headers });

const session = { cookie: `sealgate-portal-${MESSAGE_KEY}=good` };

function replyForm(message: string, files: readonly [string, Uint8Array][] = []): FormData {
  const form = new FormData();
  form.set('token', 'form-token');
  form.set('submission', '01JD8Z3V4YQ6T5N2K7M9P0R1S2');
  form.set('message', message);
  for (const [name, bytes] of files) form.append('file', new Blob([Buffer.from(bytes)]), name);
  return form;
}

describe('the portal', () => {
  it('asks for the password, in the language and branding that the back end specifies', async () => {
    const response = await get('answer/link');
    const page = await response.text();
    assert.equal(response.status, 200);
    assert.match(page, /<html lang="de">/);
    assert.match(page, /Klinik &lt;Süd&gt;/);
    assert.match(response.headers.get('content-security-policy') ?? '', /default-src 'none'/);
    assert.equal(response.headers.get('cache-control'), 'no-store');
    const css = await (await get('look/ffcc00.css')).text();
    assert.match(css, /--on-brand:#000/, 'readable on yellow');
  });

  it('sets a session cookie for the right password, but not for a wrong one, and reports a lockout', async () => {
    signInResult = { kind: 'wrong' };
    const withWrongPassword = await post('answer/link', new URLSearchParams({ password: 'x' }));
    assert.equal(withWrongPassword.status, 403);
    assert.equal(withWrongPassword.headers.get('set-cookie'), null);
    signInResult = { kind: 'locked', waitMs: 3_600_000 * 5 };
    const locked = await post('answer/link', new URLSearchParams({ password: 'x' }));
    assert.equal(locked.status, 429);
    assert.match(await locked.text(), /5 Stunden/);
    signInResult = { kind: 'signed-in', session: 'good', messageKey: MESSAGE_KEY };
    const withRightPassword = await post('answer/link', new URLSearchParams({ password: 'x' }));
    assert.equal(withRightPassword.status, 303);
    assert.equal(withRightPassword.headers.get('location'), `../letter/${MESSAGE_KEY}/reply`);
    assert.match(
      withRightPassword.headers.get('set-cookie') ?? '',
      /^sealgate-portal-letter-of-doctor=good; Path=\/; SameSite=Strict; HttpOnly$/,
    );
  });

  it('denies every signed-in page without a session, or with one that has ended', async () => {
    const routes: [string, string][] = [
      ['GET', 'reply'],
      ['POST', 'reply'],
      ['GET', 'sent'],
      ['GET', 'earlier'],
      ['GET', 'password'],
      ['POST', 'password'],
      ['POST', 'sign-out'],
    ];
    for (const cookie of ['', `sealgate-portal-${MESSAGE_KEY}=ended`, `sealgate-portal-${MESSAGE_KEY}=`]) {
      for (const [method, path] of routes) {
        const body =
          method === 'GET' ? {} : { body: path === 'reply' ? replyForm('x') : new URLSearchParams() };
        const response = await fetch(`${portal.url}/${path}`, {
          method,
          redirect: 'manual',
          headers: { cookie },
          ...body,
        });
        const page = await response.text();
        assert.equal(response.status, 401, `${method} ${path}`);
        for (const address of [...valid.to, valid.recipient])
          assert.ok(!page.includes(address), `${method} ${path} shows ${address}`);
      }
    }
    assert.equal(submissions.length, 0);
  });

  it('rejects cross-site posts, and forms whose token belongs to another session', async () => {
    const foreign = await post('reply', replyForm('x'), { ...session, 'sec-fetch-site': 'cross-site' });
    assert.equal(foreign.status, 403);
    const form = replyForm('mein Text');
    form.set('token', 'guessed');
    const forged = await post('reply', form, session);
    assert.equal(forged.status, 422);
    assert.match(await forged.text(), /mein Text/);
    const change = new URLSearchParams({ token: 'guessed', password: 'a', again: 'a' });
    assert.equal((await post('password', change, session)).status, 403);
    assert.equal(submissions.length, 0);
    assert.deepEqual(readdirSync(join(portal.folder, 'incoming')), []);
  });

  it('escapes untrusted text', async () => {
    const page = await (await get('reply', session.cookie)).text();
    assert.match(page, /&lt;script&gt;alert\(1\)&lt;\/script&gt;/);
    assert.equal(page.includes('<script>alert'), false);
  });

  it('accepts a reply with files as one sealed message, and asks the back end to send it', async () => {
    const photo = Buffer.alloc(90_000, 7);
    const form = replyForm('Hier ist das Foto.', [['Foto.jpg', photo]]);
    const response = await post('reply', form, session);
    assert.equal(response.status, 303);
    assert.equal(response.headers.get('location'), './sent');
    const [submission] = submissions;
    assert.equal(submission?.session, 'renewed');
    assert.equal(submission?.submission, '01JD8Z3V4YQ6T5N2K7M9P0R1S2');
    assert.equal(submission?.attachments, 1);
    const path = join(portal.folder, 'ready', `${submission?.upload}.sgf`);
    const file = await openSealedFile(path, async (box) => openWithPrivateKey(portal.privateKey, box));
    const parsed = parseMime(file.octets);
    assert.equal(parsed.kind, 'continue');
    if (parsed.kind === 'continue') assert.equal(listAttachments(parsed.value)[0]?.name, 'Foto.jpg');
    assert.equal(
      Buffer.from(file.octets.slice(0, file.octets.sizeBytes)).includes('Hier ist das Foto.'),
      true,
    );
    file.close();
  });

  it('says what is wrong with a reply, keeps its text, and leaves nothing behind', async () => {
    const cases: [FormData, RegExp][] = [
      [replyForm(' \n'), /fügen Sie eine Datei hinzu/],
      [
        replyForm('Text', [
          ['a', Buffer.alloc(60_000)],
          ['b', Buffer.alloc(60_000)],
        ]),
        /zu groß/,
      ],
      [
        replyForm('Text', [
          ['a', Buffer.alloc(1)],
          ['b', Buffer.alloc(1)],
          ['c', Buffer.alloc(1)],
        ]),
        /zu viele/,
      ],
    ];
    for (const [form, expectedText] of cases) {
      const response = await post('reply', form, session);
      const page = await response.text();
      assert.equal(response.status, 422);
      assert.match(page, expectedText);
      assert.ok(
        page.replaceAll('\r', '').includes(`\n${form.get('message')}</textarea>`),
        'the text is kept',
      );
    }
    const cutOff = await fetch(`${portal.url}/reply`, {
      method: 'POST',
      headers: { ...session, 'content-type': 'multipart/form-data; boundary=x' },
      body: '--x\r\nContent-Disposition: form-data; name="token"\r\n\r\nform-token\r\n--x\r\nContent-Dis',
    });
    assert.equal(cutOff.status, 422);
    assert.equal(submissions.length, 0);
    assert.deepEqual(readdirSync(join(portal.folder, 'incoming')), []);
  });

  it('accepts a reply without a file, as a browser without JavaScript sends it', async () => {
    const form = replyForm('Nur Text');
    form.append('file', new Blob([]), '');
    assert.equal((await post('reply', form, session)).status, 303);
    assert.equal(submissions[0]?.attachments, 0);
  });

  it('lets an invited user choose a password', async () => {
    linkState = { ...defaultLinkState, kind: 'invitation' } as LinkState;
    assert.match(await (await get('register/link')).text(), /doctor@clinic\.example/);
    const send = (password: string, again: string): Promise<Response> =>
      post('register/link', new URLSearchParams({ password, again }));
    assert.match(await (await send('a', 'b')).text(), /stimmen nicht überein/);
    assert.match(await (await send('short', 'short')).text(), /zu kurz/);
    const registered = await send('vier kleine wörter hier', 'vier kleine wörter hier');
    assert.match(await registered.text(), /Vielen Dank/);
    linkState = defaultLinkState;
    assert.equal((await get('register/link')).status, 404, 'a link from a PDF is no invitation');
  });

  it('remembers the chosen language, and redirects only to its own pages', async () => {
    const response = await post('language', new URLSearchParams({ language: 'fr', here: 'answer/link' }));
    assert.equal(response.headers.get('location'), './answer/link');
    const cookie = (response.headers.get('set-cookie') ?? '').split(';')[0]!;
    assert.match(await (await get('answer/link', cookie)).text(), /Mot de passe/);
    for (const here of ['//evil.example', 'https://evil.example', '../x', 'answer/a?b']) {
      const response = await post('language', new URLSearchParams({ language: 'fr', here }));
      assert.equal(response.status, 400, here);
      assert.match(await response.text(), /<h1>Something went wrong<\/h1>/);
    }
  });

  it('distinguishes an expired link, an unknown link and an unavailable back end', async () => {
    linkState = { kind: 'expired', branding: demoBranding, language: 'en' };
    assert.equal((await get('answer/link')).status, 410);
    linkState = { kind: 'unknown' };
    assert.equal((await get('answer/link')).status, 404);
    linkState = { kind: 'unavailable' };
    assert.equal((await get('answer/link')).status, 503);
    assert.equal((await get('somewhere/else')).status, 404);
  });

  it('shows its error page in the language of the browser', async () => {
    const headers = { 'accept-language': 'da, nl-BE;q=0.9, en;q=0.8' };
    const page = await (await fetch(`${portal.url}/nowhere`, { headers })).text();
    assert.match(page, /<html lang="nl">/, 'in the language of the browser');
  });
});
