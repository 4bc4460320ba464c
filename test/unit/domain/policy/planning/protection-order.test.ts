/** Ranking protections and plans by strength. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Method } from '#domain/policy/facts.ts';
import { type Copy, UNPROTECTED } from '#domain/policy/planning/plan.ts';
import { PROTECTION_LEVEL, planLevel, protectionLevel } from '#domain/policy/planning/protection-order.ts';

const BOB = 'bob@partner.example';
const ARCHIVE = 'archive@example.org';

function copy(deliverTo: string, encrypt: Method | null): Copy {
  const protection = { ...UNPROTECTED, encrypt };
  return { deliverTo, protection, untouched: false, decrypt: false, verify: null, headerEdits: [] };
}

test('a hidden subject counts only with content encryption, whose methods rank equally', () => {
  const levels = (encrypt: Method | null) => ({
    copied: protectionLevel({ encrypt, headers: 'copied' }),
    hidden: protectionLevel({ encrypt, headers: 'hidden' }),
  });
  assert.deepEqual(levels(null), {
    copied: PROTECTION_LEVEL.unencrypted,
    hidden: PROTECTION_LEVEL.unencrypted,
  });
  assert.deepEqual(levels('tls'), {
    copied: PROTECTION_LEVEL.verifiedTls,
    hidden: PROTECTION_LEVEL.verifiedTls,
  });
  // Content encryption ranks above verified TLS (1), and a hidden subject above that.
  for (const method of ['smime', 'openpgp', 'pdf', 'webmail'] as const)
    assert.deepEqual(levels(method), { copied: 2, hidden: 3 });
});

test('a plan ranks by its weakest copy for the recipient', () => {
  const plan = { recipient: BOB, copies: [copy(ARCHIVE, null), copy(BOB, 'tls'), copy(BOB, 'smime')] };
  assert.equal(planLevel(plan), PROTECTION_LEVEL.verifiedTls);
  assert.equal(planLevel(plan, ARCHIVE), PROTECTION_LEVEL.unencrypted);
  assert.equal(planLevel({ recipient: BOB, copies: [copy(ARCHIVE, null)] }), PROTECTION_LEVEL.notDelivered);
});
