/**
 * Content policy in a cluster: a preview through another gateway, and the takeover of messages that are bound to verified TLS.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import type { MessagePreview } from '#domain/mail/quarantine/message-preview.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { killAll } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import { publishRules } from '#test/support/gateway/dkim-stage.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { type TestCa, testCa } from '#test/support/node/mail/send/test-ca.ts';

const ALICE = 'alice@example.org';
const SECRET = 'the diagnosis is 4711';

let ca: TestCa;
let cluster: ScratchCluster;
let survivor: Gateway;
let victim: Gateway;
let insideHop: NextHop;
let busyHop: NextHop;
let partner: NextHop;

const waitUntil = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, 120_000, () => cluster.output());

const sendTo = (to: string[]): Promise<string> =>
  submit(victim.insidePort, {
    from: ALICE,
    to,
    mail: `From: ${ALICE}\r\nTo: ${to.join(', ')}\r\nSubject: hello\r\n\r\n${SECRET}\r\n`,
  });

const listTextsTo = (hop: NextHop, address: string): string[] =>
  hop.mails.filter(({ to }) => to.join().includes(address)).map(({ raw }) => raw.toString());

function settingsWith(hop: NextHop, approved: string): Record<string, object> {
  const routes = [
    { domain: approved, host: '127.0.0.1', port: hop.port, tls: 'verified', tlsMethod: true },
    { domain: '*', host: '127.0.0.1', port: insideHop.port, tls: 'none' },
  ];
  return { send: { routes, retryAfterMs: [500], tlsCaFile: ca.caFile } };
}

before(async () => {
  ca = testCa();
  insideHop = await nextHop();
  busyHop = await nextHop({ greeting: () => '421 4.3.2 busy\r\n' });
  partner = await nextHop({ tls: ca.server('DNS:other.example') });
  // The surviving gateway finds a wrong certificate for one domain, and has no approved route for the other.
  cluster = await ScratchCluster.start({ settings: settingsWith(partner, 'wrong.example') });
  await cluster.init();
  survivor = cluster.first;
  victim = await cluster.join('gateway', survivor, settingsWith(busyHop, '*g.example'));
  await cluster.waitUntilHealthy(victim);
  const encrypt = (...methods: string[]) => ({ do: 'encrypt', methods, otherwise: 'clear' });
  const archive = { deliverTo: 'archive@example.org', actions: [{ do: 'nothing' }] };
  const content = { words: ['diagnosis'], unreadable: 'hold' };
  await publishRules(survivor, [
    {
      name: 'Review',
      when: { all: [{ recipient: 'review.example' }, { content }] },
      passes: [{ actions: [{ do: 'hold' }] }],
    },
    {
      name: 'PDF',
      when: { recipient: 'wrong.example' },
      passes: [archive, { actions: [encrypt('tls', 'pdf')] }],
    },
    { name: 'Rest', when: { always: true }, passes: [{ actions: [encrypt('tls')] }] },
  ] as RuleSet['rules']);
  await addDomain(survivor, 'example.org');
  await cluster.waitForDomain(victim, 'example.org');
  await waitUntil(() => [survivor, victim].every(({ layout }) => existsSync(layout.spoolPolicy)));
});
after(async () => {
  await cluster?.remove();
  await Promise.all([insideHop, busyHop, partner].map((hop) => hop?.close()));
  ca.remove();
});

it('previews a message that another gateway has quarantined', async () => {
  await waitUntil(() => sendTo(['bob@review.example']).then(Boolean, () => false));
  const listQuarantined = async () =>
    (await survivor.admin.query<{ rows: QuarantineRow[] }>('queue.heldEverywhere', {})).rows;
  await waitUntil(async () => (await listQuarantined()).length === 1);
  const { holdId } = (await listQuarantined())[0]!;
  await survivor.admin.mutate('queue.setPreview', { enabled: true, reason: 'test' });
  const { parts } = await survivor.admin.mutate<MessagePreview>('queue.preview', { holdId, reason: 'test' });
  assert.match(parts[0]?.text ?? '', new RegExp(SECRET));
});

it('keeps messages bound to verified TLS after a takeover: they use the next method or bounce, and are never sent unencrypted', async () => {
  await sendTo(['bob@wrong.example', 'pat@missing.example']);
  const { shadow } = survivor.layout;
  const readShadowProgress = (): string =>
    readdirSync(shadow, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('progress.jsonl'))
      .map((name) => readFileSync(join(shadow, name), 'utf8'))
      .join();
  // The survivor's shadow copy records the binding to TLS, and that the archive copy was delivered.
  const isComplete = (note: string): boolean => note.includes('bound pat@') && /\.[0-9a-f]{12}"/.test(note);
  await waitUntil(() => readShadowProgress().split('\n').some(isComplete));
  await killAll(victim);
  const hasAliceReceived = (pattern: RegExp): boolean =>
    listTextsTo(insideHop, ALICE).some((text) => pattern.test(text));
  await waitUntil(
    () => hasAliceReceived(/pat@missing\.example.*Status: 5\.7\.10/s) && hasAliceReceived(/Password: /),
  );
  await partner.close();
  partner = await nextHop({ tls: ca.server('IP:127.0.0.1') }, partner.port);
  await waitUntil(() => partner.mails.length > 0 && readdirSync(survivor.layout.queueReady).length === 0);
  const [pdf = '', ...duplicates] = listTextsTo(partner, 'bob@wrong.example');
  assert.match(pdf, /application\/pdf/);
  assert.ok(!pdf.includes(SECRET));
  assert.deepEqual(duplicates, []);
  assert.deepEqual(listTextsTo(insideHop, 'pat@'), []);
  assert.equal(listTextsTo(insideHop, 'archive@').length, 1);
});
