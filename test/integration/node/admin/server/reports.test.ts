/** The reports on message encryption, from real journals and a real event log, on two gateways. */

import assert from 'node:assert/strict';
import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { it, type TestContext } from 'node:test';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import { describeReasons, reason } from '#domain/policy/reasons.ts';
import { createOrganisationsService } from '#node/admin/features/access/organisations/organisations-service.ts';
import { scopedServices } from '#node/admin/features/access/organisations/scoped-services.ts';
import { createLocalReports, reportHandlers } from '#node/admin/features/monitoring/reports/local-reports.ts';
import {
  createMonthlyReportJob,
  type EmailDeps,
} from '#node/admin/features/monitoring/reports/report-email.ts';
import { REPORT_METHODS } from '#node/admin/features/monitoring/reports/report-methods.ts';
import { addMonths, monthStartMs, toMonth } from '#node/admin/features/monitoring/reports/report-month.ts';
import { openReportTally } from '#node/admin/features/monitoring/reports/report-tally.ts';
import { reportsService } from '#node/admin/features/monitoring/reports/reports-service.ts';
import type { MonthlyReport } from '#node/admin/features/monitoring/reports/reports-types.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import {
  exportRawPublicKey,
  importBoxPrivateKey,
  newBoxKey,
  openWithPrivateKey,
} from '#node/storage/spool/sealed-box.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';
import { realParts } from '#test/support/node/admin/server/real-parts.ts';
import { runningWeb } from '#test/support/node/admin/server/running-web.ts';

const ZONE = 'Europe/Berlin';
const TLS = 'TLSv1.3 TLS_AES_256_GCM_SHA384';
/** The month after the installation. */
const MONTH = addMonths(toMonth(Date.now(), ZONE), 1);
const START_MS = monthStartMs(MONTH, ZONE);
const END_MS = monthStartMs(addMonths(MONTH, 1), ZONE);

const recipientRecord = (recipient: string, protection: string, rest = {}) => ({
  recipient,
  rule: null,
  reasons: [],
  end: 'delivered',
  why: '',
  copies: [{ queueId: 'q', deliverTo: recipient, protection }],
  ...rest,
});
const decidedRecord = (spoolId: string, recipients: object[], rest = {}) => ({
  event: 'decided',
  spoolId,
  atMs: START_MS,
  messageId: '',
  sender: 'anna@example.org',
  sizeBytes: 1,
  zone: 'inside',
  position: '1',
  ruleBookPosition: '1',
  verdict: NO_PROTECTION,
  recipients,
  stages: [],
  ...rest,
});
const sendRecord = (traceId: string, recipient: string, tls: string | null, event = 'delivered') => ({
  event,
  traceId,
  queueId: 'q',
  atMs: START_MS,
  recipients: [recipient],
  nextHop: 'mx',
  reply: '',
  tls,
});
type Decision = { spoolId: string; atMs: number; recipients: object[] };
const receivedRecord = (spoolId: string, tls: string | null) => ({
  event: 'received',
  spoolId,
  atMs: START_MS,
  sender: null,
  recipients: [],
  sizeBytes: 1,
  zone: 'outside',
  listener: 'outside',
  peer: '',
  helo: '',
  tls,
});

const summariseReport = ({ rows }: MonthlyReport): string[] =>
  rows
    .flatMap((row) =>
      REPORT_METHODS.filter((method) => row[method] !== 0).map(
        (method) => `${row.direction} ${row.domain} ${method} ${row[method]}`,
      ),
    )
    .sort();

async function setUp(t: TestContext) {
  const base = await realParts();
  const { layout, log, models, nowMs } = base.parts;
  const key = importBoxPrivateKey(newBoxKey().privateKey);
  for (const folder of [dirname(layout.queuePublicKey), layout.queueReady])
    mkdirSync(folder, { recursive: true });
  writeFileSync(layout.queuePublicKey, exportRawPublicKey(key));
  async function createGateway(name: string) {
    const gatewayLayout = dataLayout(join(layout.root, name));
    mkdirSync(gatewayLayout.trace, { recursive: true });
    const isInternal = (address: string): boolean => models.users.findDomain(address) !== null;
    const open = (isDemo = false) =>
      openReportTally(gatewayLayout, log, { isInternal, getTimeZone: () => ZONE, isDemo });
    let tally = await open();
    const file = (journal: string): string => join(gatewayLayout.trace, `${journal}.jsonl`);
    return {
      file,
      write: (journal: string, ...records: object[]) =>
        appendFileSync(file(journal), records.map((record) => `${JSON.stringify(record)}\n`).join('')),
      /** Records the decisions, and the delivery of every copy at the same time. */
      deliver(...decisions: Decision[]) {
        const deliveries = decisions.flatMap(({ spoolId, atMs, recipients }) =>
          (recipients as ReturnType<typeof recipientRecord>[])
            .flatMap(({ copies }) => copies)
            .map(({ deliverTo }) => ({ ...sendRecord(spoolId, deliverTo, TLS), atMs })),
        );
        this.write('protect', ...decisions);
        this.write('send', ...deliveries);
      },
      reports: () => createLocalReports(tally, (address) => models.users.findOrganisation(address)),
      async restart(meanwhile: () => void, { isDemo = false } = {}) {
        await tally.close();
        meanwhile();
        tally = await open(isDemo);
      },
      close: () => tally.close(),
    };
  }
  const first = await createGateway('first');
  const second = await createGateway('second');
  t.after(() => Promise.all([first.close(), second.close()]).then(base.stop));
  const peer = { isUp: true };
  const deps: EmailDeps = {
    ...base.parts,
    settings: { ...base.parts.settings, timeZone: ZONE },
    localReports: {
      month: (query) => first.reports().month(query),
      steps: (query) => first.reports().steps(query),
    },
    listHistoryCopies: async () => [],
    gateways: {
      self: () => ({ node: 'n1', name: 'gw-1' }),
      queryAll: async (query) => [{ node: 'n2', name: 'gw-2', response: await query('n2') }],
    },
    peerProxy: {
      adminRequest: async (_node, text) =>
        peer.isUp
          ? JSON.stringify(
              await createPeerRequestDispatcher(reportHandlers(second.reports()))(JSON.parse(text)),
            )
          : null,
    },
  };
  const service = reportsService(deps);
  return {
    base,
    deps,
    service,
    first,
    second,
    peer,
    report: (month = MONTH) => service.monthly({ month, by: 'external' }),
    advanceTo: (atMs: number) => base.advance(atMs - nowMs()),
    /** Takes the emails out of the queue. */
    takeEmails: () =>
      Promise.all(
        readdirSync(layout.queueReady).map(async (name) => {
          const path = join(layout.queueReady, name);
          const file = await openSealedFile<QueueHeader>(path, async (box) => openWithPrivateKey(key, box));
          const text = Array.from(file.octets.chunks(), (piece) => Buffer.from(piece).toString()).join('');
          file.close();
          rmSync(path);
          const base64 = /base64\r\n\r\n([^-]+)--=_notice--/.exec(text)?.[1] ?? '';
          return { text: text.replaceAll('=\r\n', ''), csv: Buffer.from(base64, 'base64').toString() };
        }),
      ),
  };
}

it('counts each recipient once by method and TLS, whatever the order of the records', async (t) => {
  const { first, second, report, service, advanceTo } = await setUp(t);
  first.write('send', sendRecord('m1', 'early@b.example', TLS));
  assert.deepEqual(summariseReport(await report()), []);
  const message = decidedRecord('m1', [
    recipientRecord('x@a.example', 'smime signed and encrypted'),
    recipientRecord('y@A.example', 'pdf'),
    recipientRecord('own@a.example', 'untouched', describeReasons([reason('step.alreadyEncrypted')])),
    recipientRecord('early@b.example', 'smime signed'),
    recipientRecord('late@b.example', 'clear'),
    recipientRecord('ben@example.org', 'clear'),
    recipientRecord('held@c.example', '', { end: 'hold', copies: [] }),
  ]);
  first.write('protect', message, message);
  first.write('send', sendRecord('m1', 'late@b.example', TLS, 'deferred'));
  assert.deepEqual(summariseReport(await report()), ['outgoing b.example tls 1']);
  first.write(
    'send',
    ...['x@a.example', 'y@A.example', 'own@a.example'].map((address) => sendRecord('m1', address, null)),
  );
  second.write('send', sendRecord('m4', 'x@a.example', TLS));
  first.write('send', sendRecord('m1', 'late@b.example', null));
  first.deliver(decidedRecord('m1', [recipientRecord('held@c.example', 'webmail')]));
  const incomingFields = { zone: 'outside', sender: 'x@a.example' };
  const verdict = { ...NO_PROTECTION, layers: [{ kind: 'encrypted', technology: 'openpgp' }] };
  second.write('receive', receivedRecord('m2', TLS), receivedRecord('m3', null));
  second.write(
    'protect',
    decidedRecord('m2', [recipientRecord('anna@example.org', 'clear')], incomingFields),
    decidedRecord('m3', [recipientRecord('anna@example.org', 'clear')], { ...incomingFields, verdict }),
    decidedRecord('m4', [recipientRecord('x@a.example', 'smime encrypted')]),
  );
  const result = await report();
  assert.deepEqual(summariseReport(result), [
    'incoming a.example openpgp 1',
    'incoming a.example tls 1',
    'outgoing a.example pdf 1',
    'outgoing a.example sender 1',
    'outgoing a.example smime 2',
    'outgoing b.example noTls 1',
    'outgoing b.example tls 1',
    'outgoing c.example webmail 1',
  ]);
  assert.equal(result.outgoing.encrypted, 5);
  assert.equal(result.outgoing.total, 7);
  assert.deepEqual(result.gaps, []);
  advanceTo(START_MS + HOUR_MS);
  const summary = await service.summary({ range: '24h' });
  assert.deepEqual(summary.outgoing, result.outgoing);
  assert.deepEqual(summary.incoming, result.incoming);
  assert.deepEqual(summary.unencrypted, [{ domain: 'b.example', count: 2 }]);
});

it('counts an incoming message once if another gateway carries out its decision, or has to decide again', async (t) => {
  const { first, second, report, advanceTo } = await setUp(t);
  const incomingRecord = (rest = {}, id = 'm1') =>
    decidedRecord(id, [recipientRecord('anna@example.org', 'none', rest)], {
      zone: 'outside',
      sender: 'x@a.example',
    });
  first.write('protect', incomingRecord());
  second.write('protect', incomingRecord({ reasonCodes: [{ code: 'step.firstDecision.resumed' }] }));
  const steps = ['resumed', 'unusable'].map((step) => ({ code: `step.firstDecision.${step}` }));
  first.write('protect', incomingRecord({}, 'm2'));
  second.write('protect', incomingRecord({ end: 'hold', reasonCodes: steps }, 'm2'));
  second.write('protect', incomingRecord({}, 'm2'));
  advanceTo(END_MS);
  assert.equal((await report()).incoming.total, 2);
});

it('counts a partly encrypted message as unencrypted, and a forwarded one in both directions', async (t) => {
  const { first, service } = await setUp(t);
  const verdict = { ...NO_PROTECTION, layers: [{ kind: 'encrypted', technology: 'smime', whole: false }] };
  const copies = ['anna@example.org', 'anna@home.example'].map((deliverTo) => ({
    queueId: 'q',
    deliverTo,
    protection: 'clear',
  }));
  const incomingFields = { zone: 'outside', sender: 'x@a.example', verdict };
  first.deliver(decidedRecord('m1', [recipientRecord('anna@example.org', '', { copies })], incomingFields));
  assert.deepEqual(summariseReport(await service.monthly({ month: MONTH, by: 'internal' })), [
    'incoming example.org tlsUnknown 1',
    'outgoing example.org tls 1',
  ]);
});

it('counts a PDF with an online copy only as a PDF, and only once it has left', async (t) => {
  const { first, report } = await setUp(t);
  const events = { bounced: 'bounced', deferred: 'deferred', sent: 'delivered' };
  for (const [name, event] of Object.entries(events)) {
    const address = `x@${name}.example`;
    const copies = [
      { queueId: 'online', deliverTo: address, protection: 'webmail' },
      { queueId: 'q', deliverTo: address, protection: 'pdf' },
    ];
    first.write('protect', decidedRecord(name, [recipientRecord(address, '', { copies })]));
    first.write(
      'send',
      { ...sendRecord(name, address, TLS), queueId: 'online' },
      sendRecord(name, address, TLS, event),
    );
  }
  assert.deepEqual(summariseReport(await report()), ['outgoing sent.example pdf 1']);
});

it('counts a webmail message once its notification has left or it has been read', async (t) => {
  const { first, report } = await setUp(t);
  const events = { bounced: 'bounced', read: 'bounced', sent: 'delivered' };
  for (const [name, event] of Object.entries(events)) {
    const address = `x@${name}.example`;
    const notices = [{ purpose: 'notification', queueId: 'n', to: address }];
    first.write('protect', decidedRecord(name, [recipientRecord(address, 'webmail', { notices })]));
    first.write('send', sendRecord(name, address, TLS), {
      ...sendRecord(name, address, TLS, event),
      queueId: 'n',
    });
  }
  assert.deepEqual(summariseReport(await report()), ['outgoing sent.example webmail 1']);
  for (const name of ['read', 'sent'])
    first.write('protect', {
      event: 'mailbox',
      act: 'read',
      atMs: START_MS,
      spoolId: name,
      recipient: `x@${name}.example`,
    });
  assert.deepEqual(summariseReport(await report()), [
    'outgoing read.example webmail 1',
    'outgoing sent.example webmail 1',
  ]);
});

it('counts demo messages only while demo mode is on', async (t) => {
  const { first, report, service, advanceTo } = await setUp(t);
  await first.restart(() => {}, { isDemo: true });
  first.deliver(
    decidedRecord('m1', [recipientRecord('x@demo.example', 'pdf')], { isDemo: true }),
    decidedRecord('m2', [recipientRecord('anna@example.org', 'clear')], {
      isDemo: true,
      zone: 'outside',
      sender: 'x@demo.example',
    }),
  );
  assert.deepEqual(summariseReport(await report()), [
    'incoming demo.example tlsUnknown 1',
    'outgoing demo.example pdf 1',
  ]);
  await first.restart(() => first.deliver(decidedRecord('m3', [recipientRecord('x@real.example', 'pdf')])));
  assert.deepEqual(summariseReport(await report()), ['outgoing real.example pdf 1']);
  advanceTo(START_MS + HOUR_MS);
  const { outgoing, incoming } = await service.summary({ range: '24h' });
  assert.equal(outgoing.total, 1);
  assert.equal(incoming.total, 0);
});

it('counts only mail that has left: once, and in the month of its delivery', async (t) => {
  const { first, second, report } = await setUp(t);
  const names = ['queued', 'bounced', 'deleted', 'before', 'after', 'late'];
  const message = decidedRecord(
    'm1',
    names.map((name) => recipientRecord(`x@${name}.example`, 'clear')),
  );
  first.write('protect', message);
  first.write(
    'send',
    sendRecord('m1', 'x@bounced.example', TLS, 'bounced'),
    sendRecord('m1', 'x@deleted.example', null, 'removed'),
    sendRecord('m1', 'x@before.example', TLS),
  );
  // The second gateway takes the message over, decides it again, and sends the remaining copies.
  second.write('protect', message);
  second.write('send', sendRecord('m1', 'x@after.example', TLS), {
    ...sendRecord('m1', 'x@late.example', TLS),
    atMs: END_MS,
  });
  first.deliver(
    decidedRecord('m2', [
      recipientRecord('x@loop.example', 'untouched', { reasons: ['already processed by this gateway'] }),
    ]),
  );
  assert.deepEqual(summariseReport(await report()), [
    'outgoing after.example tls 1',
    'outgoing before.example tls 1',
  ]);
  assert.deepEqual(summariseReport(await report(addMonths(MONTH, 1))), ['outgoing late.example tls 1']);
});

it("begins a month at midnight in the gateway's time zone", async (t) => {
  const { first, report } = await setUp(t);
  const recordAt = (atMs: number) =>
    decidedRecord(`m${atMs}`, [recipientRecord(`x@${atMs}.example`, 'pdf')], { atMs });
  first.deliver(recordAt(START_MS - 1), recordAt(START_MS), recordAt(END_MS - 1), recordAt(END_MS));
  assert.deepEqual(
    summariseReport(await report()),
    [START_MS, END_MS - 1].map((ms) => `outgoing ${ms}.example pdf 1`),
  );
  assert.equal(monthStartMs('2026-04', ZONE), Date.parse('2026-03-31T22:00Z'));
  assert.equal(monthStartMs('2027-01', 'Asia/Kathmandu'), Date.parse('2026-12-31T18:15Z'));
});

it('keeps its counts when journals are moved or rotated, and reports lost records and unreachable gateways as gaps', async (t) => {
  const { first, report, peer } = await setUp(t);
  const file = first.file('protect');
  first.deliver(decidedRecord('m1', [recipientRecord('x@a.example', 'pdf')]));
  await report();
  await first.restart(() => {
    copyFileSync(file, `${file}.copy`);
    renameSync(`${file}.copy`, file);
  });
  assert.deepEqual(summariseReport(await report()), ['outgoing a.example pdf 1']);
  assert.deepEqual((await report()).gaps, []);
  const untilMs = START_MS + 3 * DAY_MS;
  await first.restart(() => {
    writeFileSync(
      `${file}.new`,
      `${JSON.stringify(decidedRecord('m9', [recipientRecord('x@a.example', 'pdf')], { atMs: untilMs }))}\n`,
    );
    renameSync(`${file}.new`, file);
    first.write('send', sendRecord('m9', 'x@a.example', TLS));
  });
  peer.isUp = false;
  const result = await report();
  assert.deepEqual(summariseReport(result), ['outgoing a.example pdf 2']);
  assert.deepEqual(result.gaps, [
    { kind: 'no-records', gateway: 'gw-1', fromMs: START_MS, untilMs },
    { kind: 'unreachable', gateway: 'gw-2', fromMs: START_MS, untilMs: END_MS },
  ]);
});

it('reports gaps for the time before an upgraded gateway began to count, and for a removed gateway', async (t) => {
  const { deps } = await setUp(t);
  const nowMs = Date.now();
  const event = (kind: string, node: string, at: number) => ({
    kind,
    schema: 1,
    payload: Buffer.from(JSON.stringify({ node, name: `name of ${node}`, at })),
  });
  const ledger = {
    read: async () => [{ atMs: nowMs - 90 * DAY_MS }],
    readStream: async () => [
      event('GatewayAdmitted', 'n1', nowMs - 80 * DAY_MS),
      event('GatewayAdmitted', 'n0', nowMs - 80 * DAY_MS),
      event('GatewayRemoved', 'n0', nowMs - DAY_MS),
      event('GatewayAdmitted', 'n2', nowMs - 1000),
    ],
  } as unknown as EmailDeps['ledger'];
  const { gaps } = await reportsService({ ...deps, ledger }).summary({ range: '7d' });
  assert.deepEqual(
    gaps.map(({ kind, gateway }) => `${kind} ${gateway}`),
    ['no-records gw-1', 'removed name of n0'],
  );

  const copy = {
    origin: 'n0',
    nodes: ['n0'],
    endedBy: null,
    holder: null,
    untilMs: nowMs - 2 * DAY_MS,
    isFinal: true,
  };
  const withCopy = {
    ...deps,
    listHistoryCopies: async () => [copy],
    localReports: {
      ...deps.localReports,
      steps: async () => ({ gaps: [], rows: [], steps: [], unencrypted: [] }),
    },
  };
  async function listGapsAfter(...kinds: string[]) {
    const events = await ledger.readStream('');
    const departure = kinds.map((kind) => event(kind, 'n0', nowMs - DAY_MS - 1));
    const readStream = async () => events.toSpliced(2, 0, ...departure);
    return (await reportsService({ ...withCopy, ledger: { ...ledger, readStream } }).summary({ range: '7d' }))
      .gaps;
  }
  const sinceLastCopy = {
    kind: 'removed',
    gateway: 'name of n0',
    fromMs: copy.untilMs,
    untilMs: nowMs - DAY_MS,
  };
  assert.deepEqual(await listGapsAfter(), [sinceLastCopy]);
  assert.deepEqual(await listGapsAfter('DepartureBegun', 'DepartureGivenUp'), [sinceLastCopy]);
  assert.deepEqual(await listGapsAfter('DepartureBegun'), []);
});

it('shows and sends each organisation only its own mail', async (t) => {
  const { base, first, service, takeEmails, advanceTo } = await setUp(t);
  await usersService(base.parts).addDomain({ domain: 'clinic.example' }, base.asActor('cli'));
  const organisations = createOrganisationsService(base.parts);
  await organisations.add({ name: 'clinic' }, base.asActor('cli'));
  await organisations.assignDomain({ domain: 'clinic.example', organisation: 'clinic' }, base.asActor('cli'));
  first.deliver(
    decidedRecord('m1', [recipientRecord('x@secret.example', 'pdf')]),
    decidedRecord('m2', [recipientRecord('x@=lab.example', 'pdf')], { sender: 'cleo@clinic.example' }),
  );
  const web = await runningWeb();
  await web.dispose(); // Only the reports are called.
  const services = { ...web.services, reports: service };
  const { reports } = scopedServices(services, base.parts, async () => [])('clinic').services;
  assert.deepEqual(summariseReport(await reports.monthly({ month: MONTH, by: 'internal' })), [
    'outgoing clinic.example pdf 1',
  ]);
  await assert.rejects(reports.monthly({ by: 'external', organisation: 'first' }), /no organisation/);
  await assert.rejects(service.send({}, base.asActor('cli')), /no recipients/);
  await assert.rejects(service.setRecipients({ to: ['eve@a.example'] }, base.asActor('cli')), /mail domains/);
  await service.setRecipients({ to: ['it@clinic.example'] }, base.asActor('cli'));
  advanceTo(END_MS);
  assert.deepEqual(await service.send({}, base.asActor('cli')), {
    month: MONTH,
    to: ['it@clinic.example'],
  });
  const [email, ...rest] = await takeEmails();
  assert.deepEqual(rest, []);
  assert.match(email!.text, /Outgoing: 1 \(100% encrypted\)/);
  assert.match(email!.csv, /"outgoing","'=lab\.example","1"/);
  assert.doesNotMatch(email!.csv + email!.text, /secret/);
});

it('emails each month once, late if need be, and waits a while for a missing gateway', async (t) => {
  const { base, deps, first, peer, service, takeEmails, advanceTo } = await setUp(t);
  first.deliver(decidedRecord('m1', [recipientRecord('x@a.example', 'clear')]));
  /** Each run is a newly started leader, and a gateway that does not lead. */
  async function runMonthlyJob() {
    await Promise.all([true, false].map((isLeader) => createMonthlyReportJob(deps, async () => isLeader)()));
    return takeEmails();
  }
  advanceTo(START_MS + DAY_MS);
  assert.deepEqual(await runMonthlyJob(), [], 'off by default');
  await service.setRecipients({ to: ['it@example.org'] }, base.asActor('cli'));
  assert.deepEqual(await runMonthlyJob(), [], 'the month is not over');
  advanceTo(END_MS + HOUR_MS);
  peer.isUp = false;
  assert.deepEqual(await runMonthlyJob(), [], 'a gateway is missing');
  advanceTo(END_MS + 40 * DAY_MS);
  await service.setRecipients({ to: ['boss@example.org'] }, base.asActor('cli'));
  const [email, ...rest] = await runMonthlyJob();
  assert.deepEqual(rest, []);
  assert.match(email!.text, /To: <?boss@example\.org/);
  assert.match(email!.text, /gw-2 is not responding.*its\s+messages\s+since\s+\d{4}-\d\d-\d\d\s/s);
  assert.match(email!.text, /unencrypted mail:\r\n {2}a\.example: 1/);
  assert.ok(email!.text.includes(`filename="encryption-report-${MONTH}-incomplete.csv"`));
  assert.equal((await runMonthlyJob()).length, 1);
  assert.equal((await runMonthlyJob()).length, 0);
});

it('counts a backlog from many domains without blocking the event loop', async (t) => {
  const { first, report } = await setUp(t);
  const length = 12_000;
  first.deliver(
    ...Array.from({ length }, (_, n) => decidedRecord(`m${n}`, [recipientRecord(`x@${n}.example`, 'pdf')])),
  );
  const delay = monitorEventLoopDelay();
  const startedMs = performance.now();
  delay.enable();
  const { rows, outgoing } = await report();
  delay.disable();
  assert.equal(outgoing.pdf, length);
  assert.equal(rows.length, 10_001); // 10,000 domains, and one row for the remaining 2,000.
  assert.equal(rows[0]?.domain, null);
  assert.equal(rows[0]?.pdf, 2000);
  assert.ok(delay.max / 1e6 < (performance.now() - startedMs) / 2, `blocked for ${delay.max / 1e6} ms`);
});
