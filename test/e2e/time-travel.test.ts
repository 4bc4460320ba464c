/**
 * A year later an auditor picks a day: on a real gateway, something of each page is changed, and the earlier moment answers as it
 * did then, by API, by command line and in a real browser.
 *
 * Screenshots go to SEALGATE_TEST_SCREENSHOTS when it is set.
 */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { Page } from 'playwright-core';
import { type AdminClient, adminClient } from '#node/cli/admin-client.ts';
import { COMMANDS_AT } from '#node/cli/past-moment.ts';
import { type Layout, layoutOf } from '#node/config/layout.ts';
import { loadSettings } from '#node/config/load-settings.ts';
import { adminRouter } from '#node/web/admin-router.ts';
import { DISCLOSING } from '#node/web/api/disclosures.ts';
import { AS_IT_WAS } from '#node/web/api/past-answers.ts';
import type { AuditRow } from '#node/web/audit/audit-port.ts';
import type { Difference } from '#node/web/audit/past-port.ts';
import { submit } from '../gateway/submit.ts';
import { until } from '../gateway/until.ts';
import { type Cli, cli, good, json } from '../node/cli/cli-run.ts';
import { savedOctets, type TestBrowser, testBrowser } from './browser.ts';
import { builtPage } from './built-page.ts';
import { accessible, fitsWidth } from './look.ts';
import {
  ALICE,
  bookWith,
  changeEverything,
  fileWith,
  type Hands,
  MUST_DIFFER,
  prepare,
  questionsAbout,
} from './past-changes.ts';
import { runTryOut, type TryOut } from './try-out-gateway.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const WAIT_MS = 120_000;
const BOB = 'bob@partner.example';
const procedures = adminRouter._def.procedures as unknown as Record<string, { _def: { type: string } }>;
/** The past leaves out, or marks, what is not in the log. A ZIP file has the time at which it was packed. */
const NOT_LOG_STATE = ['isRevocationUnknown', 'messengerKey', 'signer', 'use'];
/** Each of these is an event itself. */
const EXPORTS = [...AS_IT_WAS].filter((name) => name in DISCLOSING);
const OTHERS = [...AS_IT_WAS].filter((name) => !EXPORTS.includes(name));

let gateway: TryOut;
let layout: Layout;
let now: AdminClient;
let run: Cli;
let certificate: string;
let spoolId: string;
/** The earlier moment, and what was answered then. */
let then: { position: string; answers: Record<string, unknown> };
const silent = createServer((socket) => socket.destroy());

const head = async (): Promise<string> =>
  (await now.query<{ rows: AuditRow[] }>('audit.events', { limit: 1 })).rows[0]!.position;

async function answersOf(client: AdminClient, names = [...AS_IT_WAS]): Promise<Record<string, unknown>> {
  const answers: Record<string, unknown> = {};
  for (const name of names) {
    const ask = procedures[name]!._def.type === 'mutation' ? client.change : client.query;
    const answer = await ask(name, questionsAbout(certificate)[name]).catch((error) => {
      assert.equal(error.refusal, 'unknown', `${name}: ${error.message}`);
      return 'unknown';
    });
    const isLeftOut = (key: string): boolean =>
      NOT_LOG_STATE.includes(key) || (name === 'certificates.exportMany' && key === 'base64');
    answers[name] = JSON.parse(JSON.stringify(answer ?? null), (key, value) =>
      isLeftOut(key) ? undefined : value,
    );
  }
  if (!names.includes('certificates.endings')) return answers;
  // Certificates of this machine's own servers are files, not events.
  const { rows } = answers['certificates.endings'] as { rows: { what: string }[] };
  return { ...answers, 'certificates.endings': rows.filter(({ what }) => what !== 'own-server') };
}

async function publish(hands: Hands, book: string, reason: string): Promise<void> {
  await good(run('policy', 'draft', fileWith(hands, 'rules.yaml', book)));
  await good(run('policy', 'publish', '--reason', reason));
}

const send = (to: string) =>
  submit(gateway.insidePort, {
    from: ALICE,
    to: [to],
    mail: `From: ${ALICE}\r\nTo: ${to}\r\nSubject: March\r\n\r\nhello\r\n`,
  });

before(async () => {
  builtPage();
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  gateway = await runTryOut();
  const config = join(gateway.folder, 'sealgate.yaml');
  layout = layoutOf(loadSettings(config, undefined).data);
  now = adminClient(layout);
  run = cli('--config', config);
  const hands: Hands = {
    run: (words) => good(run(...words.split(' '), '--reason', 'spring')),
    change: now.change,
    folder: gateway.folder,
    port: (silent.address() as AddressInfo).port,
  };
  await prepare(hands);
  await publish(hands, bookWith('Board', 'nothing'), 'winter');
  await send(BOB);
  await until(
    async () => {
      const [mail] = (await now.query<{ rows: { spoolId: string; state: string }[] }>('mails.list', {})).rows;
      spoolId = mail?.spoolId ?? '';
      return mail !== undefined && mail.state !== 'in-line';
    },
    WAIT_MS,
    gateway.output,
  );
  await until(
    async () => {
      const { rows } = await now.query<{ rows: { id: string }[] }>('certificates.list', { search: BOB });
      certificate = rows[0]?.id ?? '';
      if (certificate === '') return false;
      const exported = await answersOf(now, EXPORTS);
      const position = await head();
      then = { position, answers: { ...exported, ...(await answersOf(now, OTHERS)) } };
      return position === (await head()); // The gateway itself records things after its first start.
    },
    WAIT_MS,
    gateway.output,
  );
  await publish(hands, bookWith('Board', 'encrypt, methods: [pdf], otherwise: hold'), 'by PDF');
  await send('paul@partner.example');
  await until(
    async () => (await now.query<{ total: number }>('pdf.pairs', {})).total > 0,
    WAIT_MS,
    gateway.output,
  );
  await changeEverything(hands, certificate);
  await publish(hands, bookWith('Board', 'delete'), 'no more mail');
});
after(async () => {
  await gateway?.remove();
  silent.close();
});

describe('a past moment, by API and command line', () => {
  it('answers everything as it was answered then', async () => {
    const today = await answersOf(now);
    assert.deepEqual(
      MUST_DIFFER.filter((name) => isDeepStrictEqual(today[name], then.answers[name])),
      [],
    );
    const again = await answersOf(adminClient(layout, null, then.position));
    for (const name of AS_IT_WAS) assert.deepEqual(again[name], then.answers[name], name);
    assert.ok(!existsSync(join(layout.root, 'past')));
  });

  it('refuses changes, what is not in the log, and moments that the log lacks', async () => {
    const past = adminClient(layout, null, then.position);
    await assert.rejects(past.change('people.addDomain', { domain: 'late.example' }), {
      refusal: 'only-now',
    });
    await assert.rejects(past.query('status.overview'), { refusal: 'only-now' });
    for (const at of ['999999', '0', '1999-01-01', '2999-01-01', 'March'])
      await assert.rejects(
        adminClient(layout, null, at).query('people.domains'),
        { refusal: 'no-such-moment' },
        at,
      );
    assert.equal((await run('domains', 'add', 'late.example', '--at', '5')).code, 2);
    assert.equal((await run('people', 'seats', '--limit', '9', '--reason', 'late', '--at', '5')).code, 1);
    assert.doesNotMatch(await good(run('domains')), /late\.example/);
  });

  it('is shown by every command that takes --at', async () => {
    for (const name of COMMANDS_AT) {
      const { code, err } = await run(...name.split(' '), '--at', then.position);
      assert.match(err, /^As it was at /, name);
      assert.notEqual(code, 1, `${name}: ${err}`); // 2: it needs more words.
    }
    assert.match(await good(run('operators')), /otto/);
    assert.doesNotMatch(await good(run('operators', '--at', then.position)), /otto/);
  });

  it('differs from now in the same rows on the page and by command, each with who and why', async () => {
    let found = await now.query<Difference & { state: string; until: string }>('audit.difference', {
      from: then.position,
    });
    while (found.state !== 'ready')
      found = await now.query('audit.difference', { from: then.position, to: found.until });
    const told = await json<{ differences: Difference['rows'] }>(
      run('audit', 'diff', '--from', then.position, '--to', found.to.position, '--json'),
    );
    const named = (rows: Difference['rows']) =>
      rows.map(({ section, id, kind, events }) => [section, id, kind, events.at(-1)]);
    assert.deepEqual(named(found.rows), named(told.differences));
    assert.deepEqual(
      found.rows.filter(({ events }) => events.length === 0),
      [],
    );
    const sections =
      `organisations mailDomains people directory directories deputies certificates keys operators consent pdfPairs authorities pdfSettings
      webmailServers webmailSettings noticeTexts timeStampServers externalIssuers cloudServers devices dkim receiveLimits rules
      keyServers settings roles tokens alarmChannels erasures signIn`.split(/\s+/);
    assert.deepEqual(
      sections.filter((one) => !found.rows.some(({ section }) => section === one)),
      [],
    );
    const rule = found.rows.find(({ section }) => section === 'rules');
    assert.deepEqual(
      rule?.events.map(({ kind, actor, reason }) => [kind, actor, reason]),
      [
        ['RuleBookPublished', 'cli', 'by PDF'],
        ['RuleBookPublished', 'cli', 'no more mail'],
      ],
    );
    assert.doesNotMatch(JSON.stringify([found, told]), /argon2|ciphertext/);
  });

  it('has the history of one rule, person, certificate and operator', async () => {
    assert.match(
      await good(run('audit', 'history', 'rule', 'Board')),
      /added, place 1 +cli +winter\n(.*\n)+.*changed, place 1 +cli +no more mail\n +- .*encrypt\n(.*\n)+ +\+ .*delete/,
    );
    assert.match(
      await good(run('audit', 'history', 'person', 'Dora@example.org')),
      /PersonEnrolled +cli +spring/,
    );
    assert.match(
      await good(run('audit', 'history', 'certificate', certificate)),
      /CertificateDistrusted +cli +spring/,
    );
    assert.match(await good(run('audit', 'history', 'operator', 'otto')), /OperatorAdded/);
    assert.equal((await run('audit', 'history', 'rule', 'Never')).code, 1);
  });

  it('names who came to the command line by sudo', async () => {
    process.env.SUDO_USER = 'anna';
    await good(run('domains', 'add', 'anna.example', '--reason', 'new')).finally(
      () => delete process.env.SUDO_USER,
    );
    const [added] = await json<AuditRow[]>(run('audit', '--kind', 'MailDomainAdded', '--json'));
    assert.deepEqual([added?.actor, added?.reason], ['cli', 'new (system user anna)']);
  });
});

describe('a past moment in the browser', () => {
  let browser: TestBrowser;
  let page: Page;
  const complaints: string[] = [];
  const go = (name: string) => page.getByRole('link', { name, exact: true }).click();
  const mark = () => page.getByRole('region', { name: 'Past moment' });
  async function look(name: string): Promise<void> {
    await accessible(page, name);
    for (const [width, colorScheme] of [
      [360, 'dark'],
      [1280, 'light'],
    ] as const) {
      await page.setViewportSize({ width, height: 900 });
      await page.emulateMedia({ colorScheme });
      await fitsWidth(page, name);
      if (SCREENSHOTS)
        await page.screenshot({ path: join(SCREENSHOTS, `${name}-${width}.png`), animations: 'disabled' });
    }
  }
  before(async () => {
    browser = await testBrowser();
    page = await browser.context.newPage();
    page.on('pageerror', (error) => complaints.push(error.message));
  });
  after(() => browser?.dispose());

  it('is opened by a link, also before signing in, and stays through every page and a reload', async () => {
    await page.goto(`${gateway.webUrl}/operators?at=${then.position}`);
    await page.locator('input[autocomplete=username]').fill('admin');
    await page
      .locator('input[autocomplete=current-password]')
      .fill(/password (\S+) \(shown/.exec(gateway.output())?.[1] ?? '');
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: 'History of admin' }).waitFor();
    assert.equal(await page.getByText('otto').count(), 0);
    assert.equal(await page.getByRole('link', { name: 'Mails', exact: true }).count(), 0);
    for (const place of await page.locator('a.sg-nav').allTextContents()) {
      await page.locator('a.sg-nav', { hasText: place }).first().click();
      await page.locator('a.sg-nav[data-status=active]', { hasText: place }).waitFor();
      await page.getByRole('status', { name: 'Loading' }).first().waitFor({ state: 'detached' });
      assert.equal(new URL(page.url()).searchParams.get('at'), then.position, place);
      assert.deepEqual(await page.getByRole('alert').allTextContents(), [], place);
    }
    await go('People & domains');
    await page.reload();
    await page.getByRole('link', { name: 'History of carl@example.org' }).waitFor();
    await mark().getByText(`position ${then.position} of the log`).waitFor();
    assert.equal(await page.getByText('dora@example.org').count(), 0);
    assert.equal(await page.getByRole('button', { name: /^Add/ }).count(), 0);
    await look('past-people');
    await go('Back to the present');
    await page.getByRole('link', { name: 'History of dora@example.org' }).waitFor();
    assert.equal(await mark().count(), 0);
  });

  it('is reached from the decision on a mail, which is replayed with the rules of then', async () => {
    await page.goto(`${gateway.webUrl}/mails/${spoolId}`);
    await page.getByRole('button', { name: 'Replay the decision' }).click();
    await page.getByText('The same decision', { exact: true }).first().waitFor();
    await go('Show the gateway as it was at this decision');
    await mark().waitFor();
    await page.getByText('— winter').waitFor();
    await page.getByRole('button', { name: 'Look at the past' }).click();
    await page.getByLabel('or position').fill(await head());
    await page.keyboard.press('Enter');
    await page.getByText('— no more mail').waitFor();
    await go('Back to the present');
    await mark().waitFor({ state: 'detached' });
  });

  it('tells the history of a rule, and what has changed since one of its events', async () => {
    await go('History of Board');
    await page.getByRole('button', { name: /Changed, now rule 1.*no more mail/s }).waitFor();
    await page.getByRole('button', { name: /Added as rule 1/ }).click();
    await page.getByRole('link', { name: 'What has changed since' }).waitFor();
    await look('past-history');
    await go('What has changed since');
    await page.getByLabel('Area').selectOption('Rule');
    await page.getByText('Rules published · cli · no more mail').waitFor();
    await page.locator('[data-kind=added]', { hasText: 'do: delete' }).waitFor();
    await look('past-difference');
  });

  it('finds events by the names that the page shows, keeps the search in its address, and saves them', async () => {
    await go('Events');
    await page.getByLabel('Search').fill('rules publ');
    await page.waitForURL(/search=rules/);
    await page.reload();
    await page.getByRole('button', { name: /Rules published.*winter/s }).waitFor();
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByTitle('Download the list').click(),
    ]);
    const [, ...lines] = (await savedOctets(download)).toString().trim().split('\r\n');
    assert.ok(
      lines.length >= 2 && lines.every((line) => line.includes('"Rules published"')),
      lines.join('\n'),
    );
    await look('past-log');
    assert.deepEqual(complaints, []);
  });
});
