/**
 * The queue commands on a running gateway: what is queued for whom and why, and actions on all mail for a domain.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import type {
  ActionResult,
  ClusterQueueList,
  QueueRow,
} from '#node/admin/features/mail/queue/queue-types.ts';
import type { PartSummary } from '#node/history/traces/queries/cluster-traces.ts';
import { freePort } from '#test/support/free-port.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { cliReason } from '#test/support/node/admin/cli/cli-reason.ts';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';

const WAIT_MS = 60_000;
const ann = 'ann@example.org';
const RULE_SET: RuleSet = {
  version: 1,
  commands: {},
  rules: [{ name: 'all', when: { recipient: '*' }, passes: [{ actions: [{ do: 'nothing' }] }] }],
};
let gateway: Gateway;

before(async () => {
  const port = await freePort(); // Nothing listens on this port.
  const unreachable = { host: '127.0.0.1', port, tls: 'none' };
  gateway = await runGateway({
    send: {
      routes: [
        { domain: '.down.example', ...unreachable, retryAfterMs: [3_600_000] },
        { domain: 'down.example', ...unreachable, mailsPerMinute: 600 },
      ],
    },
  });
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  const { version } = await gateway.admin.query<{ version: number }>('policy.state');
  await gateway.admin.mutate('policy.saveDraft', { book: RULE_SET, version });
  await gateway.admin.mutate('policy.publish', { version: version + 1, reason: 'test' });
  for (const to of [['a@down.example'], ['b@down.example', 'c@one.down.example'], ['d@one.down.example']])
    await submit(gateway.insidePort, {
      from: ann,
      to,
      mail: `From: ${ann}\r\nTo: ${to.join(', ')}\r\nSubject: x\r\n\r\nhello\r\n`,
    });
  await waitForQueue(({ total, rows }) => total === 3 && rows.every(({ attempts }) => attempts > 0));
});
after(() => gateway?.remove());

const runSuccessfully = async (...args: string[]): Promise<string> => {
  const result = await cli('--data', gateway.layout.root)(...args);
  assert.equal(result.code, 0, result.err);
  return result.out;
};
const list = (filter = {}): Promise<ClusterQueueList> =>
  gateway.admin.query<ClusterQueueList>('queue.queuedEverywhere', filter);
async function waitForQueue(condition: (list: ClusterQueueList) => boolean, filter = {}): Promise<void> {
  await until(
    async () => condition(await list(filter)),
    WAIT_MS,
    () => gateway.output(),
  );
}

describe('the queue commands', () => {
  it('show what is queued for each domain, and why', async () => {
    const { domains, rows } = await list({ domain: '.down.example' });
    assert.deepEqual(domains.map(({ domain, mails }) => `${domain} ${mails}`).sort(), [
      'down.example 2',
      'one.down.example 2',
    ]);
    assert.match(rows[0]?.lastAnswer ?? '', /ECONNREFUSED/);
    assert.equal((await list({ domain: 'down.example', search: 'a@' })).total, 1);
    assert.match(await runSuccessfully('queue', '--by-domain'), /one\.down\.example\s+2\s+0 .*ECONNREFUSED/);
  });

  it('list the queue and the traces in the requested order', async () => {
    /** The initial of each message's first recipient, in the order listed. */
    const listFirstRecipients = async (...args: string[]): Promise<string> =>
      JSON.parse(await runSuccessfully(...args, '--json'))
        .map(({ recipients }: QueueRow) => recipients[0]?.[0])
        .join('');
    assert.equal(await listFirstRecipients('queue', '--sort', 'to', '--descending', '--all'), 'dba');
    assert.equal(await listFirstRecipients('trace', '--sort', 'time', '--all'), 'abd');
  });

  it('show the route that a message takes, and the entry that selects it', async () => {
    const config = ['--config', gateway.settingsFile];
    const out = await runSuccessfully('routes', 'explain', 'x@one.down.example', ...config);
    assert.match(out, /row 1 of send\.routes matches: \.down\.example \(row 3 also matches/);
    assert.match(out, /to 127\.0\.0\.1:\d+\n[\s\S]*after 1 h;/);
    assert.match(
      await runSuccessfully('routes', 'explain', 'x@down.example', ...config),
      /600 messages per minute/,
    );
  });

  it("hold, resume, bounce and delete all mail for a domain, without affecting a message's other recipients", async () => {
    const domainArgs = ['--domain', 'one.down.example', '--reason'];
    await runSuccessfully('queue', 'stop', ...domainArgs, 'they moved');
    await waitForQueue(({ total }) => total === 2, { state: 'stopped' });
    await runSuccessfully('queue', 'resume', ...domainArgs, 'they are back');
    await waitForQueue(({ total }) => total === 0, { state: 'stopped' });

    await runSuccessfully(
      'queue',
      'bounce',
      ...domainArgs,
      'gone for good',
      '--text',
      'This company has closed.',
    );
    const waitForBounces = async (): Promise<string> => {
      await until(
        () => gateway.delivered.filter(({ recipients }) => recipients.includes(ann)).length === 2,
        WAIT_MS,
        () => gateway.output(),
      );
      return gateway.delivered.map(({ text }) => text).join('\n');
    };
    const text = await waitForBounces();
    assert.match(text, /This company has closed\./);
    assert.doesNotMatch(text, /Final-Recipient: rfc822; ?b@/);
    await waitForQueue(({ total }) => total === 2);
    assert.deepEqual((await list({ search: 'b@down.example' })).rows[0]?.waiting, ['b@down.example']);

    await runSuccessfully('queue', 'delete', '--domain', 'down.example', '--reason', 'test mails');
    await waitForQueue(({ total }) => total === 0);
    const { rows } = await gateway.admin.query<{ rows: AuditRow[] }>('audit.events', {
      search: 'DomainQueue',
    });
    assert.deepEqual(
      rows.map(({ reason }) => reason),
      ['test mails', 'gone for good', 'they are back', 'they moved'].map(cliReason),
    );
  });

  it('find a rejected message and a queued one by part of an address', async () => {
    const mail = 'Subject: x\r\n\r\nhello\r\n';
    await submit(gateway.insidePort, { from: ann, to: ['karl.winter@down.example'], mail });
    await assert.rejects(
      submit(gateway.outsidePort, { from: 'eva.winter@p.example', to: ['relay@elsewhere.example'], mail }),
    );
    await waitForQueue(({ rows }) => rows[0]?.attempts === 1);
    let out = '';
    const isTraced = async () => {
      out = await runSuccessfully('trace', '--search', 'winter');
      return /eva\.winter/.test(out) && /karl\.winter@down\.example +deferred/.test(out);
    };
    await until(isTraced, WAIT_MS, () => out);
    assert.match(out, /eva\.winter@p\.example +relay@elsewhere\.example +rejected +5\d\d 5\.7\.1/);
    assert.match(out, /karl\.winter@down\.example/);
    assert.match(await runSuccessfully('trace', /rejected\.\S+/.exec(out)?.[0] ?? ''), /eva\.winter/);
    assert.doesNotMatch(await runSuccessfully('trace', '--rejected'), /karl/);
    assert.match(
      await runSuccessfully('trace', '--direction', 'outbound', '--unencrypted', '--to', 'winter'),
      /karl/,
    );
  });

  it('act on several messages with a result for each, and retry by the current routes', async () => {
    const { rows, domains } = await list();
    const queueId = rows[0]?.queueId ?? '';
    assert.deepEqual(domains[0]?.ages, [1, 0, 0, 0], 'one message, in the youngest age group');
    const [summary] = await gateway.admin.mutate<PartSummary[]>('mails.summaries', { ids: [queueId] });
    assert.equal(summary?.direction, 'outbound');
    assert.deepEqual(summary?.rules, ['all']);
    const act = (name: string, ...queueIds: string[]): Promise<ActionResult[]> =>
      gateway.admin.mutate('queue.actOnQueued', { act: name, queueIds });
    assert.deepEqual(
      (await act('stop', queueId, 'gone')).map(({ problem }) => problem),
      [null, 'This message is not in the queue.'],
    );
    await assert.rejects(act('remove', queueId), /reason/);
    const catchAll = parse(readFileSync(gateway.settingsFile, 'utf8')).send.routes.slice(-1);
    await runSuccessfully('config', 'set', 'send.routes', JSON.stringify(catchAll), '--reason', 'new server');
    await waitForQueue(({ total }) => total === 1, { state: 'stopped' });
    assert.deepEqual(await act('retry', queueId), [{ id: queueId, problem: null }]);
    await until(
      () => gateway.delivered.some(({ recipients }) => recipients.includes('karl.winter@down.example')),
      WAIT_MS,
      () => gateway.output(),
    );
  });
});
