/**
 * Offline operation with real gateways: both sides of a cut create keys and passwords for the same people, and after the
 * merge all of them work. Then the standby is removed while it has unmerged changes, and brings them back when it rejoins.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import type { Page } from '#node/admin/server/api/admin-request.ts';
import { cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { Wires } from '#test/support/cluster/wires.ts';
import { freePort } from '#test/support/free-port.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import {
  extractPdf,
  extractPdfPassword,
  extractText,
  type PdfPartner,
  pdfPartner,
} from '#test/support/gateway/pdf-partner.ts';
import { alice, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { extractCookie, portalVisitor } from '#test/support/gateway/portal-visitor.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const WITHIN_MS = 180_000;
const PUBLIC_PORTAL_URL = 'https://portal.example.org';
const BOB = 'bob@partner.example';
const CLIENT = 'client@clients.example';

const wires = new Wires();
const portals = new Map<Gateway, string>();
let cluster: ScratchCluster;
let voter: Gateway;
let standby: Gateway;
let bob: OpensslPartner;
let reader: PdfPartner;

before(async () => {
  const ports = await Promise.all([freePort(), freePort()]);
  bob = opensslPartner(BOB);
  reader = pdfPartner();
  const settings = { portal: { port: ports[0] }, cluster: { offlineLimitMs: 3_600_000 } };
  cluster = await ScratchCluster.start({ wires, settings });
  await cluster.init();
  voter = cluster.first;
  standby = await cluster.join('standby', voter, { portal: { port: ports[1] } });
  for (const [i, gateway] of [voter, standby].entries()) {
    portals.set(gateway, `http://127.0.0.1:${ports[i]}`);
    await cluster.waitUntilHealthy(gateway);
  }
  await addOurDomain(voter, 'example.org');
  const stage = pdfStage(voter);
  await stage.setPolicy({ portalUrl: PUBLIC_PORTAL_URL });
  await stage.publish([
    { name: 'signed', when: { recipient: [BOB] }, passes: [{ actions: [{ do: 'sign', form: 'clear' }] }] },
    {
      name: 'pdf',
      when: { direction: 'outgoing' },
      passes: [
        { actions: [{ do: 'encrypt', methods: ['pdf'], otherwise: 'back-to-sender', headers: 'copied' }] },
      ],
    },
    { name: 'rest', when: { always: true }, passes: [{ actions: [{ do: 'decrypt' }] }] },
  ]);
});
after(async () => {
  await cluster?.remove();
  wires.close();
  bob?.remove();
  reader?.remove();
});

async function isolateStandby(): Promise<void> {
  wires.isolate(standby.folder);
  await cluster.waitForStatus(standby, ({ writable }) => !writable);
}

let messageCount = 0;

/** Sends a user's message to Bob, and returns the certificates in its signature. */
async function sendSignedMessage(on: Gateway, user: string): Promise<string> {
  const subject = `signed ${++messageCount}`;
  const mail = `From: ${user}\r\nTo: ${BOB}\r\nSubject: ${subject}\r\n\r\nHello\r\n`;
  await submit(on.insidePort, { from: user, to: [BOB], mail });
  const { text } = await on.arrival(BOB, (arrived) => arrived.text.includes(`Subject: ${subject}\r\n`));
  const file = `certificates-${messageCount}.pem`;
  bob.run(['cms', '-verify', '-noverify', '-certsout', file], Buffer.from(text, 'latin1'));
  return file;
}

/** Bob encrypts a reply to each of the user's certificates in that file that allows it. */
async function assertDecrypts(on: Gateway, user: string, file: string): Promise<void> {
  const all = readFileSync(bob.file(file), 'latin1').match(/-----BEGIN[\s\S]+?END CERTIFICATE-----\n/g) ?? [];
  const usable = all.filter((pem) =>
    /Key Encipherment/.test(bob.run(['x509', '-noout', '-text'], pem).toString()),
  );
  assert.equal(usable.length, 1);
  const secret = `for your eyes ${++messageCount}`;
  const args = ['cms', '-encrypt', '-aes256', '-from', BOB, '-to', user, '-subject', 'reply'];
  const encrypted = bob.run(
    [...args, bob.file('to.pem', usable[0])],
    `Content-Type: text/plain\r\n\r\n${secret}\r\n`,
  );
  await submit(on.outsidePort, {
    from: BOB,
    to: [user],
    mail: encrypted.toString('latin1').replace(/\r?\n/g, '\r\n'),
  });
  await on.arrival(user, ({ text }) => text.includes(secret));
}

async function sendFirstPdf(on: Gateway, recipient: string) {
  const stage = pdfStage(on);
  const id = await stage.send({ to: [recipient], subject: 'Your results' });
  const pdf = extractPdf(await stage.waitForPdfMessage(recipient, id));
  const hasPassword = (mail: Parameters<typeof extractText>[0]) =>
    mail.text.includes(`In-Reply-To: ${id}`) && extractText(mail).includes('Password: ');
  const password = extractPdfPassword(await on.arrival(alice, hasPassword), recipient);
  const link = reader.link(pdf, password);
  const signIn = (gateway: Gateway, typed = password) =>
    portalVisitor(portals.get(gateway)!).signIn(
      link.replace(PUBLIC_PORTAL_URL, portals.get(gateway)!),
      typed,
    );
  return { password, signIn };
}

async function assertCanReply(
  gateway: Gateway,
  pdf: Awaited<ReturnType<typeof sendFirstPdf>>,
): Promise<void> {
  const visitor = portalVisitor(portals.get(gateway)!);
  const cookie = extractCookie(await pdf.signIn(gateway));
  const typed = `Thank you ${++messageCount}.`;
  await visitor.reply(cookie, await visitor.buildForm(cookie, typed, {}));
  await gateway.arrival(alice, (mail) => extractText(mail).includes(typed));
}

const searchAuditLog = async (on: Gateway, search: string): Promise<readonly AuditRow[]> =>
  (await on.admin.query<Page<AuditRow>>('audit.events', { search })).rows;

async function waitForMerges(times: number): Promise<void> {
  const isMerged = async (): Promise<boolean> =>
    (await searchAuditLog(voter, 'OfflineChangesMerged')).length === times &&
    !existsSync(standby.layout.offlineJournal);
  await until(isMerged, WITHIN_MS, () => cluster.output());
}

describe('a pair whose network link is cut', () => {
  const certificates: string[] = [];
  const pdfs: Awaited<ReturnType<typeof sendFirstPdf>>[] = [];

  it('creates keys for the same user, and a PDF password for the same recipient, on both sides', async () => {
    await isolateStandby();
    for (const side of [standby, voter]) {
      certificates.push(await sendSignedMessage(side, 'dora@example.org'));
      pdfs.push(await sendFirstPdf(side, CLIENT));
    }
    await assertDecrypts(standby, 'dora@example.org', certificates[0]!);
    await assertCanReply(standby, pdfs[0]!);
  });

  it('keeps the new keys and passwords across a restart of the standby, which still rejects administrative changes', async () => {
    let output = '';
    for (const stream of [standby.process().stdout, standby.process().stderr])
      stream?.on('data', (piece) => (output += piece));
    await standby.stop();
    assert.doesNotMatch(output, /did not stop in time/);
    await standby.start();
    await assertDecrypts(standby, 'dora@example.org', certificates[0]!);
    await assertCanReply(standby, pdfs[0]!);
    await assert.rejects(standby.admin.mutate('people.addDomain', { domain: 'b.example', reason: 'test' }));
  });

  it('merges when the link is restored, after which every key and password works on both', async () => {
    wires.heal();
    await waitForMerges(1);
    for (const side of [voter, standby]) {
      for (const file of certificates) await assertDecrypts(side, 'dora@example.org', file);
      for (const pdf of pdfs) await assertCanReply(side, pdf);
    }
    assert.equal((await pdfs[1]!.signIn(voter, pdfs[0]!.password)).status, 403);
    const reasons = (await searchAuditLog(voter, 'PdfPasswordSet')).map(({ reason }) => reason);
    assert.deepEqual(reasons, ['made offline on gw-2: first PDF', 'first PDF']);
  });

  it('loses nothing if the standby is removed meanwhile and joins again', async () => {
    await isolateStandby();
    const file = await sendSignedMessage(standby, 'emil@example.org');
    const pdf = await sendFirstPdf(standby, 'other@clients.example');
    const pair = { sender: alice, recipient: 'other@clients.example', reason: 'test' };
    await assert.rejects(standby.admin.mutate('pdf.reset', pair), /Changes cannot be saved/);
    await standby.stop();
    await succeeds(
      cli(voter.settingsFile, 'cluster', 'remove', 'gw-2', '--without-drain', '--reason', 'test'),
    );
    wires.heal();
    await until(
      async () => (await cli(standby.settingsFile, 'cluster', 'join', ...(await cluster.token()))).code === 0,
      WITHIN_MS,
      () => cluster.output(),
    );
    await standby.start();
    await waitForMerges(2);
    await assertDecrypts(voter, 'emil@example.org', file);
    await assertCanReply(voter, pdf);
  });
});
