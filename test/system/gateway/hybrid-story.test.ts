/**
 * Users whose mail client has its own key, and absent users: how their settings and the rules affect their mail on a
 * running gateway.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { cliReason } from '#test/support/node/admin/cli/cli-reason.ts';
import { PROGRAM } from '#test/support/program.ts';

const alice = 'alice@example.org';
const dora = 'dora@example.org';
const emil = 'emil@example.org';
const bob = 'bob@partner.example';
let gateway: Gateway;
let partner: OpensslPartner;
let client: OpensslPartner;
let gnupg: GnupgPartner;

const sealgate = (...args: string[]): string =>
  execFileSync(process.execPath, [PROGRAM, ...args, '--config', gateway.settingsFile], {
    stdio: 'pipe',
  }).toString();

async function publish(meetingRequests: RuleSet['meetingRequests']): Promise<void> {
  const rules = [
    {
      name: 'in',
      when: { direction: 'incoming' },
      passes: [
        {
          actions: [
            { do: 'decrypt' },
            { do: 'verify', tagSubject: 'problems' },
            { do: 'encrypt', to: 'client', methods: ['smime', 'openpgp'], otherwise: 'clear' },
          ],
        },
      ],
    },
    {
      name: 'out',
      when: { always: true },
      passes: [
        { actions: [{ do: 'sign' }, { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' }] },
      ],
    },
  ];
  const readPolicyVersion = async () =>
    (await gateway.admin.query<{ version: number }>('policy.state')).version;
  const ruleSet = { version: 1, commands: {}, meetingRequests, rules };
  await gateway.admin.mutate('policy.saveDraft', { book: ruleSet, version: await readPolicyVersion() });
  await gateway.admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });
}

const importFile = (fileName: string, content: Buffer): Promise<unknown> =>
  gateway.admin.mutate('certificates.import', {
    fileName,
    base64: content.toString('base64'),
    password: '',
    reason: 'test',
  });

const buildMessage = (
  from: string,
  to: string,
  subject: string,
  rest = 'Content-Type: text/plain\r\n\r\nthe secret plan\r\n',
): string =>
  `From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\nMessage-ID: <${subject.length}.${Date.now()}@test>\r\nMIME-Version: 1.0\r\n${rest}`;

before(async () => {
  gateway = await runGateway();
  partner = opensslPartner(bob);
  client = opensslPartner(alice);
  gnupg = gnupgPartner(dora);
  await addOurDomain(gateway, 'example.org');
  await importFile('bob.pem', partner.certificate);
  await publish('signed');
});
after(async () => {
  await gateway?.remove();
  partner?.remove();
  client?.remove();
  gnupg?.remove();
});

describe('users whose mail client has its own key', () => {
  it('get mail encrypted to that key once an administrator has imported the certificate or public key', async () => {
    const send = (to: string, subject: string) =>
      submit(gateway.outsidePort, { from: bob, to: [to], mail: buildMessage(bob, to, subject) });
    await send(alice, 'one');
    assert.match((await gateway.arrival(alice)).text, /the secret plan/);
    await importFile('alice.pem', client.certificate);
    await importFile('dora.asc', gnupg.run(['--armor', '--export', dora]));
    await send(alice, 'two');
    const { raw, text } = await gateway.arrival(alice, (mail) => mail.text.includes('Subject: two'));
    assert.ok(!text.includes('the secret plan'));
    client.file('two.eml', raw);
    const decrypted = client.run([
      'cms',
      '-decrypt',
      '-in',
      'two.eml',
      '-recip',
      'cert.pem',
      '-inkey',
      'key.pem',
    ]);
    assert.match(decrypted.toString(), /the secret plan/);
    await send(dora, 'three');
    const armour = /-----BEGIN PGP MESSAGE-----.*-----END PGP MESSAGE-----/s.exec(
      (await gateway.arrival(dora)).text,
    )?.[0];
    assert.match(gnupg.decrypt(armour ?? '').output, /the secret plan/);
  });

  it('send meeting requests signed but unencrypted if the rule set says so', async () => {
    const event = 'BEGIN:VCALENDAR\r\nMETHOD:REQUEST\r\nEND:VCALENDAR\r\n';
    const mail = buildMessage(
      alice,
      bob,
      'meeting',
      `Content-Type: text/calendar; method=REQUEST\r\n\r\n${event}`,
    );
    await submit(gateway.insidePort, { from: alice, to: [bob], mail });
    const { text } = await gateway.arrival(bob);
    assert.match(text, /multipart\/signed/);
    assert.ok(text.includes(event));
  });
});

describe('a delegate', () => {
  it('is appointed from the command line, receives the mail, and is removed by the administrator', async () => {
    const tomorrow = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
    sealgate('people', 'deputy', alice, emil, '--until', tomorrow, '--reason', 'on leave');
    assert.match(sealgate('people', 'deputies'), /alice@example\.org +emil@example\.org/);
    await gateway.arrival(alice, ({ text }) => text.includes('Subject: Security notice about your email'));
    const send = (subject: string) =>
      submit(gateway.outsidePort, { from: bob, to: [alice], mail: buildMessage(bob, alice, subject) });
    await send('away');
    const copy = await gateway.arrival(emil);
    assert.match(copy.text, /^Subject: \[for alice@example\.org\] away\r$/m);
    assert.match(copy.text, /the secret plan/);
    await gateway.arrival(alice, ({ text }) => text.includes('Subject: away'));
    const { rows } = await gateway.admin.query<{ rows: { kind: string; reason: string }[] }>(
      'audit.events',
      {},
    );
    assert.ok(
      rows.some(({ kind, reason }) => kind === 'DeputyAppointed' && reason === cliReason('on leave')),
    );
    sealgate('people', 'deputy-end', alice, '--reason', 'back');
    await send('back');
    await gateway.arrival(alice, ({ text }) => text.includes('Subject: back'));
    assert.equal(gateway.delivered.filter(({ recipients }) => recipients.includes(emil)).length, 1);
  });
});
