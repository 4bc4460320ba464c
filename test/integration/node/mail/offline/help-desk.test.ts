/**
 * The help desk on a gateway without a majority: its actions, their merge, and the resulting conflicts.
 * Of the pair, the voter keeps the majority and the standby is cut off.
 */
import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { apiTokenDecider, apiTokenStream, tokenActor } from '#domain/admin/api-tokens/api-token.ts';
import { approvalPolicyDecider } from '#domain/admin/approvals/approval-policy.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { pdfAccessStream } from '#domain/partners/pdf/pdf-access.ts';
import { pdfPairDecider, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import { createOperatorsService } from '#node/admin/features/access/operators/operators-service.ts';
import { createLocalQueue } from '#node/admin/features/mail/queue/local-queue.ts';
import { watchOfflineConflicts } from '#node/admin/features/mail/queue/offline-conflicts.ts';
import { pdfService } from '#node/admin/features/partners/pdf/pdf-service.ts';
import { webmailService } from '#node/admin/features/partners/webmail/webmail-service.ts';
import { requireCompleteView } from '#node/admin/server/api/offline-view.ts';
import { loadOperatorActions } from '#node/cluster/shadow/owner/operator-actions.ts';
import { createOfflineActionCalls } from '#node/mail/offline/action-calls.ts';
import { execute, loadState, toNewEvent } from '#node/storage/ledger/execute.ts';
import {
  buildQuarantineId,
  isBeingReleased,
  quarantineFilePath,
  writeSidecar,
} from '#node/storage/spool/quarantine-folder.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { ReadModels } from '#projections/read-models.ts';
import { type CutPair, cutPair, LIMIT_MS } from '#test/support/node/mail/offline/cut-pair.ts';
import { bothSides, SENDER, type Side } from './both-sides.ts';

let pair: CutPair;
let sides: ReturnType<typeof bothSides>;
let standbyModels: ReadModels;

before(async () => {
  pair = await cutPair();
  sides = bothSides(pair);
});
after(() => pair?.stop());

const asActor = (operator = 'hanna', reason = 'phone call') => pair.real.asActor(operator, reason);
const pairWith = (recipient: string) => ({ sender: SENDER, recipient });

/** What `web` has on this side. The standby's read models stay at the cut. */
function webDeps(side: Side) {
  if (side === 'voter') return pair.voter;
  const { layout, keys, ledger, localLedger } = pair.standby;
  const protect = createOfflineActionCalls(ledger);
  const feed = { waitForPosition: async () => {} };
  return { ...pair.voter, layout, keys, ledger: localLedger, models: standbyModels, feed, protect };
}

const pdfServiceOn = (side: Side) => pdfService(webDeps(side));

/** Its traces report every release as queued. */
function queueOn(side: Side) {
  const deps = webDeps(side);
  const decided = {
    atMs: Number.MAX_SAFE_INTEGER,
    recipients: [{ recipient: OTTO, end: 'delivered', rule: null }],
  };
  const traces = { handleQuery: async () => ({ sources: [{ of: null, mails: [{ parts: { decided } }] }] }) };
  return createLocalQueue({ ...deps, quarantine: deps.protect, journal: { write() {} }, traces });
}

const OTTO = 'otto@partner.example';

function quarantineOn(holdingSides: readonly Side[], recipient = OTTO) {
  const spoolId = newSpoolId('voter', 1, Date.now());
  const holdId = buildQuarantineId(spoolId, [recipient]);
  for (const { layout } of holdingSides.map((side) => pair[side])) {
    mkdirSync(layout.spoolQuarantine, { recursive: true });
    writeFileSync(quarantineFilePath(layout, holdId), '');
    const details = {
      sender: SENDER,
      recipients: [recipient],
      sizeBytes: 0,
      reason: 'review',
      rule: 'review',
      heldAtMs: 1,
    };
    writeSidecar(layout, { v: 1, holdId, spoolId, ...details });
  }
  const isOn = (side: Side): boolean =>
    queueOn(side)
      .listQuarantined()
      .some((row) => row.holdId === holdId);
  return { spoolId, id: holdId, isOn };
}

async function isolateStandby(): Promise<void> {
  await sides.caughtUp('voter');
  await sides.caughtUp('standby');
  standbyModels = new ReadModels();
  for (const event of await pair.voter.ledger.read(1n, 1000)) standbyModels.apply(event);
  await pair.cut();
}

/** Merges, with an interruption after the first write. Returns the voter's alerts about this merge. */
async function healAndListAlerts(tracedMessages: readonly object[] = []) {
  const traces = { handleQuery: async () => ({ sources: [{ of: null, mails: tracedMessages }] }) };
  const conflicts = watchOfflineConflicts({ ...pair.voter, queue: queueOn('voter'), traces });
  const earlier = conflicts.alerts().map(({ facts }) => facts.name);
  await pair.heal(1);
  await pair.heal();
  await sides.caughtUp('voter');
  assert.equal(await pair.standby.journal.read(), null);
  await conflicts.job.run(new AbortController().signal);
  return conflicts.alerts().filter(({ facts }) => !earlier.includes(facts.name));
}

const conflictKinds = (alerts: Awaited<ReturnType<typeof healAndListAlerts>>) =>
  alerts.map(({ facts }) => facts.context);
const rejectedWith = (code: string) => (error: { messageCode?: { code: string } }) =>
  error.messageCode?.code === `refused.offline.${code}`;

describe('PDF passwords on a gateway without a majority', () => {
  it('are listed and shown, also if made offline, and each view is recorded with operator, time and reason', async () => {
    const old = await sides.pdf('voter', 'old@clients.example');
    await isolateStandby();
    const fresh = await sides.pdf('standby', 'new@clients.example');
    const detail = await pdfServiceOn('standby').pair(pairWith('new@clients.example'));
    assert.deepEqual(
      detail?.history.map(({ number }) => number),
      [fresh.version],
    );
    const listed = await pdfServiceOn('standby').pairs({ search: 'new@', page: 0, pageRows: 10 });
    assert.equal(listed.total, 1);
    const views = [
      { recipient: 'old@clients.example', password: old, actor: asActor() },
      { recipient: 'new@clients.example', password: fresh, actor: asActor() },
    ];
    for (const { recipient, password, actor } of views) {
      const revealed = await pdfServiceOn('standby').show(
        { ...pairWith(recipient), number: password.version },
        actor,
      );
      assert.equal(revealed.password, password.text);
    }
    await pair.restartStandby();
    assert.deepEqual(await healAndListAlerts(), []);
    for (const { recipient, actor } of views) {
      const events = await pair.voter.ledger.readStream(pdfPairStream(SENDER, recipient));
      assert.deepEqual(
        events.slice(1).map(({ kind, actor, atMs, reason }) => ({ kind, actor, atMs, reason })),
        [
          {
            kind: 'PdfPasswordShown',
            actor: 'operator/hanna',
            atMs: actor.atMs,
            reason: 'made offline on standby: phone call',
          },
        ],
      );
    }
  });

  it('are not reported as missing while a gateway that may have created one is unreachable', async () => {
    const members = [
      { node: 'a', name: 'gw-1', alive: true },
      { node: 'b', name: 'gw-2', alive: false },
    ];
    const check = ({
      quorum,
      untilMs,
      confirmAbsence = true,
    }: {
      quorum: boolean;
      untilMs: number | null;
      confirmAbsence?: boolean;
    }) =>
      requireCompleteView(
        {
          models: { gateways: { members } },
          cluster: { view: async () => ({ self: 'a', quorum, members }) },
          ledger: { offline: { status: async () => ({ untilMs }) } },
        },
        { confirmAbsence },
      );
    await assert.rejects(check({ quorum: true, untilMs: 1 }), /unreachable: gw-2/);
    await assert.rejects(check({ quorum: false, untilMs: null }), /unreachable: gw-2/);
    await assert.rejects(check({ quorum: false, untilMs: 1, confirmAbsence: false }), /unreachable: gw-2/);
    await check({ quorum: true, untilMs: 1, confirmAbsence: false });
    await check({ quorum: true, untilMs: null });
    members[1]!.alive = true;
    await check({ quorum: true, untilMs: 1 });
  });

  it('cause a conflict alert if one was shown offline and reset on the other side', async () => {
    const recipient = 'reset@clients.example';
    const { version } = await sides.pdf('voter', recipient);
    await isolateStandby();
    await pdfServiceOn('voter').reset(pairWith(recipient), asActor('vera'));
    await pdfServiceOn('standby').show({ ...pairWith(recipient), number: version }, asActor());
    const alerts = await healAndListAlerts();
    const lastEvent = (await pair.voter.ledger.readStream(pdfPairStream(SENDER, recipient))).at(-1)!;
    assert.deepEqual(conflictKinds(alerts), ['password']);
    assert.match(
      alerts[0]!.sentence,
      new RegExp(`shown or resent offline on standby.*: ${lastEvent.position}\\.`),
    );
    assert.equal(await sides.current('voter', recipient), null);
  });

  it('do not bring back an address that was erased meanwhile', async () => {
    const recipient = 'gone@clients.example';
    const { version } = await sides.pdf('voter', recipient);
    const message = quarantineOn(['standby'], recipient);
    await isolateStandby();
    await pdfServiceOn('standby').show(
      { ...pairWith(recipient), number: version },
      asActor('hanna', `${recipient} called`),
    );
    await queueOn('standby').act({ location: 'quarantine', action: 'delete', id: message.id }, asActor());
    await sides.erase(recipient);
    const { position } = await pair.voter.ledger.head();
    assert.deepEqual(conflictKinds(await healAndListAlerts()), ['erased']);
    const merged = await pair.voter.ledger.read(position + 1n, 100);
    assert.deepEqual(
      merged.filter(({ actor }) => actor === 'operator/hanna').map(({ kind }) => kind),
      ['PdfPasswordShown', 'HeldMailDropped'],
    );
    for (const { stream, reason, payload } of merged)
      assert.doesNotMatch(`${stream} ${reason} ${Buffer.from(payload)}`, /gone@/);
  });

  it('are not sent to the sender again by the merge, nor once the recipient has chosen their own', async () => {
    const sent = 'sent@clients.example';
    const chosen = 'chosen@clients.example';
    for (const recipient of [sent, chosen]) await sides.pdf('voter', recipient);
    await isolateStandby();
    for (const recipient of [sent, chosen])
      await pdfServiceOn('standby').resendNotice(pairWith(recipient), asActor());
    const command = { type: 'RecordPdfNotice', requestVersion: 2, at: pair.voter.nowMs() } as const;
    await execute(pair.standby.ledger, pdfPairDecider, pdfPairStream(SENDER, sent), command, asActor());
    await pdfServiceOn('voter').show({ ...pairWith(sent), number: 1 }, asActor('vera')); // The versions no longer match.
    await sides.choose('voter', chosen, 'a password of my own');
    assert.deepEqual(await healAndListAlerts(), []);
    for (const recipient of [sent, chosen]) {
      const state = await loadState(pair.voter.ledger, pdfPairDecider, pdfPairStream(SENDER, recipient));
      assert.equal(state.pendingNoticeVersion, null);
    }
    const events = await pair.voter.ledger.readStream(pdfPairStream(SENDER, sent));
    assert.deepEqual(
      events.slice(2).map(({ kind }) => kind),
      ['PdfNoticeAsked', 'PdfNoticeSent'],
    );
  });

  it('can be unlocked at once, with a conflict alert if the merge clears later failed sign-ins', async () => {
    const recipient = 'locked@clients.example';
    const sent = await sides.pdf('voter', recipient);
    await isolateStandby();
    for (let n = 0; n < 3; n++) await sides.signIn('standby', recipient, sent, 'wrong');
    assert.equal(await sides.signIn('standby', recipient, sent, sent.text), 'locked');
    assert.ok((await pdfServiceOn('standby').pair(pairWith(recipient)))?.lockedUntilMs);
    await pdfServiceOn('standby').unlock(pairWith(recipient), asActor());
    assert.equal((await pdfServiceOn('standby').pair(pairWith(recipient)))?.lockedUntilMs, null);
    assert.notEqual(await sides.signIn('standby', recipient, sent, sent.text), 'locked');
    pair.real.advance(1000);
    await sides.signIn('voter', recipient, sent, 'wrong');
    assert.deepEqual(conflictKinds(await healAndListAlerts()), ['lockout']);
    const events = await pair.voter.ledger.readStream(pdfAccessStream(SENDER, recipient));
    assert.equal(events.filter(({ kind }) => kind === 'PdfAccountUnlocked').length, 1);
  });
});

describe('a PDF command without a sender', () => {
  it('asks for the sender instead of blaming the unreachable gateway', async () => {
    const recipient = 'no-sender@clients.example';
    await sides.pdf('voter', recipient);
    await isolateStandby();
    await assert.rejects(
      pdfServiceOn('standby').unlock({ sender: '*', recipient }, asActor()),
      /Specify the sender/,
    );
    await healAndListAlerts();
  });
});

describe('waiting messages without a majority', () => {
  it('that are deleted offline are also deleted on the other side by the merge, and others stay', async () => {
    const deleted = quarantineOn(['voter', 'standby']);
    const other = quarantineOn(['voter', 'standby']);
    await isolateStandby();
    await queueOn('standby').act({ location: 'quarantine', action: 'delete', id: deleted.id }, asActor());
    assert.equal(deleted.isOn('standby'), false);
    assert.equal(deleted.isOn('voter'), true);
    assert.deepEqual(await healAndListAlerts(), []);
    assert.equal(deleted.isOn('voter'), false);
    assert.equal(other.isOn('voter'), true);
    // The standby's copy reflects it, so it is no reason for the voter to keep its own.
    const { ledger } = pair.voter;
    assert.deepEqual((await loadOperatorActions(ledger, deleted.spoolId)).deleted, [OTTO]);
    assert.deepEqual((await loadOperatorActions(ledger, deleted.spoolId, 'another gateway')).deleted, []);
  });

  it('raise an alert if the other side has delivered a deleted one', async () => {
    const delivered = quarantineOn(['standby']);
    const deferred = quarantineOn(['standby']);
    await isolateStandby();
    for (const { id } of [delivered, deferred])
      await queueOn('standby').act({ location: 'quarantine', action: 'delete', id }, asActor());
    const decided = { recipients: [{ recipient: OTTO, copies: [{ queueId: 'q', deliverTo: OTTO }] }] };
    const trace = (spoolId: string, event: string) => ({
      spoolId,
      parts: { decided, sent: [{ event, queueId: 'q', recipients: [OTTO] }] },
    });
    const alerts = await healAndListAlerts([
      trace(delivered.spoolId, 'delivered'),
      trace(deferred.spoolId, 'deferred'),
    ]);
    assert.deepEqual(
      alerts.map(({ code, facts }) => ({ code, ids: facts.ids })),
      [{ code: 'removed-but-delivered', ids: delivered.spoolId }],
    );
  });

  it('raise an alert if a deleted one is delivered long after the merge', async () => {
    const { id, spoolId } = quarantineOn(['standby']);
    await isolateStandby();
    await queueOn('standby').act({ location: 'quarantine', action: 'delete', id }, asActor());
    await healAndListAlerts();
    const decided = { recipients: [{ recipient: OTTO, copies: [{ queueId: 'q', deliverTo: OTTO }] }] };
    const sent: object[] = [];
    const tracedMessages = [{ spoolId, parts: { decided, sent } }];
    const traces = { handleQuery: async () => ({ sources: [{ of: null, mails: tracedMessages }] }) };
    let nowMs = pair.voter.nowMs();
    const deps = { ...pair.voter, queue: queueOn('voter'), traces, nowMs: () => nowMs };
    const conflicts = watchOfflineConflicts(deps);
    await conflicts.job.run(new AbortController().signal);
    nowMs += HOUR_MS;
    sent.push({ event: 'delivered', queueId: 'q', recipients: [OTTO] });
    await conflicts.job.run(new AbortController().signal);
    assert.ok(conflicts.alerts().some(({ facts }) => facts.ids === spoolId));
  });

  it('raise an alert if the other side has delivered one although its domain was deleted from the queue', async (t) => {
    await isolateStandby();
    const actor = asActor();
    const { atMs } = actor;
    await queueOn('standby').recordForDomain({ action: 'delete', domain: 'partner.example' }, actor);
    const { trace } = pair.voter.layout;
    mkdirSync(trace, { recursive: true });
    t.after(() => rmSync(join(trace, 'send.jsonl')));
    const traceSend = (acceptedAtMs: number, sentAtMs: number, to: string, events: readonly string[]) => {
      const traceId = newSpoolId('voter', 1, acceptedAtMs);
      const record = {
        traceId,
        queueId: `${traceId}.0.x`,
        atMs: sentAtMs,
        recipients: [to],
        nextHop: '',
        reply: '',
        tls: null,
      };
      for (const event of events)
        appendFileSync(join(trace, 'send.jsonl'), `${JSON.stringify({ ...record, event })}\n`);
      return traceId;
    };
    const missed = traceSend(atMs - 2, atMs + 1, OTTO, ['delivered']);
    traceSend(atMs - 2, atMs - 1, OTTO, ['delivered']);
    traceSend(atMs + 1, atMs + 2, OTTO, ['delivered']);
    traceSend(atMs - 2, atMs + 1, 'otto@other.example', ['delivered']);
    traceSend(atMs - 2, atMs + 1, OTTO, ['deferred']);
    traceSend(atMs - 2, atMs + 1, OTTO, ['held', 'released', 'delivered']);
    assert.deepEqual(
      (await healAndListAlerts()).map(({ code, facts }) => ({ code, ids: facts.ids })),
      [{ code: 'removed-but-delivered', ids: missed }],
    );
  });

  it('cause a conflict alert if one was released offline and deleted on the other side, and stay deleted', async () => {
    const message = quarantineOn(['voter', 'standby']);
    await isolateStandby();
    await queueOn('voter').act({ location: 'quarantine', action: 'delete', id: message.id }, asActor('vera'));
    await queueOn('standby').act({ location: 'quarantine', action: 'release', id: message.id }, asActor());
    assert.deepEqual(conflictKinds(await healAndListAlerts()), ['message']);
    const [dropped, released] = await pair.voter.ledger.readStream(`mail/${message.spoolId}`);
    const ledger = { readStream: async () => [dropped, { ...released, node: 'standby' }] };
    assert.deepEqual((await loadOperatorActions(ledger, message.spoolId)).deleted, [OTTO]);
  });

  it('cause a conflict alert if they were deleted by an operator who was disabled meanwhile', async () => {
    await pair.real.addOperator('lars', 'auditor');
    const message = quarantineOn(['standby']);
    await isolateStandby();
    await createOperatorsService(pair.voter).setEnabled({ id: 'lars', enabled: false }, asActor('cli'));
    await queueOn('standby').act(
      { location: 'quarantine', action: 'delete', id: message.id },
      asActor('lars'),
    );
    assert.deepEqual(conflictKinds(await healAndListAlerts()), ['operator']);
  });

  it('cause a conflict alert if they were deleted with an API token that was revoked meanwhile', async () => {
    const tokenId = 'tickets-1234';
    const at = pair.voter.nowMs();
    const run = (command) =>
      execute(pair.voter.ledger, apiTokenDecider, apiTokenStream(tokenId), command, asActor('cli'));
    const details = { tokenId, sha256: '0'.repeat(64), maker: 'cli', scope: ['queue'], organisation: null };
    assert.equal((await run({ type: 'MakeApiToken', ...details, days: 1, at })).kind, 'done');
    const message = quarantineOn(['standby']);
    await isolateStandby();
    await run({ type: 'RevokeApiToken', at });
    await queueOn('standby').act(
      { location: 'quarantine', action: 'delete', id: message.id },
      { ...asActor(), actor: tokenActor(tokenId, 'cli') },
    );
    assert.deepEqual(conflictKinds(await healAndListAlerts()), ['operator']);
  });
});

describe('a gateway without a majority', () => {
  it('rejects resetting or voiding a password, and changing an operator password, with the cause', async () => {
    const recipient = 'waits@clients.example';
    await sides.pdf('voter', recipient);
    await isolateStandby();
    const deps = webDeps('standby');
    await assert.rejects(pdfServiceOn('standby').reset(pairWith(recipient), asActor()), {
      code: 'not-writable',
    });
    await assert.rejects(
      webmailService(deps).resetPassword({ address: recipient }, asActor()),
      rejectedWith('webmailReset'),
    );
    const password = { id: 'hanna', passwordHash: '', mustChange: false };
    await assert.rejects(
      createOperatorsService(deps).setPassword(password, asActor()),
      rejectedWith('operatorPassword'),
    );
    const voided = { type: 'PdfPasswordVoided', by: 'operator', at: 1 } as const;
    const batch = [toNewEvent(pdfPairDecider, pdfPairStream(SENDER, recipient), voided, asActor(), 0)];
    await assert.rejects(deps.protect.appendOperatorAction({ batch, expected: 'any' }), {
      code: 'no-quorum',
    });
    await healAndListAlerts();
  });

  it('rejects showing and releasing under content protection, and reports a conflict if that began meanwhile', async () => {
    const setPolicy = (acts: 'all'[]) => {
      const command = { type: 'SetApprovalPolicy', acts, approverCount: 2, at: 1 } as const;
      return execute(pair.voter.ledger, approvalPolicyDecider, 'consent-policy', command, asActor('cli'));
    };
    const { version } = await sides.pdf('voter', 'guarded@clients.example');
    await isolateStandby();
    await setPolicy(['all']);
    await pdfServiceOn('standby').show(
      { ...pairWith('guarded@clients.example'), number: version },
      asActor(),
    );
    assert.deepEqual(conflictKinds(await healAndListAlerts()), ['approval']);
    await isolateStandby();
    for (const kind of ['access-external-account', 'release-held-mail'] as const)
      await assert.rejects(
        withApproval(webDeps('standby'), { kind, about: {} }, asActor(), assert.fail),
        rejectedWith('approvalWaits'),
      );
    await healAndListAlerts();
    await setPolicy([]);
  });

  it('rejects everything after the time limit, except a release that skips no rule', async () => {
    const recipient = 'late@clients.example';
    const { version } = await sides.pdf('voter', recipient);
    const message = quarantineOn(['standby']);
    await isolateStandby();
    pair.real.advance(LIMIT_MS);
    const request = { ...pairWith(recipient), number: version };
    for (const action of ['show', 'resendNotice', 'unlock'] as const)
      await assert.rejects(pdfServiceOn('standby')[action](request, asActor()), rejectedWith('ended'));
    for (const action of ['skip-rule', 'bounce', 'delete'] as const)
      await assert.rejects(
        queueOn('standby').act({ location: 'quarantine', action, id: message.id }, asActor()),
        rejectedWith('ended'),
      );
    assert.ok(message.isOn('standby'));
    assert.equal(isBeingReleased(pair.standby.layout, message.id), false);
    await queueOn('standby').act({ location: 'quarantine', action: 'release', id: message.id }, asActor());
    assert.equal(isBeingReleased(pair.standby.layout, message.id), true);
    assert.equal(await pair.standby.journal.read(), null);
    await healAndListAlerts();
    pair.real.advance(-LIMIT_MS); // `keys` shows a password only for a record with the real time.
  });
});
