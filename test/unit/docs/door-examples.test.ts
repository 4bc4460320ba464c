/** The page about mail flow is right about connections: `sealgate door explain` says what stands behind each example. */

import assert from 'node:assert/strict';
import { OPTIONAL_FEATURES, RULE_KEYS } from '#domain/mail/connection-rules/connection-rule.ts';
import { connectionPolicyDecider } from '#domain/mail/connection-rules/connection-policy.ts';
import { connectionRulesService, type ConnectionQuery } from '#node/admin/features/mail/connection-rules/connection-rules-service.ts';
import { describe, it } from 'node:test';
import { readFileSync } from 'node:fs';
import { runWith } from '../../support/node/admin/cli/run-with.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { type ServiceDeps } from '#node/admin/server/api/service-deps.ts';

const page = readFileSync('docs/guides/mail-flow.md', 'utf8');
const section = page.slice(page.indexOf('## Who may connect'), page.indexOf('## What counts as inside'));
const blocks = [...section.matchAll(/```yaml\n([\s\S]*?)```/g)].map(([, block = '']) => block);
const examples = blocks.flatMap((source) =>
  [...source.matchAll(/^# (--.*) → (.*)$/gm)].map(([, words = '', told = '']) => ({ source, words, told })),
);

const port = connectionRulesService({
  models: { connectionPolicy: connectionPolicyDecider.zero },
  settings: settingsSchema.parse({}),
  layout: {},
} as unknown as ServiceDeps);

async function explain(source: string, words: string): Promise<string> {
  const respond = (_: string, question: ConnectionQuery) => port.explain({ ...question, source });
  return (await runWith(respond, 'connection-rules', 'explain', ...words.split(' '))).text;
}

describe('docs/guides/mail-flow.md, connections', () => {
  for (const { source, words, told } of examples)
    it(`${words} → ${told}`, async () => {
      const said = await explain(source, words);
      assert.ok(said.includes(told), said);
    });

  it('has an example of each key, and names each word', () => {
    assert.ok(examples.length > 0);
    const written = blocks.join('\n');
    assert.deepEqual(
      RULE_KEYS.filter((key) => !written.includes(`${key}:`)),
      [],
    );
    assert.deepEqual(
      OPTIONAL_FEATURES.filter((word) => !section.includes(`\`${word}\``)),
      [],
    );
  });
});
