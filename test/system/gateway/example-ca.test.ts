/**
 * A gateway that has left demo mode with the example names.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { SetupState } from '#node/admin/features/system/setup/setup-types.ts';
import { cli, succeeds } from '#test/support/cluster/run-cluster.ts';
import { freePort } from '#test/support/free-port.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { exportOwnCas } from '#test/support/gateway/own-cas.ts';
import { alice, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const WAIT_MS = 120_000;
const BOB = 'bob@client.example';
const SIGN_RULES = [
  { name: 'out', when: { direction: 'outgoing' }, passes: [{ actions: [{ do: 'sign', form: 'clear' }] }] },
  { name: 'in', when: { direction: 'incoming' }, passes: [{ actions: [{ do: 'decrypt' }] }] },
] as never;

let gateway: Gateway;

const sealgate = (...args: string[]) => cli(gateway.settingsFile, ...args);
const apply = (...flags: string[]) => sealgate('setup', 'apply', '--reason', 'test', ...flags);
const readCaName = async () => (await gateway.admin.query<SetupState>('setup.state')).authority.name;

async function startDemo(settings: Record<string, object> = {}): Promise<void> {
  const demo = `tryOut: true\nmailboxPort: ${await freePort()}\n`;
  gateway = await runGateway({ webmail: { builtIn: false }, ...settings }, undefined, (_, file) =>
    appendFileSync(file, demo),
  );
}

function loadAnswers(answers: string) {
  const file = join(gateway.folder, 'answers.yaml');
  writeFileSync(file, answers);
  return sealgate('setup', 'load', file);
}

describe('after a script has left demo mode without answers', () => {
  let linkPort: number;
  before(async () => {
    linkPort = await freePort();
    await startDemo({ webmail: { builtIn: false, linkPort, freeBytesMin: 0 } });
  });
  after(() => gateway?.remove());

  it('warns before demo mode ends, and lists the CA on the checklist', async () => {
    const failed = await loadAnswers('hostname: gw.acme.example\nnextHop:\n  host: 127.0.0.1\n');
    assert.match(failed.error, /answers\.yaml:2: nextHop\.kind: `kind` is required/);
    const { out } = await succeeds(apply('--leave-demo'));
    assert.match(out, /run the setup again before real mail passes/);
    assert.match((await sealgate('checklist')).out, /ca-name +open .*Example Organisation/);
  });

  it('lists the completed and the remaining steps if the settings are rolled back', async (t) => {
    const portOccupant = createServer().listen(linkPort, '127.0.0.1');
    t.after(() => once(portOccupant.close(), 'close'));
    await once(portOccupant, 'listening');
    const answers = {
      organisation: { name: 'Acme' },
      hostname: 'gw.acme.example',
      domains: ['acme.example'],
      inbound: { kind: 'filter', peers: ['127.0.0.1'] },
      authority: { kind: 'own', crlUrl: `http://gw.acme.example:${await freePort()}/acme.crl` },
      encryption: {},
      webmail: { kind: 'proxy', port: await freePort() },
    };
    await succeeds(loadAnswers(JSON.stringify(answers)));
    const { code, out } = await apply();
    assert.equal(code, 1, out);
    assert.match(out, /install the new CA there/);
    const [, done = '', remaining = ''] = /Done:(.*)Not done:(.*)/s.exec(out) ?? assert.fail(out);
    assert.match(done, /acme\.example is added.*"Acme Mail CA" replaces the CA/s);
    assert.match(remaining, /Rules written from your answers.*setting ca\.organization/s);
  });

  it('finishes when repeated, with the settings of the CA that it has already created', async () => {
    const { out } = await succeeds(apply());
    assert.doesNotMatch(out, /replaces the CA/);
    const { root } = await exportOwnCas(gateway);
    assert.match(new X509Certificate(root).subject, /O=Acme/);
    assert.doesNotMatch((await sealgate('ca', 'list')).out, /Sealgate Internal/);
    const { answers } = await gateway.admin.query<SetupState>('setup.state');
    const crlUrl = new URL(answers.authority?.kind === 'own' ? answers.authority.crlUrl : assert.fail());
    assert.equal((await fetch(`http://127.0.0.1:${crlUrl.port}${crlUrl.pathname}`)).status, 200);
    assert.doesNotMatch((await sealgate('checklist')).out, /ca-name/);
  });

  it('completes a partial section with the current values', async () => {
    await succeeds(loadAnswers('listen: {address: 127.0.0.1}'));
    const { answers } = await gateway.admin.query<SetupState>('setup.state');
    const { insidePort, outsidePort } = gateway;
    assert.deepEqual(answers.listen, { address: '127.0.0.1', insidePort, outsidePort });
    assert.equal(answers.organisation?.language, 'en');
  });

  it('does not replace a CA that no longer has the example name', async () => {
    await succeeds(loadAnswers('authority: {kind: own, organization: Other}'));
    assert.match((await succeeds(apply('--replace-ca'))).out, /“Acme Mail CA” is kept/);
    assert.equal(await readCaName(), 'Acme Mail CA');
  });
});

describe('after demo mode was ended in the settings file', () => {
  const bob = opensslPartner(BOB);
  let oldCertificate: string;
  before(async () => {
    await startDemo();
    await pdfStage(gateway).publish(SIGN_RULES);
    await pdfStage(gateway).send({ to: [BOB], subject: 'A demo message' });
    const isCaptured = async () => (await gateway.admin.query<object[]>('mailbox.list')).length > 0;
    await until(isCaptured, WAIT_MS, gateway.output);
    await gateway.stop();
    const text = readFileSync(gateway.settingsFile, 'utf8').replace('tryOut: true', 'tryOut: false');
    writeFileSync(gateway.settingsFile, `${text}ca: {organization: Acme, commonName: Acme CA}\n`);
    await gateway.start();
  });
  after(() => {
    bob.remove();
    return gateway?.remove();
  });

  /** Has Alice send a message, and returns her certificate after OpenSSL has verified it against the gateway's root. */
  async function verifySigner(): Promise<string> {
    const stage = pdfStage(gateway);
    const mail = await stage.waitForPdfMessage(BOB, await stage.send({ to: [BOB], subject: 'Signed' }));
    const roots = bob.file('roots.pem', (await exportOwnCas(gateway)).root);
    bob.run(['smime', '-verify', '-CAfile', roots, '-signer', 'alice.pem'], mail.text);
    return readFileSync(bob.file('alice.pem'), 'utf8');
  }

  it('plans to replace the CA with the one named in the file, since no signed message has left yet', async () => {
    const plansReplacement = async () => /"Acme CA" replaces the CA/.test((await apply('--dry-run')).out);
    await until(plansReplacement, WAIT_MS, gateway.output);
  });

  it('keeps the CA once a signed message has left, and says what can be done', async () => {
    await verifySigner();
    const { out } = await succeeds(apply());
    assert.match(out, /Others may rely on the current CA.*\n.*--replace-ca/);
    assert.equal(await readCaName(), 'Sealgate Internal Mail CA');
  });

  it('names the users that the current CA has certified in a dry run', async () => {
    await succeeds(sealgate('users', 'add', 'carol@example.org', '--name', 'Carol', '--reason', 'test'));
    await succeeds(sealgate('keys', 'create', 'carol@example.org', '--technology', 'smime'));
    assert.match((await apply('--dry-run')).out, /it has certified carol@example\.org\./);
    const { rows } = await gateway.admin.query<{ rows: { id: string; usage: string[] }[] }>(
      'certificates.list',
      { search: alice },
    );
    const { id } =
      rows.find((row) => row.id.startsWith('smime/') && row.usage.includes('encrypt')) ??
      assert.fail(JSON.stringify(rows));
    const file = await gateway.admin.query<{ base64: string }>('certificates.export', { id, format: 'pem' });
    oldCertificate = bob.file('old.pem', Buffer.from(file.base64, 'base64'));
  });

  it('replaces the CA on request: users get new certificates, and their old keys still decrypt', async () => {
    assert.match((await succeeds(apply('--replace-ca'))).out, /Partners need the new CA/);
    assert.match(new X509Certificate(await verifySigner()).issuer, /O=Acme/);
    const encrypt = ['smime', '-encrypt', '-aes256', '-from', BOB, '-to', alice, '-subject', 'Old key'];
    const mail = bob.run([...encrypt, oldCertificate], 'Content-Type: text/plain\r\n\r\nStill readable.\r\n');
    await submit(gateway.outsidePort, { from: BOB, to: [alice], mail });
    assert.match(
      (await gateway.arrival(alice, ({ text }) => text.includes('Old key'))).text,
      /Still readable/,
    );
  });
});
