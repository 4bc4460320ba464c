/**
 * A hospital fills the gateway with its data. The town's administrator calls every procedure that is open to organisations, once about
 * the hospital's objects and once about objects that do not exist, and cannot tell the difference.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { adminRouter } from '#node/admin/server/admin-router.ts';
import type { MessagePage, MessageTraceResult } from '#node/history/traces/queries/cluster-traces.ts';
import { gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { allowPasswordOnly } from '#test/support/gateway/password-only.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  alice,
  extractWebmailPassword,
  type WebmailStage,
  webmailStage,
} from '#test/support/gateway/webmail-stage.ts';
import { procedureNames } from '#test/support/node/admin/server/declared-procedures.ts';
import { type WebClient, webClient } from '#test/support/node/admin/server/web-client.ts';
import { DAY, makeCertificate, pem } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

/** A patient of the hospital. */
const mia = 'mia@client.example';
const clerk = 'clerk@town.example';
const reason = 'a test';
/** Each occurs only in the hospital's data. */
const MARKERS = /alice|Oncology|Patients|Surgeons|Zephyr|hospital|\bmia\b/i;

let stage: WebmailStage;
/** Harry is the hospital's administrator, and Tina and Tom are the town's. */
let harry: WebClient;
let tina: WebClient;
let tom: WebClient;

const UNKNOWN = {
  user: 'nobody@example.org',
  external: 'ida@client.example',
  domain: 'other.example',
  organisation: 'nowhere',
  operator: 'no-operator',
  rule: 'No rule',
  group: 'Nobodies',
  spoolId: 'test-gateway.0.ZZZZZZZZZZ',
  holdId: 'test-gateway.0.YYYYYYYYYY',
  certificate: `smime/${'ab'.repeat(32)}`,
  approval: '00000000-0000-4000-8000-000000000000',
  token: 'none-000000',
  report: '00000000-0000-4000-8000-000000000001',
};
type ObjectIds = typeof UNKNOWN;
let hospital: ObjectIds;

const mutateAsAdmin = <T>(name: string, input: object): Promise<T> =>
  stage.gateway.admin.mutate<T>(name, { ...input, reason });

function call(client: WebClient, name: string, input?: object) {
  const procedures = adminRouter._def.procedures as unknown as Record<string, { _def: { type: string } }>;
  return procedures[name]!._def.type === 'mutation' ? client.mutate(name, input) : client.query(name, input);
}

async function callSuccessfully<T>(client: WebClient, name: string, input?: object): Promise<T> {
  const { status, data, error } = await call(client, name, input);
  assert.equal(status, 200, `${name}: ${error?.message}`);
  return data as T;
}

async function createOperator(id: string, organisation: string): Promise<WebClient> {
  const { password } = await mutateAsAdmin<{ password: string }>('operators.create', {
    id,
    name: id,
    roles: ['administrator'],
    organisation,
  });
  const client = webClient(stage.gateway.webUrl);
  const next = 'correct horse battery staple sky';
  await client.signIn(id, password);
  await callSuccessfully(client, 'session.changePassword', { current: password, next });
  await client.signIn(id, next);
  return client;
}

async function saveDraft(
  client: WebClient,
  rules: readonly object[],
): Promise<{ version: number; reason: string }> {
  const { version } = await callSuccessfully<{ version: number }>(client, 'policy.state');
  await callSuccessfully(client, 'policy.saveDraft', { book: { version: 1, rules }, version });
  return { version: (await callSuccessfully<{ version: number }>(client, 'policy.state')).version, reason };
}

const rule = (name: string, when: object, ...actions: object[]) => ({ name, when, passes: [{ actions }] });
const encrypt = (...methods: string[]) => ({ do: 'encrypt', methods, otherwise: 'back-to-sender' });
const inGroup = (of: string) => ({ group: { of, is: '*' } });
const TOWN_RULES = [
  rule('Listed', { any: [inGroup('recipient'), inGroup('sender')] }, { do: 'nothing' }),
  rule('Account', { webmailAccount: true }, { do: 'nothing' }),
  rule('Secure', { subjectContains: 'secure' }, encrypt('smime', 'webmail')),
  rule('Webmail', { subjectContains: 'webmail' }, encrypt('webmail')),
  rule('Other', { always: true }, { do: 'nothing' }),
];

const buildMessage = (from: string, to: string, subject: string): string =>
  `From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\nhello\r\n`;

async function eventually<T>(find: () => Promise<T | undefined>): Promise<T> {
  let found: T | undefined;
  const isFound = async (): Promise<boolean> => {
    found = await find();
    return found !== undefined;
  };
  await until(isFound, 60_000, () => stage.gateway.output());
  return found!;
}

/** Sends a message, and returns the rule that each client's organisation applied to it. */
async function sendAndReadRules(
  from: string,
  to: string[],
  ...clients: WebClient[]
): Promise<(string | null)[]> {
  const { insidePort, outsidePort } = stage.gateway;
  const sinceMs = Date.now();
  await submit(from === mia ? outsidePort : insidePort, {
    from,
    to,
    mail: buildMessage(from, to.join(', '), 'hello'),
  });
  const waitForRule = (client: WebClient) =>
    eventually(async () => {
      const [row] = (await callSuccessfully<MessagePage>(client, 'mails.list', { sinceMs, from })).rows;
      const trace =
        row && (await callSuccessfully<MessageTraceResult>(client, 'mails.get', { spoolId: row.spoolId }));
      return trace?.mail?.decision?.recipients[0]?.rule;
    });
  return Promise.all(clients.map(waitForRule));
}

before(async () => {
  stage = await webmailStage();
  await allowPasswordOnly(stage.gateway.admin);
  await mutateAsAdmin('queue.setPreview', { enabled: true });
  await mutateAsAdmin('organisations.add', { name: 'town' });
  await mutateAsAdmin('people.addDomain', { domain: 'town.example', organisation: 'town' });
  harry = await createOperator('hospital-admin', 'first');
  tina = await createOperator('tina', 'town');
  tom = await createOperator('tom', 'town');
  const list = `mail,department,groups\n${mia},Oncology,Patients\n${alice},Zephyr ward,Surgeons\n`;
  await mutateAsAdmin('directory.import', { base64: btoa(list), list: 'hospital' });
  const validity = { notBefore: Date.now() - DAY, notAfter: Date.now() + 90 * DAY };
  const { certificate } = makeCertificate({
    name: 'Zephyr',
    mail: [mia],
    usage: ['keyAgreement'],
    ...validity,
  });
  await mutateAsAdmin('certificates.import', { fileName: 'mia.pem', base64: btoa(pem(certificate.der)) });
  await callSuccessfully(harry, 'people.enroll', { address: alice, name: 'Alice Zephyr' });
  await callSuccessfully(harry, 'certificates.createKeys', { address: alice, technology: 'smime' });
  const period = { fromMs: Date.now() + DAY, untilMs: Date.now() + 2 * DAY };
  await callSuccessfully(harry, 'deputies.appoint', {
    address: alice,
    deputy: 'zephyr@example.org',
    ...period,
    reason,
  });
  await callSuccessfully(harry, 'pdf.setTemplate', {
    domain: 'example.org',
    template: { company: 'Zephyr hospital' },
  });
  const rules = [
    rule('From patients', { all: [inGroup('sender'), { direction: 'incoming' }] }, { do: 'nothing' }),
    rule('Zephyr hold', { subjectContains: 'hold' }, { do: 'hold' }),
    rule('Zephyr PDF', { subjectContains: 'pdf' }, encrypt('pdf')),
    rule('Zephyr webmail', { direction: 'outgoing' }, encrypt('webmail')),
  ];
  await callSuccessfully(harry, 'policy.publish', await saveDraft(harry, rules));
  await callSuccessfully(tina, 'policy.publish', await saveDraft(tina, TOWN_RULES));
  for (const subject of ['pdf', 'results'])
    await stage.waitForNotice(await stage.send({ to: [mia], subject }));
  await stage.send({ to: [mia], subject: 'hold' });
  const quarantined = await eventually(
    async () => (await callSuccessfully<{ holdId: string; spoolId: string }[]>(harry, 'queue.held'))[0],
  );
  await eventually(
    async () =>
      (await callSuccessfully<MessageTraceResult>(harry, 'mails.get', { spoolId: quarantined.spoolId }))
        .mail ?? undefined,
  );
  const token = await callSuccessfully<{ id: string }>(harry, 'tokens.make', {
    name: 'zephyr',
    scope: ['read'],
  });
  for (const id of ['anna', 'otto'])
    await mutateAsAdmin('operators.create', { id, name: id, roles: ['administrator'] });
  await mutateAsAdmin('approvals.setPolicy', { acts: ['publish-rules'] });
  await call(harry, 'policy.publish', {
    ...(await saveDraft(harry, rules.slice(1))),
    reason: 'Zephyr rules',
  });
  hospital = {
    user: alice,
    external: mia,
    domain: 'example.org',
    organisation: 'first',
    operator: 'hospital-admin',
    rule: 'Zephyr hold',
    group: 'Patients',
    spoolId: quarantined.spoolId,
    holdId: quarantined.holdId,
    token: token.id,
    report: (await callSuccessfully<{ id: string }>(harry, 'auditReports.compliance', { from: '2026-01-01' }))
      .id,
    certificate: (await callSuccessfully<{ id: string }[]>(harry, 'certificates.of', { owner: alice }))[0]!
      .id,
    approval: (await callSuccessfully<{ id: string }[]>(harry, 'approvals.list'))[0]!.id,
  };
});
after(() => stage?.gateway.remove());

/** The inputs for each procedure. Undefined is a call without input. */
function buildProbes(objectIds: ObjectIds): Record<string, (object | undefined)[]> {
  const { user, external, domain, organisation, spoolId, holdId, certificate: id } = objectIds;
  const searches = [user, external, objectIds.rule].map((search) => ({ search }));
  const seats = { base64: btoa(`mail\n${user}\n${external}\n`), seats: true, forRules: false, allRows: true };
  const pair = { sender: user, recipient: external };
  const owner = { organisation, version: 0, reason };
  const arrival = { zone: 'inside', listener: 'inside' };
  const test = {
    subject: 'secure',
    sizeBytes: 99,
    encrypted: false,
    signed: false,
    headers: [],
    attachments: [],
  };
  const explain = (sender: string, to: string, zone = 'inside') => ({
    book: 'published',
    mail: { ...test, zone, listener: zone, sender, recipients: [to] },
  });
  const group = {
    version: 1,
    rules: [rule('Group', { group: { of: 'recipient', is: objectIds.group } }, { do: 'nothing' })],
  };
  const withoutInput =
    `status.counters status.features queue.held queue.previewSettings approvals.list approvals.policy people.domains directory.names deputies.list
    policy.conditions policy.checkOcr pdf.templates tokens.list tokens.scopes organisations.list`.split(
      /\s+/,
    );
  return {
    ...Object.fromEntries(withoutInput.map((name) => [name, [undefined]])),
    'reports.monthly': [{}, { organisation }],
    'mails.list': [
      { limit: 1 },
      ...searches,
      { rule: objectIds.rule, limit: 1 },
      { address: external, limit: 1 },
    ],
    'mails.summaries': [{ ids: [holdId] }],
    'mails.get': [{ spoolId }],
    'queue.heldEverywhere': [...searches, { organisation }],
    'queue.outline': [{ holdId }],
    'queue.preview': [{ holdId, reason }],
    'queue.release': [{ holdId, reason }],
    'queue.drop': [{ holdId, reason }],
    'queue.actOnHeld': [{ act: 'drop', holdIds: [holdId], reason }],
    'certificates.list': [{}, ...searches],
    'certificates.of': [{ owner: user }, { owner: external }, { owner: domain }],
    'certificates.get': [{ id }],
    'certificates.export': [{ id, format: 'pem' }],
    'certificates.revoke': [{ id, why: 'unspecified', reason }],
    'certificates.renewKey': [{ id }],
    'certificates.createKeys': [{ address: user, technology: 'smime' }],
    'approvals.decide': [{ id: objectIds.approval, decision: 'approve', reason }],
    'approvals.carryOut': [{ id: objectIds.approval }],
    'people.list': [{}, ...searches],
    'people.search': [{}, ...searches],
    'people.get': [{ address: user }, { address: external }],
    'people.locate': [{ name: user }, { name: domain }],
    'people.enroll': [{ address: user, name: '' }],
    'people.enrollList': [{ base64: btoa(`mail\n${user}\n`) }],
    'directory.preview': [seats],
    'directory.import': [seats],
    'people.previewLeave': [{ address: user }],
    'people.leave': [{ address: user, reason }],
    'people.withdraw': [{ address: user, reason }],
    'people.setDomainLanguage': [{ domain, language: 'de' }],
    'people.setRecipientCheck': [{ domain, check: 'people' }],
    'people.setPublished': [{ domain, published: false }],
    'deputies.appoint': [{ address: user, deputy: clerk, fromMs: 1, untilMs: 4e12, reason }],
    'deputies.dismiss': [{ address: user, reason }],
    'ediscovery.begin': [{ custodians: [user], source: 'a', digests: btoa('x'.repeat(32)), reason }],
    'ediscovery.decrypt': [{ jobId: objectIds.approval, messages: ['AAAA'] }],
    'ediscovery.finish': [{ jobId: objectIds.approval }],
    'policy.state': [{}, { organisation }],
    'policy.checkSource': [{ source: JSON.stringify(group) }],
    'policy.check': [
      { book: group, planned: { domains: [domain] } },
      { book: group, organisation },
    ],
    'policy.sourceOf': [{ book: group }],
    'policy.withTemplate': [{ book: group, template: 'finance' }],
    'policy.exemptableRules': [{ book: group }],
    'policy.withExemption': [{ book: group, kind: 'exceptSender', addresses: [clerk], rules: [] }],
    'policy.findPictures': [{ base64: btoa(buildMessage(clerk, external, 'secure')) }],
    'policy.saveDraft': [{ ...owner, book: group }],
    'policy.discardDraft': [owner],
    'policy.publish': [owner],
    'policy.schedule': [{ ...owner, fromMs: null }],
    'policy.before': [{ organisation }],
    'policy.routes': [{}, { organisation }],
    'policy.undo': [owner],
    'policy.explain': [
      explain(clerk, external),
      explain(clerk, user),
      explain(external, clerk, 'outside'),
      explain(user, external),
    ],
    'policy.explainFile': [
      {
        book: 'published',
        file: { ...arrival, sender: user, base64: btoa(buildMessage(clerk, external, 'secure')) },
      },
    ],
    'decisions.hits': [{ organisation }],
    'decisions.compare': [{ organisation }],
    'pdf.pairs': [{}, ...searches, { address: external }],
    'pdf.pair': [pair],
    'pdf.show': [{ ...pair, number: 1, reason }],
    'pdf.reset': [{ ...pair, reason }],
    'pdf.resendNotice': [pair],
    'pdf.setTemplate': [{ domain, template: {} }],
    'pdf.removeTemplate': [{ domain }],
    'tokens.make': [{ name: 'a', scope: ['read'], organisation }],
    'tokens.revoke': [{ id: objectIds.token, reason }],
    // A report that starts has a random ID, so its content is checked in the next test.
    'auditReports.access': [user, external].map((address) => ({ from: '2026-01-01', address })),
    'auditReports.incident': [{ key: id }, { rule: objectIds.rule }, { address: external, organisation }].map(
      (incident) => ({ from: '2026-01-01', ...incident }),
    ),
    'auditReports.compliance': [{ from: '2026-01-01', organisation }],
    'auditReports.ruleSets': [{}, { organisation }],
    'auditReports.status': [{ id: objectIds.report }],
    'auditReports.file': [{ id: objectIds.report, format: 'csv' }],
    'auditReports.cancel': [{ id: objectIds.report }],
    'audit.moment': [{ at: '#1' }],
    'audit.history': [
      ...[user, external].map((address) => ({ of: 'person', id: address })),
      { of: 'domain', id: domain },
      { of: 'certificate', id },
      { of: 'operator', id: objectIds.operator },
      { of: 'rule', id: objectIds.rule, organisation },
    ],
    'audit.events': [{ limit: 200 }, ...searches, { actor: objectIds.operator }],
  };
}

it('has an input for every procedure that is open to an organisation', () => {
  const openProcedures = procedureNames(
    ({ scope, name }) => scope === 'organisation' && !name.startsWith('session.'),
  );
  assert.deepEqual(Object.keys(buildProbes(UNKNOWN)).sort(), openProcedures.sort());
});

it("gives the same response for another organisation's objects as for objects that do not exist", async () => {
  /** The response, without what the input itself contained. */
  async function responseTo(objectIds: ObjectIds, name: string, input: object | undefined): Promise<string> {
    const { status, data, error } = await call(tina, name, input);
    assert.ok(![400, 403, 429, 500].includes(status), `${name}: ${status} ${JSON.stringify(error)}`);
    const { base64 = '' } = Object(Object(input).file ?? input);
    const given = JSON.stringify(input ?? {}) + atob(base64);
    const isEcho = (value: string): boolean => new RegExp(`(?<!@)${value}`).test(given);
    return Object.entries(objectIds)
      .filter(([, value]) => isEcho(value))
      .reduce(
        (text, [key, value]) => text.replaceAll(value, `<${key}>`),
        JSON.stringify([status, data, error?.message]),
      )
      .replace(/^\[200,\{"id":"[\da-f-]{36}"\}/, '[200,<new ID>')
      .replaceAll(/"(Date|Message-ID|Received)","value":"[^"]*"/gi, '');
  }
  const unknown = buildProbes(UNKNOWN);
  const leaks: string[] = [];
  for (const [name, inputs] of Object.entries(buildProbes(hospital))) {
    for (const [index, input] of inputs.entries()) {
      const response = await responseTo(hospital, name, input);
      const unknownInput = unknown[name]![index];
      const isSame = JSON.stringify(input) === JSON.stringify(unknownInput);
      const expected = isSame ? response : await responseTo(UNKNOWN, name, unknownInput);
      if (MARKERS.test(response) || response !== expected)
        leaks.push(`${name}: ${response}\ninstead of ${expected}`);
    }
  }
  assert.equal(leaks.join('\n'), '');
  const [ownTest] = buildProbes(hospital)['policy.explain']!.slice(-1);
  assert.match(JSON.stringify(await callSuccessfully(harry, 'policy.explain', ownTest)), /Surgeons/);
});

it("leaves another organisation's mail out of its audit reports", async () => {
  async function readReport(client: WebClient, kind: string, input: object): Promise<string> {
    const { id } = await callSuccessfully(client, `auditReports.${kind}`, { from: '2026-01-01', ...input });
    return eventually(async () => {
      const status = await callSuccessfully(client, 'auditReports.status', { id });
      return status.state === 'finished' ? JSON.stringify(status).replaceAll(mia, '') : undefined;
    });
  }
  assert.match(await readReport(harry, 'incident', { address: mia }), MARKERS);
  assert.doesNotMatch(await readReport(tina, 'incident', { address: mia }), MARKERS);
  assert.match(await readReport(harry, 'incident', { key: hospital.certificate }), MARKERS);
  assert.doesNotMatch(await readReport(tina, 'incident', { key: hospital.certificate }), MARKERS);
  assert.doesNotMatch(await readReport(tina, 'compliance', {}), MARKERS);
});

it("applies an imported user list only to its own organisation's mail, until the list is shared", async () => {
  assert.deepEqual(await sendAndReadRules(clerk, [mia], tina), ['Other']);
  assert.deepEqual(await sendAndReadRules(mia, [alice, clerk], harry, tina), ['From patients', 'Other']);
  assert.deepEqual(await sendAndReadRules(mia, [clerk, alice], harry, tina), ['From patients', 'Other']);
  // The town has now written to Mia, so its dry runs use her key.
  const [test] = buildProbes(hospital)['policy.explain']!;
  assert.match(
    JSON.stringify(await callSuccessfully(tina, 'policy.explain', test)),
    /"encryptsWith":\{"method":"smime"/,
  );
  await saveDraft(tina, [
    rule('Patients', { group: { of: 'recipient', is: 'Patients' } }, { do: 'nothing' }),
  ]);
  const countWarnings = async (): Promise<number> => {
    const state = await stage.gateway.admin.query<{ draft: { problems: unknown[] } }>('policy.state', {
      organisation: 'town',
    });
    return state.draft.problems.length;
  };
  assert.equal(await countWarnings(), 1, 'a rule for a group in a hidden list never matches');
  await mutateAsAdmin('organisations.assignList', { list: 'Hospital', organisation: 'all' });
  assert.equal(await countWarnings(), 0);
  assert.deepEqual(await sendAndReadRules(clerk, [mia], tina), ['Listed']);
  assert.deepEqual((await callSuccessfully<{ groups: string[] }>(tina, 'directory.names')).groups, [
    'Patients',
  ]);
  await mutateAsAdmin('organisations.assignList', { list: 'hospital', organisation: 'first' });
});

it("keeps each organisation's webmail messages in an account of its own", async () => {
  const usedIds = new Set<string>();
  /** Returns the password that the sender is given. */
  async function sendToMia(from: string, subject: string): Promise<string> {
    const id = `<apart-${usedIds.size}@${from.split('@')[1]}>`;
    usedIds.add(id);
    const mail = `Message-ID: ${id}\r\n${buildMessage(from, mia, subject)}`;
    await submit(stage.gateway.insidePort, { from, to: [mia], mail });
    return extractWebmailPassword(await stage.gateway.arrival(from, ({ text }) => text.includes(id)));
  }
  /** Waits until the password opens a mailbox with this subject. */
  async function waitForInbox(password: string, subject: string): Promise<string> {
    const visitor = stage.visitor();
    await eventually(async () => (await visitor.signIn(mia, password)).status === 303 || undefined);
    const token = await visitor.token('/password');
    const next = `correct horse battery ${subject}`;
    assert.equal((await visitor.post('/password', { token, password: next, again: next })).status, 303);
    return eventually(async () => {
      const page = await (await visitor.get('/inbox')).text();
      return page.includes(subject) ? page : undefined;
    });
  }
  const townPassword = await sendToMia(clerk, '{webmail-reset} webmail permit');
  const hospitalPassword = await sendToMia(alice, '{webmail-reset} diagnosis');
  assert.doesNotMatch(await waitForInbox(townPassword, 'permit'), /results|diagnosis/);
  assert.doesNotMatch(await waitForInbox(hospitalPassword, 'results'), /permit/);
});

it("encrypts to an uploaded key only for the account's organisation", async () => {
  const partner = gnupgPartner(mia);
  const { certificate } = makeCertificate({
    name: 'Upload',
    mail: [mia],
    usage: ['keyAgreement'],
    notBefore: Date.now() - DAY,
    notAfter: Date.now() + DAY,
  });
  const files = {
    smime: Buffer.from(pem(certificate.der)),
    openpgp: partner.run(['--armor', '--export', mia]),
  };
  partner.remove();
  async function upload(account: string, file: Buffer): Promise<void> {
    const visitor = stage.visitor();
    await visitor.signIn(mia, `correct horse battery ${account}`);
    const form = new FormData();
    form.append('token', await visitor.token('/own-key'));
    form.append('key', new Blob([new Uint8Array(file)]), 'key');
    assert.equal((await visitor.post('/own-key', form)).status, 200);
  }
  /** The key that the sender's organisation would encrypt to. */
  async function readEncryptionKey(sender: string): Promise<string> {
    const organisation = sender === clerk ? 'town' : 'first';
    const mail = {
      zone: 'inside',
      listener: 'inside',
      sender,
      recipients: [mia],
      subject: 'Hello',
      sizeBytes: 99,
      encrypted: false,
      signed: false,
      headers: [],
      attachments: [],
    };
    const [decision] = await stage.gateway.admin.mutate<{ copies: { encryptsWith: unknown }[] }[]>(
      'policy.explain',
      { organisation, book: 'draft', mail },
    );
    return JSON.stringify(decision?.copies[0]?.encryptsWith ?? null);
  }
  for (const method of ['smime', 'openpgp'] as const) {
    for (const client of [tina, harry])
      await saveDraft(client, [rule('All', { always: true }, encrypt(method))]);
    const earlier = await readEncryptionKey(alice);
    await upload('permit', files[method]);
    await eventually(async () => (await readEncryptionKey(clerk)) !== earlier || undefined);
    assert.equal(await readEncryptionKey(alice), earlier);
    if (method === 'openpgp') await upload('results', files[method]);
    else
      await mutateAsAdmin('certificates.setTrust', { id: `smime/${certificate.sha256}`, trust: 'trusted' });
    await eventually(
      async () => (await readEncryptionKey(alice)) === (await readEncryptionKey(clerk)) || undefined,
    );
  }
});

it("lets colleagues see and approve their own organisation's requests", async () => {
  type Row = { id: string; state: string; mayApprove: boolean; organisation?: string };
  const request = await saveDraft(tina, TOWN_RULES.slice(1));
  assert.equal((await call(tina, 'policy.publish', request)).error?.data.refusal, 'needs-consent');
  const [own, ...others] = await callSuccessfully<Row[]>(tina, 'approvals.list');
  assert.equal(own?.state, 'waiting');
  assert.equal(own?.mayApprove, false);
  assert.equal(own?.organisation, 'town');
  assert.deepEqual(others, []);
  const decision = { id: own!.id, decision: 'approve', reason };
  assert.match((await call(tina, 'approvals.decide', decision)).error?.message ?? '', /your own request/);
  assert.equal((await call(harry, 'approvals.decide', decision)).status, 404);
  await callSuccessfully(tom, 'approvals.decide', decision);
  await callSuccessfully(tina, 'policy.publish', request);
  assert.equal((await call(tina, 'approvals.setPolicy', { acts: [], reason })).status, 403);
  assert.equal((await stage.gateway.admin.query<Row[]>('approvals.list')).length, 2);
  // A request stays with the organisation in which it was made.
  await mutateAsAdmin('operators.setScope', { id: 'hospital-admin', organisation: 'town' });
  assert.equal((await callSuccessfully<Row[]>(tom, 'approvals.list')).length, 1);
});
