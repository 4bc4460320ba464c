/** The table that gives each file in the data folder a fate, such as replicated, derived or specific to the machine. */
import assert from 'node:assert/strict';
import { relative } from 'node:path';
import { it } from 'node:test';
import { findFileFate, listPathsWithoutBackup } from '#node/platform/config/file-fates.ts';
import { dataLayout } from '#node/platform/config/layout.ts';

const layout = dataLayout('/data');

it('classifies a file by the row with the longest matching path', () => {
  assert.equal(findFileFate('tls/receive.pem')?.fate, 'machine');
  assert.equal(findFileFate('tls/shared-web/server.pem')?.fate, 'derived');
  assert.equal(findFileFate('spool/hold/1.sgf')?.fate, 'replicated');
  assert.equal(findFileFate('spool/hold/sms-usage')?.fate, 'machine');
});

it('does not classify a new file in a folder whose entries have different fates', () => {
  for (const folder of ['', 'web/', 'spool/', 'queue/state/', 'ledger/', 'levels/', 'trace/', 'decisions/'])
    assert.equal(findFileFate(`${folder}unknown.json`), null, folder);
});

it('classifies every socket as specific to the machine', () => {
  for (const [name, path] of Object.entries(layout))
    if (name.endsWith('Socket'))
      assert.equal(findFileFate(relative(layout.root, path))?.fate, 'machine', name);
});

it('keeps messages, keys and passwords in backups, and the data of etcd out', () => {
  const excluded = listPathsWithoutBackup(layout);
  const isExcluded = (path: string): boolean => excluded.some((row) => `${path}/`.startsWith(`${row}/`));
  for (const name of [
    'spoolReady',
    'queueReady',
    'keys',
    'send',
    'routePasswords',
    'offlineJournal',
  ] as const)
    assert.ok(!isExcluded(layout[name]), name);
  assert.ok(isExcluded(layout.etcd));
});
