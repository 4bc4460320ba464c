/** The audit log's default view has what people changed, and nothing that the gateway did by itself. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { categorizeEvent } from '#node/admin/audit/event-category.ts';

it('categorises events as changes, sign-ins or system events by kind and actor', () => {
  for (const [kind, actor, category] of [
    ['RuleBookPublished', 'operator/system', 'changes'],
    ['PrivateKeyExported', 'cli', 'changes'],
    ['PersonEnrolled', 'token/robot of operator/olga', 'changes'],
    ['PdfPasswordSet', 'partner/bob@partner.example', 'changes'],
    ['FromANewerRelease', 'someone/else', 'changes'],
    ['OperatorSignedIn', 'operator/olga', 'sign-ins'],
    ['OperatorSessionUsed', 'operator/olga', 'system'],
    ['KeyGenerated', 'node/gateway-1', 'system'],
    ['BackupBegun', 'system', 'system'],
  ] as const)
    assert.equal(categorizeEvent({ kind, actor }), category, kind);
});
