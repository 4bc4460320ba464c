/** What `hsm setup` says about a library that cannot start. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

it("points to SoftHSM's configuration if its token folder is missing", async (t) => {
  const soft = softHsm();
  t.after(() => soft.remove());
  rmSync(join(soft.folder, 'tokens'), { recursive: true });
  const { locateToken } = await import('#node/pki/hsm/thread/inspect-token.ts');
  assert.throws(
    () => locateToken(soft.module, undefined),
    /CKR_GENERAL_ERROR\n.*SOFTHSM2_CONF.*token folder/,
  );
});
