/** How the result of a virus scan affects the plan. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PlanContext } from '#domain/policy/planning/context.ts';
import { type RecipientPlan, UNPROTECTED } from '#domain/policy/planning/plan.ts';
import { planScan } from '#domain/policy/planning/plan-scan.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { ruleSetSchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import type { ScanPolicy } from '#domain/policy/scan.ts';
import type { ScanResult } from '#domain/policy/scan-result.ts';

const recipient = 'alice@example.org';
const HOLD: ScanPolicy = { infected: 'hold', unscannable: 'hold' };

function getOutcome(
  policy: Partial<ScanPolicy>,
  findings: Partial<ScanResult> | undefined,
  { past = [] as string[], sender = 'bob@partner.example' as string | null } = {},
): string {
  const copy = { deliverTo: recipient, untouched: true, decrypt: false, verify: null, headerEdits: [] };
  const plan: RecipientPlan = {
    recipient,
    rule: 'Incoming',
    end: { kind: 'delivered' },
    reasons: [],
    copies: [{ ...copy, protection: UNPROTECTED }],
    asks: {
      acknowledge: false,
      alertTo: [],
      makeKeys: [],
      hidesSubject: false,
      scan: { ...HOLD, ...policy },
    },
  };
  const result = findings && { scanners: ['clamd a'], ...findings };
  const context = {
    mail: { sender, author: null },
    recipient: { scan: result },
    overrides: past,
  } as PlanContext;
  const { end, copies, reasons } = planScan(plan, context);
  assert.equal(copies.length, end.kind === 'delivered' ? 1 : 0);
  if (end.kind === 'hold') return `${end.override} ${end.reason}`;
  return end.kind === 'back-to-sender' ? end.failure : `${end.kind}: ${reasons.map(formatReason)}`;
}

describe('the result of a scan', () => {
  const virus = 'Win.Trojan';

  it('appears in the trace, or as “would be scanned” if there is none yet', () => {
    assert.equal(getOutcome({}, undefined), 'delivered: would be scanned for viruses');
    assert.equal(getOutcome({}, {}), 'delivered: scanned by clamd a: nothing found');
  });

  it('stops an infected message as the rule says', () => {
    assert.equal(getOutcome({}, { virus }), '(virus found) virus-found: Win.Trojan');
    assert.equal(
      getOutcome({ infected: 'delete' }, { virus }),
      'deleted: clamd a found the virus Win.Trojan',
    );
    assert.equal(getOutcome({ infected: 'back-to-sender' }, { virus }), 'virus-found');
    assert.match(getOutcome({ infected: 'back-to-sender' }, { virus }, { sender: null }), /^\(virus found\)/);
  });

  it('is never called clean if content was not read', () => {
    const unscannable = 'encrypted';
    assert.equal(getOutcome({}, { unscannable }), '(not scanned) not-scanned-encrypted');
    assert.match(
      getOutcome({ unscannable: 'deliver' }, { unscannable }),
      /^delivered: not fully scanned[^,]*$/,
    );
    assert.match(getOutcome({ unscannable: 'deliver' }, { unscannable, virus }), /^\(virus found\)/);
  });

  it('quarantines spam only if the rule says so', () => {
    assert.match(getOutcome({}, { isSpam: true }), /^delivered: rspamd classified/);
    assert.equal(getOutcome({ spam: 'hold' }, { isSpam: true }), '(spam) spam');
  });

  it('is overridden only for the finding that an operator saw', () => {
    assert.match(getOutcome({}, { virus }, { past: ['(virus found)'] }), /^delivered: clamd a found/);
    assert.match(getOutcome({}, { virus }, { past: ['(not scanned)'] }), /^\(virus found\)/);
  });
});

describe('a rule set that scans', () => {
  const rule = (name: string, when: object, ...actions: object[]) => ({ name, when, passes: [{ actions }] });
  const scan = { do: 'scan', ...HOLD };
  const parse = (...rules: object[]) => parseRuleSet({ version: 1, commands: {}, rules });
  const incoming = { direction: 'incoming' };

  it('warns of rules that deliver the same direction unscanned, and of backscatter', () => {
    const parsed = parse(
      rule('Blocked', { all: [incoming, { isBounce: true }] }, { do: 'hold' }),
      rule('Partner', { all: [incoming, { sender: '*@partner.example' }] }, { do: 'decrypt' }),
      rule('Incoming', incoming, { do: 'decrypt' }, { ...scan, infected: 'back-to-sender' }),
      rule('Internal', { direction: 'internal' }, { do: 'nothing' }),
    );
    assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
    assert.equal(ruleSetSchemaVersion(parsed.ruleSet), 7);
    const [unscannedWarning, backscatterWarning, ...otherWarnings] = parsed.warnings.map((warning) =>
      JSON.stringify(warning),
    );
    assert.match(unscannedWarning ?? '', /rules\.1\.passes.*without a virus scan/);
    assert.match(backscatterWarning ?? '', /rules\.2\.passes.*backscatter/);
    assert.deepEqual(otherWarnings, []);
  });

  it('does not mention infected mail when it warns about bouncing unscannable mail', () => {
    const parsed = parse(
      rule('Incoming', incoming, { do: 'decrypt' }, { ...scan, unscannable: 'back-to-sender' }),
    );
    assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
    assert.match(JSON.stringify(parsed.warnings), /backscatter/);
    assert.doesNotMatch(JSON.stringify(parsed.warnings), /infected/);
  });

  it('needs an action that says how to deliver', () => {
    assert.ok('problems' in parse(rule('Alone', incoming, scan)));
    assert.ok('problems' in parse(rule('Held', incoming, scan, { do: 'hold' })));
    assert.ok('ruleSet' in parse(rule('Unchanged', incoming, scan, { do: 'nothing' })));
  });
});
