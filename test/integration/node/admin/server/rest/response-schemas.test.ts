/**
 * The responses of a gateway with sample data match the OpenAPI document.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { isOpenToTokens } from '#node/admin/server/rest/token-scope.ts';
import { type Slapd, startSlapd, userLdif } from '#test/support/gateway/slapd.ts';
import { pairWithWitness } from '#test/support/node/admin/server/fake-cluster/cluster-states.ts';
import { type FakeCluster, fakeCluster } from '#test/support/node/admin/server/fake-cluster/fake-cluster.ts';
import { fakeHost } from '#test/support/node/admin/server/fake-host.ts';
import {
  type DescribedClient,
  describedClient,
} from '#test/support/node/admin/server/rest/described-client.ts';
import { type RunningWeb, runningWeb } from '#test/support/node/admin/server/running-web.ts';
import {
  addLeasKey,
  addPdfPassword,
  addSmimeKeys,
  addUsers,
  addWebmailAccount,
  importUsers,
  PARTNER_CA,
  policyState,
  publishRules,
  toPem,
} from '#test/support/node/admin/server/seed.ts';
import { addHeldMessage, eventually, HOLD_FOR_OTTO } from '#test/support/node/admin/server/seed-mail.ts';
import { EST_USER, type EstServer, estServer } from '#test/support/node/pki/ca/est-server.ts';
import { softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

const reason = 'a test';
const address = 'anna@example.org';
const domain = 'example.org';
const base64 = btoa(toPem(PARTNER_CA));
const pair = { sender: address, recipient: 'petra@partner.example' };

const member = pairWithWitness.self;

let web: RunningWeb;
let client: DescribedClient;

let cluster: FakeCluster;
let est: EstServer;
let slapd: Slapd;
const hsm = softHsm();
const backupFolder = mkdtempSync(join(tmpdir(), 'sealgate-backups-'));
/** What the gateway has generated. */
const ids = { certificate: '', key: '', quarantined: '', demoMessage: '' };

before(async () => {
  const settings = { tryOut: true, hsm: hsm.makeToken('gateway').settings };
  [web, est, slapd] = await Promise.all([
    runningWeb({ withMail: true, settings }),
    estServer(),
    startSlapd(),
  ]);
  cluster = fakeCluster(web);
  fakeHost(web);
  await seed();
  const scope = ADMIN_PROCEDURES.filter(isOpenToTokens).map(({ name }) => name);
  const { token } = await web.services.tokens.create(
    { name: 'all', scope, days: 1, organisation: null },
    web.asActor(),
  );
  client = await describedClient(web.url, token);
});
after(async () => {
  await Promise.all([web?.dispose(), est?.close(), slapd?.stop()]);
  hsm.remove();
  rmSync(backupFolder, { recursive: true });
});

async function seed(): Promise<void> {
  await addUsers(web);
  await importUsers(web, `Mail;Groups\n${address};Staff\n`);
  ids.certificate = (await addSmimeKeys(web))[0]!;
  await addLeasKey(web);
  await addPdfPassword(web);
  await addWebmailAccount(web, pair.recipient);
  await publishRules(web, HOLD_FOR_OTTO);
  ids.quarantined = (await addHeldMessage(web)).holdId;
  slapd.add(userLdif('Anna', address, []));
  const key = await identityToRecipient(await generateX25519Identity());
  const calls = {
    'alarms.setChannel': { name: 'chat', kind: 'webhook', target: 'https://chat.example' },
    'backups.set': {
      keys: [key],
      target: { kind: 'folder', path: backupFolder },
      everyHours: 0,
      atHourUtc: 2,
      keepDays: 7,
    },
    'directories.set': { settings: { name: 'Branch', servers: [slapd.url], peopleList: 'branch' } },
    'keySearch.set': { search: { sources: [{ kind: 'wkd', name: 'Web servers' }] } },
    'timeStamps.set': { url: 'https://tsa.example/' },
    'issuers.set': {
      domain,
      protocol: 'est',
      url: est.url,
      trust: est.trust,
      user: EST_USER.name,
      password: EST_USER.password,
    },
  };
  for (const [procedure, input] of Object.entries(calls))
    await web.admin.mutate(procedure, { ...input, reason });
  await web.admin.mutate('mailbox.send', { from: 'ben@example.org', to: [address] });
  ids.demoMessage = (await eventually('no message', async () => (await web.services.mailbox!.list())[0])).id;
  ids.key = (await web.services.hsmKeys.plan({ step: 'import', select: [address], force: false }))[0]!.keyId;
  const { version, published } = await policyState(web);
  await web.admin.mutate('policy.saveDraft', { book: { ...published!.book, detachKeys: true }, version });
}

/** The input of each procedure that is called individually, mostly because it needs the sample data. */
const calls = (): Readonly<Record<string, object>> => ({
  'alarms.test': { name: 'chat' },
  'authorities.requestAuthority': { reason },
  'backups.start': { reason },
  'certificates.checkProfile': { address, profile: 'strong' },
  'certificates.exportPrivate': { id: ids.certificate, password: 'export password', reason },
  'certificates.look': { fileName: 'a.pem', base64 },
  'certificates.recoverable': { address },
  'cluster.drain': { member, reason },
  'cluster.replacePlan': { member },
  'cluster.switchoverPlan': { member },
  'directories.preview': { name: 'Branch' },
  'directory.preview': { base64: btoa(`mail,name\n${address},Anna\n`) },
  'dkim.make': { domain, reason },
  'erasure.preview': { address },
  'issuers.request': { address, reason },
  'keySearch.find': { address },
  'mailbox.download': { id: ids.demoMessage },
  'mailbox.send': { from: address, to: [address] },
  'mailbox.get': { id: ids.demoMessage },
  'pdf.pair': pair,
  'queue.actOnHeld': { act: 'release', holdIds: [ids.quarantined], reason },

  'cluster.keyLoss': { members: ['gateway-2'] },
  'residentKeys.accept': { select: ['all'], decision: 'single', reason },
  'residentKeys.replace': { keyIds: [ids.key], reason },
  'residentKeys.find': {},
  'residentKeys.importKeys': { keyIds: [ids.key], reason },
  'residentKeys.eraseCopies': { keyIds: [ids.key], reason },
  'residentKeys.plan': { step: 'import', select: ['all'] },
  'serverCertificates.useOwnAuthority': { server: 'web', reason },
  'timeStamps.try': { url: 'https://tsa.example/' },
  'tlsOut.check': { domain },
  'tlsOut.reported': { days: 7 },
  'tlsOut.statistics': { days: 7 },
  'upgrade.plan': {},
  'webmail.history': { address: pair.recipient },
});

it('describes every query that needs no input', () =>
  client.readAll(['setup.plan', 'settings.compare', 'settings.sharePlan', 'cluster.switchoverPlan']));

for (const procedure of Object.keys(calls()))
  it(`describes the response of ${procedure}`, () => client.call(procedure, calls()[procedure]));

it('detects a missing field or one of the wrong type', async () => {
  const { keyHome } = cluster;
  for (const wrong of [{ home: undefined }, { home: 'drawer' }, { gateways: [1] }]) {
    Object.assign(cluster, { keyHome: { ...keyHome, ...wrong } });
    await assert.rejects(client.call('keyHome.status'), /not as described/);
  }
  cluster.keyHome = keyHome;
});
