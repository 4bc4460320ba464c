/** The OpenAPI document lists what tokens may call, and its schemas accept and reject the same input as the gateway. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { z } from 'zod';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { describeApi } from '#node/admin/server/describe-api.ts';
import { isOpenToTokens, scopesAllowing } from '#node/admin/server/rest/token-scope.ts';

const text = JSON.stringify(describeApi());
const document = JSON.parse(text);

it('lists each procedure that a token may call, with a unique ID', () => {
  const paths = ADMIN_PROCEDURES.filter(isOpenToTokens).map(({ name }) => `/${name.replaceAll('.', '/')}`);
  assert.deepEqual(Object.keys(document.paths), paths);
  assert.equal(new Set(paths.map((path) => document.paths[path].post.operationId)).size, paths.length);
});

it('gives the scopes as a plain list, which scripts read', () => {
  for (const procedure of ADMIN_PROCEDURES.filter(isOpenToTokens)) {
    const { description } = document.paths[`/${procedure.name.replaceAll('.', '/')}`].post;
    assert.ok(description.includes(` Scopes: ${scopesAllowing(procedure).join(', ')}. `), description);
  }
});

it('has no dangling references, and only patterns that other languages can parse', () => {
  for (const [, pointer = ''] of text.matchAll(/"\$ref":"#\/([^"]+)"/g))
    assert.ok(
      pointer.split('/').reduce((part, step) => part?.[step], document),
      pointer,
    );
  JSON.parse(text, (key, value: unknown) => {
    if (key === 'pattern' && typeof value === 'string')
      assert.doesNotMatch(new RegExp(value, 'u').source, /\\p\{/);
    return value;
  });
});

it('describes a recursive input, such as rule conditions', () => {
  const { schemas } = JSON.parse(text.replaceAll('#/components/schemas/', '#/$defs/')).components;
  const input = z.fromJSONSchema({ ...schemas.policySaveDraftInput, $defs: schemas });
  const withCondition = (when: object) => ({
    version: 1,
    book: { ...DEFAULT_RULE_SET, rules: [{ ...DEFAULT_RULE_SET.rules[0], when }] },
  });
  assert.equal(
    input.safeParse(withCondition({ not: { any: [{ direction: 'outgoing' }] } })).error,
    undefined,
  );
  assert.equal(input.safeParse(withCondition({ not: { any: [{ direction: 'sideways' }] } })).success, false);
});
