/**
 * A gateway dies with proofs of delivery outstanding. The other one issues each once, and repeats no delivery.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { killAll } from '#test/support/cluster/kill-gateway.ts';
import { ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import { publishRules } from '#test/support/gateway/dkim-stage.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { extractProofs, isProofEmail } from '#test/support/gateway/proofs.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { opensslTsa, serveTsa } from '#test/support/node/formats/crypto/time-stamp/openssl-tsa.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';

const ALICE = 'alice@example.org';
const ACCEPTED = 'accepted@partner.example';
const DEFERRED = 'deferred@partner.example';

let cluster: ScratchCluster;
let hop: NextHop;
let survivor: Gateway;
let victim: Gateway;

const waitUntil = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, 180_000, () => cluster.output());

before(async () => {
  hop = await nextHop();
  const toRoute = (domain: string) => ({ domain, host: '127.0.0.1', port: hop.port, tls: 'none' });
  const settings = {
    send: { routes: ['example.org', 'partner.example'].map(toRoute) },
    fetch: { allowPrivate: ['127.0.0.1'] },
  };
  cluster = await ScratchCluster.start({ settings });
  await cluster.init();
  survivor = cluster.first;
  await addOurDomain(survivor, 'example.org');
  const passes = [
    { actions: [{ do: 'nothing' as const }, { do: 'proof' as const, timeStamp: 'required' as const }] },
  ];
  await publishRules(survivor, [{ name: 'Proof', when: { always: true }, passes }]);
  victim = await cluster.join('gateway', survivor, settings);
  await cluster.waitForStatus(
    survivor,
    ({ members, writable }) => writable && members.every(({ alive }) => alive),
  );
  await waitUntil(() => [survivor, victim].every(({ layout }) => existsSync(layout.spoolPolicy)));
});
after(async () => {
  await cluster?.remove();
  await hop?.close();
});

const listShadowFiles = ({ layout }: Gateway): string[] =>
  readdirSync(layout.shadow, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));

it('issues one proof each after a takeover, for a message that was already delivered and for one that was deferred', async (t) => {
  hop.script = { on: (line) => (line.includes(DEFERRED) ? '451 4.2.0 not now' : undefined) };
  const send = (to: string): Promise<boolean> =>
    submit(victim.insidePort, {
      from: ALICE,
      to: [to],
      mail: `From: ${ALICE}\r\nTo: ${to}\r\nSubject: Notice\r\n\r\ntext\r\n`,
    }).then(
      () => true,
      () => false,
    );
  await waitUntil(() => send(DEFERRED));
  await waitUntil(() => send(ACCEPTED));
  // Without a timestamp server, the first gateway cannot issue the proof.
  await waitUntil(() => victim.output().includes('proof of delivery deferred'));
  await waitUntil(() => listShadowFiles(survivor).some((path) => readFileSync(path).includes('"proof ')));
  await killAll(victim);
  const killedAt = new Date().toISOString();
  hop.script = {};
  const tsa = opensslTsa();
  const server = await serveTsa(tsa);
  t.after(() => server.close().then(tsa.remove));
  const trusted = { base64: tsa.root.toString('base64') };
  await survivor.admin.mutate('timeStamps.set', { url: server.url, trusted, reason: 'test' });

  const listEmails = (): string[] => hop.mails.map(({ raw }) => raw.toString('latin1')).filter(isProofEmail);
  await waitUntil(() => listEmails().length >= 2);
  const { queueReady, queueReports, spoolRetained } = survivor.layout;
  await waitUntil(() =>
    [queueReady, queueReports, spoolRetained].every((folder) => readdirSync(folder).length === 0),
  );
  const proofs = listEmails()
    .flatMap(extractProofs)
    .map(({ statement: { recipient, delivery } }) => ({
      recipient,
      isDeliveredBeforeKill: delivery.kind === 'server' && delivery.acceptedAt < killedAt,
    }))
    .sort((a, b) => a.recipient.localeCompare(b.recipient));
  assert.deepEqual(proofs, [
    { recipient: ACCEPTED, isDeliveredBeforeKill: true },
    { recipient: DEFERRED, isDeliveredBeforeKill: false },
  ]);
  const countDeliveries = (address: string): number =>
    hop.mails.filter(({ to }) => to.join().includes(address)).length;
  assert.equal(countDeliveries(ACCEPTED), 1);
  assert.equal(countDeliveries(DEFERRED), 1);
});
