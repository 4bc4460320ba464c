/**
 * An internal user writes to new external recipients, whose keys are found in OpenLDAP, on an HKP server and in a DNS
 * zone that Unbound validates. OpenSSL and GnuPG read the results.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import {
  type AddressInfo,
  createServer as createTcpServer,
  type Socket,
  type Server as TcpServer,
} from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse, stringify } from 'yaml';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { SourceFindings } from '#node/admin/features/pki/key-search/key-search-service.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { type OpensslCa, opensslCa } from '#test/support/gateway/openssl-ca.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { type Slapd, startSlapd, userLdif } from '#test/support/gateway/slapd.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const gina = 'gina@hkp.example';
const rita = 'rita@hkp.example';
const lena = 'lena@limited.example';
const dora = 'dora@signed.example';
const DNS_TYPE_SMIMEA = 53;
let authority: OpensslCa;
let openPgp: GnupgPartner;
let revoker: GnupgPartner;
let limited: GnupgPartner;
let isLimiting = false;
let dane: OpensslPartner;
let slapd: Slapd;
let resolver: Resolver;
let hkp: Server;
let silentServer: TcpServer;
const silentSockets: Socket[] = [];
let requests: string[] = [];
let gateway: Gateway;

const pemToDer = (pem: Buffer): Buffer =>
  Buffer.from(pem.toString().replace(/-----[^-]+-----|\s/g, ''), 'base64');
const getPort = (server: Server | TcpServer): number => (server.address() as AddressInfo).port;

/** The revocation certificate that GnuPG generates with a key. */
function readRevocation({ folder }: GnupgPartner): { fingerprint: string; armour: string } {
  const [name = ''] = readdirSync(join(folder, 'openpgp-revocs.d'));
  const text = readFileSync(join(folder, 'openpgp-revocs.d', name), 'utf8');
  return { fingerprint: name.replace('.rev', ''), armour: text.replace(/^.*:(?=-----BEGIN)/s, '') };
}

before(async () => {
  authority = opensslCa('Partner');
  authority.issue('bob', bob);
  openPgp = gnupgPartner(gina);
  revoker = gnupgPartner(rita);
  limited = gnupgPartner(lena);
  dane = opensslPartner(dora);
  slapd = await startSlapd();
  const certificates = ['bob', 'issuing'].map((name) =>
    pemToDer(readFileSync(`${authority.folder}/${name}.pem`)),
  );
  slapd.add(userLdif('Bob', bob, certificates));
  const name = createHash('sha256').update('dora').digest('hex').slice(0, 56);
  const data = Buffer.concat([Buffer.from([3, 0, 0]), pemToDer(dane.certificate)]);
  const records = [{ name: `${name}._smimecert`, type: DNS_TYPE_SMIMEA, data }];
  resolver = await startResolver([{ zone: 'signed.example', signed: true, records }]);
  hkp = createServer(({ url = '' }, response) => {
    if (!url.includes('search=0x')) requests.push(url);
    const wanted = new URL(url, 'http://x').searchParams.get('search') ?? '';
    // Serves a revoked key as Hockeypuck does: nothing by address, and only the revocation by fingerprint.
    const { fingerprint, armour } = readRevocation(revoker);
    if (wanted === `0x${fingerprint}`) return void response.end(armour);
    if (wanted === lena && isLimiting) return void response.writeHead(429, { 'retry-after': '1' }).end();
    const owner = new Map([
      [gina, openPgp],
      [lena, limited],
    ]).get(wanted);
    response.writeHead(owner ? 200 : 404);
    response.end(owner?.run(['--armor', '--export', wanted]) ?? '');
  }).listen(0, '127.0.0.1');
  silentServer = createTcpServer((socket) => void silentSockets.push(socket)).listen(0, '127.0.0.1');
  gateway = await runGateway({ fetch: { allowPrivate: ['127.0.0.0/8'], resolver: resolver.server } });
  await addOurDomain(gateway, 'example.org');
  const report = await gateway.admin.mutate<ImportReport>('certificates.import', {
    fileName: 'root.pem',
    base64: authority.root.toString('base64'),
    reason: 'test',
  });
  await gateway.admin.mutate('certificates.setTrust', {
    id: report.entries[0]?.id,
    trust: 'trusted',
    reason: 'test',
  });
  const search = {
    waitMs: 3000,
    never: ['private.example'],
    sources: [
      { kind: 'ldap', name: 'Partner directory', server: slapd.url, addresses: ['partner.example'] },
      { kind: 'dane', name: 'DNS', vouches: true, addresses: ['signed.example'] },
      {
        kind: 'ldap',
        name: 'Silent',
        server: `ldap://127.0.0.1:${getPort(silentServer)}`,
        addresses: ['silent.example'],
      },
      {
        kind: 'hkp',
        name: 'Key server',
        server: `hkp://127.0.0.1:${getPort(hkp)}`,
        vouches: true,
        addresses: ['hkp.example', 'limited.example', 'silent.example', 'private.example'],
      },
    ],
  };
  await gateway.admin.mutate('keySearch.set', { search, reason: 'test' });
});
after(async () => {
  await gateway?.remove();
  await slapd?.stop();
  await resolver?.stop();
  hkp?.close();
  for (const socket of silentSockets) socket.destroy();
  silentServer?.close();
  authority?.remove();
  openPgp?.remove();
  revoker?.remove();
  limited?.remove();
  dane?.remove();
});

async function sendTo(...to: string[]): Promise<void> {
  const mail = `From: ${alice}\r\nTo: ${to}\r\nSubject: first mail\r\nMessage-ID: <${to[0]}>\r\n\r\nhello ${to}\r\n`;
  await submit(gateway.insidePort, { from: alice, to, mail });
}

const waitForDeferral = (reason: RegExp): Promise<void> =>
  until(
    async () => {
      const { status } = await gateway.admin.query<{ status: GatewayStatus }>('status.overview');
      return status.line.waits.some((wait) => reason.test(wait.reason));
    },
    60_000,
    () => gateway.output(),
  );

interface Found {
  readonly mail: {
    readonly decision: { readonly recipients: readonly { readonly reasons: readonly string[] }[] } | null;
  };
}

async function readTraceReasons(recipient: string): Promise<string> {
  const listMessages = (): Promise<{ rows: { spoolId: string }[] }> =>
    gateway.admin.query('mails.list', { search: recipient });
  await until(
    async () => (await listMessages()).rows.length > 0,
    30_000,
    () => gateway.output(),
  );
  const [row] = (await listMessages()).rows;
  const { mail } = await gateway.admin.query<Found>('mails.get', { spoolId: row?.spoolId });
  return JSON.stringify(mail.decision?.recipients.flatMap(({ reasons }) => reasons));
}

describe('the first message to a recipient whose key is unknown', () => {
  it("is encrypted with the certificate from the recipient's directory", async () => {
    await sendTo(bob);
    const arrived = await gateway.arrival(bob);
    assert.match(authority.decrypt('bob', arrived.raw), /hello bob@partner\.example/);
    assert.match(await readTraceReasons(bob), /key lookup: Partner directory: key found/);
    const { rows } = await gateway.admin.query<{ rows: { id: string }[] }>('certificates.list', {
      search: bob,
    });
    const detail = await gateway.admin.query<{ history: { reason: string }[] }>('certificates.get', {
      id: rows[0]?.id,
    });
    assert.match(detail.history.at(-1)?.reason ?? '', /^found at Partner directory for the message /);
  });

  it('is encrypted with the OpenPGP key from a server that the administrator trusts', async () => {
    await sendTo(gina);
    const arrived = await gateway.arrival(gina);
    const armour =
      /-----BEGIN PGP MESSAGE-----[\s\S]+-----END PGP MESSAGE-----/.exec(arrived.text)?.[0] ?? '';
    assert.match(openPgp.decrypt(armour).output, /hello gina@hkp\.example/);
  });

  it("is encrypted with the certificate from the recipient's signed DNS zone", async () => {
    await sendTo(dora);
    const arrived = await gateway.arrival(dora);
    const decrypted = dane.run(['cms', '-decrypt', '-recip', 'cert.pem', '-inkey', 'key.pem'], arrived.raw);
    assert.match(decrypted.toString('latin1'), /hello dora@signed\.example/);
  });

  it('waits while the server limits the rate, without holding up other recipients', async () => {
    isLimiting = true;
    await sendTo(lena, bob);
    await gateway.arrival(bob, ({ text }) => text.includes(lena));
    await waitForDeferral(/key lookup failed: Key server: HTTP status 429/);
    isLimiting = false;
    const { text } = await gateway.arrival(lena);
    const armour = /-----BEGIN PGP MESSAGE-----[\s\S]+-----END PGP MESSAGE-----/.exec(text)?.[0] ?? '';
    assert.match(limited.decrypt(armour).output, /hello lena@limited\.example/);
    assert.equal(gateway.delivered.filter((mail) => mail.text.includes(lena)).length, 2);
  });

  it('waits for an unresponsive server, and is bounced with that reason after the timeout', async () => {
    await sendTo('sam@silent.example');
    await waitForDeferral(/key lookup failed: Silent: no answer/);
    await gateway.stop();
    const settings = parse(readFileSync(gateway.settingsFile, 'utf8'));
    writeFileSync(gateway.settingsFile, stringify({ ...settings, protect: { lookupWaitMs: 1000 } }));
    await gateway.start();
    const { text } = await gateway.arrival(alice, (mail) => mail.text.includes('sam@silent.example'));
    assert.match(text, /Status: 4\.4\.3/);
    assert.match(await readTraceReasons('sam@silent.example'), /key lookup failed: Silent: no answer/);
  });

  it('causes no lookup for addresses marked as private, and no repeated lookup', async () => {
    requests = [];
    await sendTo('paul@private.example');
    await gateway.arrival(alice, ({ text }) => text.includes('paul@private.example'));
    assert.deepEqual(requests, []);
    for (const attempt of ['first message', 'second message']) {
      await sendTo('nobody@hkp.example');
      await gateway.arrival(alice, ({ text }) => text.includes('nobody@hkp.example'));
      assert.equal(requests.length, 1, attempt);
    }
  });
});

describe('an external user’s OpenPGP key', () => {
  it('is no longer encrypted to once the key server has its revocation, which is noticed without any mail', async () => {
    const publicKey = revoker.run(['--armor', '--export', rita]);
    const file = { fileName: 'rita.asc', base64: publicKey.toString('base64'), reason: 'compared' };
    const { entries } = await gateway.admin.mutate<ImportReport>('certificates.import', file);
    assert.equal(entries[0]?.outcome, 'imported');
    assert.equal(entries[0]?.note, '');
    const readDetail = (): Promise<{ revoked: boolean; history: { reason: string }[] }> =>
      gateway.admin.query('certificates.get', { id: entries[0]?.id });
    await until(
      async () => (await readDetail()).revoked,
      60_000,
      () => gateway.output(),
    );
    assert.equal((await readDetail()).history[0]?.reason, 'found at Key server');
    await sendTo(rita);
    await assert.doesNotReject(
      gateway.arrival(alice, ({ text }) => text.includes(rita)),
      'Alice gets a bounce',
    );
    const { code, out } = await cli('--config', gateway.settingsFile)('certs', 'find', rita);
    assert.match(out, /<rita@hkp\.example> +revoked +Its owner revoked it/);
    assert.equal(code, 1);
  });

  it('is revoked when an administrator imports its revocation certificate', async () => {
    const importRevocation = async (partner: GnupgPartner) => {
      const file = {
        fileName: 'x.rev',
        base64: btoa(readRevocation(partner).armour),
        reason: 'by telephone',
      };
      return (await gateway.admin.mutate<ImportReport>('certificates.import', file)).entries[0];
    };
    const entry = await importRevocation(limited);
    assert.equal(entry?.outcome, 'imported');
    assert.equal(entry?.revoked, true);
    assert.deepEqual(entry?.about?.addresses, [lena]);
    assert.equal(
      (await gateway.admin.query<{ revoked: boolean }>('certificates.get', { id: entry?.id })).revoked,
      true,
    );
    assert.equal((await importRevocation(limited))?.outcome, 'already-known');
    const stranger = gnupgPartner('nobody@elsewhere.example');
    try {
      assert.equal((await importRevocation(stranger))?.outcome, 'refused');
    } finally {
      stranger.remove();
    }
  });
});

describe('the key server and directory commands', () => {
  it('add and remove a server, find a key on it, and set the time limit', async () => {
    const run = cli('--config', gateway.settingsFile);
    const server = `hkp://127.0.0.1:${getPort(hkp)}`;
    const reasonArgs = ['--reason', 'test'];
    assert.match(
      await expectSuccess(run('key-servers', 'add', 'hkp', server, '--name', 'Second', ...reasonArgs)),
      /added: Second/,
    );
    assert.match(await expectSuccess(run('key-servers')), /Second +hkp +hkp:.* everyone +checked first/);
    assert.match(
      await expectSuccess(run('certs', 'find', gina)),
      /Second +openpgp\/[0-9a-f]+ +Bob <gina@hkp\.example>/,
    );
    assert.equal((await run('certs', 'find', 'nobody@hkp.example')).code, 1);
    await expectSuccess(run('key-servers', 'limits', '--wait', '5', ...reasonArgs));
    await expectSuccess(run('key-servers', 'remove', 'second', ...reasonArgs));
    const listed = await expectSuccess(run('key-servers'));
    assert.ok(!listed.includes('Second'));
    assert.ok(listed.includes('waits 5 seconds'));
    assert.ok(listed.includes('private.example'));
    assert.equal((await run('key-servers', 'add', 'ldap', ...reasonArgs)).code, 2);
  });

  it('import a list of users from an LDAP directory, after a preview', async () => {
    const run = cli('--config', gateway.settingsFile);
    const importArgs = ['people', 'import-from', slapd.url, '--list', 'Partners'];
    assert.match(
      await expectSuccess(run(...importArgs)),
      /List Partners: 1 user .*1 new[\s\S]*Nothing has been changed/,
    );
    assert.match(await expectSuccess(run(...importArgs, '--yes', '--reason', 'test')), /imported/);
    assert.match(await expectSuccess(run('people', 'lists')), /Partners +people +1 /);
    const wrong = await run(...importArgs, '--base', 'dc=nowhere');
    assert.match(wrong.err, /the search base does not exist/);
  });
});

describe('a manual search', () => {
  it("shows each server's keys and imports the selected one", async () => {
    const findings = await gateway.admin.mutate<SourceFindings[]>('keySearch.find', { address: gina });
    const [found] = findings;
    assert.equal(found?.source, 'Key server');
    assert.deepEqual(found?.keys[0]?.entry.about?.addresses, [gina]);
    const report = await gateway.admin.mutate<ImportReport>('certificates.import', {
      fileName: 'Key server',
      base64: found?.keys[0]?.base64,
      reason: 'found at Key server',
    });
    assert.equal(report.entries[0]?.what, 'openpgp-key');
  });
});
