/** The finding that the quarantine shows for a message. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { describeQuarantineFinding, relevantFindings } from '#domain/mail/quarantine/quarantine-finding.ts';
import type { RuleFinding } from '#domain/policy/content-facts.ts';
import { formatReason } from '#domain/policy/reasons.ts';

const health: RuleFinding = { rule: 'Health', counts: { iban: 2 }, unreadable: [] };
const legal: RuleFinding = { rule: 'Legal', counts: {}, unreadable: ['encrypted'] };
const formatFinding = (cause: Parameters<typeof describeQuarantineFinding>[0]): string =>
  formatReason(describeQuarantineFinding(cause) ?? 'none');

it("keeps the deciding rule's findings, and those of other rules only if they changed the outcome", () => {
  const findingsFor = (rule: string, isDecisive: boolean) =>
    relevantFindings({ rule, content: { findings: [legal, health], isDecisive } });
  assert.deepEqual(findingsFor('Health', true), [health]);
  assert.deepEqual(findingsFor('Other', true), [legal, health]);
  assert.deepEqual(findingsFor('Other', false), []);
});

it('names the counts or the virus, and nothing for a rule without findings', () => {
  assert.match(
    formatFinding({ reason: 'ask the ward', rule: 'Health', findings: [health] }),
    /^IBAN × 2 \(rule 'Health'\); ask the ward$/,
  );
  assert.match(
    formatFinding({ reason: 'recipient-key-missing', findings: [health] }),
    /^no encryption key.*IBAN × 2/,
  );
  assert.match(
    formatFinding({ reason: 'virus-found: Test.Sig', rule: '(virus found)' }),
    /^virus found: Test\.Sig$/,
  );
  assert.equal(describeQuarantineFinding({ reason: 'ask the ward', rule: 'Board' }), null);
});

it('omits the generic quarantine reason if there are findings', () => {
  assert.equal(
    formatFinding({ reason: 'held by rule', rule: 'Health', findings: [health] }),
    "IBAN × 2 (rule 'Health')",
  );
  assert.equal(
    formatFinding({ reason: 'content-unreadable', rule: '(unreadable content)', findings: [legal] }),
    "a part could not be read (encrypted) (rule 'Legal')",
  );
});
