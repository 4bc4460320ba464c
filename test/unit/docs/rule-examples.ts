/**
 * The rule examples in the manual. Each gives a message as arguments to `sealgate policy explain`, and its
 * expected outcome. Like that command, this uses the mail pipeline's own stages.
 */

import { CONDITION_KINDS, type Condition } from '#domain/policy/conditions/condition.ts';
import type { CorrespondentFacts } from '#domain/policy/questions.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import type { FactsRequest } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import type { DryRunMail } from '#node/mail/pipeline/dry-run/described-mail.ts';
import { dryRunMessage } from '#node/mail/pipeline/dry-run/dry-run-message.ts';
import type { DryRunDecision } from '#node/mail/pipeline/dry-run/results.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import type { CorrespondentsRequest } from '#node/storage/trace/deliveries.ts';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';
import { factsAbout } from '#test/support/node/mail/pipeline/known-users.ts';

interface Example {
  readonly line: number;
  /** The rule set, without its version. */
  readonly book: Readonly<Record<string, unknown>>;
  /** The arguments that describe the message. */
  readonly words: string;
  /** Text that the output must contain. If null, the first rule must apply. */
  readonly result: string | null;
}

const INLINE_EXAMPLE = /^- (?<value>.+?)\s+# (?<words>--.*?)?\s*(?:→ (?<result>.+))?$/;
const MESSAGE_COMMENT = /^# (?<words>--.*?)?\s*→ (?<result>.+)$/;

/** One example per YAML block that describes a message. */
export function extractExamples(page: string): Example[] {
  const lines = page.split('\n');
  const found: Example[] = [];
  for (let start = lines.indexOf('```yaml'); start !== -1; start = lines.indexOf('```yaml', start + 1)) {
    const end = lines.indexOf('```', start);
    found.push(...examplesIn(lines.slice(start + 1, end), start + 2));
  }
  return found;
}

function examplesIn(block: readonly string[], firstLine: number): Example[] {
  const messages = block.flatMap((text, i) => {
    const { words = '', result = '' } = MESSAGE_COMMENT.exec(text)?.groups ?? {};
    return result === '' ? [] : [{ line: firstLine + i, words, result }];
  });
  if (messages.length > 0) {
    const value = yamlValue(block.join('\n'));
    const ruleSet = Array.isArray(value) ? { rules: value } : (value as Example['book']);
    return messages.map((mail) => ({ ...mail, book: ruleSet }));
  }
  return block.flatMap((text, i) => {
    const { value = '', words = '', result = null } = INLINE_EXAMPLE.exec(text)?.groups ?? {};
    if (value === '') return [];
    const parsed = yamlValue(value);
    const rule = Array.isArray(parsed)
      ? { name: 'x', when: { always: true }, passes: [{ actions: parsed }] }
      : { name: 'x', when: parsed as Condition, passes: [{ actions: [{ do: 'nothing' }] }] };
    return [{ line: firstLine + i, book: { rules: [rule] }, words, result }];
  });
}

function yamlValue(yaml: string): unknown {
  const parsed = readYaml(yaml);
  if ('problems' in parsed) throw new Error(`${yaml}\n${JSON.stringify(parsed.problems)}`);
  return parsed.value;
}

/** Returns the result as `explain` prints it. */
export async function decide({ book, words }: Example): Promise<{ rule: string | null; output: string }> {
  const parsed = parseRuleSet({ version: 1, ...book });
  if ('problems' in parsed) throw new Error(JSON.stringify(parsed.problems));
  const candidate = { owner: null, ruleSet: parsed.ruleSet };
  let decisions: readonly DryRunDecision[] = [];
  async function respond(_procedure: string, { mail }: { mail: DryRunMail }) {
    const result = await dryRunMessage({ mail, candidate, hostname: 'gateway', atMs: Date.now() }, callMain);
    if (result.kind !== 'decided') throw new Error(JSON.stringify(result));
    decisions = result.recipients.map(({ decision }) => decision);
    return decisions;
  }
  const args = [...words.matchAll(/"([^"]*)"|\S+/g)].map(([all, quoted]) => quoted ?? all);
  const defaults = ['--sender', 'alice@example.org', '--recipient', 'bob@partner.example'];
  const { text: output } = await runWith(respond, 'policy', 'explain', ...defaults, ...args);
  return { rule: decisions[0]?.rule ?? null, output };
}

const describeCorrespondent = (address: string): CorrespondentFacts => ({
  isKnown: address === 'bob@partner.example',
  lookAlike: address.endsWith('@gmial.com') ? {} : undefined,
});

/** Every domain has DANE, and no key servers are configured. */
const callMain = (async (method: string, params: unknown) => {
  switch (method) {
    case 'tlsMethod':
      return { level: 'dane', cause: '' };
    case 'facts': {
      const request = params as FactsRequest;
      const visibleExternal = request.visibleRecipients?.filter(
        (address) => !address.endsWith('@example.org'),
      );
      return { ...factsAbout(request), visibleExternal, answerUrl: 'https://mail.example.org/' };
    }
    case 'correspondents':
      return { recipients: (params as CorrespondentsRequest).recipients.map(describeCorrespondent) };
    case 'answers':
      return new Map();
    default:
      return { sources: [], waitMs: 0 };
  }
}) as CallMain;

export const CONDITION_WORDS: readonly string[] = ['all', 'any', 'not', ...Object.keys(CONDITION_KINDS)];
