/**
 * A pair fails over for its users: two gateways, keepalived, HAProxy, Postfix and a browser, on one Ethernet segment.
 * The times are diagnostics, because a busy machine stretches them. Run this file alone to see them.
 *
 * @exclusive
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it, type TestContext } from 'node:test';
import { setTimeout as wait } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import type { DrillReport } from '#domain/admin/system/drill-report.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { HOSTS, type Member, SERVICE } from '#test/support/cluster/guide-pair.ts';
import { type HaPair, haPair, LATE_PORT, PORTAL_URL } from '#test/support/cluster/ha-pair.ts';
import { describeInOwnNetwork } from '#test/support/cluster/own-network.ts';
import { type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { type CapturedMail, mailCatcher } from '#test/support/gateway/mail-catcher.ts';
import { allowPasswordOnly } from '#test/support/gateway/password-only.ts';
import {
  extractPdf,
  extractPdfPassword,
  extractText,
  pdfPartner,
} from '#test/support/gateway/pdf-partner.ts';
import { extractCookie, portalVisitor } from '#test/support/gateway/portal-visitor.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  visitorAt,
  extractWebmailPassword as webmailPasswordIn,
} from '#test/support/gateway/webmail-stage.ts';

const WITHIN_MS = 120_000;
/** The goal is 10 s. This limit still catches a failover that waits for a TCP timeout or for an operator. */
const FAILOVER_MS = 45_000;
const TAKEOVER_MS = 20_000;
const ADMIN_URL = `https://${SERVICE}:8080`;
const PASSWORD = 'quince ladder tempest violin';

const rule = (recipient: string, action: object) => ({
  name: recipient,
  when: { recipient },
  passes: [{ actions: [action] }],
});
const RULES = [
  rule('signed.example', { do: 'sign' }),
  rule('pdf.example', { do: 'encrypt', methods: ['pdf'], otherwise: 'back-to-sender' }),
  rule('webmail.example', { do: 'encrypt', methods: ['webmail'], otherwise: 'back-to-sender' }),
  rule('held.example', { do: 'hold' }),
  { name: 'rest', when: { always: true }, passes: [{ actions: [{ do: 'decrypt' }] }] },
] as RuleSet['rules'];

let pair: HaPair;
let browser: TestBrowser;
let page: Page;
let serial = 0;
const reader = pdfPartner();

type Route = (mail: { from: string; to: string[]; mail: string }) => Promise<unknown>;
const viaPostfix: Route = (mail) => submit(pair.mailServer.port, mail);
const routeVia =
  (host: string, port: number, timeoutMs = WITHIN_MS): Route =>
  (mail) =>
    submit(port, { ...mail, host, timeoutMs });

/** Resolves to the Message-ID once the message is accepted. */
async function send(
  route: Route,
  from: string,
  to: string,
  rest = '\r\nThe secret text.\r\n',
): Promise<string> {
  const id = `<${++serial}@sender.example>`;
  await route({
    from,
    to: [to],
    mail: `From: ${from}\r\nTo: ${to}\r\nSubject: Number ${serial}\r\nMessage-ID: ${id}\r\n${rest}`,
  });
  return id;
}

const getCopies = (id: string): CapturedMail[] =>
  pair.mailboxes.mails.filter(({ text }) => text.includes(`\nMessage-ID: ${id}`));
/** The gateway that delivered it, directly or to Postfix. */
const getGateway = ({ client, text }: CapturedMail): string | undefined =>
  /gateway-\d/.exec(`${client} ${text}`)?.[0];
const eventually = (condition: () => boolean | Promise<boolean>, what: string, withinMs = WITHIN_MS) =>
  until(condition, withinMs, () => `${what}\n${pair.output()}`);

async function waitForArrival(to: string, matches: (mail: CapturedMail) => boolean): Promise<CapturedMail> {
  const find = () => pair.mailboxes.mails.find((mail) => mail.recipients.includes(to) && matches(mail));
  await eventually(() => find() !== undefined, `nothing for ${to}`);
  return find()!;
}
const mentions = (id: string) => (mail: CapturedMail) => mail.text.includes(id);

/** Sends numbered messages on each route until the returned function is called, which then checks that none is lost. */
function startNumberedMail(routes: Record<string, Route>) {
  const accepted: { name: string; id: string; sentMs: number; acceptedMs: number }[] = [];
  let isRunning = true;
  const streams = Object.entries(routes).map(async ([name, route]) => {
    const [from, to] = name.includes('out')
      ? ['ann@example.com', 'bob@partner.example']
      : ['bob@partner.example', 'ann@example.com'];
    const attempts: Promise<unknown>[] = [];
    for (; isRunning; await wait(1000)) {
      const sentMs = performance.now();
      attempts.push(
        send(route, from, to).then(
          (id) => accepted.push({ name, id, sentMs, acceptedMs: performance.now() }),
          () => {},
        ),
      );
    }
    await Promise.all(attempts);
  });
  return {
    /** When the first message that was sent on this route after `sinceMs` was delivered. */
    async servedAt(route: string, sinceMs: number): Promise<number> {
      const listDeliveryTimes = () =>
        accepted
          .filter(({ name, sentMs }) => name === route && sentMs > sinceMs)
          .flatMap(({ id }) => getCopies(id))
          .map(({ atMs }) => atMs);
      await eventually(() => listDeliveryTimes().length > 0, `${route} is not served`, FAILOVER_MS);
      return Math.min(...listDeliveryTimes());
    },
    async stop(): Promise<void> {
      isRunning = false;
      await Promise.all(streams);
    },
    async assertNoneLost(t: TestContext): Promise<void> {
      pair.mailServer.flush();
      const listMissing = () => accepted.filter(({ id }) => getCopies(id).length === 0);
      await until(
        () => listMissing().length === 0,
        2 * WITHIN_MS,
        () => `lost: ${JSON.stringify(listMissing())}\n${pair.output()}`,
      );
      const duplicated = accepted.filter(({ id }) => getCopies(id).length > 1);
      t.diagnostic(`${accepted.length} accepted, 0 lost, ${duplicated.length} delivered twice`);
    },
    /** The messages that arrived more than once, with their times in seconds after `zeroMs`. */
    duplicates(zeroMs: number): { sentMs: number; story: string }[] {
      const formatElapsed = (ms: number): string => `${((ms - zeroMs) / 1000).toFixed(1)} s`;
      return accepted
        .filter(({ id }) => getCopies(id).length > 1)
        .map(({ name, id, sentMs, acceptedMs }) => {
          const deliveries = getCopies(id).map(
            (mail) => `by ${getGateway(mail)} at ${formatElapsed(mail.atMs)}`,
          );
          const story = `${name}: sent at ${formatElapsed(sentMs)}, accepted at ${formatElapsed(acceptedMs)}, delivered ${deliveries.join(' and ')}`;
          return { sentMs, story };
        });
    },
  };
}

async function showsAdminUi(): Promise<boolean> {
  try {
    await page.goto(`${ADMIN_URL}/cluster`, { timeout: 3000, waitUntil: 'commit' });
    await page.getByRole('heading', { name: 'Cluster', level: 1 }).waitFor({ timeout: 15_000 });
    return true;
  } catch {
    return false;
  }
}

/** A new user's first signed message. Returns a check that mail encrypted to that user's certificate is decrypted. */
async function firstSignedMessage(route: Route, user: string) {
  const signed = await waitForArrival(
    'bob@signed.example',
    mentions(await send(route, user, 'bob@signed.example')),
  );
  const openssl = (input: string | Buffer, ...args: string[]) =>
    execFileSync('openssl', args, { input, encoding: 'latin1', stdio: 'pipe' });
  openssl(signed.raw, 'smime', '-verify', '-noverify');
  const certificates =
    openssl(openssl(signed.raw, 'smime', '-pk7out'), 'pkcs7', '-print_certs').match(
      /-----BEGIN[^-]+-----[^-]+-----END[^-]+-----/g,
    ) ?? [];
  const file = join(pair.folder, `${++serial}.pem`);
  const canEncrypt = (pem: string): boolean =>
    /Key Encipherment|Key Agreement/.test(openssl(pem, 'x509', '-noout', '-ext', 'keyUsage'));
  writeFileSync(
    file,
    certificates.find((pem) => new X509Certificate(pem).checkEmail(user) && canEncrypt(pem)) ??
      assert.fail(signed.text),
  );
  return async (host: string): Promise<void> => {
    const encrypted = openssl(
      'Content-Type: text/plain\r\n\r\nFor your eyes only.\r\n',
      'smime',
      '-encrypt',
      '-aes256',
      file,
    );
    const id = await send(
      routeVia(host, 25),
      'bob@signed.example',
      user,
      encrypted.replace(/\r?\n/g, '\r\n'),
    );
    assert.match((await waitForArrival(user, mentions(id))).text, /For your eyes only/);
  };
}

/** A recipient's first PDF. Returns a check that its password opens it and allows a reply. */
async function firstPdf(route: Route, user: string, recipient: string) {
  const id = await send(route, user, recipient);
  const pdf = extractPdf(await waitForArrival(recipient, mentions(id)));
  const password = extractPdfPassword(
    await waitForArrival(user, (mail) => mentions(id)(mail) && extractText(mail).includes('Password: ')),
    recipient,
  );
  assert.match(reader.text(pdf, password), /The secret text/);
  return async (): Promise<void> => {
    const visitor = portalVisitor(PORTAL_URL);
    const signedIn = await visitor.signIn(reader.link(pdf, password), password);
    assert.equal(signedIn.status, 303, await signedIn.text());
    const cookie = extractCookie(signedIn);
    const text = `Reply number ${++serial}.`;
    await visitor.reply(cookie, await visitor.buildForm(cookie, text, {}));
    await waitForArrival(user, (mail) => mail.sender === recipient && extractText(mail).includes(text));
  };
}

/** A recipient's new webmail account. Returns a check that its password signs in. */
async function newWebmailAccount(route: Route, user: string, recipient: string) {
  const id = await send(route, user, recipient);
  const password = webmailPasswordIn(
    await waitForArrival(user, (mail) => mentions(id)(mail) && extractText(mail).includes('Password: ')),
  );
  await waitForArrival(recipient, () => true);
  return async (): Promise<void> => {
    const signedIn = await visitorAt(`https://${SERVICE}`).signIn(recipient, password);
    assert.equal(signedIn.status, 303, await signedIn.text());
  };
}

/** Everything that needs a new key or password. Returns a check that they all work, with mail sent to `host`. */
async function firstContacts(route: Route, name: string) {
  const user = `${name}@example.com`;
  const assertDecrypts = await firstSignedMessage(route, user);
  const assertCanReply = await firstPdf(route, user, `${name}@pdf.example`);
  const assertCanSignIn = await newWebmailAccount(route, user, `${name}@webmail.example`);
  return async (host: string): Promise<void> => {
    await assertDecrypts(host);
    await assertCanReply();
    await assertCanSignIn();
  };
}

const listQuarantined = async (on: Member): Promise<{ holdId: string }[]> =>
  JSON.parse(await on.sealgate('quarantine', 'list', '--all-gateways', '--json'));

async function assertSurvivesPowerLoss(t: TestContext, victim: Member, survivor: Member): Promise<void> {
  assert.deepEqual(
    pair.holders().map(({ node }) => node),
    [victim.node],
  );
  const direct = routeVia(victim.hostname, 2525);
  const quarantinedMessage = await send(direct, 'ann@example.com', 'bob@held.example');
  const deferred = await send(direct, 'ann@example.com', 'bob@late.example');
  await eventually(async () => (await listQuarantined(victim)).length === 1, 'not quarantined');
  const routes = {
    'Postfix, outgoing': viaPostfix,
    'virtual IP': routeVia(SERVICE, 25, 12_000),
    HAProxy: routeVia('balancer.example.com', 25, 12_000),
  };
  const mail = startNumberedMail(routes);
  t.after(mail.stop);
  for (const route of Object.keys(routes)) await mail.servedAt(route, 0);

  const offMs = performance.now();
  await victim.powerOff();
  const lateServer = await mailCatcher('0.0.0.0', LATE_PORT);
  t.after(() => lateServer.close());
  const formatSincePowerLoss = (atMs: number): string => `${((atMs - offMs) / 1000).toFixed(1)} s`;
  await eventually(showsAdminUi, 'the admin UI is not served', FAILOVER_MS);
  t.diagnostic(`browser, still signed in: ${formatSincePowerLoss(performance.now())}`);
  for (const route of Object.keys(routes))
    t.diagnostic(`${route}: delivered after ${formatSincePowerLoss(await mail.servedAt(route, offMs))}`);
  await mail.stop();
  const assertAllWork = await firstContacts(viaPostfix, `without-${victim.node}`);
  await assertAllWork(SERVICE);
  await eventually(() => lateServer.mails.some(mentions(deferred)), 'the deferred message is not taken over');
  t.diagnostic(`its deferred message: ${formatSincePowerLoss(lateServer.mails[0]!.atMs)}`);
  await mail.assertNoneLost(t);
  await eventually(
    async () => (await listQuarantined(survivor)).length === 1,
    'the quarantine is not taken over',
  );
  assert.equal(getCopies(quarantinedMessage).length, 0);

  await victim.powerOn();
  await pair.converged();
  await assertAllWork(victim.hostname);
  await eventually(
    async () => (await listQuarantined(survivor)).length === 1,
    'not quarantined exactly once',
  );
  await survivor.sealgate(
    'quarantine',
    'release',
    (await listQuarantined(survivor))[0]!.holdId,
    '--skip-rule',
    '--reason',
    'approved',
  );
  await waitForArrival('bob@held.example', mentions(quarantinedMessage));
  await pair.succeedsOnBoth('cluster', 'address');
  assert.equal(getCopies(quarantinedMessage).length, 1);
  assert.equal(lateServer.mails.length, 1);
}

describeInOwnNetwork('a highly available pair', import.meta.filename, HOSTS, () => {
  before(async () => {
    // Unlike a browser, `fetch` does not retry when a kept-alive connection leads to a gateway that has lost power.
    const originalFetch = fetch;
    globalThis.fetch = (url, init) =>
      originalFetch(url, { ...init, headers: { ...init?.headers, connection: 'close' } });
    pair = await haPair(RULES);
    await pair.first.sealgate(
      'config',
      'set',
      'cluster.takeoverAfterMs',
      `${TAKEOVER_MS / 1000}s`,
      '--reason',
      'a shorter test',
    );
    const lateServer = await mailCatcher('0.0.0.0', LATE_PORT); // The drill tests every route.
    await pair.succeedsOnBoth('cluster', 'drill', '--dry-run').finally(lateServer.close);
    browser = await testBrowser([SERVICE]);
    page = await (await browser.newContext({ ignoreHTTPSErrors: true, locale: 'en-GB' })).newPage();
    const [, name = '', password = ''] =
      /First sign-in: name (\S+), password (\S+)/.exec(pair.first.output()) ?? [];
    const call = (procedure: string, data: object) =>
      page.request.post(`${ADMIN_URL}/trpc/${procedure}`, {
        data,
        headers: { 'x-sealgate-request': 'test' },
        failOnStatusCode: true,
      });
    await allowPasswordOnly(pair.first.admin);
    await call('session.signIn', { name, password });
    await call('session.changePassword', { current: password, next: PASSWORD });
    await eventually(showsAdminUi, 'not signed in');
  });
  after(async () => {
    await browser?.dispose();
    await pair?.remove();
    reader.remove();
  });

  it('passes the failover drill, with mail flowing', async (t) => {
    const refused = await pair.first.attempt('cluster', 'drill', '--reason', 'test');
    assert.equal(refused.code, 1);
    assert.match(refused.out, /gateway-2 cannot use the route late\.example .*ECONNREFUSED/);
    t.after((await mailCatcher('0.0.0.0', LATE_PORT)).close);
    const mail = startNumberedMail({ 'Postfix, outgoing': viaPostfix });
    t.after(mail.stop);
    const holders = pair.holders();
    for (const line of (await pair.second.sealgate('cluster', 'drill', '--reason', 'first test')).split('\n'))
      t.diagnostic(line);
    const report: DrillReport = JSON.parse(await pair.first.sealgate('cluster', 'drill', '--last', '--json'));
    for (const { gateway, measurements } of report.rounds) {
      const other = gateway === 'gateway-1' ? 'gateway-2' : 'gateway-1';
      assert.deepEqual(
        measurements.map(({ service, answeredBy }) => `${service} ${answeredBy}`),
        ['smtp', 'webmail', 'portal', 'key-server', 'admin-ui'].map((service) => `${service} ${other}`),
      );
    }
    assert.equal(report.rounds.length, 2);
    assert.deepEqual(pair.holders(), holders);
    assert.match(await pair.first.sealgate('audit', '--search', 'FailoverDrillFinished'), /first test/);
    await mail.stop();
    await mail.assertNoneLost(t);
  });

  for (const round of ['the gateway that holds the address', 'the other gateway'])
    it(`serves its users when ${round} loses power`, (t) => {
      const [victim = pair.first] = pair.holders();
      t.diagnostic(`${victim.node}, the ${victim === pair.first ? 'voter' : 'standby'}`);
      return assertSurvivesPowerLoss(t, victim, victim === pair.first ? pair.second : pair.first);
    });

  it('loses nothing when the link between the gateways is cut while both are in use', async (t) => {
    const both = [pair.first, pair.second];
    const routes = Object.fromEntries(
      both.flatMap(({ node, hostname }) => [
        [`${node}, outgoing`, routeVia(hostname, 2525)],
        [node, routeVia(hostname, 25)],
      ]),
    );
    const mail = startNumberedMail(routes);
    t.after(mail.stop);
    for (const route of Object.keys(routes)) await mail.servedAt(route, 0);
    for (const { machine } of both) machine.setIsolated(true);
    const cutMs = performance.now();
    for (const route of Object.keys(routes)) await mail.servedAt(route, cutMs);
    // The same user and recipients on both sides, so that every key and password conflicts.
    const checks = await Promise.all(
      both.map(({ hostname }) => firstContacts(routeVia(hostname, 2525), 'both-sides')),
    );
    await eventually(() => pair.holders().length === 2, 'one side has no service address');
    for (const route of Object.keys(routes)) await mail.servedAt(route, cutMs + TAKEOVER_MS + 2000);
    for (const { machine } of both) machine.setIsolated(false);
    t.diagnostic(`healed ${((performance.now() - cutMs) / 1000).toFixed(1)} s after the cut`);
    await pair.converged();
    await mail.stop();
    await eventually(() => pair.holders().length === 1, 'both gateways keep the address');
    await mail.assertNoneLost(t);
    for (const assertAllWork of checks) for (const { hostname } of both) await assertAllWork(hostname);
    await pair.converged();
    assert.match(await pair.first.sealgate('audit', '--all'), /made offline on gateway-2/);
    const duplicates = mail.duplicates(cutMs);
    for (const { story } of duplicates) t.diagnostic(story);
    assert.deepEqual(
      duplicates.filter(({ sentMs }) => sentMs > cutMs),
      [],
    );
  });

  it('passes the drill behind HAProxy, and fails it with a name that leads to one gateway only', async (t) => {
    t.after((await mailCatcher('0.0.0.0', LATE_PORT)).close);
    async function drillAt(name: string) {
      await pair.first.sealgate(
        'cluster',
        'address',
        'set',
        '--name',
        name,
        '--addresses',
        'none',
        '--reason',
        'test',
      );
      await pair.succeedsOnBoth('cluster', 'drill', '--dry-run');
      return pair.first.attempt('cluster', 'drill', '--reason', 'test');
    }
    const balanced = await drillAt('balancer.example.com');
    assert.equal(balanced.code, 0, balanced.out);
    for (const line of balanced.out.split('\n').slice(0, 9)) t.diagnostic(line);
    const { code, out } = await drillAt(pair.first.hostname);
    assert.equal(code, 1, out);
    assert.match(out, /SMTP: gateway-1.example.com:25 did not fail over from gateway-1/);
    await send(routeVia(pair.first.hostname, 25), 'bob@partner.example', 'ann@example.com');
  });
});
