/** Every kind of TLS client follows the published roots, against a real server and certificates from OpenSSL. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { BlockList } from 'node:net';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { type ConnectionOptions, getCACertificates } from 'node:tls';
import { createTlsOptionsProvider } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { connectTls } from '#node/platform/fetch/connect-tls.ts';
import { withDirectory } from '#node/platform/fetch/directory-connection.ts';
import { sendHttp } from '#node/platform/fetch/http-client.ts';
import { publicCas } from '#node/platform/fetch/public-cas.ts';
import { buildTlsOptions } from '#node/platform/fetch/trust-options.ts';
import type { TlsRoot } from '#node/platform/levels/tls-roots.ts';
import { openSyslog } from '#node/platform/syslog/syslog-connection.ts';
import { until } from '#test/support/gateway/until.ts';
import { type TlsCa, tlsCa } from '#test/support/node/mail/receive/tls-ca.ts';
import { publishTlsRoots, toTlsRoot } from '#test/support/node/pki/tls-roots.ts';

const host = 'localhost';
let ca: TlsCa;
let crossSigner: TlsCa;
let server: Server;
let port: number;

before(async () => {
  ca = tlsCa('Public');
  crossSigner = tlsCa('Older');
  const cross = execFileSync('openssl', ['x509', '-CA', 'c1.pem', '-CAkey', 'c1.key', '-set_serial', '7'], {
    cwd: crossSigner.folder,
    input: ca.root,
    stdio: 'pipe',
  });
  const { cert, key } = ca.issue([host], { use: 'serverAuth' });
  // Like many servers, it sends its chain out of order.
  const [leaf = '', issuing = ''] = cert.split(/(?=-----BEGIN)/);
  server = createServer({ cert: leaf + cross + issuing, key }, (_, response) => response.end()).listen(
    0,
    '127.0.0.1',
  );
  server.on('clientError', (_, socket) => socket.end(LDAP_BIND_SUCCESS));
  await once(server, 'listening');
  ({ port } = server.address() as AddressInfo);
});
after(() => {
  server.close().closeAllConnections();
  ca.remove();
  crossSigner.remove();
});

const LDAP_BIND_SUCCESS = Buffer.from('300c02010261070a010004000400', 'hex');

const publishRoots = (content: TlsRoot[] | string): void => publishTlsRoots(ca.folder, content);

async function handshake(options: ConnectionOptions): Promise<void> {
  const socket = connectTls({ host, port, ...options });
  await once(socket, 'secureConnect');
  socket.destroy();
}

const smtpLevels = createTlsOptionsProvider(null);
const CLIENTS: Record<string, () => Promise<unknown>> = {
  SMTP: () => handshake(smtpLevels('verified')),
  async HTTPS() {
    const request = {
      url: new URL(`https://${host}:${port}/`),
      method: 'GET',
      headers: {},
      idleTimeoutMs: 30_000,
      signal: AbortSignal.timeout(30_000),
    };
    (await sendHttp(request, { isAllowed: () => true })).resume();
  },
  'HTTPS with a client certificate'() {
    const { cert, key } = ca.issue(['client.example']);
    return handshake(buildTlsOptions(host, { extraCas: [], identity: { certificate: cert, key } }));
  },
  LDAP() {
    const loopback = new BlockList();
    loopback.addAddress('127.0.0.1');
    const directory = {
      server: `ldaps://${host}:${port}`,
      user: { dn: 'cn=a', password: 'b' },
      bytesMax: 1000,
    };
    return withDirectory(directory, loopback, AbortSignal.timeout(30_000), async () => {});
  },
  syslog: async () =>
    (await openSyslog({ transport: 'tls', host, port }, settingsSchema.parse({}))).destroy(),
};

for (const [name, connectClient] of Object.entries(CLIENTS)) {
  it(`${name} honours added, removed and distrusted roots, and distrust dates`, async () => {
    publishRoots([toTlsRoot(ca)]);
    await connectClient();
    publishRoots([]);
    await assert.rejects(connectClient, /issuer certificate/);
    publishRoots([toTlsRoot(crossSigner)]);
    await connectClient();
    publishRoots([toTlsRoot(crossSigner), toTlsRoot(ca, { isDistrusted: true })]);
    await assert.rejects(connectClient, /unsuitable certificate purpose/);
    publishRoots([toTlsRoot(crossSigner, { distrustAfter: 0 })]);
    await assert.rejects(connectClient, /distrusted for this certificate/);
    publishRoots([
      toTlsRoot(crossSigner, { isDistrusted: true }),
      toTlsRoot(ca, { distrustAfter: Date.now() }),
    ]);
    await connectClient();
  });
}

it('adds the CAs of a CA file, except a distrusted root', async () => {
  const file = join(ca.folder, 'bundle.pem');
  writeFileSync(file, ca.root);
  const levels = createTlsOptionsProvider(file);
  publishRoots([]);
  await handshake(levels('verified'));
  await assert.rejects(handshake({ ...levels('verified'), servername: 'other.example' }), /altnames/);
  publishRoots([toTlsRoot(ca, { isDistrusted: true })]);
  await assert.rejects(handshake(levels('verified')), /unsuitable certificate purpose/);
  await handshake(levels('opportunistic'));
  await handshake(buildTlsOptions(host, { exclusiveCas: ca.root, extraCas: [] }));
});

it('stops trusting a CA that is removed from the CA file', async () => {
  const file = join(ca.folder, 'changing.pem');
  writeFileSync(file, ca.root);
  const levels = createTlsOptionsProvider(file);
  publishRoots([]);
  const optionsBefore = levels('verified');
  await handshake(optionsBefore);
  writeFileSync(file, '');
  const hasChanged = () => levels('verified').secureContext !== optionsBefore.secureContext;
  await until(hasChanged, 30_000, () => 'the file was not read again');
  await assert.rejects(handshake(levels('verified')), /issuer certificate/);
});

/** Connects to a server that sends exactly these certificates. */
async function presentChain(key: string, chain: string[], extraCas: string[] = []): Promise<void> {
  const peer = createServer({ cert: chain.join(''), key }).listen(0, '127.0.0.1');
  await once(peer, 'listening');
  try {
    await handshake({ ...buildTlsOptions(host, { extraCas }), port: (peer.address() as AddressInfo).port });
  } finally {
    peer.close().closeAllConnections();
  }
}

/** Signs a certificate again, with a key of the cross-signer. */
const reissue = (input: string, options: string): string =>
  execFileSync('openssl', ['x509', ...options.split(' ')], {
    cwd: crossSigner.folder,
    input,
    stdio: 'pipe',
    encoding: 'utf8',
  });

/** OpenSSL cross-signs only self-signed certificates. */
const expiredCopy = (issuing: string): string =>
  reissue(
    reissue(issuing, `-key ${ca.folder}/c2.key -ext basicConstraints`),
    '-CA c2.pem -CAkey c2.key -days -1',
  );

it('applies a distrust date despite misleading certificates in the chain', async () => {
  const { cert, key } = ca.issue([host], { use: 'serverAuth' });
  const [leaf = '', issuing = ''] = cert.split(/(?=-----BEGIN)/);
  writeFileSync(
    join(crossSigner.folder, 'no-ids'),
    'basicConstraints=CA:TRUE\nsubjectKeyIdentifier=none\nauthorityKeyIdentifier=none\n',
  );
  publishRoots([toTlsRoot(ca, { distrustAfter: 0 }), toTlsRoot(crossSigner)]);
  for (const chain of [
    [cert, reissue(ca.root, '-key c1.key -clrext -extfile no-ids')], // The key of another listed root.
    [cert, reissue(ca.root, '-key c2.key -clrext -extfile no-ids')], // An unknown key.
    [leaf, expiredCopy(issuing), issuing], // A dead end.
  ])
    await assert.rejects(presentChain(key, chain), /distrusted for this certificate/);
});

it('accepts ordinary chains while another root has a distrust date', async () => {
  const { cert, key } = ca.issue([host], { use: 'serverAuth' });
  const [leaf = '', issuing = ''] = cert.split(/(?=-----BEGIN)/);
  const rootWithDistrustDate = toTlsRoot({ root: getCACertificates('bundled')[0]! }, { distrustAfter: 0 });
  const cross = reissue(ca.root, '-CA c1.pem -CAkey c1.key');
  for (const root of [ca, crossSigner]) {
    publishRoots([rootWithDistrustDate, toTlsRoot(root)]);
    await presentChain(key, [leaf, issuing, cross]);
    await presentChain(key, [leaf, cross, issuing]);
    await presentChain(key, [leaf, expiredCopy(issuing), issuing, cross]);
  }
  publishRoots([rootWithDistrustDate]);
  await presentChain(key, [cert], [crossSigner.root + ca.root]);
  await presentChain(key, [leaf], [issuing]);
  const selfSigned = ca.issue([host], { use: 'serverAuth', selfSigned: true });
  await presentChain(selfSigned.key, [selfSigned.cert], [selfSigned.cert]);
});

it('verifies the signatures of a chain once, until a certificate expires or the roots change', async (t) => {
  const verify = t.mock.method(X509Certificate.prototype, 'verify');
  const { cert, key } = ca.issue([host], { use: 'serverAuth' });
  const [leaf = '', issuing = ''] = cert.split(/(?=-----BEGIN)/);
  const roots = [toTlsRoot(ca), toTlsRoot(crossSigner, { distrustAfter: 0 })];
  publishRoots(roots);
  await presentChain(key, [leaf, issuing]);
  assert.ok(verify.mock.callCount() > 0);
  verify.mock.resetCalls();
  await presentChain(key, [leaf, issuing]);
  assert.equal(verify.mock.callCount(), 0);

  // OpenSSL keeps the real time, so only the remembered path is at stake.
  const afterExpiryMs = new X509Certificate(issuing).validToDate.getTime() + 1;
  const now = t.mock.method(Date, 'now', () => afterExpiryMs);
  await assert.rejects(presentChain(key, [leaf, issuing]), /distrusted for this certificate/);
  now.mock.restore();

  publishRoots(roots);
  await presentChain(key, [leaf, issuing]);
  publishRoots([toTlsRoot(ca, { distrustAfter: 0 })]);
  await assert.rejects(presentChain(key, [leaf, issuing]), /distrusted for this certificate/);
});

it("does not fall back to Node.js's roots if the list is empty or damaged", () => {
  for (const content of ['', '[]', 'null', '[{"der":', '[{}]']) {
    publishRoots(content);
    assert.deepEqual(new Set(publicCas()), new Set(getCACertificates('extra')), content);
  }
});

it("adds the system's CAs only if Node.js is configured to use them", () => {
  const file = join(ca.folder, 'system.pem');
  writeFileSync(file, ca.root);
  const script =
    "import('#node/platform/fetch/public-cas.ts').then(({ publicCas }) => console.log(publicCas().join()))";
  for (const option of ['', '--use-openssl-ca', '--use-system-ca']) {
    const env = { NODE_OPTIONS: option, SSL_CERT_FILE: file };
    const cas = execFileSync(process.execPath, ['-e', script], { env, encoding: 'utf8' });
    assert.equal(cas.includes(ca.root.trim()), option !== '', option);
  }
});
