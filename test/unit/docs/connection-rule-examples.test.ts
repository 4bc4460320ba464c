/** Checks the connection rule examples in the SMTP reference against the output of the explain command. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { connectionPolicyDecider } from '#domain/mail/connection-rules/connection-policy.ts';
import { OPTIONAL_FEATURES, RULE_KEYS } from '#domain/mail/connection-rules/connection-rule.ts';
import {
  type ConnectionQuery,
  createConnectionRulesService,
} from '#node/admin/features/mail/connection-rules/connection-rules-service.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';

const page = readFileSync('docs/reference/smtp.md', 'utf8');
const section = page.slice(page.indexOf('## Connection rules'), page.indexOf('## Devices and relays'));
const blocks = [...section.matchAll(/```yaml\n([\s\S]*?)```/g)].map(([, block = '']) => block);
const examples = blocks.flatMap((source) =>
  [...source.matchAll(/^# (--.*) → (.*)$/gm)].map(([, args = '', expected = '']) => ({
    source,
    args,
    expected,
  })),
);

const service = createConnectionRulesService({
  models: { connectionPolicy: connectionPolicyDecider.initialState },
  settings: settingsSchema.parse({}),
  layout: {},
} as unknown as ServiceDeps);

async function explain(source: string, args: string): Promise<string> {
  const respond = (_: string, query: ConnectionQuery) => service.explain({ ...query, source });
  return (await runWith(respond, 'connection-rules', 'explain', ...args.split(' '))).text;
}

describe('docs/reference/smtp.md, connections', () => {
  for (const { source, args, expected } of examples)
    it(`explains ${args} as "${expected}"`, async () => {
      const output = await explain(source, args);
      assert.ok(output.includes(expected), output);
    });

  it('has an example of each key, and mentions each value', () => {
    assert.ok(examples.length > 0);
    const allExamples = blocks.join('\n');
    assert.deepEqual(
      RULE_KEYS.filter((key) => !allExamples.includes(`${key}:`)),
      [],
    );
    assert.deepEqual(
      OPTIONAL_FEATURES.filter((word) => !section.includes(`\`${word}\``)),
      [],
    );
  });
});
