/**
 * Doubtful recipients under the rules of the setup wizard, from the question to the delivery or the bounce. One Postfix is the
 * hospital's, and another stands for the Internet. libfaketime lets the days pass.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, it } from 'node:test';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { EXPIRE_AFTER_MS, REMIND_AFTER_MS, VISIBLE_RECIPIENTS_DEFAULT } from '#domain/policy/questions.ts';
import { ruleChoicesSchema, ruleSetFromChoices } from '#domain/policy/templates/rule-set-choices.ts';
import { listChildren } from '#test/support/fault/process-tree.ts';
import { freePort } from '#test/support/free-port.ts';
import { serversInSync } from '#test/support/gateway/built-in-webmail.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { answerQuestion, listQuestionPaths } from '#test/support/gateway/sender-questions.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { type Postfix, postfix } from '#test/support/node/mail/send/real-servers.ts';
import { shiftedClock } from '#test/support/shifted-clock.ts';

const DOCTOR = 'keller@example.org';
const COLLEAGUE = 'weiss@example.org';
const RESPONSIBLE = 'it@example.org';
const PATIENT = 'anna.berg@partner.example';
const BUILT_IN = 'built-in-test-gateway';
const WAIT_MS = 120_000;

let gateway: Gateway;
let hospital: Postfix;
let internet: Postfix;
let webmailPort: number;

const run = (...args: string[]) => cli('--config', gateway.settingsFile)(...args);
const sealgate = (...args: string[]) => expectSuccess(run(...args));
const waitUntil = (condition: () => boolean | Promise<boolean>) => until(condition, WAIT_MS, gateway.output);
const decode = (mail: string): string => decodeQuotedPrintable(mail.replaceAll('\n', '\r\n'));
const listMail = (server: Postfix, to: string): string[] =>
  server
    .delivered()
    .filter((mail) => mail.includes(`Delivered-To: ${to}`))
    .map(decode);
const listHeld = async (spoolId: string) =>
  (await gateway.admin.query('queue.held')).filter((entry) => entry.spoolId === spoolId);

async function publish(choices: object = {}): Promise<void> {
  const book = ruleSetFromChoices(ruleChoicesSchema.parse({ checkRecipients: 'look-alike', ...choices }));
  const { version } = await gateway.admin.query('policy.state');
  await gateway.admin.mutate('policy.saveDraft', { book, version });
  await gateway.admin.mutate('policy.publish', { version: version + 1, reason: 'test' });
}

/** `name` is in the subject, and so in every email about the message. */
async function send(to: string[], { from = DOCTOR, keywords = '[secure]', fields = '', never = false } = {}) {
  const name = `Letter${randomUUID().replace(/[\d-]/g, '')}x`;
  const header = `${fields}From: ${from}\r\nTo: ${to.join(',\r\n ')}\r\nSubject: ${keywords} ${name}\r\n`;
  const mail = `${header}Message-ID: <${name}@example.org>\r\n\r\nThe biopsy was positive.\r\n`;
  const reply = await submit(gateway.insidePort, { from, to, mail, never });
  return { name, spoolId: reply.slice(reply.lastIndexOf(' ') + 1) };
}

async function waitForMail(server: Postfix, to: string, ...texts: string[]): Promise<string> {
  const find = () => listMail(server, to).find((mail) => texts.every((text) => mail.includes(text)));
  await waitUntil(() => find() !== undefined);
  return find()!;
}

async function waitForQuestion(name: string, author = DOCTOR) {
  const text = await waitForMail(hospital, author, name, '/confirm/');
  return { text, links: listQuestionPaths(text).map((path) => `http://127.0.0.1:${webmailPort}${path}`) };
}

async function waitForEnd(spoolId: string, pattern: RegExp): Promise<void> {
  await waitUntil(async () => pattern.test((await run('trace', spoolId)).out));
  await waitUntil(async () => (await listHeld(spoolId)).length === 0);
}

const waitUntilDelivered = (spoolId: string) =>
  waitUntil(async () => (await run('trace', '--state', 'delivered', '--json')).out.includes(spoolId));

/** Decision records are written a moment after the trace. */
const waitForReplay = (spoolId: string) =>
  waitUntil(async () => {
    const { out } = await run('trace', spoolId, '--replay');
    return /Check recipients/.test(out) && /the same decision/.test(out) && !/NOT the same/.test(out);
  });

async function restartLater(byMs: number): Promise<void> {
  await gateway.stop();
  await gateway.start(shiftedClock(byMs / 1000));
}

before(async () => {
  webmailPort = await freePort();
  hospital = await postfix(['myhostname = mail.example.org', 'virtual_mailbox_domains = example.org']);
  internet = await postfix([
    'myhostname = mx.partner.example',
    'virtual_mailbox_domains = partner.example, gmial.com',
  ]);
  const route = (domain: string, { port }: Postfix) => ({ domain, host: '127.0.0.1', port, tls: 'none' });
  gateway = await runGateway({
    webmail: { builtIn: false, linkPort: await freePort(), freeBytesMin: 0 },
    send: {
      routes: [
        route('example.org', hospital),
        route('partner.example', internet),
        route('gmial.com', internet),
      ],
    },
  });
  await addOurDomain(gateway, 'example.org');
  await sealgate('quarantine', 'responsible', RESPONSIBLE);
});

after(() => Promise.all([hospital?.stop(), internet?.stop(), gateway?.remove()]));

it('bounces at once without public pages, and sends the message that comes back with the code', async () => {
  await publish({ withoutKey: 'pdf' });
  const typo = 'eva@gmial.com';
  const { name } = await send([typo]);
  const bounce = await waitForMail(hospital, DOCTOR, name, 'eva@gmail.com');
  const [command] = /\{confirm:\w+\}/.exec(bounce)!;

  const byColleague = await send([typo], { from: COLLEAGUE, keywords: `[secure] ${command}` });
  await waitForMail(hospital, COLLEAGUE, byColleague.name, '{confirm:');
  assert.deepEqual(listMail(internet, typo), []);

  await send([typo], { keywords: `[secure] ${command}` });
  assert.doesNotMatch(await waitForMail(internet, typo, 'application/pdf'), /confirm:|biopsy/);
});

it('asks once about a typo, while the other recipients get the message', async () => {
  const listener = ['--address', '127.0.0.1', '--port', String(webmailPort)];
  await sealgate('webmail', 'enable', ...listener, '--url', 'https://mail.example.org/', '--reason', 'test');
  await serversInSync(gateway, [BUILT_IN]);
  await publish();
  await waitUntilDelivered((await send([PATIENT], { keywords: '' })).spoolId);

  const typo = 'anna.breg@partner.example';
  const other = 'lab@partner.example';
  const { name, spoolId } = await send([typo, other]);
  const { text, links } = await waitForQuestion(name);
  assert.match(text, /Did you mean anna\.berg@partner\.example\?/);
  assert.equal(links.length, 1);
  await waitForMail(internet, other);
  await waitForMail(hospital, DOCTOR, name, 'It waits for your answer');
  assert.equal((await fetch(links[0])).status, 200);
  assert.deepEqual(
    (await listHeld(spoolId)).map(({ recipients }) => recipients),
    [[typo]],
  );
  assert.deepEqual(listMail(internet, typo), []);

  await waitForReplay(spoolId);

  await answerQuestion(links[0], 'send');
  assert.doesNotMatch(await waitForMail(internet, typo), /biopsy/);
  await waitForEnd(spoolId, /the sender confirmed the address/);
  assert.equal(listMail(internet, other).length, 1);
  await waitForReplay(spoolId);

  const again = await send([typo], { from: COLLEAGUE });
  await waitUntilDelivered(again.spoolId);
  assert.ok(
    !listMail(hospital, COLLEAGUE).some((mail) => mail.includes(again.name) && mail.includes('/confirm/')),
  );
});

it("does not suggest a colleague's correspondent, and keeps to the first answer", async () => {
  const typo = 'anna.berb@partner.example';
  const { name, spoolId } = await send([typo], { from: COLLEAGUE });
  const { text, links } = await waitForQuestion(name, COLLEAGUE);
  assert.ok(!text.includes(PATIENT));
  await answerQuestion(links[0], 'discard');
  await answerQuestion(links[0], 'send');
  await waitForEnd(spoolId, /the sender chose not to send/);
  assert.deepEqual(listMail(internet, typo), []);
});

it('asks one question about a long list, which does not settle a typo in it', async () => {
  const list = Array.from(
    { length: VISIBLE_RECIPIENTS_DEFAULT + 1 },
    () => `${randomUUID()}@partner.example`,
  );
  const typo = 'ana.berg@partner.example';
  const { name, spoolId } = await send([...list, typo]);
  const { links } = await waitForQuestion(name);
  assert.equal(links.length, 2);
  await answerQuestion(links[0], 'send');
  for (const address of list) await waitForMail(internet, address);
  await waitUntil(
    async () => (await listHeld(spoolId)).flatMap(({ recipients }) => recipients).join() === typo,
  );
  await answerQuestion(links[1], 'discard');
  await waitForEnd(spoolId, /the sender chose not to send/);
  assert.equal(
    listMail(hospital, DOCTOR).filter((mail) => mail.includes(name) && mail.includes('/confirm/')).length,
    1,
  );

  const again = await send([...list, typo].toReversed());
  assert.equal((await waitForQuestion(again.name)).links.length, 1, 'the list is remembered');
});

it('lets the sender recall a waiting copy by its subject, after which no answer sends it', async () => {
  const typo = 'frida@gmial.com';
  const { name, spoolId } = await send([typo]);
  const { links } = await waitForQuestion(name);
  const mail = `From: ${DOCTOR}\r\nTo: ${typo}\r\nSubject: {recall} ${name}\r\n\r\n`;
  await submit(gateway.insidePort, { from: DOCTOR, to: [typo], mail });
  await waitUntil(async () => /recalled/i.test(await (await fetch(links[0])).text()));
  await waitForEnd(spoolId, /recalled/i);
  assert.deepEqual(await listHeld(spoolId), []);
  await answerQuestion(links[0], 'send');
  assert.deepEqual(listMail(internet, typo), []);
});

it('recalls each copy of a message that was sent in parts', async () => {
  const recipients = [PATIENT, 'rita@gmial.com'];
  const { name } = await send(recipients);
  await answerQuestion((await waitForQuestion(name)).links[0], 'send');
  await waitForMail(internet, recipients[1]);
  for (const to of recipients.toReversed()) {
    const mail = `From: ${DOCTOR}\r\nTo: ${to}\r\nSubject: {recall} ${name}\r\n\r\n`;
    await submit(gateway.insidePort, { from: DOCTOR, to: [to], mail });
    assert.doesNotMatch(await waitForMail(hospital, DOCTOR, 'Subject: Recalled', name, to), /already/);
  }
});

it('leaves the mail of an application to the responsible person, who can release it', async () => {
  const typo = 'ben@gmial.com';
  const { spoolId } = await send([typo], { fields: 'Auto-Submitted: auto-generated\r\n' });
  assert.deepEqual(listQuestionPaths(await waitForMail(hospital, RESPONSIBLE, spoolId, 'may be wrong')), []);
  const [{ holdId }] = await listHeld(spoolId);
  await sealgate('quarantine', 'release', holdId, '--skip-rule', '--reason', 'checked by phone');
  assert.doesNotMatch(await waitForMail(internet, typo), /biopsy/);
});

it('defers protected mail while the history is unavailable, and no other', async () => {
  const web = listChildren(gateway.process().pid).find(({ name }) => name === 'web');
  const typo = 'anna.berg1@partner.example';
  const other = 'canteen@partner.example';
  process.kill(web.pid, 'SIGSTOP');
  let name: string;
  try {
    ({ name } = await send([typo]));
    await send([other], { keywords: '' });
    await waitForMail(internet, other);
    await waitUntil(() => gateway.output().includes('history of correspondents'));
    assert.deepEqual(listMail(internet, typo), []);
  } finally {
    process.kill(web.pid, 'SIGCONT');
  }
  await waitForQuestion(name);
});

it('reminds once, and then bounces or keeps what cannot bounce, even if the rule has gone', async () => {
  const typo = 'cleo@gmial.com';
  const silentTypo = 'dora@gmial.com';
  const message = await send([typo]);
  const withoutReports = await send([silentTypo], { never: true });
  const { links } = await waitForQuestion(message.name);
  await waitForQuestion(withoutReports.name);
  await publish({ checkRecipients: 'off' });
  const listQuestions = () =>
    listMail(hospital, DOCTOR).filter((mail) => mail.includes(message.name) && mail.includes('/confirm/'));

  await restartLater(REMIND_AFTER_MS + HOUR_MS);
  await waitUntil(() => listQuestions().length === 2);
  await waitForMail(hospital, RESPONSIBLE, message.spoolId, 'has not answered yet'); // The author is not a known user.

  await restartLater(EXPIRE_AFTER_MS + HOUR_MS);
  await waitForMail(hospital, DOCTOR, message.name, 'Action: failed', 'cleo@gmail.com');
  await waitUntil(
    async () => (await listHeld(withoutReports.spoolId))[0]?.reason === 'unconfirmed-recipient',
  );
  await serversInSync(gateway, [BUILT_IN]);
  await answerQuestion(links[0], 'send');
  await waitForEnd(message.spoolId, /did not answer in time/);
  const trace = await sealgate('trace', message.spoolId);
  assert.match(trace, /question delivered.*reminder delivered/s);
  assert.doesNotMatch(trace, / s {2}delivered/);
  assert.equal((await listHeld(withoutReports.spoolId)).length, 1);
  assert.equal(listQuestions().length, 2);
  assert.deepEqual([...listMail(internet, typo), ...listMail(internet, silentTypo)], []);
});
