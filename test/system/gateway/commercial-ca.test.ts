/** Connecting SwissSign, DigiCert and a SCEP server with the CLI, and getting certificates from them. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import type { IssuerRow } from '#node/admin/features/pki/authorities/issuer-rows.ts';
import { cli } from '#test/support/cluster/run-cluster.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { DIGICERT, digicertServer } from '#test/support/node/pki/ca/digicert-server.ts';
import { NDES_USER, ndesServer } from '#test/support/node/pki/ca/ndes-server.ts';
import { SWISSSIGN, swisssignServer } from '#test/support/node/pki/ca/swisssign-server.ts';

let gateway: Gateway;
before(async () => {
  gateway = await runGateway({ fetch: { allowPrivate: ['127.0.0.1'] } });
});
after(() => gateway?.remove());

function writeFile(name: string, content: string): string {
  writeFileSync(join(gateway.folder, name), `${content}\n`);
  return join(gateway.folder, name);
}

/** Returns the exit code, a space and all output, so that one pattern can match both. */
async function run(...args: string[]): Promise<string> {
  const { code, out, error } = await cli(gateway.settingsFile, ...args);
  return `${code} ${out}${error}`;
}

const findIssuer = async (domain: string): Promise<IssuerRow | undefined> =>
  (await gateway.admin.query<IssuerRow[]>('issuers.list')).find((row) => row.domain === domain);

it('SwissSign: lists the products, requires one that is on offer, and orders one certificate', async (t) => {
  const server = await swisssignServer();
  t.after(() => server.close());
  await addOurDomain(gateway, 'swiss.example');
  const connect = ['ca', 'connect', 'swiss.example', server.url, '--protocol', 'swisssign'];
  connect.push('--user', SWISSSIGN.user, '--ca-file', writeFile('swiss.pem', server.trust));
  const key = ['--password-file', writeFile('swiss-key', SWISSSIGN.apiKey)];
  assert.match(
    await run(...connect, ...key, '--dry-run'),
    /^0 [\s\S]*--product +pma-\S+ +SwissSign Pro S\/MIME/,
  );
  assert.equal(await findIssuer('swiss.example'), undefined);
  assert.match(await run(...connect, ...key, '--reason', 'contract'), /^[1-9] .*The product is required/);
  assert.match(await run(...connect, ...key, '--product', SWISSSIGN.silver, '--reason', 'contract'), /^0 /);
  assert.match(
    await run(...connect, '--product', 'pma-x', '--dry-run'),
    /^1 failed: .*not offer the product pma-x/,
  );
  assert.equal(server.orders.length, 0);
  assert.match(await run('keys', 'request', 'ann@swiss.example', '--send', '--reason', 'test'), /^0 /);
  assert.equal((await findIssuer('swiss.example'))?.issued, 1);
  assert.equal(server.orders.length, 1);
});

it('DigiCert: sends its API key only to the server that it was entered for', async (t) => {
  const server = await digicertServer();
  t.after(() => server.close());
  await addOurDomain(gateway, 'digi.example');
  const options = [
    '--protocol',
    'digicert',
    '--ca-file',
    writeFile('digi.pem', server.trust),
    '--reason',
    'contract',
  ];
  const connect = (url: string, ...more: string[]) =>
    run('ca', 'connect', 'digi.example', url, ...options, ...more);
  const key = ['--password-file', writeFile('digi-key', DIGICERT.apiKey)];
  const product = ['--product', 'secure_email_organization'];
  assert.match(await connect(server.url, ...key, ...product), /^[1-9] .*requires an organisation ID/);
  product.push('--organisation-id', DIGICERT.organisationId);
  assert.match(await connect(server.url, ...key, ...product), /^0 /);
  assert.match(await connect(`${server.url}/other`, '--dry-run'), /^[1-9] .*The API key is required/);
  assert.match(await run('keys', 'request', 'bea@digi.example', '--send', '--reason', 'test'), /^0 /);
  assert.equal((await findIssuer('digi.example'))?.issued, 1);
  const stored = [await findIssuer('digi.example'), await gateway.admin.query('audit.events', {})];
  assert.ok(!JSON.stringify(stored).includes(DIGICERT.apiKey));
});

it('SCEP: enrols a user on request, and another when that user first sends a message', async (t) => {
  const server = await ndesServer();
  t.after(() => server.close());
  await addOurDomain(gateway, 'ndes.example');
  const connect = ['ca', 'connect', 'ndes.example', server.url, '--protocol', 'scep'];
  const fingerprint = server.fingerprintOf('issuing');
  assert.match(
    await run(...connect, '--dry-run'),
    new RegExp(`^0 [\\s\\S]*--fingerprint +${fingerprint} +CN=Issuing`),
  );
  connect.push('--fingerprint', fingerprint.toUpperCase().replace(/..(?!$)/g, '$&:'));
  connect.push('--challenge-url', server.challengeUrl, '--ca-file', writeFile('ndes.pem', server.trust));
  connect.push('--user', NDES_USER.name, '--password-file', writeFile('ndes-password', NDES_USER.password));
  assert.match(await run(...connect, '--reason', 'company CA'), /^0 /);
  assert.match(await run('keys', 'request', 'cid@ndes.example', '--send', '--reason', 'test'), /^0 /);
  const from = 'dee@ndes.example';
  const to = 'bob@partner.example';
  const partner = opensslPartner(to);
  t.after(() => partner.remove());
  const base64 = partner.certificate.toString('base64');
  await gateway.admin.mutate('certificates.import', { fileName: 'bob.pem', base64, reason: 'test' });
  const mail = `From: ${from}\r\nTo: ${to}\r\nSubject: hello\r\n\r\nhello\r\n`;
  await submit(gateway.insidePort, { from, to: [to], mail });
  await until(
    async () => (await findIssuer('ndes.example'))?.issued === 2,
    60_000,
    () => gateway.output(),
  );
});

it('DigiCert: delays a first message for its certificate, limits monthly orders, and revokes at the CA or raises an alert', async (t) => {
  const server = await digicertServer();
  t.after(() => server.close());
  await addOurDomain(gateway, 'wait.example');
  const connect = [
    'ca',
    'connect',
    'wait.example',
    server.url,
    '--protocol',
    'digicert',
    '--reason',
    'contract',
  ];
  connect.push('--ca-file', writeFile('wait.pem', server.trust), '--product', 'secure_email_mailbox');
  const key = ['--password-file', writeFile('wait-key', DIGICERT.apiKey)];
  assert.match(await run(...connect, ...key, '--while-pending', 'wait'), /^0 /);
  assert.match(await run(...connect, '--orders-per-month', '1'), /^0 /);
  const from = 'eve@wait.example';
  const to = 'ida@partner.example';
  const partner = opensslPartner(to);
  t.after(() => partner.remove());
  const base64 = partner.certificate.toString('base64');
  await gateway.admin.mutate('certificates.import', { fileName: 'ida.pem', base64, reason: 'test' });
  const mail = `From: ${from}\r\nTo: ${to}\r\nSubject: hello\r\n\r\nhello\r\n`;
  await submit(gateway.insidePort, { from, to: [to], mail });
  const { text } = await gateway.arrival(to);
  // Only the root is given, so the message must contain the intermediate certificate.
  const root = writeFile('public-root.pem', server.authority.root.toString());
  const signed = partner.run(['cms', '-decrypt', '-recip', 'cert.pem', '-inkey', 'key.pem'], text);
  partner.run(['cms', '-verify', '-CAfile', root], signed);
  assert.match(await run('ca', 'connections'), /wait\.example .* senders +wait .* 1 of 1/);
  assert.match(await run('reissue', 'count', '--domain', 'wait.example'), /place 1 order .* holds back 1/);
  assert.match(
    await run('keys', 'request', from, '--send', '--reason', 'test'),
    /^[1-9] .*monthly limit on orders/,
  );

  server.intercept = () => ({ status: 503, headers: { 'retry-after': '3600' } });
  assert.match(await run('users', 'remove', from, '--reason', 'left'), /^0 /);
  const hasAlert = async (): Promise<boolean> =>
    JSON.stringify(await gateway.admin.query('status.overview')).includes('ca-revocation-failed');
  await until(hasAlert, 60_000, () => gateway.output());
  const [id = ''] = /smime\/\w+/.exec(await run('ca', 'revocations')) ?? [];
  assert.match(await run('ca', 'confirm-revocation', id, '--reason', 'done in the portal'), /^0 /);
  await until(
    async () => !(await hasAlert()),
    60_000,
    () => gateway.output(),
  );

  server.intercept = null;
  assert.match(await run(...connect, '--orders-per-month', 'none'), /^0 /);
  const issued = await run('keys', 'request', 'fay@wait.example', '--send', '--reason', 'test');
  const revoke = ['certs', 'revoke', /smime\/\w+/.exec(issued)?.[0] ?? '', '--reason', 'lost'];
  assert.match(await run(...revoke), /^0 /);
  await until(
    () => server.orders[1]?.state === 'revoked',
    60_000,
    () => gateway.output(),
  );
});
