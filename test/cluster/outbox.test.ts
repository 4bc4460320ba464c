/**
 * Mail keeps flowing without a majority, also with offline operation off.
 * What is learnt from it is buffered and later recorded once, messages that need
 * a change first are deferred, and operators are informed. Uses real gateways and stops real etcd members.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { request } from 'node:http';
import { after, before, describe, it } from 'node:test';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { Page } from '#node/admin/server/api/admin-request.ts';
import { REQUEST_HEADER } from '#node/admin/server/api/request-guard.ts';
import { stopEtcdMembers } from '#test/support/cluster/process-watchdog.ts';
import { cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { listChildren } from '#test/support/fault/process-tree.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const WITHIN_MS = 120_000;
const ALICE = 'alice@example.org';
const DORA = 'dora@example.org';
const BOB = 'bob@partner.example';
let cluster: ScratchCluster;
let bob: OpensslPartner;

before(async () => {
  bob = opensslPartner(BOB);
  // On its own, it must accept mail without a second copy.
  cluster = await ScratchCluster.voters(3, {
    settings: { spool: { shadow: 'prefer' }, cluster: { offlineLimitMs: 'off' } },
  });
  await addOurDomain(cluster.first, 'example.org');
  await cluster.first.admin.mutate('certificates.import', {
    fileName: 'bob.pem',
    base64: bob.certificate.toString('base64'),
    password: '',
    reason: 'test',
  });
});
after(async () => {
  await cluster?.remove();
  bob.remove();
});

async function readStatus(gateway: Gateway): Promise<GatewayStatus> {
  return (await gateway.admin.query<{ status: GatewayStatus }>('status.overview')).status;
}

/** Waits until the gateway's status satisfies the predicate. */
async function waitForStatus(
  gateway: Gateway,
  condition: (status: GatewayStatus) => boolean,
): Promise<GatewayStatus> {
  let last: GatewayStatus | null = null;
  const isConditionMet = async (): Promise<boolean> => {
    last = await readStatus(gateway);
    return condition(last);
  };
  await until(isConditionMet, WITHIN_MS, () => `${JSON.stringify(last, null, 1)}\n${cluster.output()}`);
  return last as unknown as GatewayStatus;
}

async function countLearntEvents(gateway: Gateway): Promise<number> {
  const search = { search: 'PartnerCapabilitiesLearnt' };
  return (await gateway.admin.query<Page<AuditRow>>('audit.events', search)).rows.length;
}

/** Bob's mail client announces its capabilities. */
async function sendSignedFromBob(subject: string): Promise<void> {
  bob.file('body.txt', 'Content-Type: text/plain\r\n\r\nsigned by me\r\n');
  const args = ['-in', 'body.txt', '-signer', 'cert.pem', '-inkey', 'key.pem', '-from', BOB, '-to', ALICE];
  const signed = bob.run(['cms', '-sign', ...args, '-subject', subject]).toString('latin1');
  const mail = signed.replace(/\r?\n/g, '\r\n');
  await submit(cluster.first.outsidePort, { from: BOB, to: [ALICE], mail });
  await cluster.first.arrival(ALICE, ({ text }) => text.includes(`Subject: ${subject}\r\n`));
}

/** Attempts a change and returns the response status. */
function attemptChange(gateway: Gateway): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const headers = { [REQUEST_HEADER]: 'test', 'content-type': 'application/json' };
    const path = '/trpc/people.addDomain';
    const { webSocket: socketPath } = gateway.layout;
    const outgoing = request({ socketPath, method: 'POST', path, headers }, (response) => {
      response.resume();
      response.on('end', () => resolve(response.statusCode));
    });
    outgoing.on('error', reject);
    outgoing.end(JSON.stringify({ domain: 'nobody-agrees.example', reason: 'test' }));
  });
}

describe('a gateway without a majority', () => {
  it('keeps processing mail, and retains what it learns from it across a kill', async () => {
    const { first } = cluster;
    for (const other of cluster.gateways.slice(1)) {
      await other.stop('SIGKILL');
      await stopEtcdMembers(other.layout);
    }
    await cluster.waitForStatus(first, ({ condition, writable }) => condition === 'no-majority' && !writable);
    await sendSignedFromBob('first');
    await waitForStatus(first, ({ line }) => line.facts === 1);
    await sendSignedFromBob('second');
    assert.equal((await readStatus(first)).line.facts, 1, 'a repeated announcement is buffered only once');
    const protect = listChildren(first.process().pid as number).find(({ name }) => name === 'protect')!;
    process.kill(protect.pid, 'SIGKILL');
    await until(
      () =>
        listChildren(first.process().pid as number).some(
          (child) => child.name === 'protect' && child.pid !== protect.pid,
        ),
      WITHIN_MS,
      () => cluster.output(),
    );
    await sendSignedFromBob('third');
    await waitForStatus(first, ({ line }) => line.facts > 0);
    assert.equal(await countLearntEvents(first), 0);
  });

  it('defers a message that needs a new key, reports it separately, and rejects changes with 503', async () => {
    const { first } = cluster;
    const mail = `From: ${DORA}\r\nTo: ${BOB}\r\nSubject: needs a key\r\n\r\nhello\r\n`;
    await submit(first.insidePort, { from: DORA, to: [BOB], mail });
    const { line } = await waitForStatus(first, (status) => status.line.waits.length > 0);
    assert.equal(line.waits[0]?.mails, 1);
    assert.match(line.waits[0]?.reason ?? '', /has to be recorded first, .*no-quorum/);
    const { code, out } = await cli(first.settingsFile, 'status');
    assert.equal(code, 1);
    assert.match(out, /1 message is waiting: .*quorum/);
    assert.match(out, /(change is|changes are) waiting to be recorded/);
    const queue = await succeeds(cli(first.settingsFile, 'queue'));
    assert.match(queue.out, /1 message is waiting and will be retried automatically: .*quorum/);
    const metrics = await (await fetch(`${first.webUrl}/metrics`)).text();
    assert.match(metrics, /^sealgate_outbox_facts [1-9]/m);
    assert.match(metrics, /^sealgate_spool_mails\{state="blocked"\} 1$/m);
    assert.equal(await attemptChange(first), 503);
  });

  it('records what it learnt once, and sends the deferred message, when the majority is back', async () => {
    const [first, second, third] = cluster.gateways as [Gateway, Gateway, Gateway];
    await Promise.all([second.start(), third.start()]);
    await waitForStatus(first, ({ line }) => line.facts === 0 && line.waits.length === 0);
    const { text } = await first.arrival(BOB);
    assert.match(text, /smime-type=enveloped-data/);
    assert.deepEqual(
      first.delivered.filter(({ recipients }) => recipients.includes(DORA)),
      [],
      'the sender receives no notice',
    );
    assert.equal(await countLearntEvents(first), 1);
    await until(
      async () => (await countLearntEvents(second)) === 1,
      WITHIN_MS,
      () => cluster.output(),
    );
  });
});
