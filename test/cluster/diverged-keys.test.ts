/**
 * A second failure in a pair: the voter issues a key while the standby is down, and then fails itself. The standby is
 * recovered without the key, and gets it back for decryption when the old voter rejoins.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { pdfStage } from '#test/support/gateway/pdf-stage.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const WITHIN_MS = 120_000;
const BOB = 'bob@partner.example';
const DORA = 'dora@example.org';
const ERASED = 'erik@example.org';

let cluster: ScratchCluster;
let voter: Gateway;
let standby: Gateway;
let bob: OpensslPartner;
const gnupg = gnupgPartner(BOB);
let messageCount = 0;
/** Dora's certificates from the old voter, in PEM. */
let certificates: string[];

before(async () => {
  bob = opensslPartner(BOB);
  cluster = await ScratchCluster.start();
  await cluster.init();
  voter = cluster.first;
  standby = await cluster.join('standby');
  await addOurDomain(voter, 'example.org');
  await pdfStage(voter).publish([
    { name: 'signed', when: { recipient: [BOB] }, passes: [{ actions: [{ do: 'sign', form: 'clear' }] }] },
    { name: 'rest', when: { always: true }, passes: [{ actions: [{ do: 'decrypt' }] }] },
  ]);
  await voter.admin.mutate('certificates.createKeys', { address: ERASED, technology: 'openpgp' });
  await cluster.waitUntilHealthy(standby);
});
after(async () => {
  await cluster?.remove();
  bob?.remove();
  gnupg.remove();
});

const run = (on: Gateway, ...args: string[]) => cli(on.settingsFile, ...args);
const eventually = (condition: () => boolean | Promise<boolean>) =>
  until(condition, WITHIN_MS, () => cluster.output());

/** Sends a message from Dora to Bob, and returns the certificates in its signature. */
async function sendSignedMessage(on: Gateway): Promise<string[]> {
  const subject = `Subject: signed ${++messageCount}\r\n`;
  await submit(on.insidePort, {
    from: DORA,
    to: [BOB],
    mail: `From: ${DORA}\r\nTo: ${BOB}\r\n${subject}\r\nHello\r\n`,
  });
  const { text } = await on.arrival(BOB, (arrived) => arrived.text.includes(subject));
  bob.run(['cms', '-verify', '-noverify', '-certsout', 'signers.pem'], Buffer.from(text, 'latin1'));
  const all =
    readFileSync(bob.file('signers.pem'), 'latin1').match(/-----BEGIN[\s\S]+?END CERTIFICATE-----\n/g) ?? [];
  return all.filter((pem) => describeCertificate(pem).includes(DORA));
}

const describeCertificate = (pem: string): string => bob.run(['x509', '-noout', '-text'], pem).toString();

async function assertRepliesAreDecrypted(on: Gateway): Promise<void> {
  const smime = `for your eyes ${++messageCount}.`;
  const openPgp = `for your eyes ${++messageCount}.`;
  const certificate = bob.file(
    'to.pem',
    certificates.find((pem) => /Key Encipherment/.test(describeCertificate(pem))),
  );
  const encryptArgs = [
    'cms',
    '-encrypt',
    '-aes256',
    '-from',
    BOB,
    '-to',
    DORA,
    '-subject',
    'reply',
    certificate,
  ];
  const armour = gnupg.run(['--armor', '--encrypt', '--recipient', DORA], openPgp);
  for (const mail of [
    bob.run(encryptArgs, `Content-Type: text/plain\r\n\r\n${smime}\r\n`).toString('latin1'),
    `From: ${BOB}\nTo: ${DORA}\nSubject: reply\n\n${armour}`,
  ])
    await submit(on.outsidePort, { from: BOB, to: [DORA], mail: mail.replace(/\r?\n/g, '\r\n') });
  for (const secret of [smime, openPgp]) await on.arrival(DORA, ({ text }) => text.includes(secret));
}

describe('a pair that loses its voter while the standby is out of date', () => {
  it('says what the standby may have missed before it is recovered', async () => {
    await standby.stop();
    await cluster.waitForStatus(voter, ({ condition }) => condition === 'one-copy');
    certificates = await sendSignedMessage(voter);
    const [id] = await voter.admin.mutate<string[]>('certificates.createKeys', {
      address: DORA,
      technology: 'openpgp',
    });
    await succeeds(run(voter, 'certs', 'export', id!, '--out', bob.file('dora.asc')));
    gnupg.run(['--import', bob.file('dora.asc')]);
    await addDomain(voter, 'missed.example');
    await voter.admin.mutate('erasure.erase', {
      address: ERASED,
      confirm: ERASED,
      despiteWaiting: true,
      reason: 'test',
    });
    await killWithEtcd(voter);
    await standby.start();
    await cluster.waitForStatus(standby, ({ condition }) => condition === 'pair-apart');
    assert.match(
      (await run(standby, 'status')).out,
      /may be out of date since 20.*A recovery continues without/s,
    );
    const recover = ['cluster', 'recover', '--confirm-dead', 'gw-1'];
    const { out } = await succeeds(run(standby, ...recover, '--dry-run'));
    assert.match(out, /may have missed changes since 20.*keep the data directory of gw-1/s);
    assert.match(out, /deleted, bounced or put on hold there meanwhile can be delivered/);
    await succeeds(run(standby, ...recover, '--reason', 'power supply'));
    await cluster.waitForStatus(standby, ({ generation, writable }) => generation === 2 && writable);
    await cluster.waitUntilSoleMember(standby);
  });

  it('lists the missed events after the rejoin, and refuses to dismiss them while they contain unmerged keys', async () => {
    await succeeds(run(voter, 'cluster', 'join', ...(await cluster.token('auto', standby))));
    await voter.start();
    await eventually(
      async () =>
        (await standby.admin.query<{ gateway: string }[]>('divergences.list'))[0]?.gateway === 'gw-1',
    );
    const status = await run(standby, 'cluster');
    assert.equal(status.code, 1);
    assert.match(status.out, /sealgate cluster diverged/);
    const { out } = await succeeds(run(standby, 'cluster', 'diverged-events'));
    assert.match(out, /KeyGenerated .* dora@example.org +to merge/);
    assert.match(out, /MailDomainAdded .*missed.example +- /);
    assert.ok(!out.includes(ERASED));
    const removal = await succeeds(run(standby, 'cluster', 'remove', 'gw-1', '--dry-run'));
    assert.match(removal.out, /only gw-1 has diverged events with \d private keys/);
    const dismissal = await run(standby, 'cluster', 'dismiss-diverged', '--reason', 'too early');
    assert.equal(dismissal.code, 1);
    assert.match(dismissal.error, /could never be decrypted/);
  });

  it('merges the keys, which decrypt on both gateways and sign on neither', async () => {
    const { out } = await succeeds(run(standby, 'cluster', 'merge-diverged', '--reason', 'the disk is back'));
    assert.match(out, /^merged: \d private keys, 1 erasure$/m);
    for (const gateway of [standby, voter]) await assertRepliesAreDecrypted(gateway);
    const current = await sendSignedMessage(standby);
    assert.ok(current.length > 0);
    assert.ok(!current.some((pem) => certificates.includes(pem)));
    const { rows } = await standby.admin.query<{ rows: unknown[] }>('audit.events', { search: ERASED });
    assert.deepEqual(rows, []);
  });

  it('is healthy again once the remaining diverged events are dismissed', async () => {
    await succeeds(run(standby, 'cluster', 'dismiss-diverged', '--reason', 'reviewed'));
    await eventually(() => readdirSync(voter.layout.diverged).length === 0);
    await eventually(async () => (await run(standby, 'cluster')).code === 0);
  });
});
