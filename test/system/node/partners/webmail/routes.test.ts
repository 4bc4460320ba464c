/**
 * Requests every route of a webmail server without authorisation: anonymously, as another external user, as an
 * administrator, and as an unknown client on the gateway port. The routes come from the running servers, so new ones
 * are covered automatically.
 */

import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { readFileSync } from 'node:fs';
import { Agent, request as ask } from 'node:https';
import { join } from 'node:path';
import { after, before, describe, it, mock } from 'node:test';
import type { FastifyInstance } from 'fastify';
import { SESSION_METHODS, type SessionPort } from '#node/partners/webmail/session/session-calls.ts';
import { serveSession } from '#node/partners/webmail/session/session-server.ts';
import { createTlsIdentity } from '#node/pki/tls/tls-identity.ts';
import { portClient } from '#node/platform/ipc/port.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import type { Visitor } from '#test/support/gateway/webmail-stage.ts';
import { testServer } from '#test/support/node/partners/webmail/link-stage.ts';
import {
  type MailboxStage,
  mailboxStage,
  PASSWORD,
} from '#test/support/node/partners/webmail/mailbox-stage.ts';
import { storeFolder } from '#test/support/node/partners/webmail/store-folder.ts';

interface Route {
  readonly method: string;
  readonly url: string;
}

const MARKER = 'plimbavor';
const OTHER_ADDRESS = 'tom@elsewhere.example';
const MESSAGE = `From: "${MARKER}" <anna@example.org>\nSubject: ${MARKER}\nContent-Type: text/plain; name="${MARKER}.txt"\n\n${MARKER}\n`;

/** The routes of all servers that `start` starts in this process. */
async function readRoutes(
  start: () => Promise<unknown>,
): Promise<{ routes: Route[]; apps: FastifyInstance[] }> {
  const routes: Route[] = [];
  const apps: FastifyInstance[] = [];
  const onInitialization = (message: unknown): void => {
    const { fastify } = message as { fastify: FastifyInstance };
    apps.push(fastify);
    fastify.addHook('onRoute', ({ method, url }) => {
      for (const verb of [method].flat()) routes.push({ method: verb, url });
    });
  };
  subscribe('fastify.initialization', onInitialization);
  try {
    await start();
  } finally {
    unsubscribe('fastify.initialization', onInitialization);
  }
  return { routes, apps };
}

describe('a webmail server', () => {
  let stage: MailboxStage;
  let routes: Route[] = [];
  let session: FastifyInstance;
  let messageName = '';
  let draft = '';
  const folder = storeFolder();

  before(async () => {
    const frontEnd = await readRoutes(async () => {
      stage = await mailboxStage();
    });
    // This mirrors a session process, whose timers would keep the test process alive.
    mock.timers.enable({ apis: ['setTimeout'] });
    const socket = join(folder.folder, 's');
    const start = { socket, key: 'k', isPdfMailbox: false, shared: { url: 'https://mail.example.org/' } };
    const sessionProcess = await readRoutes(() =>
      serveSession(
        start as never,
        portClient<SessionPort>(SESSION_METHODS, () => assert.fail('the session port must not be called')),
        createProcessLog('test'),
      ),
    );
    mock.timers.reset();
    session = sessionProcess.apps[0] ?? assert.fail();
    routes = [...frontEnd.routes, ...sessionProcess.routes];
    messageName = await stage.put(MESSAGE);
    await stage.visitor.get('/inbox');
    const page = await (await stage.visitor.get('/write')).text();
    const form = new FormData();
    const [, token = ''] = /<form[^>]*id="reply"[\s\S]*?name="token" value="([^"]+)"/.exec(page) ?? [];
    for (const [name, value] of Object.entries({ token, kind: 'new', message: MARKER }))
      form.append(name, value);
    const saved = await stage.visitor.get('/draft', {
      method: 'POST',
      body: form,
      headers: { accept: 'application/json' },
    });
    ({ name: draft } = (await saved.json()) as { name: string });
    assert.match(draft, /^d\./);
    await stage.openAccount(OTHER_ADDRESS);
  });
  after(async () => {
    await session?.close();
    await stage?.close();
    folder.remove();
  });

  /** The complete state of the mailbox, including its content. */
  async function snapshotStore(): Promise<unknown> {
    const { store, mailbox, notes } = stage;
    const items = await store.listItems(mailbox);
    const files = items.map((row) => readFileSync(store.filePath(mailbox, row)).toString('base64'));
    return {
      owner: await store.getMailbox(mailbox),
      items,
      files,
      notes: notes.filter((entry) => entry.mailbox === mailbox),
    };
  }

  const fillRouteParams = (url: string): string =>
    url
      .replace(/:colour\([^)]*\)/, '123456')
      .replace(':name', messageName)
      .replace(':letter', messageName)
      .replace(':mailbox', stage.mailbox)
      .replace(':id', messageName.slice(2))
      .replace(/:\w+/, '0')
      .replace('*', '');

  /** Form bodies that refer to the mailbox in every possible way. */
  function buildBodies(token: string): (URLSearchParams | FormData)[] {
    const id = '1';
    const defaultFields = {
      token,
      letter: messageName,
      name: messageName,
      about: messageName,
      draft,
      version: '1',
      id,
      sure: '1',
      kind: 'forward',
    };
    const typed = { to: 'anna@example.org', message: 'x', password: `not ${PASSWORD}` };
    const form = new FormData();
    for (const [name, value] of Object.entries({ ...defaultFields, ...typed })) form.append(name, value);
    return [new URLSearchParams({ ...defaultFields, ...typed }), form];
  }

  async function requestAllRoutes(
    sendRequest: (path: string, init: RequestInit) => Promise<Response>,
    token: () => Promise<string>,
  ): Promise<void> {
    const before = await snapshotStore();
    for (const { method, url } of routes) {
      const formToken = await token();
      const bodies = method === 'POST' ? buildBodies(formToken) : [undefined];
      for (const body of bodies) {
        const response = await sendRequest(fillRouteParams(url), {
          method,
          redirect: 'manual',
          ...(body && { body }),
        });
        const text = [...response.headers, await response.text()].join('\n');
        assert.notEqual(response.status, 500, `${method} ${url}`);
        assert.ok(!text.includes(MARKER), `${method} ${url}: ${text}`);
      }
      assert.deepEqual(await snapshotStore(), before, `${method} ${url}`);
    }
  }

  it('exposes the routes of the front end and of a session process to these tests', () => {
    const urls = new Set(routes.map(({ url }) => url));
    for (const url of ['/sign-in', '/letters/:name', '/write', '/account/delete'])
      assert.ok(urls.has(url), url);
  });

  it('reveals and changes nothing for a client without cookies, or with made-up administrator and mailbox cookies', async () => {
    for (const cookie of ['', `sealgate=${'o'.repeat(43)}; sealgate-mailbox=${'o'.repeat(43)}`])
      await requestAllRoutes(
        (path, init) => fetch(new URL(path, stage.url), { ...init, headers: { cookie } }),
        async () => 'none',
      );
  });

  it('reveals nothing to another external user', async () => {
    let other: Visitor = await stage.signIn(OTHER_ADDRESS);
    const refreshToken = async (): Promise<string> => {
      // Some routes end a session.
      if (!(await (await other.get('/account')).text()).includes(OTHER_ADDRESS))
        other = await stage.signIn(OTHER_ADDRESS);
      return other.token('/account');
    };
    await requestAllRoutes((path, init) => other.get(path, init), refreshToken);
  });

  it('refuses to reopen a session for another address, however the path is spelled', async () => {
    const other = await stage.signIn(OTHER_ADDRESS);
    const form = {
      address: 'chief@example.org',
      password: PASSWORD,
      next: 'inbox',
      language: 'en',
      browser: '',
      peer: '',
    };
    for (const path of ['/open', '/open?', '/%6fpen']) {
      const init = {
        method: 'POST',
        body: JSON.stringify(form),
        headers: { 'content-type': 'application/json' },
      };
      assert.equal((await other.get(path, init)).status, 403, path);
    }
    assert.ok((await (await other.get('/account')).text()).includes(OTHER_ADDRESS));
  });

  it('rejects every request to a session process that lacks its key', async () => {
    for (const { method, url } of routes) {
      const { statusCode } = await session.inject({ method: method as 'GET', url: fillRouteParams(url) });
      assert.equal(statusCode, 403, `${method} ${url}`);
    }
  });

  it('rejects clients without a known certificate on the gateway port', async () => {
    let server = await testServer();
    await server.remove();
    const gatewayPort = await readRoutes(async () => {
      server = await testServer();
    });
    const { certificate, key } = await createTlsIdentity('stranger', Date.now());
    try {
      for (const clientCredentials of [{}, { cert: certificate, key }])
        for (const { method, url } of gatewayPort.routes) {
          const agent = new Agent({ ...clientCredentials, rejectUnauthorized: false });
          const path = fillRouteParams(url);
          const status = await new Promise((resolve, reject) => {
            const outgoing = ask(
              { agent, host: '127.0.0.1', port: server.port, method, path },
              (response) => {
                response.resume();
                resolve(response.statusCode);
              },
            );
            outgoing.once('error', reject).end();
          });
          agent.destroy();
          assert.equal(status, url === '/pair' ? 400 : 403, `${method} ${url}`);
        }
      assert.equal(server.settings(), null);
    } finally {
      await server.remove();
    }
  });
});
