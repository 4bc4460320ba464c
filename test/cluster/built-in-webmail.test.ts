/**
 * Built-in webmail on a pair: a gateway that joins gets the mailboxes, serves them alone, and takes its server with it
 * when it is removed.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { text as readText } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { recipientCheckRule } from '#domain/policy/templates/recipient-check.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { freePort } from '#test/support/free-port.ts';
import {
  CHOSEN,
  changePassword,
  mia,
  openMailbox,
  publishWebmailRules,
  readInbox,
  serversInSync,
} from '#test/support/gateway/built-in-webmail.ts';
import { filledForm } from '#test/support/gateway/compose-form.ts';
import { alice, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { answerQuestion, listQuestionPaths } from '#test/support/gateway/sender-questions.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { tlsServerFiles } from '#test/support/tls-server-files.ts';

const WITHIN_MS = 120_000;
const omar = 'omar@example.org';
const ADD_IN_HOST = 'mail-addin.example.org';
const BOTH_SERVERS = ['built-in-gw-1', 'built-in-gw-2'];

describe('built-in webmail on a pair', () => {
  let cluster: ScratchCluster;
  let voter: Gateway;
  let standby: Gateway;
  const ports = { voter: 0, standby: 0 };
  const getUrl = (side: keyof typeof ports): string => `https://127.0.0.1:${ports[side]}`;
  const sealgate = (...args: string[]) => succeeds(cli(voter.settingsFile, ...args, '--reason', 'test'));
  const waitUntilServesTls = (side: keyof typeof ports): Promise<void> =>
    until(
      () =>
        fetch(getUrl(side)).then(
          async (page) => (await page.text()).includes('example.org'),
          () => false,
        ),
      WITHIN_MS,
      () => cluster.output(),
    );

  /** Posts `json` if there is any. */
  async function requestAddIn(side: keyof typeof ports, path: string, json?: object): Promise<string> {
    const headers = { host: ADD_IN_HOST, 'content-type': 'application/json' };
    const options = { method: json ? 'POST' : 'GET', headers, rejectUnauthorized: false, agent: false };
    const sent = request(`${getUrl(side)}/add-in/${path}`, options).end(json && JSON.stringify(json));
    const [response] = await once(sent, 'response');
    return readText(response);
  }

  const waitUntilServesAddIn = (side: keyof typeof ports): Promise<void> =>
    until(
      async () =>
        (await requestAddIn(side, 'api/status', { domain: 'example.org' })).includes('"button":true'),
      WITHIN_MS,
      () => cluster.output(),
    );

  async function waitUntilDelivered(side: keyof typeof ports, subject: string): Promise<void> {
    const visitor = await readInbox(getUrl(side));
    let row = '';
    await until(
      async () => {
        const rows = (await (await visitor.get('/sent')).text()).split('<li');
        row = rows.find((html) => html.includes(subject)) ?? '';
        return row.includes('Delivered');
      },
      WITHIN_MS,
      () => row,
    );
  }

  before(async () => {
    ports.voter = await freePort();
    ports.standby = await freePort();
    cluster = await ScratchCluster.start({ settings: { cluster: { offlineLimitMs: 3_600_000 } } });
    voter = cluster.first;
    await addDomain(voter, 'example.org');
    await publishWebmailRules(voter, recipientCheckRule('look-alike'));
    await cluster.init();
  });
  after(() => cluster?.remove());

  it('is enabled in the shared settings, and serves mailboxes with a shared certificate', async () => {
    const section = { builtIn: false, linkPort: await freePort(), freeBytesMin: 0 };
    const entries = [{ name: 'webmail', scope: 'cluster', value: JSON.stringify(section) }];
    await voter.admin.mutate('settings.changeNetwork', { entries });
    const listener = ['--address', '127.0.0.1', '--port', String(ports.voter)];
    await sealgate('webmail', 'enable', ...listener, '--url', 'https://mail.example.org/');
    assert.doesNotMatch(readFileSync(voter.settingsFile, 'utf8'), /webmail/);
    const tls = tlsServerFiles(cluster.folder);
    setDefaultCACertificates([readFileSync(tls.root, 'utf8')]);
    await sealgate('system', 'upload-certificate', 'webmail', tls.chain, tls.key, '--shared');
    await waitUntilServesTls('voter');
    await serversInSync(voter, ['built-in-gw-1']);
    await openMailbox(voter, getUrl('voter'), 'Before the join');
  });

  it('gives the mailboxes and the certificate to a gateway that joins', async () => {
    // Gateways on one machine cannot share their ports.
    standby = await cluster.join('auto', voter, {
      webmail: { port: ports.standby, linkPort: await freePort() },
    });
    await cluster.waitForStatus(voter, ({ condition, writable }) => condition === 'well' && writable);
    await waitUntilServesTls('standby');
    for (const gateway of [voter, standby]) await serversInSync(gateway, BOTH_SERVERS);
    await readInbox(getUrl('standby'), 'Before the join');
  });

  it('serves the same mail add-in on both gateways', async () => {
    await sealgate('add-in', 'on');
    for (const side of ['voter', 'standby'] as const) await waitUntilServesAddIn(side);
    const manifest = await requestAddIn('voter', 'outlook.xml');
    assert.ok(manifest.includes(`https://${ADD_IN_HOST}/add-in/`));
    assert.equal(await requestAddIn('standby', 'outlook.xml'), manifest);
  });

  it('lets the recipient read and reply on the standby if the voter dies just after a password change', async () => {
    await pdfStage(voter).send({ to: [mia], subject: 'Before the failure' });
    await readInbox(getUrl('standby'), 'Before the failure');
    await sealgate('users', 'leave', 'lena@example.org', '--successor', omar);
    await changePassword(getUrl('voter'), CHOSEN, 'red violin under nine bridges');
    await killWithEtcd(voter);
    await changePassword(getUrl('standby'), 'red violin under nine bridges', CHOSEN);
    await pdfStage(standby).send({ to: [mia], subject: 'During the failure' });
    const visitor = await readInbox(
      getUrl('standby'),
      'Before the join',
      'Before the failure',
      'During the failure',
    );
    const { action, form } = await filledForm(visitor, '/write', {
      to: alice,
      subject: 'My reply',
      message: 'Thank you.',
    });
    assert.equal((await visitor.post(action, form)).status, 303);
    await standby.arrival(alice, ({ text }) => text.includes('Subject: My reply'));
    await waitUntilDelivered('standby', 'My reply');
  });

  it('asks about a look-alike on the standby alone, and acts on the answer', async () => {
    const typo = 'mia@cleint.example';
    await pdfStage(standby).send({ to: [typo], subject: 'Mistyped' });
    const question = await standby.arrival(alice, ({ text }) => listQuestionPaths(text).length > 0);
    assert.ok(question.text.includes(mia));
    assert.ok(!standby.delivered.some(({ recipients }) => recipients.includes(typo)));
    await answerQuestion(getUrl('standby') + listQuestionPaths(question.text)[0], 'send');
    await standby.arrival(typo);
  });

  it("answers the add-in's requests on the standby alone", () => waitUntilServesAddIn('standby'));

  it("passes a leaver's mail to the successor on the standby", async () => {
    const mail = `From: ${mia}\r\nTo: lena@example.org\r\nSubject: For Lena\r\n\r\nHello.\r\n`;
    await submit(standby.outsidePort, { from: mia, to: ['lena@example.org'], mail });
    await standby.arrival(omar, ({ text }) => text.includes('For Lena'));
  });

  it('brings the voter up to date when it returns', async () => {
    await voter.start();
    await serversInSync(voter, BOTH_SERVERS);
    await readInbox(getUrl('voter'), 'During the failure');
    await waitUntilDelivered('voter', 'My reply');
  });

  it("removes a removed gateway's server, and replaces the credentials that it knew", async () => {
    await cluster.waitForStatus(voter, ({ condition, writable }) => condition === 'well' && writable);
    const readPairedCertificate = (): string => readFileSync(`${voter.layout.webmail}/owner.json`, 'utf8');
    const previousCertificate = readPairedCertificate();
    await sealgate('cluster', 'remove', 'gw-2');
    await until(
      () => readPairedCertificate() !== previousCertificate,
      WITHIN_MS,
      () => cluster.output(),
    );
    await serversInSync(voter, ['built-in-gw-1']);
    await cluster.waitUntilSoleMember(voter);
    await pdfStage(voter).send({ to: [mia], subject: 'After the removal' });
    await readInbox(getUrl('voter'), 'Before the join', 'During the failure', 'After the removal');
  });
});
