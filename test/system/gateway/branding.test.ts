/**
 * A second mail domain with its own branding, host names and certificates, on a gateway with a webmail server in the DMZ.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { text } from 'node:stream/consumers';
import { after, before, it } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { promisify } from 'node:util';
import type { ServerList } from '#node/admin/features/system/server-certificates/server-certificates-types.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { freePort } from '#test/support/free-port.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type WebmailServer, webmailServer } from '#test/support/gateway/webmail-server.ts';
import { startPebble } from '#test/support/node/admin/server/pebble.ts';
import { type ServerFiles, serverFiles } from '#test/support/node/admin/server/server-files.ts';
import { largeLogo } from '#test/support/node/formats/pdf/large-logo.ts';
import { PROGRAM } from '#test/support/program.ts';

const WAIT_MS = 120_000;
/** The names in `server.pem` and `service.pem`. */
const DEFAULT_HOST = 'gateway.example.org';
const BRANDED_HOST = 'mail.example.org';

let gateway: Gateway;
let dmz: WebmailServer;
let files: ServerFiles;
let pebble: ChildProcess;
let ports: Record<'portal' | 'webmail' | 'acme' | 'challenge', number>;

const waitUntil = (condition: () => Promise<boolean>): Promise<void> =>
  until(condition, WAIT_MS, () => gateway.output() + dmz.output());
const sealgate = async (...args: string[]): Promise<string> =>
  (await promisify(execFile)(process.execPath, [PROGRAM, ...args, '--config', gateway.settingsFile])).stdout;
const listHosts = async () => (await gateway.admin.query<ServerList>('serverCertificates.list')).hosts;

/** The front page under this name, and the certificate that it came with. */
const visit = (
  server: 'portal' | 'webmail',
  name: string,
): Promise<{ subject: string; issuer: string; page: string }> =>
  new Promise((resolve) => {
    const options = { host: '127.0.0.1', port: ports[server], servername: name, headers: { host: name } };
    get({ ...options, agent: false, rejectUnauthorized: false }, async (response) => {
      const { subject = '', issuer = '' } = (response.socket as TLSSocket).getPeerX509Certificate() ?? {};
      resolve({ subject, issuer, page: await text(response) });
    }).on('error', () => resolve({ subject: '', issuer: '', page: '' }));
  });

before(async () => {
  const [portal = 0, acme = 0, challenge = 0, unused = 0] = await Promise.all(
    [1, 2, 3, 4].map(() => freePort()),
  );
  files = serverFiles();
  pebble = startPebble(files, { acme, challenge, unused });
  const tls = { tlsCertificate: files.path('server.pem'), tlsKey: files.path('server.key') };
  dmz = await webmailServer(tls);
  [gateway] = await Promise.all([
    runGateway({ portal: { port: portal, ...tls }, fetch: { allowPrivate: ['127.0.0.0/8'] } }),
    dmz.start(),
  ]);
  ports = { portal, acme, challenge, webmail: Number(new URL(dmz.url).port) };
  for (const domain of ['example.org', 'kern.example']) await addOurDomain(gateway, domain);
  await waitUntil(async () => dmz.output().includes('SGW1.'));
  await gateway.admin.mutate('webmail.addServer', {
    name: 'dmz',
    token: /SGW1\.\S+/.exec(dmz.output())?.[0],
  });
  await gateway.admin.mutate('webmail.setPolicy', {
    policy: { url: `https://${DEFAULT_HOST}/` },
    reason: 'test',
  });
  const encrypt = { do: 'encrypt', methods: ['webmail'], otherwise: 'back-to-sender' };
  await pdfStage(gateway).publish([
    { name: 'all', when: { direction: 'outgoing' }, passes: [{ actions: [encrypt] }] },
  ] as never);
});
after(async () => {
  pebble?.kill();
  await Promise.all([gateway?.remove(), dmz?.remove()]);
  files?.remove();
});

it("links to the sender's host name, which shows that domain's branding", async () => {
  writeFileSync(files.path('logo.png'), largeLogo().base64, 'base64');
  await sealgate(
    'branding',
    'set',
    'kern.example',
    '--name',
    'Kanzlei Kern',
    '--logo',
    files.path('logo.png'),
    '--footer',
    'Member of the Bar',
  );
  await sealgate(
    'branding',
    'set',
    'Kern.example',
    '--phone',
    '+49 40 1234',
    '--webmail-url',
    `https://${BRANDED_HOST}/`,
  );
  assert.match(await sealgate('branding'), /company: Kanzlei Kern[\s\S]*phone: \+49 40 1234/);
  await waitUntil(async () => (await visit('webmail', BRANDED_HOST)).page.includes('tel:+49401234'));
  const { page } = await visit('webmail', BRANDED_HOST);
  assert.ok(page.includes('Member of the Bar'));
  assert.ok(page.includes('data:image/jpeg'));
  assert.ok(page.length < 35_000, 'the page stays small despite the large logo');
  assert.doesNotMatch((await visit('webmail', DEFAULT_HOST)).page, /Kern/);

  for (const [from, to, host] of [
    ['jens@kern.example', 'mia@client.example', BRANDED_HOST],
    ['alice@example.org', 'leo@client.example', DEFAULT_HOST],
  ] as const) {
    await submit(gateway.insidePort, {
      from,
      to: [to],
      mail: `From: ${from}\r\nTo: ${to}\r\nSubject: Hello\r\n\r\nText\r\n`,
    });
    const notification = (await gateway.arrival(to)).text;
    assert.ok(decodeQuotedPrintable(notification).includes(`https://${host}/`), notification);
    assert.ok(notification.length < 50_000, notification);
  }
});

it('sends a test notification with an unsaved text and the branding of the domain', async () => {
  writeFileSync(
    files.path('texts.yaml'),
    'de:\n  newMessage: { subject: "Post von {company}", text: "ein Entwurf\\n\\n{details}" }\n',
  );
  const sample = [
    files.path('texts.yaml'),
    '--kind',
    'newMessage',
    '--domain',
    'kern.example',
    '--language',
    'de',
  ];
  await sealgate('notices', 'test', ...sample, '--to', 'tester@client.example');
  const mail = decodeQuotedPrintable((await gateway.arrival('tester@client.example')).text);
  for (const part of [
    'Subject: [Test] Post von Kanzlei Kern',
    '<postmaster@kern.example>',
    'ein Entwurf',
    'text/html',
    '+49 40 1234',
  ])
    assert.ok(mail.includes(part), `${part} is not in ${mail}`);
});

it('serves an uploaded certificate for that name alone, also after a restart', async () => {
  const upload = (server: string, ...names: string[]) =>
    sealgate('system', 'upload-certificate', server, ...names.map(files.path), '--host', BRANDED_HOST);
  await assert.rejects(
    upload('webmail', 'server.pem', 'server.key'),
    /is for gateway.example.org, not for mail.example.org/,
  );
  for (const server of ['portal', 'webmail'] as const) {
    await upload(server, 'service.pem', 'service.key');
    await waitUntil(async () => (await visit(server, BRANDED_HOST)).subject === 'CN=service');
    assert.equal((await visit(server, DEFAULT_HOST)).subject, 'CN=server');
  }
  await waitUntil(async () =>
    (await listHosts()).every(({ shared }) => shared?.gateways[0]?.state === 'installed'),
  );
  await dmz.stop('SIGTERM');
  await dmz.start();
  assert.equal((await visit('webmail', BRANDED_HOST)).subject, 'CN=service');
});

it('obtains a certificate by ACME, with the webmail server answering the challenge', async () => {
  await waitUntil(() => isListening({ host: '127.0.0.1', port: ports.acme }));
  await waitUntil(async () =>
    (await listHosts()).every(({ shared }) => shared?.gateways[0]?.state === 'installed'),
  );
  const ca = [
    '--directory',
    `https://127.0.0.1:${ports.acme}/dir`,
    '--trust',
    files.path('root.pem'),
    '--agree-to-terms',
  ];
  await sealgate('system', 'acme', 'webmail', '--host', 'localhost', ...ca, '--port', `${ports.challenge}`);
  await waitUntil(async () => /Pebble/.test((await visit('webmail', 'localhost')).issuer));
  assert.match(await sealgate('system', 'certificates'), /webmail\/localhost: is ordered next/);
});

it('returns to the default certificate when the certificate of a host name is removed', async () => {
  for (const server of ['portal', 'webmail'] as const) {
    await gateway.admin.mutate('serverCertificates.remove', { server, host: BRANDED_HOST, shared: true });
    await waitUntil(async () => (await visit(server, BRANDED_HOST)).subject === 'CN=server');
  }
  assert.deepEqual(
    (await listHosts()).find(({ host }) => host === BRANDED_HOST),
    { server: 'webmail', host: BRANDED_HOST, domains: ['kern.example'], shared: null },
  );
});

for (const method of ['webmail', 'pdf']) {
  it(`writes in the recipient's language, else the message's, else the domain's: ${method}`, async () => {
    const encrypt = { do: 'encrypt', methods: [method], otherwise: 'back-to-sender' };
    await pdfStage(gateway).publish([
      { name: method, when: { direction: 'outgoing' }, passes: [{ actions: [encrypt] }] },
    ] as never);
    const from = 'alice@example.org';
    const to = `${method}@patient.example`;
    const earlierMessages = new Set<object>();
    async function sendAndReadLanguage(contentLanguage: string): Promise<string | undefined> {
      const mail = `From: ${from}\r\nTo: ${to}\r\nContent-Language: ${contentLanguage}\r\n\r\nText\r\n`;
      await submit(gateway.insidePort, { from, to: [to], mail });
      const arrived = await gateway.arrival(to, (candidate) => !earlierMessages.has(candidate));
      earlierMessages.add(arrived);
      return /<html lang="(\w+)">/.exec(decodeQuotedPrintable(arrived.text))?.[1];
    }
    await assert.rejects(sealgate('users', 'language', to, 'fr'), /no webmail account or PDF password/);
    assert.equal(await sendAndReadLanguage('nl-BE'), 'nl');
    assert.equal(await sendAndReadLanguage('it'), 'en');
    await sealgate('users', 'language', to, 'fr');
    assert.match(await sealgate('users', 'external', '--search', to), / fr$/m);
    assert.equal(await sendAndReadLanguage('nl-BE'), 'fr');
  });
}
