/**
 * The first operator and the auditor's view, on a real ledger.
 * @story
 */

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { operatorDecider, operatorStream } from '#domain/admin/operators/operator.ts';
import { ROLE_SPLIT_STREAM, roleSplitDecider } from '#domain/admin/operators/role-split.ts';
import { canonicalJson } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { contactSetting } from '#domain/partners/contact/contact-settings.ts';
import { ensureFirstOperator } from '#node/admin/features/access/operators/first-operator.ts';
import { passwordMatches } from '#node/admin/features/access/operators/password.ts';
import { createAuditService } from '#node/admin/features/audit/log/audit-service.ts';
import type { LedgerClient } from '#node/storage/ledger/client.ts';
import { ReadModels } from '#projections/read-models.ts';
import { type RunningLedger, runningLedger } from '#test/support/node/storage/ledger/running-ledger.ts';

describe('a new gateway', () => {
  let running: RunningLedger;
  let ledger: LedgerClient;
  before(async () => {
    running = await runningLedger();
    ledger = running.client();
  });
  after(() => running.dispose());

  it('gets one administrator, whose password appears in no event', async () => {
    const first = await ensureFirstOperator(ledger, { isDemo: false });
    assert.ok(first);
    assert.equal(first.name, 'admin');
    const stored = await ledger.readStream(operatorStream('admin'));
    const operator = foldStream(operatorDecider, stored);
    assert.ok(operator.status === 'enabled' && operator.mustChange);
    assert.ok(await passwordMatches(first.password, operator.passwordHash));
    assert.ok(!(await passwordMatches(`${first.password}x`, operator.passwordHash)));
    assert.ok(!stored.some((event) => Buffer.from(event.payload).includes(first.password)));
    assert.equal(await ensureFirstOperator(ledger, { isDemo: false }), null, 'only once');
  });

  it('starts with the split between user operators and CA operators confirmed', async () => {
    assert.ok(foldStream(roleSplitDecider, await ledger.readStream(ROLE_SPLIT_STREAM)));
  });

  it('has sending limits, which an upgraded gateway lacks', async () => {
    const settings = foldStream(contactSetting, await ledger.readStream(contactSetting.stream));
    assert.equal(settings.messagesPerHour, 30);
    assert.equal(contactSetting.initialState.messagesPerHour, 0);
  });

  it('shows its log newest first, filtered, with no password hash', async () => {
    const drafts = Array.from({ length: 30 }, (_, i) => ({
      id: randomUUID(),
      stream: `person/p${i}@example.org`,
      kind: 'PersonEnrolled',
      schema: 1,
      atMs: 1_000 + i,
      actor: i % 2 === 0 ? 'operator/anna' : 'operator/ben',
      reason: i === 7 ? 'as the board asked' : '',
      payload: canonicalJson({ at: 1_000 + i, blob: 'A'.repeat(5_000) }),
    }));
    await ledger.append(drafts, 'any');
    const audit = createAuditService(ledger, new ReadModels());
    const query = { before: null, limit: 10, search: '', actor: '', fromMs: null, toMs: null };
    const newest = await audit.events(query);
    assert.equal(newest.rows[0]?.stream, 'person/p29@example.org');
    assert.ok(newest.rows[0]!.payload.length < 500, 'binary values are shortened');
    const next = await audit.events({ ...query, before: newest.next });
    assert.equal(next.rows[0]?.stream, 'person/p19@example.org');
    const matching = await audit.events({ ...query, search: 'the BOARD' });
    assert.deepEqual(
      matching.rows.map((row) => row.stream),
      ['person/p7@example.org'],
    );
    assert.equal(matching.next, null);
    const anna = await audit.events({ ...query, limit: 100, actor: 'anna', fromMs: 1_010, toMs: 1_020 });
    assert.equal(anna.rows.length, 6);
    const operator = await audit.events({ ...query, search: 'OperatorAdded' });
    assert.match(operator.rows[0]!.payload, /"passwordHash": "…"/);
    assert.ok(!operator.rows[0]!.payload.includes('argon2id'));
  });
});
