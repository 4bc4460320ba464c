/** The warning about gateways without OCR. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Rule } from '#domain/policy/rules/rule.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { withDemoRules } from '#domain/policy/templates/demo-rules.ts';
import { createOcrCheck, withoutGateways } from '#node/admin/features/monitoring/configuration/ocr-check.ts';
import type { OcrState } from '#node/formats/inspection/ocr-state.ts';

type Deps = Parameters<typeof createOcrCheck>[0];

/** A state of null stands for a `protect` process that is down. */
function createGateway(name: string, state: OcrState | null, others: Record<string, OcrState | null> = {}) {
  return createOcrCheck({
    settings: { node: name },
    protect: { getOcrState: async () => state ?? Promise.reject(new Error('disconnected')) },
    gateways: {
      queryAll: (query) =>
        Promise.all(
          Object.keys(others).map(async (node) => ({ node, name: node, response: await query(node, false) })),
        ),
    },
    peerProxy: {
      adminRequest: async (node): Promise<string> =>
        JSON.stringify(await createGateway(node, others[node] ?? null).peerHandler.respond({})),
    },
  } as Deps);
}

it('names the gateways without OCR by cause, and never counts an unknown state as working', async () => {
  const others = { b: 'missing', c: 'disabled', d: 'missing', e: 'noSandbox', f: null } as const;
  const findings = await createGateway('a', 'on', others).listFindings();
  const expected = [
    /^OCR is off on b, d, .* Install the package/,
    /^OCR is off on c, .* Remove the setting protect\.ocr/,
    /^OCR is off on e, .* does not start in a sandbox/,
    /^OCR could not be checked on f\. /,
  ];
  assert.equal(findings.length, expected.length);
  for (const [index, pattern] of expected.entries()) assert.match(findings[index]!.sentence, pattern);
});

it("hides gateway names and settings in the warning for an organisation's administrator", async () => {
  const findings = withoutGateways(await createGateway('a', 'noSandbox', { b: null }).listFindings());
  assert.deepEqual(
    findings.map(({ sentence }) => sentence),
    ["OCR may be off, so content rules can miss a small screenshot. Ask the gateway's operator."],
  );
  assert.deepEqual(withoutGateways([]), []);
});

it('warns only if an enabled rule searches where pictures can be', async () => {
  const { checkRuleSet } = createGateway('a', 'missing');
  const warnsFor = async (rule: Partial<Rule>, place?: 'subject' | 'body'): Promise<boolean> => {
    const content = { words: ['diagnosis'], unreadable: 'match' as const, ...(place && { in: [place] }) };
    const rules = [{ ...DEFAULT_RULE_SET.rules[0]!, when: { all: [{ content }] }, ...rule }];
    return (await checkRuleSet({ ...DEFAULT_RULE_SET, rules })).length > 0;
  };
  assert.equal(await warnsFor({}), true);
  assert.equal(await warnsFor({ monitor: true }, 'body'), true);
  assert.equal(await warnsFor({}, 'subject'), false);
  assert.equal(await warnsFor({ disabled: true }), false);
  assert.deepEqual(await checkRuleSet(withDemoRules(DEFAULT_RULE_SET)), []);
});
