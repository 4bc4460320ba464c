/**
 * Replaying past decisions on a running gateway. The rules change three times, each old message is decided again with
 * the same result, and a draft is tested against all of them before it is published.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { RuleHits } from '#node/admin/features/policy/decisions/cluster-hits.ts';
import type { DraftComparison } from '#node/admin/features/policy/decisions/draft-comparison.ts';
import type { Replay } from '#node/admin/features/policy/decisions/replay-message.ts';
import type { MessageTraceResult } from '#node/history/traces/queries/cluster-traces.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const WAIT_MS = 20_000;
type Rules = RuleSet['rules'];

const relayPasses: Rules[number]['passes'] = [{ actions: [{ do: 'nothing' }] }];
const passesWithHeader = (value: string): Rules[number]['passes'] => [
  { actions: [{ do: 'addHeader', name: 'X-Rules', value }] },
];
const bouncePasses: Rules[number]['passes'] = [{ actions: [{ do: 'backToSender' }] }];

let gateway: Gateway;
/** Message IDs by subject. */
const spoolIds = new Map<string, string>();

const readPolicyVersion = async (): Promise<number> =>
  (await gateway.admin.query<{ version: number }>('policy.state')).version;

async function saveDraft(rules: Rules, commands: RuleSet['commands'] = {}): Promise<void> {
  const ruleSet: RuleSet = { version: 1, commands, rules };
  await gateway.admin.mutate('policy.saveDraft', { book: ruleSet, version: await readPolicyVersion() });
}

async function publish(rules: Rules, commands: RuleSet['commands'] = {}): Promise<void> {
  await saveDraft(rules, commands);
  await gateway.admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });
}

async function send(subject: string, fields = ''): Promise<void> {
  const mail = `From: ${alice}\r\nTo: ${bob}\r\nSubject: ${subject}\r\n${fields}Message-ID: <${spoolIds.size}@example.org>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\nhello\r\n`;
  const reply = await submit(gateway.insidePort, { from: alice, to: [bob], mail });
  const id = /(\S+\.\d+\.[0-9A-Z]{26})/.exec(reply)?.[1] ?? '';
  spoolIds.set(subject, id);
  await until(
    async () =>
      (await gateway.admin.query<MessageTraceResult>('mails.get', { spoolId: id })).mail?.decision != null,
    WAIT_MS,
    () => `not decided: ${subject}`,
  );
}

/** The decision record is written shortly after the trace. */
async function waitForReplay(subject: string): Promise<Replay> {
  let replay: Replay | null = null;
  await until(
    async () => {
      replay = await gateway.admin.mutate<Replay>('decisions.replay', { spoolId: spoolIds.get(subject) });
      return replay.missing.length === 0;
    },
    WAIT_MS,
    () => `no record: ${JSON.stringify(replay)}`,
  );
  return replay!;
}

before(async () => {
  gateway = await runGateway();
  await addOurDomain(gateway, 'example.org');
});
after(() => gateway?.remove());

describe('past decisions', () => {
  it('replay with the same result, each under the rules of its time', async () => {
    await publish([{ name: 'first', when: { subjectContains: 'offer' }, passes: passesWithHeader('first') }]);
    await send('offer canary-one');
    await publish(
      [
        { name: 'secret', when: { command: 'secret' }, passes: bouncePasses },
        { name: 'labelled', when: { header: { name: 'X-Label', matches: 'open' } }, passes: relayPasses },
        { name: 'second', when: { always: true }, passes: passesWithHeader('second') },
      ],
      { secret: 'geheim' },
    );
    await send('canary-two', 'X-Label: open\r\n');
    await send('canary-three {geheim}');
    await publish([{ name: 'third', when: { direction: 'outgoing' }, passes: relayPasses }]);
    await send('canary-four', 'X-Project: blue\r\n');

    const ruleSetVersions = new Set<string>();
    for (const [subject, rule] of [
      ['offer canary-one', 'first'],
      ['canary-two', 'labelled'],
      ['canary-three {geheim}', 'secret'],
      ['canary-four', 'third'],
    ] as const) {
      const { recipients } = await waitForReplay(subject);
      assert.deepEqual(
        recipients.map((entry) => ({
          recipient: entry.recipient,
          rule: entry.rule,
          differences: entry.differences,
        })),
        [{ recipient: bob, rule, differences: [] }],
      );
      ruleSetVersions.add(recipients[0]!.ruleBook.position);
    }
    assert.equal(ruleSetVersions.size, 3);
    const [first] = (await waitForReplay('offer canary-one')).recipients;
    assert.deepEqual(first?.asked, [
      {
        rule: 'first',
        holds: true,
        isLetPast: false,
        when: { condition: { subjectContains: 'offer' }, holds: true, saw: 'offer canary-one' },
      },
    ]);
  });

  it('record in the trace who viewed them', async () => {
    const spoolId = spoolIds.get('canary-two')!;
    const { mail } = await gateway.admin.query<MessageTraceResult>('mails.get', { spoolId });
    assert.equal(mail?.looks[0]?.by, 'cli');
  });

  it('are counted for each published rule', async () => {
    const { rules, silent } = await gateway.admin.query<RuleHits>('decisions.hits', {});
    assert.deepEqual(silent, []);
    for (const { rule, messages } of rules) {
      const { rows } = await gateway.admin.query<{ rows: unknown[] }>('mails.list', { rule });
      assert.equal(messages, rows.length, rule);
    }
    assert.ok(rules.some(({ messages }) => messages > 0));
  });

  it('show what a draft would have changed, and which of its conditions cannot be evaluated for them', async () => {
    await saveDraft(
      [
        { name: 'stop', when: { command: 'stop' }, passes: bouncePasses },
        { name: 'project', when: { header: { name: 'X-Project', matches: 'blue' } }, passes: bouncePasses },
        { name: 'third', when: { direction: 'outgoing' }, passes: relayPasses },
      ],
      { stop: 'geheim' },
    );
    const compare = (request: object = {}): Promise<DraftComparison> =>
      gateway.admin.mutate<DraftComparison>('decisions.compare', request);
    const first = await compare();
    assert.equal(first.mails, 4);
    assert.equal(first.recipients, 4);
    assert.equal(first.changed, 1);
    const [group] = first.groups;
    assert.equal(group?.effect, 'back-to-sender');
    assert.equal(group?.from.rule, 'third');
    assert.equal(group?.to.rule, 'stop');
    assert.equal(group?.examples[0]?.spoolId, spoolIds.get('canary-three {geheim}'));
    // No rule read this field when those messages were decided.
    assert.deepEqual(first.unknown, [{ asked: 'x-project', recipients: 3 }]);

    await send('canary-five', 'X-Project: blue\r\n');
    await waitForReplay('canary-five');
    const second = await compare({ mailsMax: 1 });
    assert.equal(second.mails, 1);
    assert.equal(second.changed, 1);
    assert.deepEqual(second.unknown, []);
    assert.equal(second.groups[0]?.to.rule, 'project');
  });

  it('are stored encrypted, so no subject appears in the data folder', () => {
    const folder = gateway.layout.root;
    const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) =>
      entry.isFile(),
    );
    const leaking = files.filter((entry) =>
      readFileSync(join(entry.parentPath, entry.name)).includes('canary-'),
    );
    assert.deepEqual(
      leaking.map(({ name }) => name),
      [],
    );
    assert.ok(readdirSync(gateway.layout.decisions).length > 0);
  });
});
