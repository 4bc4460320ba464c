/**
 * Quarantined messages. Each is released exactly once when its key arrives, an unreadable file is quarantined and kept,
 * and kills lose nothing. An administrator can search them, inspect their structure, and bounce them singly or in bulk,
 * but never sees their content.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import type { Alert } from '#node/admin/server/api/alert-source.ts';
import type { MessageTraceResult } from '#node/history/traces/queries/cluster-traces.ts';
import { Sealer } from '#node/storage/spool/sealed-file.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { listChildren } from '#test/support/fault/process-tree.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { cliReason } from '#test/support/node/admin/cli/cli-reason.ts';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';

const alice = 'alice@example.org';
const ann = 'ann@example.org';
const SECRET = 'Gehaltsliste';
const WAIT_MS = 60_000;
const partners: OpensslPartner[] = [];
let gateway: Gateway;

before(async () => {
  gateway = await runGateway();
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  const { version } = await gateway.admin.query<{ version: number }>('policy.state');
  const ruleSet: RuleSet = {
    version: 1,
    commands: {},
    rules: [
      { name: 'by hand', when: { recipient: 'byhand@*' }, passes: [{ actions: [{ do: 'hold' }] }] },
      { name: 'boss reads it', when: { recipient: 'held*@*' }, passes: [{ actions: [{ do: 'hold' }] }] },
      {
        name: 'encrypt or wait',
        when: { direction: 'outgoing' },
        passes: [{ actions: [{ do: 'encrypt', methods: ['smime'], otherwise: 'hold', headers: 'copied' }] }],
      },
    ],
  };
  await gateway.admin.mutate('policy.saveDraft', { book: ruleSet, version });
  await gateway.admin.mutate('policy.publish', { version: version + 1, reason: 'test' });
});
after(async () => {
  await gateway?.remove();
  for (const partner of partners) partner.remove();
});

async function importKeyFor(address: string): Promise<void> {
  const partner = opensslPartner(address);
  partners.push(partner);
  await gateway.admin.mutate('certificates.import', {
    fileName: 'key.pem',
    base64: partner.certificate.toString('base64'),
    password: '',
    reason: 'test',
  });
}

const listQuarantined = (): Promise<QuarantineRow[]> => gateway.admin.query<QuarantineRow[]>('queue.held');

async function waitForQuarantineSize(count: number): Promise<QuarantineRow[]> {
  let rows: QuarantineRow[] = [];
  await until(
    async () => {
      rows = await listQuarantined();
      return rows.length === count;
    },
    WAIT_MS,
    () => `${JSON.stringify(rows)}\n${gateway.output()}`,
  );
  return rows;
}

const send = (subject: string, ...to: string[]): Promise<string> =>
  submit(gateway.insidePort, {
    from: alice,
    to,
    mail: `From: ${alice}\r\nTo: ${to.join(', ')}\r\nSubject: ${subject}\r\n\r\nhello\r\n`,
  });

const countArrivals = (subject: string, recipient: string): number =>
  gateway.delivered.filter(
    (m) => m.text.includes(`Subject: ${subject}\r\n`) && m.recipients.includes(recipient),
  ).length;

const waitForArrival = (subject: string, recipient: string): Promise<void> =>
  until(
    () => countArrivals(subject, recipient) > 0,
    WAIT_MS,
    () => gateway.output(),
  );

describe('a message that waits for a key', () => {
  it('is released automatically when the key arrives, and only for that recipient', async () => {
    const eva = 'eva@partner.example';
    const fred = 'fred@partner.example';
    const byHand = 'byhand@partner.example';
    await send('waits', eva, fred, byHand);
    await waitForQuarantineSize(2);
    await importKeyFor(fred);
    await waitForArrival('waits', fred);
    const remaining = await waitForQuarantineSize(2);
    assert.deepEqual(remaining.map((row) => row.recipients).sort(), [[byHand], [eva]]);
    await importKeyFor(eva);
    await waitForArrival('waits', eva);
    await waitForQuarantineSize(1);
    assert.equal(countArrivals('waits', eva), 1);
    assert.equal(countArrivals('waits', fred), 1);
    assert.equal(countArrivals('waits', byHand), 0);
  });

  it('can be deleted by an administrator while it still waits', async () => {
    const [row] = await listQuarantined();
    await gateway.admin.mutate('queue.drop', { holdId: row?.holdId, reason: 'test' });
    await waitForQuarantineSize(0);
  });

  it('is not lost, and is duplicated at most once per kill, when protect is killed repeatedly', async () => {
    const addresses = Array.from({ length: 12 }, (_, n) => `kill-${n}@partner.example`);
    for (const address of addresses) await send('killed', address);
    await waitForQuarantineSize(addresses.length);
    let kills = 0;
    const kill = async (): Promise<void> => {
      const protect = listChildren(gateway.process().pid ?? 0).find((child) => child.name === 'protect');
      if (!protect) return;
      process.kill(protect.pid, 'SIGKILL');
      kills += 1;
      await until(
        () => !existsSync(`/proc/${protect.pid}`),
        WAIT_MS,
        () => 'protect still runs',
      );
    };
    for (let n = 0; n < addresses.length; n += 3) {
      const batch = addresses.slice(n, n + 3);
      for (const address of batch) await importKeyFor(address);
      await kill();
      // A message that is in progress during three kills is quarantined as their cause, which another test covers.
      for (const address of batch) await waitForArrival('killed', address);
    }
    await waitForQuarantineSize(0);
    const duplicates = addresses.reduce((sum, address) => sum + countArrivals('killed', address) - 1, 0);
    assert.ok(kills >= 3);
    assert.ok(duplicates <= kills, `${duplicates} came twice after ${kills} kills`);
  });
});

describe('a spooled file that cannot be read', () => {
  const writeToSpool = (name: string, content: Buffer): void =>
    writeFileSync(join(gateway.layout.spoolReady, `${name}.sgf`), content);

  const buildHeader = (spoolId: string) => ({
    v: 1,
    spoolId,
    envelope: {
      sender: alice,
      recipients: [{ address: 'gina@partner.example' }],
      body: '7BIT',
      smtpUtf8: false,
      requireTls: false,
      dsn: {},
    },
    session: { zone: 'inside', listener: 'inside', receivedAtMs: Date.now(), tls: null },
  });

  it('is quarantined unchanged and reported, while other messages continue', async () => {
    const header = buildHeader(newSpoolId('test-gateway', 1, Date.now()));
    const sealer = new Sealer(readFileSync(gateway.layout.spoolPublicKey));
    const whole = [...sealer.begin(header), ...sealer.push(Buffer.alloc(200_000, 'x')), ...sealer.end()];
    const flipped = Buffer.concat(whole);
    flipped[100_000] = (flipped[100_000] ?? 0) ^ 1;
    writeToSpool(header.spoolId, flipped);
    const other = newSpoolId('test-gateway', 1, Date.now());
    writeToSpool(other, Buffer.from('not a sealed file at all'));
    const rows = await waitForQuarantineSize(2);
    const damagedRow = rows.find((row) => row.spoolId === header.spoolId);
    assert.match(damagedRow?.reason ?? '', /damaged/);
    assert.equal(damagedRow?.sender, alice);
    assert.deepEqual(damagedRow?.recipients, ['gina@partner.example']);
    assert.deepEqual(readdirSync(gateway.layout.spoolReady), []);
    assert.deepEqual(
      readFileSync(join(gateway.layout.spoolQuarantine, `${damagedRow?.holdId}.sgf`)),
      flipped,
    );
    const { alarms } = await gateway.admin.query<{ alarms: Alert[] }>('status.overview');
    assert.deepEqual(alarms.find((alert) => alert.code === 'mails-damaged')?.facts, { count: 2 });
    await importKeyFor('gina@partner.example');
    await send('after the damage', 'gina@partner.example');
    await waitForArrival('after the damage', 'gina@partner.example');
  });

  it('is processed once it is replaced with an intact copy', async () => {
    const [row] = (await listQuarantined()).filter((entry) => entry.recipients.length === 0);
    assert.ok(row);
    const header = buildHeader(row.spoolId);
    const sealer = new Sealer(readFileSync(gateway.layout.spoolPublicKey));
    const mail = Buffer.from(
      `From: ${alice}\r\nTo: gina@partner.example\r\nSubject: restored\r\n\r\nhello\r\n`,
    );
    const intact = Buffer.concat([...sealer.begin(header), ...sealer.push(mail), ...sealer.end()]);
    writeFileSync(join(gateway.layout.spoolQuarantine, `${row.holdId}.sgf`), intact);
    await gateway.admin.mutate('queue.release', { holdId: row.holdId, reason: 'restored from the copy' });
    await waitForArrival('restored', 'gina@partner.example');
    await waitForQuarantineSize(1);
  });
});

const sealgate = (...args: string[]) => cli('--data', gateway.layout.root)(...args);
const runSuccessfully = async (...args: string[]): Promise<string> => {
  const result = await sealgate(...args);
  assert.equal(result.code, 0, result.err);
  return result.out;
};

const sendSecret = (...to: string[]): Promise<string> =>
  submit(gateway.insidePort, {
    from: ann,
    to,
    mail: [
      `From: Ann <${ann}>`,
      `To: ${to.join(', ')}`,
      `Subject: ${SECRET}`,
      'MIME-Version: 1.0',
      'Content-Type: multipart/mixed; boundary=b',
      '',
      '--b',
      '',
      `the ${SECRET} is attached`,
      '--b',
      'Content-Type: application/pdf; name="list.pdf"',
      'Content-Disposition: attachment; filename="list.pdf"',
      'Content-Transfer-Encoding: base64',
      '',
      'JVBERi0=',
      '--b--',
      '',
    ].join('\r\n'),
  });

async function waitForQuarantined(...to: string[]): Promise<QuarantineRow[]> {
  let rows: QuarantineRow[] = [];
  await until(
    async () => {
      rows = await listQuarantined();
      return to.every((address) => rows.some(({ recipients }) => recipients.includes(address)));
    },
    WAIT_MS,
    () => `${JSON.stringify(rows)}\n${gateway.output()}`,
  );
  return to.map((address) => rows.find(({ recipients }) => recipients.includes(address)) as QuarantineRow);
}

const listBounces = (): string[] =>
  gateway.delivered
    .filter(({ recipients, text }) => recipients.includes(ann) && text.includes('multipart/report'))
    .map(({ text }) => text);

describe('managing a quarantined message', () => {
  before(() => gateway.admin.mutate('people.setDomainLanguage', { domain: 'example.org', language: 'de' }));

  it('finds it by cause, rule and address', async () => {
    await sendSecret('held@partner.example', 'secret@partner.example');
    await waitForQuarantined('held@partner.example', 'secret@partner.example');
    const byRule = await runSuccessfully('queue', 'held', '--why', 'rule', '--rule', 'boss');
    assert.match(byRule, /held@partner/);
    assert.doesNotMatch(byRule, /secret@partner/);
    assert.match(await runSuccessfully('queue', 'held', '--why', 'key', '--from', 'ann@'), /secret@partner/);
    assert.doesNotMatch(await runSuccessfully('queue', 'held', '--older-than', '2d'), /partner\.example/);
    assert.equal((await sealgate('queue', 'held', '--why', 'nonsense')).code, 2);
  });

  it('shows its sender and its parts, but neither its text nor its subject', async () => {
    const [row] = await waitForQuarantined('held@partner.example');
    const output = await runSuccessfully('queue', 'look', row?.holdId ?? '');
    assert.match(output, /From: Ann <ann@example\.org>/);
    assert.match(output, /multipart\/mixed[\s\S]* {2}application\/pdf +\d+ +list\.pdf/);
    assert.ok(!output.includes(SECRET), output);
  });

  it("bounces it with the reason in the sender's language and none of its content", async () => {
    const [row] = await waitForQuarantined('held@partner.example');
    await runSuccessfully(
      'queue',
      'return',
      row?.holdId ?? '',
      '--reason',
      'not for him',
      '--text',
      'Bitte anrufen.',
    );
    await until(
      () => listBounces().length === 1,
      WAIT_MS,
      () => gateway.output(),
    );
    const [report = ''] = listBounces();
    assert.match(report, /Final-Recipient: rfc822; held@partner\.example[\s\S]*Status: 5\.7\.1/);
    assert.match(report, /Bitte anrufen\./);
    assert.match(report, /Subject: Nachricht nicht zugestellt/);
    assert.ok(!report.includes(SECRET), report);
    assert.ok(!report.includes('list.pdf'), report);
    const readRecipientTrace = async () => {
      const { mail } = await gateway.admin.query<MessageTraceResult>('mails.get', { spoolId: row?.spoolId });
      return mail?.decision?.recipients.find(({ recipient }) => recipient === 'held@partner.example');
    };
    // The admin side reads what protect writes a moment later.
    let trace = await readRecipientTrace();
    await until(
      async () => {
        trace = await readRecipientTrace();
        return trace?.end === 'back-to-sender';
      },
      WAIT_MS,
      () => JSON.stringify(trace),
    );
    assert.deepEqual(
      trace?.acts.map(({ act, reason }) => ({ act, reason })),
      [{ act: 'returned', reason: cliReason('not for him') }],
    );
    assert.ok(!gateway.delivered.some(({ recipients }) => recipients.includes('held@partner.example')));
  });

  it('acts on several at once and records each, even if one no longer exists', async () => {
    const addresses = ['held1@partner.example', 'held2@partner.example', 'held3@partner.example'];
    for (const address of addresses) await sendSecret(address);
    const ids = (await waitForQuarantined(...addresses)).map(({ holdId }) => holdId);
    const unknownId = ids[0]?.replace(/.$/, (last) => (last === '0' ? '1' : '0')) ?? '';
    const result = await sealgate('queue', 'return', ...ids, unknownId, '--reason', 'all of them');
    assert.equal(result.code, 1);
    assert.match(result.out, /3 messages/);
    assert.match(result.err, /not in quarantine/);
    await until(
      () => listBounces().length === 4,
      WAIT_MS,
      () => gateway.output(),
    );
    const { rows } = await gateway.admin.query<{ rows: { reason: string }[] }>('audit.events', {
      search: 'HeldMailReturned',
    });
    assert.equal(rows.filter(({ reason }) => reason === cliReason('all of them')).length, 3);
  });
});
