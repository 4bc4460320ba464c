/**
 * Revocation information from external CAs reaches the reader: partitioned CRLs, delta CRLs, OCSP responses, and the
 * absence of any. The running gateway fetches the CRLs from the test's HTTP server, `openssl ocsp` is the responder,
 * and OpenSSL signs the messages.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { type AddressInfo, createServer as createSilentServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse, stringify } from 'yaml';
import { statusAlerts } from '#node/admin/features/monitoring/status/status-alerts.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { freePort } from '#test/support/free-port.ts';
import { keepProcessDown } from '#test/support/gateway/keep-process-down.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import {
  DAY,
  intermediateCa,
  pem,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import {
  type CrlShape,
  distributionPoints,
  makeCrl,
} from '#test/support/node/formats/crypto/x509/build-crl.ts';
import { manyCrlEntries } from '#test/support/node/formats/crypto/x509/large-crl.ts';
import { aiaExtension, opensslResponder } from '#test/support/node/pki/revocation/openssl-responder.ts';
import { statusLine } from './threat-stage.ts';

const alice = 'alice@example.org';
const WAIT_MS = 60_000;
const SILENCE_MS_MAX = 45_000; // Allows for two messages on a busy machine. Without limits, the wait would never end.
/** The process idles at about 60 MB, and should hold only one copy of the CRL. */
const VALIDATE_MB_MAX = 250;
const nowMs = Math.floor(Date.now() / 1000) * 1000;
const validity = { notBefore: nowMs - 10 * DAY, notAfter: nowMs + 10 * DAY };
const folder = mkdtempSync(join(tmpdir(), 'sealgate-revocation-'));
const ca = root({ name: 'Parted CA', ...validity });
const servedFiles = new Map<string, Uint8Array>();
/** CRLs whose second half is held back until a promise resolves. */
const stalled = new Map<string, Promise<void>>();
const stalledPaths = new Set<string>();
let server: Server;
let gateway: Gateway;
let urlOf: (path: string) => string;
let messageCount = 0;

before(async () => {
  server = createServer(async ({ url = '' }, response) => {
    const list = servedFiles.get(url);
    response.writeHead(list ? 200 : 503, { 'content-type': 'application/pkix-crl', 'retry-after': '1' });
    if (!list || !stalled.has(url)) return void response.end(list);
    response.write(list.subarray(0, list.length / 2));
    stalledPaths.add(url);
    await stalled.get(url);
    response.end(list.subarray(list.length / 2));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  urlOf = (path) => `http://127.0.0.1:${port}${path}`;
  gateway = await runGateway({ fetch: { allowPrivate: ['127.0.0.0/8'] } });
  await addOurDomain(gateway, 'example.org');
  const report = await gateway.admin.mutate<ImportReport>('certificates.import', {
    fileName: 'root.pem',
    base64: Buffer.from(pem(ca.certificate.der)).toString('base64'),
    password: '',
    reason: 'test',
  });
  const id = report.entries[0]?.id;
  await gateway.admin.mutate('certificates.setTrust', { id, trust: 'trusted', reason: 'test' });
});
after(async () => {
  await gateway?.remove();
  server?.close();
  rmSync(folder, { recursive: true, force: true });
});

function createCertificate(name: string, listPath: string | null, ocsp?: string): TestCertificate {
  const lists = listPath === null ? [] : [distributionPoints({ at: urlOf(listPath) })];
  const more = [...lists, ...(ocsp === undefined ? [] : [aiaExtension({ ocsp })])];
  const usage = ['digitalSignature', 'keyAgreement'] as const;
  return userCertificate(ca, { name, mail: [`${name}@partner.example`], usage, more, ...validity });
}

function publishCrl(path: string, shape: CrlShape): void {
  servedFiles.set(path, makeCrl(ca, { thisUpdateMs: nowMs - DAY, ...shape }));
}

/** The status that alice sees on a message from this signer. */
async function sendSignedAndReadStatus(name: string, { certificate, key }: TestCertificate): Promise<string> {
  const path = (file: string): string => join(folder, file);
  writeFileSync(path('cert.pem'), pem(certificate.der));
  writeFileSync(path('key.pem'), key.export({ format: 'pem', type: 'pkcs8' }));
  const from = `${name}@partner.example`;
  const subject = `${++messageCount} by ${name}`;
  const names = ['-from', from, '-to', alice, '-subject', subject];
  const args = ['cms', '-sign', '-signer', path('cert.pem'), '-inkey', path('key.pem'), ...names];
  const text = execFileSync('openssl', args, { input: 'Content-Type: text/plain\r\n\r\nhello\r\n' });
  const mail = text.toString('latin1').replace(/\r?\n/g, '\r\n');
  await submit(gateway.outsidePort, { from, to: [alice], mail });
  return statusLine(await gateway.arrival(alice, (m) => m.text.includes(` ${subject}\r\n`)));
}

describe('a signature under a CA that partitions its CRL', () => {
  it("is checked against its certificate's partition, regardless of other known partitions", async () => {
    const ann = createCertificate('ann', '/1.crl');
    const ben = createCertificate('ben', '/2.crl');
    publishCrl('/1.crl', { at: urlOf('/1.crl') });
    publishCrl('/2.crl', { at: urlOf('/2.crl'), revoked: [ben.certificate] });
    assert.match(await sendSignedAndReadStatus('ann', ann), /status=verified; signature=valid/);
    assert.match(await sendSignedAndReadStatus('ben', ben), /signature=not-verified; .*problem=revoked/);
  });

  it('is neither valid nor invalid while its partition is unavailable, and a reply waits for it', async () => {
    const cyd = createCertificate('cyd', '/gone.crl');
    assert.match(
      await sendSignedAndReadStatus('cyd', cyd),
      /signature=not-verified; .*problem=revocation-unknown/,
    );
    assert.match(gateway.delivered.at(-1)?.text ?? '', /^Subject: \[certificate revocation not checked\]/m);
    assert.match(await sendSignedAndReadStatus('other', cyd), /problem=address-mismatch/);
    const listCertificates = () =>
      gateway.admin.query<{ rows: unknown[] }>('certificates.list', { search: 'cyd@' });
    await until(
      async () => (await listCertificates()).rows.length > 0,
      WAIT_MS,
      () => gateway.output(),
    );
    assert.deepEqual(await listWaitingMailAlerts(), [], 'a signature alone raises no alert');
    const mail = 'From: alice@example.org\r\nSubject: to cyd\r\n\r\nhello\r\n';
    await submit(gateway.insidePort, { from: alice, to: ['cyd@partner.example'], mail });
    await until(
      async () =>
        (await listPipelineWaits()).some(({ reason }) =>
          /revocation check failed: .*gone.crl: status 503/.test(reason),
        ),
      WAIT_MS,
      () => gateway.output(),
    );
    assert.match(
      (await listWaitingMailAlerts()).join(),
      /1 message is waiting: .*gone.crl: status 503.*Allow outbound HTTP to that URL/,
    );
    publishCrl('/gone.crl', { at: urlOf('/gone.crl') });
    assert.match(
      (await gateway.arrival('cyd@partner.example')).text,
      /smime-type="?(?:authE|e)nveloped-data/,
    );
  });
});

describe('a signature whose certificate was revoked after the base CRL', () => {
  it('is found to be revoked through the delta CRL that the base CRL names', async () => {
    const dan = createCertificate('dan', '/base.crl');
    const scope = { at: urlOf('/base.crl') };
    publishCrl('/base.crl', { ...scope, number: 5, deltaAt: urlOf('/changes.crl') });
    publishCrl('/changes.crl', { ...scope, number: 6, changesSince: 5, revoked: [dan.certificate] });
    assert.match(await sendSignedAndReadStatus('dan', dan), /problem=revoked/);
  });
});

describe('a signature under a CA without CRLs', () => {
  it('is valid, and the status says that revocation could not be checked', async () => {
    const status = await sendSignedAndReadStatus('eve', createCertificate('eve', null));
    assert.match(status, /status=verified; signature=valid; .*revocation=unchecked/);
  });
});

describe('a signature under a CA with an OCSP responder', () => {
  it('is valid or revoked as the responder says, even if the CRL does not list the revocation yet', async () => {
    const port = await freePort();
    const ocsp = `http://127.0.0.1:${port}/`;
    publishCrl('/late.crl', {});
    const fay = createCertificate('fay', '/late.crl', ocsp);
    const gus = createCertificate('gus', '/late.crl', ocsp);
    const certificates = { good: [fay.certificate], revoked: [gus.certificate] };
    const stop = await opensslResponder({ port, ca, signer: ca, ...certificates });
    try {
      assert.match(await sendSignedAndReadStatus('fay', fay), /status=verified; signature=valid/);
      assert.match(await sendSignedAndReadStatus('gus', gus), /signature=not-verified; .*problem=revoked/);
    } finally {
      await stop();
    }
  });

  it('falls back to the CRL if the responder times out, and is unconfirmed without one', async () => {
    const silent = createSilentServer();
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    const ocsp = `http://127.0.0.1:${(silent.address() as AddressInfo).port}/`;
    publishCrl('/instead.crl', {});
    const started = performance.now();
    const hal = createCertificate('hal', '/instead.crl', ocsp);
    const ida = createCertificate('ida', null, ocsp);
    try {
      assert.match(await sendSignedAndReadStatus('hal', hal), /status=verified; signature=valid/);
      assert.match(
        await sendSignedAndReadStatus('ida', ida),
        /signature=not-verified; .*problem=revocation-unknown/,
      );
      assert.ok(performance.now() - started < SILENCE_MS_MAX);
    } finally {
      silent.close();
    }
  });
});

describe('a signature under a CA with a 20 MB CRL', () => {
  it('is checked against it while other mail flows, and the CRL stays small in memory', async () => {
    const lea = createCertificate('lea', '/large.crl');
    const max = createCertificate('max', '/large.crl');
    publishCrl('/large.crl', { lines: manyCrlEntries(nowMs - DAY, [max.certificate]) });
    assert.ok(servedFiles.get('/large.crl')!.length > 20_000_000);
    // The second half is served only after other mail has been delivered.
    const otherMailDelivered = Promise.withResolvers<void>();
    stalled.set('/large.crl', otherMailDelivered.promise);
    const status = sendSignedAndReadStatus('lea', lea);
    await until(
      () => stalledPaths.has('/large.crl'),
      WAIT_MS,
      () => gateway.output(),
    );
    for (const subject of ['one', 'two', 'three']) {
      const mail = `From: news@partner.example\r\nTo: ${alice}\r\nSubject: ${subject} meanwhile\r\n\r\nhello\r\n`;
      await submit(gateway.outsidePort, { from: 'news@partner.example', to: [alice], mail });
      await gateway.arrival(alice, (m) => m.text.includes(` ${subject} meanwhile\r\n`));
    }
    otherMailDelivered.resolve();
    assert.match(await status, /status=verified; signature=valid/);
    assert.match(await sendSignedAndReadStatus('max', max), /problem=revoked/);
    const pid = readLockHolder(gateway.layout.root, 'validate')?.pid;
    const peakMb = Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;
    assert.ok(peakMb < VALIDATE_MB_MAX, `${peakMb} MB`);
  });
});

const listWaitingMailAlerts = async (): Promise<string[]> =>
  statusAlerts((await gateway.admin.query<{ status: GatewayStatus }>('status.overview')).status, Date.now())
    .filter(({ code }) => code === 'mails-waiting')
    .map(({ sentence }) => sentence);

const listPipelineWaits = async () =>
  (await gateway.admin.query<{ status: GatewayStatus }>('status.overview')).status.line.waits;

describe("a signature without its issuer's certificate", () => {
  it('is verified with the certificates downloaded from its issuer URL, and its certificate is stored for replies', async () => {
    const middle = intermediateCa(ca, 'Middle', validity);
    const more = [aiaExtension({ issuer: urlOf('/middle.cer') })];
    const low = intermediateCa(middle, 'Low', { more, ...validity });
    servedFiles.set('/middle.cer', middle.certificate.der);
    servedFiles.set('/low.pem', Buffer.from(pem(low.certificate.der)));
    const usage = ['digitalSignature', 'keyAgreement'] as const;
    const kim = userCertificate(low, {
      name: 'kim',
      mail: ['kim@partner.example'],
      usage,
      more: [aiaExtension({ issuer: urlOf('/low.pem') })],
      ...validity,
    });
    assert.match(await sendSignedAndReadStatus('kim', kim), /status=verified; signature=valid/);
    await until(
      async () => {
        const { rows } = await gateway.admin.query<{ rows: readonly { usable: boolean }[] }>(
          'certificates.list',
          {
            search: 'kim@',
          },
        );
        return rows.some(({ usable }) => usable);
      },
      WAIT_MS,
      () => gateway.output(),
    );
  });
});

describe('without the process that checks revocation', () => {
  it('no signature is valid, even from a recently validated signer, and mail to be encrypted waits', async () => {
    publishCrl('/known.crl', {});
    const jan = createCertificate('jan', '/known.crl');
    assert.match(await sendSignedAndReadStatus('jan', jan), /status=verified; signature=valid/);
    const restoreProcess = keepProcessDown(gateway, 'validate');
    try {
      assert.match(
        await sendSignedAndReadStatus('jan', jan),
        /signature=not-verified; .*problem=revocation-unknown/,
      );
      // A message that must be encrypted to jan waits.
      const mail = 'From: alice@example.org\r\nSubject: to jan\r\n\r\nhello\r\n';
      await submit(gateway.insidePort, { from: alice, to: ['jan@partner.example'], mail });
      await until(
        async () =>
          (await listPipelineWaits()).some(({ reason }) => /validate process is not responding/.test(reason)),
        WAIT_MS,
        () => gateway.output(),
      );
    } finally {
      restoreProcess();
    }
    const { text } = await gateway.arrival('jan@partner.example');
    assert.match(text, /smime-type="?(?:authE|e)nveloped-data/);
    assert.match(await sendSignedAndReadStatus('jan', jan), /signature=valid/);
  });
});

describe('a reply to someone whose CA stays unreachable', () => {
  it('bounces after the wait, and the bounce and the trace name the cause', async () => {
    const to = 'ned@partner.example';
    await sendSignedAndReadStatus('ned', createCertificate('ned', '/blocked.crl'));
    const mail = 'From: alice@example.org\r\nSubject: to ned\r\n\r\nhello\r\n';
    await submit(gateway.insidePort, { from: alice, to: [to], mail });
    await until(
      async () => /blocked.crl/.test((await listWaitingMailAlerts()).join()),
      WAIT_MS,
      () => gateway.output(),
    );
    await gateway.stop();
    const settings = parse(readFileSync(gateway.settingsFile, 'utf8'));
    writeFileSync(
      gateway.settingsFile,
      stringify({ ...settings, protect: { ...settings.protect, lookupWaitMs: 1000 } }),
    );
    await gateway.start();
    const bounce = await gateway.arrival(alice, ({ text }) => text.includes('Status: 4.7.5'));
    assert.match(
      decodeQuotedPrintable(bounce.text).replace(/\s+/g, ' '),
      /check whether the recipient.* has been revoked/,
    );
    const run = cli('--config', gateway.settingsFile);
    let trace = '';
    await until(
      async () => {
        const { rows } = await gateway.admin.query<{ rows: { spoolId: string }[] }>('mails.list', { to });
        trace = rows[0] ? await expectSuccess(run('trace', rows[0].spoolId)) : '';
        return /revocation check failed: .*blocked.crl: status 503/.test(trace);
      },
      WAIT_MS,
      () => trace,
    );
  });
});
