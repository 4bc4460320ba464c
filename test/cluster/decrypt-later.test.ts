/**
 * One gateway delivers encrypted messages, and the other decrypts them later, with keys that are no longer in use. Uses real
 * gateways, a real etcd and OpenSSL.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { DAY, makeCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

const WITHIN_MS = 120_000;
const alice = 'alice@example.org';
const carol = 'carol@example.org';
const bob = 'bob@partner.example';
const DECRYPT = 'decrypt@gateway.example.org';
const KEYS = {
  expired: { mail: [alice], notAfter: Date.now() - DAY },
  revoked: { mail: [alice], notAfter: Date.now() + 90 * DAY },
  retired: { mail: ['domain-confidentiality-authority@example.org'], notAfter: Date.now() + 90 * DAY },
};
let cluster: ScratchCluster;
let second: Gateway;
let openssl: OpensslPartner;
const delivered: string[] = [];

before(async () => {
  openssl = opensslPartner(bob);
  cluster = await ScratchCluster.start({ settings: { protect: { decryptAddress: DECRYPT } } });
  await cluster.init();
  second = await cluster.join();
  await cluster.waitUntilHealthy(second);
  await addDomain(cluster.first, 'example.org');
});
after(async () => {
  await cluster?.remove();
  openssl?.remove();
});

/** Retries until the listener knows the domain and the other gateway. */
const send = (port: number, from: string, to: string, mail: string): Promise<void> =>
  until(
    async () => (await submit(port, { from, to: [to], mail }).catch(() => '')).startsWith('250'),
    WITHIN_MS,
    () => cluster.output(),
  );

/** Forwards all messages to the second gateway, and returns the text of the `count` messages that it sends back. */
async function forward(from: string, count: number): Promise<string> {
  const parts = delivered.map((mail) => `--outer\r\nContent-Type: message/rfc822\r\n\r\n${mail}\r\n`);
  const header = `From: ${from}\r\nContent-Type: multipart/mixed; boundary=outer\r\n\r\n`;
  const deliveredBefore = second.delivered.length;
  await send(second.insidePort, from, DECRYPT, `${header}${parts.join('')}--outer--\r\n`);
  await until(
    () => second.delivered.length >= deliveredBefore + count,
    WITHIN_MS,
    () => cluster.output(),
  );
  const mails = second.delivered.slice(deliveredBefore);
  for (const { recipients } of mails) assert.deepEqual(recipients, [from]);
  return mails.map(({ text }) => decodeQuotedPrintable(text)).join('\n');
}

const findSecrets = (text: string): string[] =>
  [...text.matchAll(/SECRET-(\w+)/g)].map(([, name = '']) => name).sort();

it("decrypts with expired, revoked and retired keys, and accepts the other gateway's trace as proof of delivery", async () => {
  const { first } = cluster;
  const run = (...args: string[]) => succeeds(cli(first.settingsFile, ...args, '--reason', 'test'));
  for (const [name, shape] of Object.entries(KEYS)) {
    const { certificate, key } = makeCertificate({ name, notBefore: Date.now() - 9 * DAY, ...shape });
    const pem = openssl.run(['x509', '-inform', 'DER'], Buffer.from(certificate.der));
    const file = openssl.file(`${name}.pem`, `${pem}${key.export({ type: 'pkcs8', format: 'pem' })}`);
    const plain = `Content-Type: text/plain\r\n\r\nSECRET-${name}\r\n`;
    const entity = openssl
      .run(['cms', '-encrypt', '-aes256', file], plain)
      .toString()
      .replace(/\r?\n/g, '\r\n');
    await send(first.outsidePort, bob, alice, `From: ${bob}\r\nSubject: ${name}\r\n${entity}`);
    delivered.push((await first.arrival(alice, ({ text }) => text.includes(name))).text);
    await run('certs', 'import', file);
    if (name === 'revoked') await run('certs', 'revoke', `smime/${certificate.sha256}`);
  }
  assert.deepEqual(findSecrets(delivered.join()), []);
  await run('domains', 'retire-keys', 'example.org');
  await addDomain(first, 'last.example');
  await cluster.waitForDomain(second, 'last.example');

  assert.deepEqual(findSecrets(await forward(alice, 3)), ['expired', 'retired', 'revoked']);
  const [textPart = ''] = (await forward(carol, 1)).split('Content-Type: text/html');
  assert.equal(textPart.match(/none of your keys matches/g)?.length, 3);
});

it('asks the user to try again if no trace proves the delivery and a gateway is down', async () => {
  await cluster.first.stop();
  const reply = await forward(carol, 1);
  assert.deepEqual(findSecrets(reply), []);
  assert.match(reply, /try again/i);
});
