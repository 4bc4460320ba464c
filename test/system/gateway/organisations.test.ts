/**
 * A hospital and a town hall share one gateway. Each has its own domains, rules and administrators, and can neither see
 * nor control anything of the other's.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type AdminClient, type CommandFailed, createAdminClient } from '#node/admin/client/admin-client.ts';
import type { OrganisationRow } from '#node/admin/features/access/organisations/organisations-service.ts';
import type { RuleHits } from '#node/admin/features/policy/decisions/cluster-hits.ts';
import type { DraftComparison } from '#node/admin/features/policy/decisions/draft-comparison.ts';
import type { MessagePage, MessageTraceResult } from '#node/history/traces/queries/cluster-traces.ts';
import { allowPasswordOnly } from '#test/support/gateway/password-only.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const nurse = 'nurse@hospital.example';
const mayor = 'mayor@town.example';
const clerk = 'clerk@town.example';
const stranger = 'eve@partner.example';
const secretary = 'secretary@town.example';

const TRACE_TIMEOUT_MS = 60_000;

let gateway: Gateway;
/** Administrators with every role, each limited to one organisation. */
let hospital: AdminClient;
let town: AdminClient;

const ruleWithHeader = (name: string, header: string) => ({
  name,
  when: { always: true } as const,
  passes: [
    {
      actions: [
        { do: 'decrypt' },
        { do: 'verify', tagSubject: false },
        { do: 'addHeader', name: header, value: 'yes' },
      ],
    },
  ],
});

const outgoingRule = (name: string) => ({
  name,
  when: { direction: 'outgoing' },
  passes: [{ actions: [{ do: 'sign' }, { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' }] }],
});

async function publish(admin: AdminClient, rules: readonly object[]): Promise<void> {
  const readPolicyVersion = async (): Promise<number> =>
    (await admin.query<{ version: number }>('policy.state')).version;
  const ruleSet = { version: 1, commands: {}, rules };
  await admin.mutate('policy.saveDraft', { book: ruleSet, version: await readPolicyVersion() });
  await admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });
}

async function createOperator(organisation: string): Promise<AdminClient> {
  await allowPasswordOnly(gateway.admin);
  const id = `${organisation}-admin`;
  const roles = ['administrator'];
  const created = await gateway.admin.mutate<{ password: string }>('operators.create', {
    id,
    name: organisation,
    roles,
    organisation,
  });
  const initialClient = createAdminClient(gateway.layout, { name: id, password: created.password });
  const password = 'correct horse battery';
  await initialClient.mutate('session.changePassword', { current: created.password, next: password });
  return createAdminClient(gateway.layout, { name: id, password });
}

/** Another organisation's object is refused as if it did not exist. */
const isNotFound = ({ refusal }: CommandFailed): boolean => refusal === 'unknown';

const buildMessage = (from: string, to: string, subject: string): string =>
  `From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\nMessage-ID: <${subject.replaceAll(' ', '-')}@test>\r\n` +
  'Date: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\nhello\r\n';

before(async () => {
  gateway = await runGateway();
  const { admin } = gateway;
  await admin.mutate('organisations.add', { name: 'town' });
  await admin.mutate('people.addDomain', { domain: 'hospital.example' });
  await admin.mutate('people.addDomain', { domain: 'town.example', organisation: 'town' });
  hospital = await createOperator('first');
  town = await createOperator('town');
});
after(() => gateway?.remove());

const readTraces = async (admin: AdminClient, subject: string) => {
  const { rows } = await admin.query<MessagePage>('mails.list', {});
  const traces: MessageTraceResult[] = [];
  // Sequentially, because many concurrent sign-ins are throttled as password guessing.
  for (const { spoolId } of rows)
    traces.push(await admin.query<MessageTraceResult>('mails.get', { spoolId }));
  return traces.flatMap(({ mail: message }) => (message?.messageId === `<${subject}@test>` ? [message] : []));
};

/** Waits until the message's trace includes its decision. */
async function waitForDecisions(admin: AdminClient, subject: string, count = 1) {
  let found: Awaited<ReturnType<typeof readTraces>> = [];
  await until(
    async () => {
      found = (await readTraces(admin, subject)).filter(({ decision }) => decision !== null);
      return found.length >= count;
    },
    TRACE_TIMEOUT_MS,
    () => `no trace of ${subject}`,
  );
  return found;
}

describe('two organisations on one gateway', () => {
  it('have their own rules, and an administrator of one cannot publish rules for the other', async () => {
    await publish(hospital, [outgoingRule('hospital out'), ruleWithHeader('hospital in', 'X-Hospital')]);
    await publish(town, [
      { ...outgoingRule('held'), when: { subjectContains: 'held' }, passes: [{ actions: [{ do: 'hold' }] }] },
      outgoingRule('town out'),
      ruleWithHeader('town in', 'X-Town'),
    ]);
    const { published } = await town.query<{ published: { source: string } }>('policy.state');
    assert.match(published.source, /town in/);
    assert.doesNotMatch(published.source, /hospital/);
    await assert.rejects(town.query('policy.state', { organisation: 'first' }), isNotFound);
    const rows = await gateway.admin.query<{ name: string; ownRules: boolean }[]>('organisations.list');
    assert.deepEqual(
      rows.map(({ name, ownRules }) => ({ name, ownRules })),
      [
        { name: 'first', ownRules: true },
        { name: 'town', ownRules: true },
      ],
    );
  });

  it('each apply their own rules to a message addressed to both, and trace only their own recipient', async () => {
    const to = [nurse, clerk];
    await submit(gateway.outsidePort, {
      from: stranger,
      to,
      mail: buildMessage(stranger, to.join(', '), 'both'),
    });
    const atHospital = await gateway.arrival(nurse);
    const atTown = await gateway.arrival(clerk);
    assert.match(atHospital.text, /^X-Hospital: yes\r$/m);
    assert.doesNotMatch(atHospital.text, /^X-Town:/m);
    assert.match(atTown.text, /^X-Town: yes\r$/m);
    assert.doesNotMatch(atTown.text, /^X-Hospital:/m);
    assert.deepEqual(atHospital.recipients, [nurse]);
    assert.deepEqual(atTown.recipients, [clerk]);
    const [townTrace] = await waitForDecisions(town, 'both');
    assert.deepEqual(townTrace?.recipients, [clerk]);
    assert.deepEqual(
      townTrace?.decision?.recipients.map(({ rule, ruleBook }) => ({
        rule,
        organisation: ruleBook?.organisation,
      })),
      [{ rule: 'town in', organisation: 'town' }],
    );
    assert.doesNotMatch(JSON.stringify(townTrace), /hospital\.example|hospital in/);
    const found = await town.query<MessagePage>('mails.list', { search: nurse });
    assert.deepEqual(found.rows, [], 'a search does not reveal other recipients');
  });

  it('count hits and preview a draft on their own mail only', async () => {
    const { rules } = await town.query<RuleHits>('decisions.hits', {});
    assert.deepEqual(
      rules.map(({ rule, messages }) => `${rule} ${messages}`),
      ['held 0', 'town out 0', 'town in 1'],
    );
    const { version } = await town.query<{ version: number }>('policy.state');
    await town.mutate('policy.saveDraft', {
      book: { version: 1, rules: [outgoingRule('only out')] },
      version,
    });
    const compare = (request = {}) => town.mutate<DraftComparison>('decisions.compare', request);
    await until(
      async () => (await compare()).mails === 1,
      60_000,
      () => 'the decision was not recorded',
    );
    const { recipients, groups } = await compare();
    assert.equal(recipients, 1);
    assert.deepEqual(
      groups.flatMap(({ examples }) => examples.map((example) => example.recipient)),
      [clerk],
    );
    await assert.rejects(compare({ organisation: 'first' }), isNotFound);
    await assert.rejects(town.query('decisions.hits', { organisation: 'first' }), isNotFound);
    await town.mutate('policy.discardDraft', { version: version + 1 });
  });

  it('treat each other as external: one signs, and the other decrypts and verifies under its own rules', async () => {
    await submit(gateway.insidePort, {
      from: nurse,
      to: [mayor],
      mail: buildMessage(nurse, mayor, 'neighbours'),
    });
    const arrived = await gateway.arrival(mayor);
    assert.match(arrived.text, /^X-Town: yes\r$/m);
    assert.match(arrived.text, /signature=valid; encryption=none;/);
    assert.match(arrived.text, /hello/);
    // Once the mayor has a key, the message is also encrypted in transit.
    await town.mutate('certificates.createKeys', { address: mayor, technology: 'smime', reason: 'test' });
    await submit(gateway.insidePort, {
      from: nurse,
      to: [mayor],
      mail: buildMessage(nurse, mayor, 'encrypted'),
    });
    const second = await gateway.arrival(mayor, ({ text }) => text.includes('<encrypted@test>'));
    assert.match(second.text, /signature=valid; encryption=opened;/);
    assert.match(second.text, /hello/);
    const [hospitalMessage] = await waitForDecisions(hospital, 'encrypted');
    assert.equal(hospitalMessage?.decision?.recipients[0]?.rule, 'hospital out');
  });

  it("never sign for each other, even if an assistant writes on behalf of the other's user", async () => {
    const text = buildMessage(mayor, secretary, 'on behalf').replace('\r\n', `\r\nSender: ${nurse}\r\n`);
    await submit(gateway.insidePort, { from: nurse, to: [clerk], mail: text });
    const arrived = await gateway.arrival(clerk, (message) => message.text.includes('<on-behalf@test>'));
    assert.doesNotMatch(arrived.text, /signature=valid|multipart\/signed/);
  });

  it('get notices from their own domain, not from one that reveals the other', async () => {
    await submit(gateway.insidePort, {
      from: clerk,
      to: ['nobody@elsewhere.example'],
      mail: buildMessage(clerk, 'nobody@elsewhere.example', 'no key'),
    });
    const report = await gateway.arrival(clerk, ({ text }) => text.includes('multipart/report'));
    assert.match(report.text, /^From: .*<MAILER-DAEMON@town\.example>\r$/m);
  });

  it("cannot find the other's messages, quarantine, users, certificates, domains or log entries", async () => {
    await submit(gateway.outsidePort, {
      from: stranger,
      to: [secretary],
      mail: buildMessage(stranger, secretary, 'held'),
    });
    const [quarantined] = await waitForDecisions(town, 'held');
    assert.equal(quarantined?.state, 'held');
    const { spoolId = '' } = quarantined ?? {};
    assert.equal((await hospital.query<MessageTraceResult>('mails.get', { spoolId })).mail, null);
    const [quarantineRow] = await town.query<{ holdId: string }[]>('queue.held');
    assert.ok(quarantineRow);
    assert.deepEqual(await hospital.query('queue.held'), []);
    const { holdId } = quarantineRow;
    await assert.rejects(hospital.mutate('queue.drop', { holdId, reason: 'test' }), isNotFound);
    await assert.rejects(hospital.mutate('queue.release', { holdId, reason: 'test' }), isNotFound);

    await assert.rejects(hospital.mutate('people.withdraw', { address: mayor, reason: 'test' }), isNotFound);
    const users = await hospital.query<{ rows: { address: string }[] }>('people.list', {});
    assert.deepEqual(
      users.rows.map(({ address }) => address),
      [nurse],
    );
    const domains = await hospital.query<{ domain: string }[]>('people.domains');
    assert.deepEqual(
      domains.map(({ domain }) => domain),
      ['hospital.example'],
    );

    const own = await town.query<{ rows: { id: string }[] }>('certificates.list', {});
    assert.ok(own.rows.length > 0);
    const [{ id } = { id: '' }] = own.rows;
    await assert.rejects(
      hospital.mutate('certificates.revoke', { id, why: 'unspecified', reason: 'test' }),
      isNotFound,
    );
    const { rows } = await hospital.query<{ rows: { stream: string; payload: string }[] }>(
      'audit.events',
      {},
    );
    assert.ok(rows.some(({ stream }) => stream === 'policy/rule-book/first'));
    assert.doesNotMatch(JSON.stringify(rows), /\btown/);

    await town.mutate('queue.drop', { holdId, reason: 'test' });
    await until(
      async () => (await town.query<unknown[]>('queue.held')).length === 0,
      TRACE_TIMEOUT_MS,
      () => 'the message is still quarantined',
    );
  });

  it("start with the default rules, not with another organisation's", async () => {
    const archive = 'archive@hospital.example';
    const copied = {
      name: 'All',
      when: { always: true },
      passes: [{ deliverTo: archive, actions: [{ do: 'nothing' }] }],
    };
    await publish(gateway.admin, [copied]);
    await gateway.admin.mutate('organisations.add', { name: 'school' });
    await gateway.admin.mutate('people.addDomain', { domain: 'school.example', organisation: 'school' });
    const rows = await gateway.admin.query<OrganisationRow[]>('organisations.list');
    const school = rows.find(({ name }) => name === 'school');
    assert.equal(school?.ownRules, true);
    assert.deepEqual(school?.readElsewhere, []);
    const { published } = await gateway.admin.query<{ published: { source: string } }>('policy.state', {
      organisation: 'school',
    });
    assert.match(published.source, /name: Outgoing/);
    assert.doesNotMatch(published.source, /archive@/);
  });
});
