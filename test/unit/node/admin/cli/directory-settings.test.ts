/** `sealgate directories update`: every option can be turned off again, and omitted options are unchanged. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type DirectorySettings, directorySchema } from '#domain/users/directories.ts';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';

const OFFICE = directorySchema.parse({
  name: 'Office',
  servers: ['ldap://dc1.example.org'],
  startTls: true,
  user: { dn: 'cn=reader', password: '' },
  seats: { groups: ['Mail'], takesOver: true },
});

async function runChange(options: string[]): Promise<DirectorySettings | undefined> {
  let saved: DirectorySettings | undefined;
  function respond(procedure: string, input: { settings: DirectorySettings }) {
    if (procedure === 'directories.set') saved = input.settings;
    return [{ settings: OFFICE }];
  }
  await runWith(respond, 'directories', 'update', 'office', '--reason', 'test', ...options);
  return saved;
}

it('keeps omitted options, and can turn off StartTLS and take-over or remove the user', async () => {
  assert.deepEqual(await runChange([]), OFFICE);
  assert.deepEqual(await runChange(['--no-start-tls']), { ...OFFICE, startTls: false });
  assert.deepEqual(await runChange(['--user', 'none']), { ...OFFICE, user: null });
  assert.deepEqual((await runChange(['--no-take-over']))?.seats, { groups: ['Mail'], takesOver: false });
});

it('keeps take-over on when other groups get the seats', async () => {
  assert.deepEqual((await runChange(['--seats', 'Board']))?.seats, { groups: ['Board'], takesOver: true });
});

it('names the option that has an invalid value', async () => {
  await assert.rejects(runChange(['--publish', 'maybe']), { message: /^--publish must be one of [a-z, ]+$/ });
  const lookup = ['directories', 'lookup', 'office', 'yes', '--cache-minutes', 'ten', '--reason', 'test'];
  await assert.rejects(
    runWith(() => [{ settings: OFFICE }], ...lookup),
    { message: '--cache-minutes must be a number' },
  );
});

it('rejects contradictory options and an empty password file', async () => {
  await assert.rejects(runChange(['--start-tls', '--no-start-tls']), /not both/);
  await assert.rejects(runChange(['--user', 'none', '--password-file', 'secret.txt']), /leave out/);
  await assert.rejects(runChange(['--password-file', '/dev/null']), /is empty/);
});
