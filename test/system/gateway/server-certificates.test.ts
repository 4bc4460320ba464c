/**
 * The HTTPS and STARTTLS certificates of a running gateway: uploaded, from the internal CA, and by ACME from Pebble.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { type ChildProcess, execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { connect } from 'node:tls';
import { promisify } from 'node:util';
import {
  readAcmeOrder,
  saveAcmeOrder,
} from '#node/admin/features/system/server-certificates/acme-order-file.ts';
import type { ServerRow } from '#node/admin/features/system/server-certificates/server-certificates-types.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { freePort } from '#test/support/free-port.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { startPebble } from '#test/support/node/admin/server/pebble.ts';
import { type ServerFiles, serverFiles } from '#test/support/node/admin/server/server-files.ts';
import { PROGRAM } from '#test/support/program.ts';

const WAIT_MS = 180_000;

let gateway: Gateway;
let files: ServerFiles;
let pebble: ChildProcess;
let ports: Record<'web' | 'portal' | 'acme' | 'challenge' | 'unused', number>;

/** The certificate presented to a client. With `ca`, its chain must lead there. Null if there is no TLS. */
const readServerCertificate = (port: number, ca?: Buffer): Promise<X509Certificate | null> =>
  new Promise((resolve) => {
    const options = {
      host: '127.0.0.1',
      port,
      ca,
      rejectUnauthorized: ca !== undefined,
      checkServerIdentity: () => undefined,
    };
    const socket = connect(options, () => {
      resolve(socket.getPeerX509Certificate() ?? null);
      socket.destroy();
    });
    socket.on('error', () => resolve(null));
  });

const readRow = async (server: string): Promise<ServerRow | undefined> =>
  (await gateway.admin.query<{ rows: ServerRow[] }>('serverCertificates.list').catch(() => null))?.rows.find(
    (row) => row.server === server,
  );
const waitUntil = (condition: () => Promise<boolean>): Promise<void> =>
  until(condition, WAIT_MS, gateway.output);
const sealgate = (...args: string[]) =>
  promisify(execFile)(process.execPath, [
    PROGRAM,
    'system',
    ...args,
    '--reason',
    'test',
    '--config',
    gateway.settingsFile,
  ]);
const readFingerprint = (name: string): string => new X509Certificate(files.read(name)).fingerprint256;

before(async () => {
  const [portal = 0, acme = 0, challenge = 0, unused = 0] = await Promise.all(
    [1, 2, 3, 4].map(() => freePort()),
  );
  files = serverFiles();
  pebble = startPebble(files, { acme, challenge, unused });
  // Existing certificate files that are named in the settings.
  const existingFiles = { tlsCertificate: files.path('ending.pem'), tlsKey: files.path('server.key') };
  gateway = await runGateway({
    portal: { port: portal, ...existingFiles },
    fetch: { allowPrivate: ['127.0.0.0/8'] },
  });
  ports = { web: Number(new URL(gateway.webUrl).port), portal, acme, challenge, unused };
});
after(async () => {
  pebble?.kill();
  await gateway?.remove();
  files?.remove();
});

describe('the certificate of a web server', () => {
  it('is replaced by an upload when it expires, and is sent with its chain', async () => {
    assert.match(JSON.stringify(await gateway.admin.query('status.overview')), /certificate-ending/);
    await assert.rejects(
      sealgate('upload', 'portal', files.path('local.pem')),
      /for localhost, 127.0.0.1, not for gateway.example.org/,
    );
    writeFileSync(files.path('password'), 'geheim\n');
    await sealgate('upload', 'portal', files.path('server.p12'), '--password-file', files.path('password'));
    assert.equal(
      (await readServerCertificate(ports.portal, files.read('root.pem')))?.fingerprint256,
      readFingerprint('server.pem'),
    );
    await waitUntil(async () => (await readRow('portal'))?.source === 'uploaded');
    assert.doesNotMatch(JSON.stringify(await gateway.admin.query('status.overview')), /certificate-ending/);
  });

  it('keeps its chain and key when only the renewed certificate is uploaded', async () => {
    for (const name of ['ending.pem', 'server.pem']) {
      await sealgate('upload', 'portal', files.path(name));
      await waitUntil(
        async () => (await readServerCertificate(ports.portal))?.fingerprint256 === readFingerprint(name),
      );
      assert.ok(
        await readServerCertificate(ports.portal, files.read('root.pem')),
        'the chain leads to the root',
      );
    }
  });

  it('is obtained by ACME once the CA can reach the gateway, and is renewed without a restart', async () => {
    await waitUntil(() => isListening({ host: '127.0.0.1', port: ports.acme }));
    const request = [
      '--directory',
      `https://127.0.0.1:${ports.acme}/dir`,
      '--names',
      'localhost',
      '--agree-to-terms',
      '--address',
      '127.0.0.1',
    ];
    await sealgate(
      'acme',
      'portal',
      ...request,
      '--trust',
      files.path('root.pem'),
      '--port',
      `${ports.unused}`,
    );
    await waitUntil(async () => Boolean((await readRow('portal'))?.acme?.problem));
    assert.match((await readRow('portal'))?.acme?.problem ?? '', /could not reach this gateway/);
    assert.match(JSON.stringify(await gateway.admin.query('status.overview')), /acme-failed/);
    assert.equal((await readServerCertificate(ports.portal))?.fingerprint256, readFingerprint('server.pem'));

    await sealgate('acme', 'portal', ...request, '--port', `${ports.challenge}`);
    await waitUntil(async () => /Pebble/.test((await readServerCertificate(ports.portal))?.issuer ?? ''));
    const first = (await readServerCertificate(ports.portal))!;
    const order = readAcmeOrder(gateway.layout, 'portal')!;
    assert.equal(first.checkHost('localhost'), 'localhost');
    assert.ok(order.dueAtMs > Date.now());
    assert.ok(order.dueAtMs < first.validToDate.getTime());
    assert.ok(!(await isListening({ host: '127.0.0.1', port: ports.challenge })), 'the port is closed again');

    const readPortalLock = (): string =>
      readFileSync(join(gateway.layout.processLocks, 'portal.json'), 'utf8');
    const lockBefore = readPortalLock();
    saveAcmeOrder(gateway.layout, 'portal', { ...order, dueAtMs: 0 }); // Renewal is due.
    await waitUntil(
      async () => (await readServerCertificate(ports.portal))?.publicKey.equals(first.publicKey) === false,
    );
    assert.equal(readPortalLock(), lockBefore);
    assert.doesNotMatch(JSON.stringify(await gateway.admin.query('status.overview')), /acme-failed/);
  });

  it("comes from the internal CA on request, but never for external users' sites", async () => {
    const useOwnCa = (server: string) =>
      gateway.admin.mutate('serverCertificates.useOwnAuthority', { server, reason: 'test' });
    await assert.rejects(useOwnCa('portal'), /do not trust your own CA/);
    assert.deepEqual(await useOwnCa('web'), { restarts: false });
    await waitUntil(
      async () =>
        /Sealgate/.test((await readServerCertificate(ports.web))?.issuer ?? '') &&
        (await readRow('web'))?.source === 'own-ca',
    );
    const { rows } = await gateway.admin.query<{ rows: unknown[] }>('audit.events', {
      search: 'ServerCertificateSet',
    });
    assert.equal(rows.length, 6, 'three uploads, two ACME setups and the switch to the internal CA');
  });
});
