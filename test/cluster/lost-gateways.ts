/**
 * A cluster handles the sample week, and then loses each of its gateways for good. SEALGATE_TEST_WEEK_MESSAGES sets the
 * number of messages.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { freePort } from '#test/support/free-port.ts';
import { mia, openMailbox, readInbox, serversInSync } from '#test/support/gateway/built-in-webmail.ts';
import { assertFilesClassified } from '#test/support/gateway/file-fates.ts';
import { type OpensslCa, opensslCa } from '#test/support/gateway/openssl-ca.ts';
import { extractPdf, extractPdfPassword, pdfPartner } from '#test/support/gateway/pdf-partner.ts';
import { pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { portalVisitor } from '#test/support/gateway/portal-visitor.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type FakeClock, fakeClock } from '#test/support/week/fake-clock.ts';
import { isIdle, sendTraffic, setUpHospital, withSmime } from '#test/support/week/hospital.ts';
import { type SmartHost, smartHost } from '#test/support/week/smart-host.ts';
import { BUSY_DOMAIN, DOMAIN, traffic, USERS, WITH_SMIME } from '#test/support/week/traffic.ts';
import { startReplacement } from './running-replacement.ts';

const MESSAGES = Number(process.env.SEALGATE_TEST_WEEK_MESSAGES ?? 100);
const WITHIN_MS = 240_000;
const LOGIN = { user: 'relay', password: 'typed once' };
const PORTAL = 'https://portal.example.org';
const REASON = ['--reason', 'test'];
const DOCTOR = USERS[0]!.address;
const PATIENT = 'pat@patient.example';

/** Declares the tests. `sites` has the site of each gateway. */
export function loseEveryGateway(sites: readonly string[]): void {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-lost-'));
  /** The present members, oldest first. */
  const members: Member[] = [];
  const lostNames: string[] = [];
  let weekEndMs: number;
  let cluster: ScratchCluster;
  let internet: SmartHost;
  let clock: FakeClock;
  let authority: OpensslCa;
  let mementos: Awaited<ReturnType<typeof createLastingState>>;
  let history: Awaited<ReturnType<typeof readHistory>>;

  const output = (): string =>
    members.map(({ name, gateway }) => `── ${name}\n${gateway.output().slice(-4000)}`).join('\n');
  const gateways = (): Gateway[] => members.map(({ gateway }) => gateway);
  const sealgate = (on: Gateway, ...args: string[]) => succeeds(cli(on.settingsFile, ...args));

  /** Retries until the check passes, and otherwise fails with its last error. */
  async function eventually(check: () => Promise<unknown>): Promise<void> {
    let lastError: unknown;
    const checkSucceeds = (): Promise<boolean> =>
      check().then(
        () => true,
        (error) => {
          lastError = error;
          return false;
        },
      );
    await until(checkSucceeds, WITHIN_MS, () => `${lastError}\n${output()}`);
  }

  async function joinAt(site: string, words: readonly string[]): Promise<void> {
    const listeners = await ownListeners();
    const gateway = await cluster.joinWith(words, listeners, undefined, { site });
    members.push({ name: `gw-${cluster.gateways.length}`, site, gateway, listeners });
  }

  /** Waits for what an operator would: no gateway has anything that exists only there. */
  async function isSafe(): Promise<void> {
    const servers = members.map(({ name }) => `built-in-${name}`);
    // A gateway restarts its processes when it applies shared settings.
    await eventually(async () => {
      const comparison = await members[0]!.gateway.admin.query('settings.compare');
      assert.ok(
        comparison.gateways.every(({ state }) => state === 'applied'),
        JSON.stringify(comparison),
      );
    });
    for (const gateway of gateways()) {
      await cluster.waitForStatus(
        gateway,
        (status) =>
          status.writable &&
          status.condition === 'well' &&
          status.progress.length === 0 &&
          status.members.length === members.length,
      );
      await serversInSync(gateway, servers);
      await eventually(async () => assert.ok((await gateway.admin.query('cluster.history')).isUpToDate));
    }
  }

  async function addRulesForClients(gateway: Gateway): Promise<void> {
    const { published } = await gateway.admin.query('policy.state');
    const rule = (recipient: string, method: string) => ({
      name: method,
      when: { recipient },
      passes: [{ actions: [{ do: 'encrypt', methods: [method], otherwise: 'back-to-sender' }] }],
    });
    const rules = [rule(mia, 'webmail'), rule(PATIENT, 'pdf'), ...published.book.rules];
    const readPolicyVersion = async () => (await gateway.admin.query('policy.state')).version;
    await gateway.admin.mutate('policy.saveDraft', {
      book: { ...published.book, rules },
      version: await readPolicyVersion(),
    });
    await gateway.admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });
  }

  /** What people keep and use later, and what waits on each gateway. */
  async function createLastingState() {
    const [first, second] = members as [Member, Member];
    await openMailbox(first.gateway, webmailUrl(first), 'Old results');
    const stage = pdfStage(second.gateway);
    const id = await stage.send({ to: [PATIENT], subject: 'Your knee' });
    const password = extractPdfPassword(await stage.waitForNotice(id), PATIENT);
    const reader = pdfPartner();
    const link = reader.link(extractPdf(await stage.waitForPdfMessage(PATIENT, id)), password);
    reader.remove();
    const stranger = opensslCa('Unknown Practice');
    for (const { name, gateway } of members) {
      const mail = `From: ${DOCTOR}\r\nSubject: waiting on ${name}\r\n\r\nLetter\r\n`;
      await submit(gateway.insidePort, { from: DOCTOR, to: [`${name}@${BUSY_DOMAIN}`], mail });
      const from = `${name}@practice.example`;
      stranger.issue(name, from);
      const signed = stranger.signedMail({
        by: name,
        from,
        to: DOCTOR,
        subject: 'Signed',
        along: ['root'],
      });
      await submit(gateway.outsidePort, { from, to: [DOCTOR], mail: signed });
    }
    stranger.remove();
    await first.gateway.admin.mutate('certificates.createKeys', {
      address: DOCTOR,
      technology: 'smime',
      reason: 'test',
    });
    const message = {
      atMs: 0,
      kind: 'smime',
      from: WITH_SMIME[0]!,
      to: [DOCTOR],
      subject: 'Old findings',
    } as const;
    const encrypted = await withSmime(first.gateway, authority, message);
    assert.match(encrypted, /authEnveloped-data/i);
    for (const gateway of gateways()) await until(() => isIdle(gateway), WITHIN_MS, output);
    return { link, password, encrypted, waiting: members.map(({ name }) => `${name}@${BUSY_DOMAIN}`) };
  }

  async function expectSameHistory(): Promise<void> {
    for (const gateway of gateways())
      await eventually(async () => {
        const { gaps, ...current } = await readHistory(gateway);
        assert.deepEqual({ ...current, gaps: [] }, history);
        // A lost gateway may have gone on working between its last copied change and its removal.
        assert.deepEqual(
          new Set(gaps.map(({ kind, gateway: name }) => `${kind} ${name}`)),
          new Set(lostNames.map((name) => `removed ${name}`)),
        );
        for (const { gateway: name, fromMs } of gaps) assert.ok(fromMs >= weekEndMs, name);
      });
  }

  async function loseAndReplace(lost: Member): Promise<void> {
    const { mode } = await cluster.status(lost.gateway);
    lostNames.push(lost.name);
    await killWithEtcd(lost.gateway);
    assertFilesClassified(lost.gateway.layout);
    rmSync(lost.gateway.layout.root, { recursive: true });
    members.splice(members.indexOf(lost), 1);
    const [survivor] = gateways() as [Gateway];
    await cluster.waitForStatus(survivor, (status) => status.members.some(({ alive }) => !alive));
    if (members.length === 1 && mode === 'voter') {
      await cluster.waitForStatus(survivor, ({ writable }) => !writable);
      await sealgate(survivor, 'cluster', 'recover', '--confirm-dead', lost.name, ...REASON);
      await cluster.waitUntilSoleMember(survivor);
      await joinAt(lost.site, await cluster.token('gateway', survivor));
    } else {
      await cluster.waitForStatus(survivor, ({ writable }) => writable);
      const replacement = startReplacement(survivor, lost.name);
      await joinAt(lost.site, await replacement.offer());
      await cluster.waitForStatus(survivor, (status) => status.replacement === null);
      await replacement.kill();
    }
    await isSafe();
  }

  before(async () => {
    internet = await smartHost(folder, LOGIN);
    clock = fakeClock(join(folder, 'clock'));
    clock.set(Date.now() - 7 * DAY_MS - 60_000);
    authority = opensslCa('Health Network', 365);
    const listeners = await ownListeners();
    const site = sites[0]!;
    cluster = await ScratchCluster.start({
      settings: { ...listeners, send: { routes: internet.routes }, cluster: { site } },
    });
    const { first } = cluster;
    members.push({ name: 'gw-1', site, gateway: first, listeners });
    const passwordFile = join(folder, 'password');
    writeFileSync(passwordFile, LOGIN.password);
    await sealgate(first, 'routes', 'set-password', DOMAIN, '--password-file', passwordFile);
    rmSync(passwordFile);
    await setUpHospital(first, authority, folder);
    await addDomain(first, 'example.org');
    await pdfStage(first).setPolicy({ portalUrl: PORTAL });
    await sealgate(first, 'webmail', 'set-policy', 'url=https://mail.example.org/', ...REASON);
    await addRulesForClients(first);
  });
  after(async () => {
    clock?.end();
    await cluster?.remove();
    internet?.close();
    authority?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  it('handles a week of mail, the first of it before the cluster is formed', async () => {
    const messages = traffic(MESSAGES, Date.now());
    await sendTraffic(gateways(), authority, messages.splice(0, MESSAGES / 10), clock);
    await cluster.init();
    for (const site of sites.slice(1)) {
      const choice = site === sites[0] ? [] : ['--when-cut-off', 'accept'];
      await joinAt(site, [...(await cluster.token()), ...choice]);
    }
    await isSafe();
    await sendTraffic(gateways(), authority, messages, clock);
    weekEndMs = Date.now();
    clock.set(weekEndMs);
    mementos = await createLastingState();
    await eventually(async () => {
      const histories = await Promise.all(gateways().map(readHistory));
      history = histories[0]!;
      assert.ok(histories.every((other) => isDeepStrictEqual(other, history)));
      assert.equal(history.pendingCas[0]?.mails, members.length);
    });
    assert.ok(history.messages.length > MESSAGES * 0.9);
    assert.ok(history.reports.flatMap(({ rows }) => rows).length > 5);
    assert.deepEqual(history.gaps, []);
    await isSafe();
  });

  for (const index of sites.keys()) {
    it(`has the same reports, traces and pending CAs after gateway ${index + 1} is lost and replaced`, async () => {
      await loseAndReplace(members[0]!);
      await expectSameHistory();
    });
  }

  it('replays every decision', async () => {
    for (const [index, { spoolId }] of history.messages.entries()) {
      const { admin } = gateways()[index % members.length]!;
      const { recipients, missing } = await admin.mutate('decisions.replay', { spoolId });
      assert.deepEqual(missing, [], spoolId);
      assert.ok(recipients.length > 0, spoolId);
      assert.deepEqual(
        recipients.flatMap(({ differences }) => differences),
        [],
        spoolId,
      );
    }
  });

  it('opens old encrypted mail, PDF links and mailboxes on every gateway', async () => {
    const listDecrypted = () =>
      internet.mails.filter(
        ({ text }) => /Subject: .*Old findings/.test(text) && !/enveloped-data/i.test(text),
      );
    for (const [index, member] of members.entries()) {
      await submit(member.gateway.outsidePort, {
        from: WITH_SMIME[0]!,
        to: [DOCTOR],
        mail: mementos.encrypted,
      });
      await until(() => listDecrypted().length > index, WITHIN_MS, output);
      const portal = `http://127.0.0.1:${member.listeners.portal.port}`;
      const response = await portalVisitor(portal).signIn(
        mementos.link.replace(PORTAL, portal),
        mementos.password,
      );
      assert.equal(response.status, 303);
      await readInbox(webmailUrl(member), 'Old results');
    }
  });

  it('delivers the waiting mail once, with the password that was typed on the first gateway', async () => {
    internet.endDeferrals();
    await sealgate(members[0]!.gateway, 'queue', 'retry', '--domain', BUSY_DOMAIN, ...REASON);
    for (const gateway of gateways())
      await eventually(async () => assert.deepEqual(await gateway.admin.query('queue.list'), []));
    const arrivals = (address: string) =>
      internet.mails.filter(({ recipients }) => recipients.includes(address));
    assert.deepEqual(
      mementos.waiting.map((address) => arrivals(address).length),
      sites.map(() => 1),
    );
  });
}

interface Member {
  readonly name: string;
  readonly site: string;
  readonly gateway: Gateway;
  readonly listeners: Awaited<ReturnType<typeof ownListeners>>;
}

const webmailUrl = ({ listeners }: Member): string => `http://127.0.0.1:${listeners.webmail.port}`;

/** Gateways on one machine cannot share their ports. */
async function ownListeners() {
  return {
    portal: { port: await freePort() },
    webmail: {
      builtIn: true,
      address: '127.0.0.1',
      port: await freePort(),
      linkPort: await freePort(),
      freeBytesMin: 0,
    },
  };
}

/** What an auditor sees of the past on this gateway. */
async function readHistory({ admin }: Gateway) {
  const { months } = await admin.query('reports.monthly', {});
  const reports = [];
  const gaps = [];
  for (const month of months) {
    const { outgoing, incoming, rows, ...report } = await admin.query('reports.monthly', { month });
    reports.push({ month, outgoing, incoming, rows });
    gaps.push(...report.gaps);
  }
  const messages = [];
  let before = null;
  do {
    const page = await admin.query('mails.list', { before, limit: 200 });
    for (const { spoolId, sender, recipients, protections, notice } of page.rows)
      if (!notice) messages.push({ spoolId, sender, recipients, protections });
    before = page.next;
  } while (before !== null);
  return { reports, gaps, messages, pendingCas: await admin.query('authorities.undecided') };
}
