/**
 * A pair that shares its TLS certificates: uploaded, and from Pebble through a load balancer. The standby restarts while
 * the voter is dead, and the keys that the voter knew are replaced after the recovery.
 *
 * @story
 */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:https';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { sharedCertificatePath } from '#node/pki/tls/shared-certificate-file.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { freePort } from '#test/support/free-port.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { startPebble } from '#test/support/node/admin/server/pebble.ts';
import { type ServerFiles, serverFiles } from '#test/support/node/admin/server/server-files.ts';

const WITHIN_MS = 120_000;
const SERVICE = 'mail.example.org';
/** Where each gateway answers challenges. The load balancer leads to the standby only. */
const VOTER_ADDRESS = '127.0.0.3';
const STANDBY_ADDRESS = '127.0.0.4';

let cluster: ScratchCluster;
let voter: Gateway;
let standby: Gateway;
let files: ServerFiles;
let pebble: ChildProcess;
let balancer: Server;
let ports: Record<'voterPortal' | 'standbyPortal' | 'acme' | 'challenge' | 'unused', number>;

before(async () => {
  const [voterPortal = 0, standbyPortal = 0, acme = 0, challenge = 0, unused = 0] = await Promise.all(
    [1, 2, 3, 4, 5].map(() => freePort()),
  );
  ports = { voterPortal, standbyPortal, acme, challenge, unused };
  files = serverFiles();
  pebble = startPebble(files, ports);
  balancer = createServer((client) => {
    const server = connect(challenge, STANDBY_ADDRESS).on('error', () => client.destroy());
    client
      .on('error', () => server.destroy())
      .pipe(server)
      .pipe(client);
  }).listen(challenge, '127.0.0.1');
  const settings = { service: { name: SERVICE }, fetch: { allowPrivate: ['127.0.0.0/8'] } };
  cluster = await ScratchCluster.start({
    settings: { ...settings, portal: { port: voterPortal }, acme: { address: VOTER_ADDRESS } },
  });
  await cluster.init();
  voter = cluster.first;
  await addDomain(voter, 'example.org');
});
after(async () => {
  pebble?.kill();
  balancer?.close();
  await cluster?.remove();
  files?.remove();
});

const eventually = (condition: () => Promise<boolean>): Promise<void> =>
  until(
    () => condition().catch(() => false),
    WITHIN_MS,
    () => cluster.output(),
  );
const system = async (on: Gateway, ...args: string[]): Promise<string> =>
  (await succeeds(cli(on.settingsFile, 'system', ...args, '--reason', 'test'))).out;
const readAlerts = async (gateway: Gateway): Promise<string> =>
  JSON.stringify(await gateway.admin.query('status.overview'));
const countEvents = async (on: Gateway, search: string): Promise<number> =>
  (await on.admin.query<{ rows: unknown[] }>('audit.events', { search })).rows.length;

async function handshake(socket: Socket, servername?: string): Promise<X509Certificate> {
  const secured = connectTls({ socket, rejectUnauthorized: false, ...(servername && { servername }) });
  try {
    await once(secured, 'secureConnect');
    return secured.getPeerX509Certificate()!;
  } finally {
    secured.destroy();
  }
}

const readHttpsCertificate = (port: number): Promise<X509Certificate> =>
  handshake(connect(port, '127.0.0.1'), 'localhost');

async function readSmtpCertificate({ outsidePort }: Gateway, servername?: string): Promise<X509Certificate> {
  const socket = connect(outsidePort, '127.0.0.1');
  for (const command of ['', 'EHLO client.example\r\n', 'STARTTLS\r\n']) {
    socket.write(command);
    await once(socket, 'data', { signal: AbortSignal.timeout(5000) });
  }
  return handshake(socket, servername);
}

const isServiceCertificate = ({ fingerprint256 }: X509Certificate): boolean =>
  fingerprint256 === new X509Certificate(files.read('service.pem')).fingerprint256;

function orderByAcme(on: Gateway, ...more: string[]): Promise<string> {
  const ca = [
    '--directory',
    `https://127.0.0.1:${ports.acme}/dir`,
    '--trust',
    files.path('root.pem'),
    '--agree-to-terms',
  ];
  return system(on, 'acme', 'portal', ...ca, '--names', 'localhost', '--port', `${ports.challenge}`, ...more);
}

describe('the TLS certificates of a pair', () => {
  it('reach a gateway that joins later, and match the name that a client asks for', async () => {
    const upload = ['upload-certificate', 'receive', files.path('service.pem'), files.path('service.key')];
    assert.match(await system(voter, ...upload), /saved for all gateways/);
    standby = await cluster.join('standby', voter, {
      portal: { port: ports.standbyPortal },
      acme: { address: STANDBY_ADDRESS },
    });
    for (const gateway of [voter, standby]) {
      await cluster.waitUntilHealthy(gateway);
      await eventually(async () => isServiceCertificate(await readSmtpCertificate(gateway)));
      assert.ok(isServiceCertificate(await readSmtpCertificate(gateway, SERVICE)));
      await eventually(async () =>
        /Sealgate/.test((await readSmtpCertificate(gateway, 'gateway.example.org')).issuer),
      );
    }
  });

  it('are stored in the event log with their keys encrypted', () => {
    const key = createPrivateKey(files.read('service.key'));
    const { d = '' } = key.export({ format: 'jwk' });
    const pemLine = key.export({ type: 'pkcs8', format: 'pem' }).toString().split('\n')[10] ?? '';
    const der = key.export({ type: 'pkcs8', format: 'der' });
    const secrets = [Buffer.from(d, 'base64url'), d, pemLine, der.toString('base64url').slice(600, 660)];
    const holders = readdirSync(voter.layout.root, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && !entry.parentPath.includes('cache'))
      .map((entry) => join(entry.parentPath, entry.name))
      .filter((path) => secrets.some((secret) => readFileSync(path).includes(secret)));
    assert.deepEqual(holders, [sharedCertificatePath(voter.layout, 'receive')]);
  });

  it('raise an alert on a gateway that cannot install them, until it can', async () => {
    const path = sharedCertificatePath(standby.layout, 'receive');
    rmSync(path);
    mkdirSync(path);
    await eventually(async () => /certificate-not-installed/.test(await readAlerts(standby)));
    const { code, out } = await cli(voter.settingsFile, 'system', 'certificates');
    assert.equal(code, 1);
    assert.match(out, /receive: gw-2 cannot install the shared certificate/);
    rmSync(path, { recursive: true });
    await eventually(async () => !/certificate-not-installed/.test(await readAlerts(standby)));
  });

  it('are ordered by ACME whichever gateway receives the challenge, and a shared one is ordered only once', async () => {
    await eventually(() => isListening({ host: '127.0.0.1', port: ports.acme }));
    assert.match(await orderByAcme(voter, '--local'), /being ordered/);
    await eventually(async () => /Pebble/.test((await readHttpsCertificate(ports.voterPortal)).issuer));
    const own = await readHttpsCertificate(ports.voterPortal);

    assert.equal(await countEvents(standby, 'SharedCertificateAttemptBegun'), 0);
    assert.match(await orderByAcme(standby), /being ordered/);
    await eventually(async () => /Pebble/.test((await readHttpsCertificate(ports.standbyPortal)).issuer));
    assert.equal(await countEvents(standby, 'SharedCertificateAttemptBegun'), 1);
    await eventually(async () =>
      /portal: gw-1 uses its own/.test((await cli(standby.settingsFile, 'system', 'certificates')).out),
    );
    assert.equal((await readHttpsCertificate(ports.voterPortal)).fingerprint256, own.fingerprint256);
    for (const host of [VOTER_ADDRESS, STANDBY_ADDRESS])
      assert.ok(!(await isListening({ host, port: ports.challenge })));

    await system(voter, 'remove-certificate', 'portal', '--local');
    const shared = await readHttpsCertificate(ports.standbyPortal);
    await eventually(
      async () => (await readHttpsCertificate(ports.voterPortal)).fingerprint256 === shared.fingerprint256,
    );
  });

  it('stay in use on a standby that restarts while the voter is dead, which serves mail, portal and admin UI', async () => {
    await killWithEtcd(voter);
    await standby.stop();
    rmSync(sharedCertificatePath(standby.layout, 'receive')); // As if it had stopped just before installing it.
    await standby.start();
    const mail = 'From: a@partner.example\r\nSubject: alone\r\n\r\nText\r\n';
    await submit(standby.outsidePort, { from: 'a@partner.example', to: ['b@example.org'], mail });
    await standby.arrival('b@example.org');
    await eventually(async () => isServiceCertificate(await readSmtpCertificate(standby)));
    const [portal] = await once(
      get(`https://127.0.0.1:${ports.standbyPortal}/healthz`, { rejectUnauthorized: false }),
      'response',
    );
    assert.equal(portal.resume().statusCode, 200);
    assert.equal((await fetch(standby.webUrl)).status, 200);
    assert.equal((await cluster.status(standby)).writable, false);
    assert.doesNotMatch(standby.output(), /^ {4}at |starting it again/m);
  });

  it('are renewed without a restart, or reported, when a gateway that knows their keys is removed', async () => {
    const previous = await readHttpsCertificate(ports.standbyPortal);
    const readPortalLock = (): string =>
      readFileSync(join(standby.layout.processLocks, 'portal.json'), 'utf8');
    const lockBefore = readPortalLock();
    await succeeds(
      cli(standby.settingsFile, 'cluster', 'recover', '--confirm-dead', 'gw-1', '--reason', 'burnt'),
    );
    await eventually(
      async () => !(await readHttpsCertificate(ports.standbyPortal)).publicKey.equals(previous.publicKey),
    );
    assert.equal(readPortalLock(), lockBefore);
    await cluster.waitUntilSoleMember(standby);
    assert.equal(await countEvents(standby, 'SharedCertificateIssued'), 2);
    await eventually(async () => !/certificate-key-renewing/.test(await readAlerts(standby)));

    // Without a key file, the stored key is used: it still opens after the rotation, and is still exposed.
    await system(standby, 'upload-certificate', 'receive', files.path('service.pem'));
    assert.match(await readAlerts(standby), /certificate-key-exposed/);
    await system(
      standby,
      'upload-certificate',
      'receive',
      files.path('server.pem'),
      files.path('server.key'),
      '--shared',
    );
    await eventually(async () => !/certificate-key-exposed/.test(await readAlerts(standby)));
  });

  it('switch the admin UI to HTTPS, and back when they are removed', async () => {
    const port = Number(new URL(standby.webUrl).port);
    const upload = ['upload-certificate', 'web', files.path('service.pem'), files.path('service.key')];
    assert.match(await system(standby, ...upload), /saved for all gateways.* within seconds$/m);
    await eventually(async () => isServiceCertificate(await readHttpsCertificate(port)));
    await eventually(async () => /certificate-key-exposed/.test(await readAlerts(standby))); // The key that `receive` had.
    await system(standby, 'remove-certificate', 'web', '--shared');
    await eventually(async () => (await fetch(standby.webUrl)).ok);
  });
});
