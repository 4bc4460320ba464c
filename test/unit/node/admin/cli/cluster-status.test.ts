/** The exit code of `sealgate cluster`. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runWith } from '../../../../support/node/admin/cli/run-with.ts';
import { pairWithWitness } from '../../../../support/node/admin/server/demo-cluster.ts';

function statusWith(alive: boolean | null): ReturnType<typeof runWith> {
  const members = pairWithWitness.members.map((member) => (member.isSelf ? member : { ...member, alive }));
  return runWith(() => ({ ...pairWithWitness, members, warnings: [] }), 'cluster');
}

it('fails when a member is down', async () => {
  const { isOk, text } = await statusWith(false);
  assert.equal(isOk, false);
  assert.match(text, /^! {2}\S+ is not responding/m);
});

it('succeeds when no member is known to be down', async () => {
  for (const alive of [true, null]) assert.equal((await statusWith(alive)).isOk, true);
});
