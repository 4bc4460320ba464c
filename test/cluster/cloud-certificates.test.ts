/**
 * A pair whose certificates for two Exchange Online tenants come from Pebble, and last 45 days. Exchange Online is simulated,
 * and rejects mail without the tenant's certificate.
 *
 * @story
 */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import type { CloudServerRow } from '#node/admin/features/mail/cloud/cloud-service.ts';
import { type ExpiryRow, filterNeedingAction } from '#node/pki/ca/expiries.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { freePort } from '#test/support/free-port.ts';
import {
  type ExchangeOnline,
  exchangeOnline,
  type ReturnedMail,
  type Tenant,
} from '#test/support/gateway/exchange-online.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import { startPebble } from '#test/support/node/admin/server/pebble.ts';
import { type ServerFiles, serverFiles } from '#test/support/node/admin/server/server-files.ts';
import { type TlsCa, tlsCa } from '#test/support/node/mail/receive/tls-ca.ts';

const WITHIN_MS = 120_000;
const createTenant = (name: string, id: string): Tenant => ({
  id,
  domains: [`${name}.example`],
  gatewayName: `gate.${name}.example`,
});
const CONTOSO = createTenant('contoso', 'a32d39e2-3702-4ff5-9628-31358774c091');
const FABRIKAM = createTenant('fabrikam', 'b32d39e2-3702-4ff5-9628-31358774c092');
const TENANTS = { contoso: CONTOSO, fabrikam: FABRIKAM };
type TenantName = keyof typeof TENANTS;
/** Where each gateway answers challenges. The tenants' names lead to the standby only. */
const VOTER_ADDRESS = '127.0.0.3';
const STANDBY_ADDRESS = '127.0.0.4';

let cluster: ScratchCluster;
let voter: Gateway;
let standby: Gateway;
let files: ServerFiles;
let publicCa: TlsCa;
let resolver: Resolver;
let pebble: ChildProcess;
let exchange: ExchangeOnline;
let ports: Record<'acme' | 'challenge' | 'unused', number>;

async function readPebbleRoot(port: number): Promise<string> {
  await until(
    () => isListening({ host: '127.0.0.1', port }),
    WITHIN_MS,
    () => 'Pebble does not start',
  );
  const [response] = await once(
    get(`https://127.0.0.1:${port}/roots/0`, { ca: files.read('root.pem') }),
    'response',
  );
  return text(response);
}

before(async () => {
  const [acme = 0, challenge = 0, unused = 0, managementPort = 0] = await Promise.all(
    [1, 2, 3, 4].map(() => freePort()),
  );
  ports = { acme, challenge, unused };
  files = serverFiles();
  publicCa = tlsCa('World');
  const records = Object.values(TENANTS).map(
    ({ gatewayName }) => `${gatewayName}. 60 IN A ${STANDBY_ADDRESS}`,
  );
  resolver = await startResolver([{ zone: 'example', signed: false, records }]);
  const lifetimeS = (45 * DAY_MS) / 1000;
  pebble = startPebble(files, ports, { resolver: resolver.server, managementPort, lifetimeS });
  exchange = await exchangeOnline(publicCa, [CONTOSO, FABRIKAM], [await readPebbleRoot(managementPort)]);
  exchange.restricted.add(CONTOSO).add(FABRIKAM);
  const tlsCaFile = join(publicCa.folder, 'world.pem');
  writeFileSync(tlsCaFile, publicCa.root);
  // No retry is due during the test, so deferred mail leaves only because the certificate has changed.
  const send = { tlsCaFile, retryAfterMs: [HOUR_MS] };
  cluster = await ScratchCluster.start({
    settings: { send, fetch: { allowPrivate: ['127.0.0.0/8'] }, acme: { address: VOTER_ADDRESS } },
  });
  await cluster.init();
  voter = cluster.first;
  for (const [name, { id, domains }] of Object.entries(TENANTS)) {
    await addDomain(voter, `${name}.example`);
    const route = { host: 'localhost', relayHost: 'localhost', port: exchange.port };
    const settings = { kind: 'exchange-online', tenantId: id, domains, ...route };
    await voter.admin.mutate('cloud.add', { name, settings });
  }
  standby = await cluster.join('standby', voter, { acme: { address: STANDBY_ADDRESS } });
  for (const gateway of [voter, standby]) await cluster.waitUntilHealthy(gateway);
});
after(async () => {
  pebble?.kill();
  await cluster?.remove();
  await exchange?.close();
  await resolver?.stop();
  publicCa?.remove();
  files?.remove();
});

const eventually = (condition: () => Promise<boolean> | boolean): Promise<void> =>
  until(
    async () => Promise.try(condition).catch(() => false),
    WITHIN_MS,
    () => cluster.output(),
  );
const cloud = (on: Gateway, ...args: string[]) => cli(on.settingsFile, 'cloud', ...args);
const readAlerts = async (gateway: Gateway): Promise<string> =>
  JSON.stringify(await gateway.admin.query('status.overview'));
const findRow = async (name: TenantName): Promise<CloudServerRow | undefined> =>
  (await standby.admin.query<CloudServerRow[]>('cloud.list')).find((row) => row.name === name);

function orderByAcme(name: TenantName, ...more: string[]) {
  const ca = ['--directory', `https://127.0.0.1:${ports.acme}/dir`, '--trust', files.path('root.pem')];
  return cloud(voter, 'acme', name, ...ca, '--agree-to-terms', ...more);
}

function upload(on: Gateway, name: TenantName, host: string, days: number): Promise<unknown> {
  const { key, cert } = publicCa.issue([host], { days });
  return on.admin.mutate('cloud.setCertificate', { name, pem: key + cert });
}

async function enableReturnRoute(name: TenantName): Promise<void> {
  await succeeds(cloud(voter, 'test-bounce', name, 'in', `alice@${name}.example`));
  await succeeds(cloud(voter, 'return-route', name, 'on'));
}

let sentCount = 0;

/** Returns a function that finds the message at Exchange Online. */
async function sendTo(name: TenantName, through: Gateway): Promise<() => ReturnedMail | undefined> {
  const subject = `Subject: number ${++sentCount}\r\n`;
  const from = 'bob@partner.example';
  const mail = `From: ${from}\r\n${subject}\r\nText\r\n`;
  await submit(through.outsidePort, { from, to: [`alice@${name}.example`], mail });
  return () => exchange.returned.find((returned) => returned.text.includes(subject));
}

async function deliver(name: TenantName, through: Gateway): Promise<ReturnedMail> {
  const find = await sendTo(name, through);
  await eventually(() => find() !== undefined);
  return find() as ReturnedMail;
}

describe('the tenant certificates of a pair', () => {
  const deferred: (() => ReturnedMail | undefined)[] = [];

  it('defer mail with an alert on each gateway once they have expired', async () => {
    await upload(voter, 'contoso', CONTOSO.gatewayName, 30);
    await enableReturnRoute('contoso');
    await upload(voter, 'contoso', CONTOSO.gatewayName, -1);
    for (const gateway of [voter, standby]) {
      // A test bounce waits until this gateway uses the new certificate.
      assert.match(
        (await cloud(gateway, 'test-bounce', 'contoso', 'in', 'alice@contoso.example')).out,
        /5\.7\.51/,
      );
      deferred.push(await sendTo('contoso', gateway));
      await eventually(async () =>
        /bob@partner\.example.*5\.7\.51/.test(JSON.stringify(await gateway.admin.query('queue.list'))),
      );
      assert.match(await readAlerts(gateway), /contoso does not recognise the gateway: 550 5\.7\.51/);
    }
  });

  it('are not ordered for a changed name, or for the name of another tenant', async () => {
    const renamed = await orderByAcme('contoso', '--names', 'other.contoso.example');
    assert.match(renamed.error, /must keep its names: gate\.contoso\.example/);
    const taken = await orderByAcme('fabrikam', '--names', CONTOSO.gatewayName);
    assert.match(taken.error, /already identifies the gateway to contoso/);
  });

  it('raise an alert if the order fails', async () => {
    await succeeds(orderByAcme('contoso', '--port', `${ports.unused}`));
    await eventually(async () =>
      /order for “cloud\/contoso” failed.*sealgate cloud list/.test(await readAlerts(voter)),
    );
    assert.match((await cloud(voter, 'list')).out, /ACME, failed: the CA could not reach/);
  });

  it('are ordered by ACME, which releases the deferred mail on both gateways', async () => {
    await succeeds(orderByAcme('contoso', '--port', `${ports.challenge}`));
    await eventually(() => deferred.every((find) => find() !== undefined));
    const [first, second] = deferred.map((find) => find()?.certificate);
    assert.match(first?.issuer ?? '', /Pebble/);
    assert.equal(first?.publicKey.asymmetricKeyType, 'rsa');
    assert.equal(second?.fingerprint256, first?.fingerprint256);
    for (const gateway of [voter, standby]) {
      await eventually(async () => !/cloud-not-attributed|acme-failed/.test(await readAlerts(gateway)));
      assert.deepEqual(
        gateway.delivered.filter(({ recipients }) => recipients.includes('bob@partner.example')),
        [],
      );
    }
  });

  it('are renewed with 15 days left, a week before the expiry alert', async () => {
    const { acme, certificate } = (await findRow('contoso')) ?? {};
    assert.ok(acme && certificate);
    assert.equal(Math.round((certificate.notAfterMs - acme.dueAtMs) / DAY_MS), 15);
    const { rows } = await voter.admin.query<{ rows: ExpiryRow[] }>('certificates.endings', {
      days: 60,
      renewal: 'automatic',
    });
    const expiries = rows.filter(({ what }) => what === 'cloud-certificate');
    const countAlerts = (daysLeft: number): number =>
      filterNeedingAction(expiries, certificate.notAfterMs - daysLeft * DAY_MS).length;
    assert.equal(countAlerts(8), 0);
    assert.equal(countAlerts(7), 1);
  });

  it('are separate for each tenant', async () => {
    await succeeds(orderByAcme('fabrikam', '--names', FABRIKAM.gatewayName, '--port', `${ports.challenge}`));
    await eventually(async () => Boolean((await findRow('fabrikam'))?.certificate));
    await enableReturnRoute('fabrikam');
    await succeeds(cloud(standby, 'test-bounce', 'fabrikam', 'in', 'alice@fabrikam.example'));
    for (const name of ['contoso', 'fabrikam'] as const)
      assert.equal((await deliver(name, standby)).tenant, TENANTS[name]);
  });

  it('are no longer renewed after a successful upload, but still are after a refused one', async () => {
    await assert.rejects(upload(voter, 'fabrikam', 'other.fabrikam.example', 30), /Turn that off first/);
    assert.match((await cloud(voter, 'list')).out, /fabrikam .* ACME, on /);
    await upload(voter, 'fabrikam', FABRIKAM.gatewayName, 30);
    assert.match((await cloud(voter, 'list')).out, /fabrikam .* manual /);
  });

  it('are renewed by the remaining gateway when the other is lost', async () => {
    const previous = (await deliver('contoso', standby)).certificate;
    await killWithEtcd(voter);
    await eventually(async () => !(await cluster.status(standby)).writable);
    await succeeds(
      cli(standby.settingsFile, 'cluster', 'recover', '--confirm-dead', 'gw-1', '--reason', 'burnt'),
    );
    const previousExpiryMs = previous?.validToDate.getTime() ?? Infinity;
    await eventually(
      async () => ((await findRow('contoso'))?.certificate?.notAfterMs ?? 0) > previousExpiryMs,
    );
    await succeeds(cloud(standby, 'test-bounce', 'contoso', 'in', 'alice@contoso.example'));
    const renewed = (await deliver('contoso', standby)).certificate;
    assert.ok(previous);
    assert.ok(renewed);
    assert.ok(!renewed.publicKey.equals(previous.publicKey));
    assert.match((await deliver('fabrikam', standby)).certificate?.issuer ?? '', /World/);
  });

  it('stay in use when the renewal is stopped', async () => {
    await succeeds(cloud(standby, 'acme-stop', 'contoso'));
    assert.equal((await findRow('contoso'))?.acme, null);
    assert.equal((await deliver('contoso', standby)).tenant, CONTOSO);
  });
});
