/** The formats of the log name every form that is written; what the log has reached never goes back. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { formatOf, LOG_FORMAT, logFormatDecider } from '#domain/kernel/log-format.ts';
import { formsWritten } from '../../support/domain/forms-written.ts';

const KINDS_MIN = 60; // Fewer found: this test sees nothing.

describe('the formats of the log', () => {
  it('name every form that is written: a new one belongs to the newest format', async () => {
    const forms = await formsWritten();
    assert.ok(forms.length >= KINDS_MIN);
    const missing = forms
      .filter((form) => formatOf(form) === null)
      .map(({ kind, schema }) => `${kind}:${schema}`);
    assert.deepEqual(missing, [], 'add them in domain/kernel/log-format.ts');
  });

  it('never change for what was written under them', () => {
    assert.equal(formatOf({ kind: 'MailDomainAdded', schema: 1 }), 1);
    assert.equal(formatOf({ kind: 'PdfPolicySet', schema: 1 }), 2);
    assert.equal(LOG_FORMAT, 4);
    assert.equal(formatOf({ kind: 'RuleBookPublished', schema: 3 }), 3);
    assert.equal(formatOf({ kind: 'MailDomainAdded', schema: 99 }), null);
  });

  it('are reached once and never left', () => {
    const { zero, decide, evolve } = logFormatDecider;
    const raised = { type: 'LogFormatRaised', format: 2, at: 1 } as const;
    assert.deepEqual(decide({ type: 'RaiseLogFormat', format: 2, at: 1 }, zero), {
      kind: 'accepted',
      events: [raised],
    });
    const reached = evolve(zero, raised);
    assert.deepEqual(decide({ type: 'RaiseLogFormat', format: 2, at: 2 }, reached), {
      kind: 'accepted',
      events: [],
    });
    assert.deepEqual(decide({ type: 'RaiseLogFormat', format: 1, at: 2 }, reached), {
      kind: 'accepted',
      events: [],
    });
  });
});
