/**
 * Measures how many messages a ready-made content rule matches, and how many it or its precautionary rule does. Prints one line
 * per folder, with 95 % Wilson intervals.
 *
 *   node deploy/run.mjs test/manual/content-accuracy.ts TEMPLATE FOLDER… [--list]
 *
 * A `.eml` file is a message, and a `.txt` file is the body of one, in UTF-8. `--list` also prints the verdict for each
 * file, and the counts of each of the rule's searches.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { type ContentFinding, isEmptyFinding, toContentFinding } from '#domain/policy/content-facts.ts';
import { type CompiledRule, compileRuleSet } from '#domain/policy/rules/compile.ts';
import type { Rule } from '#domain/policy/rules/rule.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { withContentTemplate } from '#domain/policy/templates/content-templates.ts';
import { CONTENT_TEMPLATES, type ContentTemplate } from '#domain/policy/templates/template-names.ts';
import { createDocumentProcesses } from '#node/formats/inspection/document-processes.ts';
import { inspectMessage } from '#node/formats/inspection/inspect-message.ts';
import type { DocumentPort } from '#node/formats/inspection/port.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import { encodedPart } from '#test/support/node/formats/inspection/messages.ts';
import { mail, partner } from '#test/unit/domain/policy/facts.ts';
import { formatRate } from './rates.ts';

const OUTGOING: Rule = {
  name: 'Outgoing',
  when: { direction: 'outgoing' },
  passes: [{ actions: [{ do: 'nothing' }] }],
};

interface Verdict {
  readonly evidence: 'match' | 'weak' | 'no-match';
  /** One per search of the rules. */
  readonly findings: readonly ContentFinding[];
}

interface TemplateRules {
  readonly rule: CompiledRule;
  readonly precaution: CompiledRule;
}

function compileTemplate(template: ContentTemplate): TemplateRules {
  const result = parseRuleSet(
    withContentTemplate({ version: 1, commands: {}, rules: [OUTGOING] }, template, { monitor: false }),
  );
  if ('problems' in result) throw new Error(`invalid template: ${JSON.stringify(result.problems)}`);
  const { rules, precautions } = compileRuleSet(result.ruleSet);
  return { rule: rules[0]!, precaution: precautions[0]! };
}

function readMessage(path: string): Buffer {
  const bytes = readFileSync(path);
  if (path.endsWith('.txt'))
    return Buffer.from(encodedPart('Content-Type: text/plain; charset=utf-8', bytes));
  // Saved messages often have Unix line endings, which SMTP would have converted.
  return Buffer.from(bytes.toString('latin1').replace(/\r?\n/g, '\r\n'), 'latin1');
}

async function evaluate(
  { rule, precaution }: TemplateRules,
  message: Buffer,
  documents: DocumentPort,
): Promise<Verdict> {
  const octets = toOctets(message);
  const searches = [
    ...new Map([...rule.searches, ...precaution.searches].map((search) => [search.key, search])).values(),
  ];
  const inspections = await inspectMessage(octets, parseEntity(octets), searches, { documents });
  const findings = inspections.map((inspection) => toContentFinding([inspection]));
  const recipient = {
    ...partner,
    content: Object.fromEntries(searches.map(({ key }, i) => [key, findings[i]!])),
  };
  if (rule.matches(mail, recipient)) return { evidence: 'match', findings };
  return { evidence: precaution.matches(mail, recipient) ? 'weak' : 'no-match', findings };
}

/** For example `#1 list:drugs=2 detector:iban=1  #3 unreadable=encrypted`, where `#1` is the rule's first search. */
function formatFindings(findings: readonly ContentFinding[]): string {
  const searches = findings.flatMap((finding, i) => {
    if (isEmptyFinding(finding)) return [];
    const counts = Object.entries(finding.counts).map(([key, count]) => `${key}=${count}`);
    const causes = finding.unreadable.map((cause) => `unreadable=${cause}`);
    return [`#${i + 1} ${[...counts, ...causes].join(' ')}`];
  });
  return searches.join('  ');
}

const { values, positionals } = parseArgs({ options: { list: { type: 'boolean' } }, allowPositionals: true });
const [templateName, ...folders] = positionals;
const template = CONTENT_TEMPLATES.find((name) => name === templateName);
if (!template || folders.length === 0) {
  console.error(`usage: content-accuracy.ts ${CONTENT_TEMPLATES.join('|')} FOLDER… [--list]`);
  process.exit(2);
}

const rules = compileTemplate(template);
const processes = createDocumentProcesses();
try {
  for (const folder of folders) {
    const names = readdirSync(folder).filter((name) => /\.(txt|eml)$/.test(name));
    if (names.length === 0) throw new Error(`${folder} has no .txt or .eml files`);
    const totals = { match: 0, weak: 0, 'no-match': 0 };
    for (const name of names.sort()) {
      const path = join(folder, name);
      const { evidence, findings } = await evaluate(rules, readMessage(path), processes.read).catch(
        (cause) => {
          throw new Error(`cannot evaluate ${path}`, { cause });
        },
      );
      totals[evidence] += 1;
      if (values.list) console.log(`${evidence}\t${path}\t${formatFindings(findings)}`);
    }
    const rates = [totals.match, totals.match + totals.weak].map((count) => formatRate(count, names.length));
    console.log(`${rates.join('\twith weak evidence: ')}\t${folder}`);
  }
} finally {
  await processes.stop();
}
