/**
 * Runs GnuPG and a key server in their own network namespace (wkd.test.ts), where the test controls the names, the
 * resolver and the system's trusted CAs. Exits with 0 on success.
 */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { provisionOpenPgpKey } from '#node/pki/ca/openpgp-keys.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { ALICE, BERT, publishedUsers } from '#test/support/node/partners/key-server/published-users.ts';
import { runningKeyServer } from '#test/support/node/partners/key-server/running-key-server.ts';
import { meta } from '#test/support/node/pki/ca/scratch-gateway.ts';

/** `example.org` by the advanced method, `one.example.org` by the direct one. */
const HOSTS = ['openpgpkey.example.org', 'one.example.org'];

const CAROL = 'carol@one.example.org';
const users = await publishedUsers();
const carol = { address: CAROL, name: 'Carol', language: 'en' } as const;
await provisionOpenPgpKey(users.gateway.ports, carol, meta({ atMs: Date.now() }));
await users.update();
const gnupg = new Gnupg('gpg');
const pathTo = (name: string): string => join(gnupg.home, name);

const names = HOSTS.map((host) => `DNS:${host}`).join(',');
const request = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', '-subj', '/CN=test CA'];
const files = ['-keyout', pathTo('tls.key'), '-out', pathTo('tls.pem'), '-addext', `subjectAltName=${names}`];
execFileSync('openssl', [...request, ...files], { stdio: 'pipe' });
mkdirSync(pathTo('trusted-cas'));
writeFileSync(pathTo('trusted-cas/ca-certificates.crt'), readFileSync(pathTo('tls.pem')));
writeFileSync(pathTo('hosts'), HOSTS.map((host) => `127.0.0.1 ${host}\n`).join(''));
writeFileSync(pathTo('resolv.conf'), 'nameserver 127.0.0.1\n');
for (const [from, to] of [
  ['hosts', '/etc/hosts'],
  ['resolv.conf', '/etc/resolv.conf'],
  ['trusted-cas', '/etc/ssl/certs'],
] as const)
  execFileSync('mount', ['--bind', pathTo(from), to]);

/** Without an `openpgpkey.` host, GnuPG first looks up an SRV record. This resolver has none (RFC 1035 §4.1.1, NXDOMAIN). */
const resolver = createSocket('udp4', (query, { port, address }) => {
  const response = Buffer.from(query);
  response.writeUInt16BE(0x8183, 2);
  resolver.send(response, port, address);
});
resolver.bind(53, '127.0.0.1');

const certificate = { cert: readFileSync(pathTo('tls.pem')), key: readFileSync(pathTo('tls.key')) };
const server = await runningKeyServer(users.keys, { port: 443, certificate });

async function locate(address: string): Promise<string> {
  const args = ['--auto-key-locate', 'clear,nodefault,wkd', '--locate-external-keys', address];
  const run = promisify(execFile)('gpg', ['--homedir', gnupg.home, '--batch', '--no-tty', ...args]);
  return run.then(
    ({ stdout, stderr }) => `${stdout}${stderr}`,
    (error: Error) => error.message,
  );
}

try {
  assert.match(await locate(ALICE), /Alice Adams <alice@example\.org>/);
  assert.match(await locate(BERT), /No data|No public key/);
  assert.match(await locate(CAROL), /Carol <carol@one\.example\.org>/);
} finally {
  gnupg.close();
  resolver.close();
  await server.stop();
  await users.gateway.stop();
}
