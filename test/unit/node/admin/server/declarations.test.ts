/** An incomplete declaration does not compile. tsconfig.json includes this file, so the type check fails if one of these ever does. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { listProcedures } from '#node/admin/server/api/access-rules.ts';
import { mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

// @ts-expect-error: no access rule.
mutationProcedure({ scope: 'gateway', discloses: 'nothing' });
// @ts-expect-error: no such area.
mutationProcedure({ access: 'everything', scope: 'gateway', discloses: 'nothing' });
// @ts-expect-error: no organisation scope.
mutationProcedure({ access: 'queue', discloses: 'nothing' });
// @ts-expect-error: does not say what it discloses.
mutationProcedure({ access: 'queue', scope: 'gateway' });
// @ts-expect-error: does not say whether it supports past moments.
queryProcedure({ access: 'queue', scope: 'gateway', discloses: 'nothing' });

it('lists a procedure with its declaration', () => {
  const declaration = { access: 'queue', scope: 'gateway', discloses: 'nothing' } as const;
  const [listed] = listProcedures(
    router({ topic: router({ act: mutationProcedure(declaration).mutation(() => {}) }) }),
  );
  assert.partialDeepStrictEqual(listed, {
    ...declaration,
    name: 'topic.act',
    isMutation: true,
    supportsPastView: false,
  });
});
