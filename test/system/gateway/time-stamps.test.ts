/**
 * Time-stamped signatures through a running gateway. `openssl ts` backs the configured server and verifies the outgoing
 * mail.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { TimeStampTestResult } from '#node/admin/features/pki/time-stamps/time-stamps-service.ts';
import { readSigned } from '#node/formats/crypto/cms/read-signed.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  opensslTsa,
  serveTsa,
  type TestTsa,
  type TsaServer,
} from '#test/support/node/formats/crypto/time-stamp/openssl-tsa.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const WAIT_MS = 30_000;
let gateway: Gateway;
let tsa: TestTsa;
let server: TsaServer;

before(async () => {
  tsa = opensslTsa();
  server = await serveTsa(tsa);
  gateway = await runGateway({ fetch: { allowPrivate: ['127.0.0.1'] } });
  await addOurDomain(gateway, 'example.org');
});
after(async () => {
  await gateway?.remove();
  await server?.close();
  tsa?.remove();
});

/** Publishes rules that sign and time-stamp all outgoing mail. */
async function publish(timeStamp: 'if-possible' | 'required'): Promise<void> {
  const readPolicyState = async () =>
    gateway.admin.query<{ version: number; published: { book: RuleSet } }>('policy.state');
  const rule = {
    name: 'Signed',
    when: { direction: 'outgoing' },
    passes: [{ actions: [{ do: 'sign', form: 'clear', timeStamp }] }],
  };
  const { published, version } = await readPolicyState();
  const rules = [rule, ...published.book.rules.filter(({ name }) => name !== rule.name)];
  await gateway.admin.mutate('policy.saveDraft', { book: { ...published.book, rules }, version });
  await gateway.admin.mutate('policy.publish', {
    version: (await readPolicyState()).version,
    reason: 'contracts',
  });
}

const send = (subject: string): Promise<string> =>
  submit(gateway.insidePort, {
    from: alice,
    to: [bob],
    mail: `From: ${alice}\r\nTo: ${bob}\r\nSubject: ${subject}\r\n\r\nour contract\r\n`,
  });
const waitForMessage = (subject: string): Promise<CapturedMail> =>
  gateway.arrival(bob, (mail) => mail.text.includes(`Subject: ${subject}\r\n`));

/** The result of `openssl ts` for the time stamp in a signed message; null if there is none. */
function verifyTimeStamp(mail: CapturedMail): string | null {
  const base64 = /name="?smime\.p7s"?[\s\S]*?\r\n\r\n([\s\S]*?)\r\n--/.exec(mail.text)?.[1] ?? '';
  const [signer] = readSigned({ cms: [Buffer.from(base64, 'base64')], detached: [] }).signers;
  assert.ok(signer, mail.text);
  const [token] = signer.timeStamps;
  if (!token) return null;
  writeFileSync(`${tsa.folder}/token`, token);
  writeFileSync(`${tsa.folder}/value`, signer.signature);
  const check = ['ts', '-verify', '-data', 'value', '-in', 'token', '-token_in', '-CAfile', 'root.pem'];
  return tsa.run(check).toString();
}

const readReasons = async (subject: string): Promise<string> => {
  await waitForMessage(subject);
  const listMessages = () => gateway.admin.query<{ rows: { spoolId: string }[] }>('mails.list', {});
  const newest = (await listMessages()).rows[0]?.spoolId;
  return JSON.stringify(await gateway.admin.query('mails.get', { spoolId: newest }));
};

describe("a signature's time stamp", () => {
  it('is omitted until a server is configured, and the trace says so', async () => {
    await publish('if-possible');
    await send('none');
    assert.equal(verifyTimeStamp(await waitForMessage('none')), null);
    assert.match(await readReasons('none'), /signed without a timestamp: no time stamp server is set/);
  });

  it('is added once an administrator has configured a server, which can be tested first', async () => {
    const { url } = server;
    const serverSettings = { url, user: 'example-org', password: 'time and again', reason: 'contract 7' };
    await gateway.admin.mutate('timeStamps.set', serverSettings);
    const testServer = () => gateway.admin.mutate<TimeStampTestResult>('timeStamps.try', { url });
    const untrusted = await testServer();
    assert.match(untrusted.ok ? '' : untrusted.why, /CN=Clock.*not issued by a CA that is trusted/);
    const trusted = { base64: tsa.root.toString('base64') };
    await gateway.admin.mutate('timeStamps.set', { url, trusted, reason: 'their root' });
    assert.equal((await testServer()).ok, true);

    await send('stamped');
    assert.match(verifyTimeStamp(await waitForMessage('stamped')) ?? 'none', /Verification: OK/);
    const basic = Buffer.from('example-org:time and again').toString('base64');
    assert.equal(server.requests.at(-1)?.headers.authorization, `Basic ${basic}`);
  });

  it('is waited for if the rule requires it', async () => {
    await publish('required');
    server.answerWith(() => null);
    await send('waits');
    const listPipelineWaits = async () =>
      (await gateway.admin.query<{ status: GatewayStatus }>('status.overview')).status.line.waits;
    await until(
      async () => (await listPipelineWaits()).length > 0,
      WAIT_MS,
      () => gateway.output(),
    );
    assert.match((await listPipelineWaits())[0]?.reason ?? '', /^no time stamp yet: http:.*HTTP status 503$/);
    server.answerWith(null);
    assert.match(verifyTimeStamp(await waitForMessage('waits')) ?? 'none', /Verification: OK/);
  });

  it('is reported to the reader', async () => {
    const mail = (await waitForMessage('stamped')).text.replace(/^[\s\S]*?(?=^From: )/m, '');
    const returned = mail.replace(`To: ${bob}`, `To: ${alice}`);
    await submit(gateway.outsidePort, { from: alice, to: [alice], mail: returned });
    const delivered = (await gateway.arrival(alice)).text.replace(/\r\n\s/g, ' ');
    assert.match(delivered, /^X-Sealgate-Report: Valid signature .*Signed no later than 20\S+ \S+ UTC/m);
  });
});
