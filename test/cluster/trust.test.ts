/**
 * Trust in a pair of gateways: what one gateway receives or discovers decides how the other sends, also without a majority.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import type { DiscoveryState } from '#node/admin/features/pki/discovery/discovery-service.ts';
import { loadShippedList } from '#node/admin/features/pki/public-roots/root-lists.ts';
import { cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { Wires } from '#test/support/cluster/wires.ts';
import { type OpensslCa, opensslCa } from '#test/support/gateway/openssl-ca.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import { ccadbReport } from '#test/support/node/pki/root-lists.ts';

const ALICE = 'alice@example.org';
const PAUL = 'paul@partner.example';
const PETRA = 'petra@partner.example';
const PUBLISHING = ['lab.example', 'clinic.example'];
const ENCRYPTED = /smime-type=(auth)?enveloped-data/i;

const wires = new Wires();
let cluster: ScratchCluster;
let voter: Gateway;
let standby: Gateway;
let resolver: Resolver;
let publicCa: OpensslCa;

const change = async ({ settingsFile }: Gateway, ...args: string[]): Promise<string> =>
  (await succeeds(cli(settingsFile, ...args, '--reason', 'test'))).out;
const waitUntil = (condition: () => Promise<boolean>): Promise<void> =>
  until(condition, 120_000, () => cluster.output());
const listDiscoveredDomains = async ({ admin }: Gateway): Promise<string[]> =>
  (await admin.query<DiscoveryState>('discovery.state')).discovered.map(({ domain }) => domain);

/** The signed zones of a partner's gateway, which need not keep running. */
async function createPublishedZones(): Promise<Parameters<typeof startResolver>[0]> {
  const partner = await runGateway();
  try {
    const zones = [];
    for (const zone of PUBLISHING) {
      await addOurDomain(partner, zone);
      const lines = (await change(partner, 'discovery', 'publish', zone)).split('\n');
      zones.push({ zone, signed: true, records: lines.filter((line) => !line.includes('via=https')) });
    }
    return zones;
  } finally {
    await partner.remove();
  }
}

before(async () => {
  publicCa = opensslCa('Stand-in');
  const plain = ['partner.example', 'plain.example'].map((zone) => ({ zone, signed: false, records: [] }));
  resolver = await startResolver([...(await createPublishedZones()), ...plain]);
  const settings = { fetch: { resolver: resolver.server }, cluster: { offlineLimitMs: 3_600_000 } };
  cluster = await ScratchCluster.start({ wires, settings });
  await cluster.init();
  voter = cluster.first;
  standby = await cluster.join('standby');
  for (const gateway of [voter, standby]) await cluster.waitUntilHealthy(gateway);
  await addOurDomain(voter, 'example.org');
  await change(voter, 'discovery', 'on');
  await cluster.waitForDomain(standby, 'example.org');
});
after(async () => {
  await cluster?.remove();
  await resolver?.stop();
  wires.close();
  publicCa?.remove();
});

async function receiveSigned(on: Gateway, from: string): Promise<string> {
  const [name = ''] = from.split('@');
  publicCa.issue(name, from);
  const mail = publicCa.signedMail({ by: name, from, to: ALICE, subject: name });
  await submit(on.outsidePort, { from, to: [ALICE], mail });
  return (await on.arrival(ALICE, ({ text }) => text.includes(from))).text;
}

/** Returns the message as sent, or its bounce. */
async function send(on: Gateway, to: string): Promise<string> {
  const mail = `From: ${ALICE}\r\nTo: ${to}\r\nSubject: results\r\n\r\nconfidential\r\n`;
  const earlier = on.delivered.length;
  await submit(on.insidePort, { from: ALICE, to: [to], mail });
  const find = () => on.delivered.slice(earlier).find(({ text }) => text.includes(to));
  await waitUntil(async () => find() !== undefined);
  return find()!.text;
}

it('activates a certificate that one gateway has stored once its root is added to the public list on the other', async () => {
  assert.match(await receiveSigned(standby, PAUL), /unconfirmed=issuer-unknown/);
  const shipped = (await loadShippedList()).roots.map(({ der }) => ({
    certificate: Buffer.from(der, 'base64url'),
  }));
  const file = join(voter.folder, 'roots.csv');
  writeFileSync(file, ccadbReport(...shipped, { certificate: publicCa.root }));
  await change(voter, 'roots', 'update', file);
  await waitUntil(async () => (await cli(voter.settingsFile, 'certs', '--search', PAUL)).out.includes(PAUL));
  assert.match(await send(voter, PAUL), ENCRYPTED);
  const { out: history } = await succeeds(cli(standby.settingsFile, 'roots', 'history'));
  assert.equal(history.match(/first start/g)?.length, 1, 'the gateway that joined added no list of its own');
});

it('distrusts a TLS root on every gateway', async () => {
  await change(voter, 'roots', 'distrust', `tls/${(await loadShippedList('tls')).roots[0]!.sha256}`);
  await waitUntil(async () => readFileSync(standby.layout.tlsRoots, 'utf8').includes('"isDistrusted":true'));
});

it('shares a domain that one gateway has discovered', async () => {
  assert.match(await send(standby, 'bob@lab.example'), ENCRYPTED);
  await waitUntil(async () => (await listDiscoveredDomains(voter)).includes('lab.example'));
});

it('discovers a domain and learns a certificate without a majority, and merges both', async () => {
  wires.isolate(standby.folder);
  await cluster.waitForStatus(standby, ({ writable }) => !writable);
  assert.match(await send(standby, 'carol@clinic.example'), ENCRYPTED);
  assert.match(await send(standby, 'dora@lab.example'), ENCRYPTED);
  assert.match(await send(standby, 'erin@plain.example'), /report-type=delivery-status/);
  assert.match(await receiveSigned(standby, PETRA), /signature=valid/);
  wires.heal();
  await waitUntil(async () => (await listDiscoveredDomains(voter)).includes('clinic.example'));
  await waitUntil(async () =>
    (await cli(voter.settingsFile, 'certs', '--search', PETRA)).out.includes(PETRA),
  );
  assert.match(await send(voter, PETRA), ENCRYPTED);
});
