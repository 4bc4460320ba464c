/**
 * Webmail on a pair without a witness, with a real webmail server that both gateways reach: on both sides of a cut, after
 * it has healed, and on the standby alone. Meanwhile a message waits for a virus scanner, and its sender is notified once.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Page } from '#node/admin/server/api/admin-request.ts';
import type { WebmailAccountRow } from '#node/partners/webmail-accounts/manage-accounts.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import { Wires } from '#test/support/cluster/wires.ts';
import { filledForm } from '#test/support/gateway/compose-form.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { extractPdfPassword, extractText } from '#test/support/gateway/pdf-partner.ts';
import { alice, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { type WebmailServer, webmailServer } from '#test/support/gateway/webmail-server.ts';
import { type Visitor, visitorAt } from '#test/support/gateway/webmail-stage.ts';

const WITHIN_MS = 90_000;
const mia = 'mia@client.example';
const noah = 'noah@client.example';
const paula = 'paula@client.example';
const ulla = 'ulla@client.example';
const unscanned = 'unscanned@client.example';
const CHOSEN = { voter: 'green piano over seven hills', standby: 'red violin under eight lakes' };

const wires = new Wires();
let cluster: ScratchCluster;
let server: WebmailServer;
let voter: Gateway;
let standby: Gateway;

const waitUntil = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, WITHIN_MS, () => `${cluster.output()}\n${server.output()}`);

before(async () => {
  server = await webmailServer();
  const settings = { cluster: { offlineLimitMs: 3_600_000 }, send: { delayNoticeAfterMs: 1000 } };
  cluster = await ScratchCluster.start({ wires, settings });
  voter = cluster.first;
  await Promise.all([server.start(), addDomain(voter, 'example.org')]);
  await server.pairWith(voter);
  const encrypt = { do: 'encrypt', methods: ['webmail'], otherwise: 'back-to-sender' };
  const scan = { do: 'scan', infected: 'hold', unscannable: 'hold' };
  const pdf = [{ ...encrypt, methods: ['pdf'] }, { do: 'acknowledge' }];
  await pdfStage(voter).setPolicy({ singleSignIn: true });
  await voter.admin.mutate('contact.setSettings', { settings: { uploadLinks: true } });
  await pdfStage(voter).publish([
    { name: 'scan', when: { recipient: [unscanned] }, passes: [{ actions: [scan, { do: 'nothing' }] }] },
    { name: 'pdf', when: { recipient: [paula] }, passes: [{ actions: pdf }] },
    { name: 'plain', when: { recipient: [ulla] }, passes: [{ actions: [{ do: 'nothing' }] }] },
    { name: 'partners', when: { direction: 'outgoing' }, passes: [{ actions: [encrypt] }] },
    { name: 'replies', when: { direction: 'incoming' }, passes: [{ actions: [{ do: 'decrypt' }] }] },
  ] as never);
  await cluster.init();
  standby = await cluster.join();
  await cluster.waitForStatus(voter, ({ condition, writable }) => condition === 'well' && writable);
  await cluster.waitUntilHealthy(standby);
});
after(async () => {
  wires.heal();
  await cluster?.remove();
  await server?.remove();
});

/** Waits for an email that matches the pattern, and returns the pattern's group. */
async function waitForEmailMatch(gateway: Gateway, recipient: string, pattern: RegExp): Promise<string> {
  const find = (): string | undefined =>
    gateway.delivered
      .filter(({ recipients }) => recipients.includes(recipient))
      .map(({ text }) => pattern.exec(decodeQuotedPrintable(text))?.[1])
      .find(Boolean);
  await waitUntil(() => find() !== undefined);
  return find() ?? '';
}

async function signIn(address: string, password: string): Promise<Visitor> {
  const visitor = visitorAt(server.url);
  assert.equal((await visitor.signIn(address, password)).status, 303);
  return visitor;
}

async function choosePassword(visitor: Visitor, password: string): Promise<void> {
  const token = await visitor.token('/password');
  assert.equal((await visitor.post('/password', { token, password, again: password })).status, 303);
}

const listSubjects = async (visitor: Visitor): Promise<string[]> =>
  [...new Set((await (await visitor.get('/inbox')).text()).match(/Sent \w+ \w+ \w+/g))].sort();

async function reply(visitor: Visitor, subject: string, through: Gateway): Promise<void> {
  const { action, form } = await filledForm(visitor, '/write', { to: alice, subject, message: 'Thank you.' });
  assert.equal((await visitor.post(action, form)).status, 303);
  await waitForEmailMatch(through, alice, new RegExp(`Subject: (${subject})`));
}

const listAccounts = async (gateway: Gateway): Promise<string[]> =>
  (await gateway.admin.query<Page<WebmailAccountRow>>('webmail.accounts', {})).rows
    .map(({ address, state, isSuperseded }) => `${address} ${state}${isSuperseded ? ' superseded' : ''}`)
    .sort();

/** The notices about this message that contain the text, from either gateway. */
const findNotices = (id: string, text: string): string[] =>
  cluster.gateways
    .flatMap((gateway) => pdfStage(gateway).listNotices(id))
    .map((mail) => decodeQuotedPrintable(mail.text))
    .filter((notice) => notice.includes(text));

/** There is no scanner, so the message waits. Resolves with its Message-ID once its sender has been notified. */
async function sendUnscanned(gateway: Gateway): Promise<string> {
  const id = await pdfStage(gateway).send({ to: [unscanned], subject: 'Waiting' });
  await waitUntil(() => findNotices(id, 'Action: delayed').length > 0);
  return id;
}

describe('webmail on a pair', () => {
  let waitingId: string;
  const pdfPasswords: string[] = [];

  it('notifies the sender of a message that is waiting for the virus scanner', async () => {
    waitingId = await sendUnscanned(standby);
    const holdsProgress = (): boolean =>
      readdirSync(voter.layout.shadow, { recursive: true, encoding: 'utf8' })
        .filter((name) => name.endsWith('.jsonl'))
        .some((name) => /\.d"/.test(readFileSync(join(voter.layout.shadow, name), 'utf8')));
    await waitUntil(holdsProgress);
  });

  it('opens an account for the same address on both sides of a cut, and routes each reply to its side', async () => {
    wires.isolate(standby.folder);
    await cluster.waitForStatus(standby, ({ writable }) => !writable);
    for (const [side, gateway] of [
      ['voter', voter],
      ['standby', standby],
    ] as const) {
      await pdfStage(gateway).send({ to: [mia], subject: `Sent through the ${side}` });
      await waitForEmailMatch(gateway, mia, /(\/m\/\w+)/);
      const password = await waitForEmailMatch(gateway, alice, /Password: (\d+)/);
      const visitor = await signIn(mia, password);
      await choosePassword(visitor, CHOSEN[side]);
      assert.deepEqual(await listSubjects(visitor), [`Sent through the ${side}`]);
      // Either gateway may fetch them first.
      for (const n of [1, 2]) await reply(visitor, `Reply ${n} to the ${side}`, gateway);
    }
  });

  it('accepts the reply to a PDF from either side', async () => {
    for (const [i, gateway] of [voter, standby].entries()) {
      const id = await pdfStage(gateway).send({ to: [paula], subject: 'Your results' });
      const password = extractPdfPassword(await pdfStage(gateway).waitForNotice(id), paula);
      pdfPasswords.push(password);
      const path = await waitForEmailMatch(gateway, paula, /(\/p\/\w{20})/);
      const visitor = visitorAt(server.url);
      await waitUntil(async () => (await visitor.get(path)).ok);
      assert.equal((await visitor.post(path, { password })).status, 303);
      await reply(visitor, `Thanks for PDF ${i}`, gateway);
    }
  });

  it('opens an upload link that the standby has made', async () => {
    await pdfStage(standby).send({ to: [ulla], subject: 'Your files {upload}' });
    const response = await visitorAt(server.url).get(
      await waitForEmailMatch(standby, ulla, /(\/upload\/[\w-]+)/),
    );
    assert.equal(response.status, 200);
    assert.match(await response.text(), /type="file"/);
  });

  it('does not notify again about the waiting message, which the voter has taken over', async () => {
    await waitUntil(() => readdirSync(voter.layout.spoolReady).length > 0);
    await sendUnscanned(voter);
    assert.equal(findNotices(waitingId, 'Action: delayed').length, 1);
  });

  it('keeps both accounts and their passwords after the cut has healed', async () => {
    wires.heal();
    const expected = [`${mia} chosen`, `${mia} chosen superseded`];
    for (const gateway of [voter, standby])
      await waitUntil(async () => String(await listAccounts(gateway)) === String(expected));
    // The mail pipeline keeps its offline view until the journal is gone, a moment longer than the admin API.
    await waitUntil(() => !existsSync(standby.layout.offlineJournal));
    await pdfStage(standby).send({ to: [mia], subject: 'Sent after the cut' });
    const current = await signIn(mia, CHOSEN.voter);
    await waitUntil(async () => (await listSubjects(current)).length === 2);
    assert.deepEqual(await listSubjects(current), ['Sent after the cut', 'Sent through the voter']);
    assert.deepEqual(await listSubjects(await signIn(mia, CHOSEN.standby)), ['Sent through the standby']);
    const replies = cluster.gateways
      .flatMap(({ delivered }) => delivered)
      .filter(({ text }) => /^Subject: Reply \d/m.test(text));
    assert.equal(replies.length, 4);
  });

  it('tells the sender which PDF password applies after the cut', async () => {
    const findNotice = (): string | undefined =>
      cluster.gateways
        .flatMap(({ delivered }) => delivered.map(({ text }) => decodeQuotedPrintable(text)))
        .find((text) => /two\s+passwords/.test(text));
    await waitUntil(() => findNotice() !== undefined);
    assert.match(findNotice() ?? '', new RegExp(`Password: ${pdfPasswords[0]}`));
    const id = await pdfStage(standby).send({ to: [paula], subject: 'More results' });
    assert.match(
      extractText(await pdfStage(standby).waitForNotice(id)),
      /the\s+one\s+that\s+was\s+issued\s+on/,
    );
  });

  it('invites a new recipient, sends a sign-in code and accepts a reply on the standby alone', async () => {
    await cluster.waitForStatus(voter, ({ condition, writable }) => condition === 'well' && writable);
    await pdfStage(voter).setPolicy({ selfRegistration: true });
    const policy = { ...(await voter.admin.query<object>('webmail.policy')), secondFactor: 'mail' };
    await voter.admin.mutate('webmail.setPolicy', { policy, reason: 'test' });
    await waitUntil(
      async () => (await standby.admin.query<typeof policy>('webmail.policy')).secondFactor === 'mail',
    );
    await killWithEtcd(voter);
    await pdfStage(standby).send({ to: [noah], subject: 'Sent without a voter' });
    const visitor = visitorAt(server.url);
    const welcome = await (
      await visitor.get(await waitForEmailMatch(standby, noah, /(\/welcome\/\S+)/))
    ).text();
    const [, password = ''] = /name="password" value="([^"]+)"/.exec(welcome) ?? [];
    assert.equal((await visitor.signIn(noah, password)).headers.get('location'), './second');
    const token = await visitor.token('/second');
    const code = await waitForEmailMatch(standby, noah, /\b(\d{4} \d{4})\b/);
    assert.equal((await visitor.post('/second', { token, code })).status, 303);
    await choosePassword(visitor, CHOSEN.standby);
    await waitUntil(async () => String(await listSubjects(visitor)) === 'Sent without a voter');
    await reply(visitor, 'Reply without a voter', standby);

    await voter.start();
    await waitUntil(async () => (await listAccounts(standby)).includes(`${noah} chosen`));
    assert.equal(findNotices(waitingId, 'Action: delayed').length, 1);
  });
});
