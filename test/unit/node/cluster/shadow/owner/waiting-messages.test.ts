/** What the next owner of a quarantined message must not deliver by itself. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { listPartsOnHold } from '#node/cluster/shadow/owner/waiting-messages.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import {
  buildQuarantineId,
  type QuarantineMetadata,
  quarantineFilePath,
  writeSidecar,
} from '#node/storage/spool/quarantine-folder.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

const recipients = ['bob@partner.example'];

function listRecipientsOnHold(
  t: TestContext,
  cause: Pick<QuarantineMetadata, 'reason' | 'rule' | 'waitsFor'>,
): string[] | undefined {
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-waiting-')));
  t.after(() => rmSync(layout.root, { recursive: true }));
  mkdirSync(layout.spoolQuarantine, { recursive: true });
  const spoolId = newSpoolId('a', 1, Date.now());
  const holdId = buildQuarantineId(spoolId, recipients);
  writeSidecar(layout, {
    v: 1,
    holdId,
    spoolId,
    sender: null,
    recipients,
    sizeBytes: 1,
    heldAtMs: 1,
    ...cause,
  });
  writeFileSync(quarantineFilePath(layout, holdId), '');
  return listPartsOnHold(layout, () => false).get(spoolId);
}

it('reports a message that a rule has quarantined as on hold', (t) => {
  assert.deepEqual(listRecipientsOnHold(t, { reason: 'held by rule', rule: 'Review' }), recipients);
});

it('does not report a message as on hold if it only waits for a key', (t) => {
  assert.deepEqual(listRecipientsOnHold(t, { reason: 'no key', waitsFor: ['smime'] }), []);
});
