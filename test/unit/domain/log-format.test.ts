/** The log formats list every event schema that is written, and a log's format never decreases. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findLogFormat, LOG_FORMAT, logFormatDecider } from '#domain/kernel/log-format.ts';
import { listEventSchemas } from '#test/support/domain/event-schemas.ts';

const KINDS_MIN = 60; // Finding fewer means that the test's search is broken.

describe('the log formats', () => {
  it('list every event schema that is written; a new one belongs to the newest format', async () => {
    const schemas = await listEventSchemas();
    assert.ok(schemas.length >= KINDS_MIN);
    const missing = schemas
      .filter((schema) => findLogFormat(schema) === null)
      .map(({ kind, schema }) => `${kind}:${schema}`);
    assert.deepEqual(missing, [], 'add them in domain/kernel/log-format.ts');
  });

  it('keep the released schemas in their formats, and have none for an unknown schema', () => {
    assert.equal(findLogFormat({ kind: 'MailDomainAdded', schema: 1 }), 1);
    assert.equal(findLogFormat({ kind: 'PdfPolicySet', schema: 1 }), 2);
    assert.equal(LOG_FORMAT, 6);
    assert.equal(findLogFormat({ kind: 'RuleBookPublished', schema: 3 }), 3);
    assert.equal(findLogFormat({ kind: 'MailDomainAdded', schema: 99 }), null);
  });

  it('are raised once, and never lowered', () => {
    const { initialState, decide, evolve } = logFormatDecider;
    const raised = { type: 'LogFormatRaised', format: 2, at: 1 } as const;
    assert.deepEqual(decide({ type: 'RaiseLogFormat', format: 2, at: 1 }, initialState), {
      kind: 'accepted',
      events: [raised],
    });
    const reached = evolve(initialState, raised);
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
