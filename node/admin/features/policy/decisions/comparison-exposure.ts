/** Testing a draft on past messages shows which of them match it, so a new condition on subjects or content can reveal their text. */
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';

type Request = { readonly organisation?: string | undefined };

function collectTextConditions(part: unknown): string[] {
  if (typeof part !== 'object' || part === null) return [];
  return Object.entries(part).flatMap(([name, operand]) =>
    /^(?:subject|content$|header|attachment|commands)/.test(name)
      ? [JSON.stringify({ [name]: operand })]
      : collectTextConditions(operand),
  );
}

/** As JSON: the conditions on a message's text, the subject commands, and the lists that they mention. */
function collectTextTests(ruleSet: RuleSet | undefined): string[] {
  const { lists = {}, ...rest } = ruleSet ?? {};
  const tests = new Set(collectTextConditions(rest));
  for (const test of tests)
    for (const [name, entries] of Object.entries(lists))
      if (test.toLowerCase().includes(name.toLowerCase())) tests.add(JSON.stringify({ [name]: entries }));
  return [...tests];
}

async function findNewConditions({ organisation }: Request, { policy }: AdminServices): Promise<string[]> {
  const { published, draft } = await policy.state({ organisation });
  // `book` is the rule set.
  const publishedTests = new Set(collectTextTests(published?.book));
  return collectTextTests(draft?.book).filter((test) => !publishedTests.has(test));
}

export const comparisonExposure = defineExposure<Request>('view-subject', {
  when: async (request, services) => (await findNewConditions(request, services)).length > 0,
  approvalScope: async (request, services) => ({
    ...request,
    conditions: await findNewConditions(request, services),
  }),
});
