/**
 * A running gateway connects to stand-ins for Entra ID and Google Workspace, from the command line and from a file.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { stringify } from 'yaml';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { type Cli, cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import {
  ADMIN,
  CLIENT_ID,
  type CloudDirectoryServer,
  cloudDirectoryServer,
  TENANT,
} from '#test/support/node/admin/features/users/cloud-directory-server.ts';

let gateway: Gateway;
let cloud: CloudDirectoryServer;
let run: Cli;

before(async () => {
  cloud = await cloudDirectoryServer();
  gateway = await runGateway({ fetch: { allowPrivate: ['127.0.0.0/8'] } });
  run = cli('--config', gateway.settingsFile);
  await expectSuccess(run('domains', 'add', 'clinic.example', '--reason', 'a test'));
  cloud.users = ['anna', 'bert', 'carl'].map((id) => ({ id, mail: `${id}@clinic.example` }));
  cloud.groups = ['anna', 'bert'].map((id) => ({ id: `g-${id}`, name: 'Board', members: [id] }));
});
after(async () => {
  await gateway?.remove();
  await cloud?.close();
});

function saveFile(name: string, content: string | Buffer): string {
  const file = join(gateway.folder, name);
  writeFileSync(file, content);
  return file;
}

it('connects and synchronises Entra ID, and replaces its secret before it expires', async () => {
  const soon = new Date(Date.now() + 10 * 86_400_000).toISOString().slice(0, 10);
  const writeSecretFile = () =>
    saveFile('secret.txt', Buffer.from(`\ufeff${cloud.clientSecret}\r\n`, 'utf16le'));
  await expectSuccess(
    run(
      'directories',
      'add',
      'office',
      'entra',
      '--tenant',
      TENANT,
      '--client-id',
      CLIENT_ID,
      '--secret-file',
      writeSecretFile(),
      '--secret-expires',
      soon,
      '--seats',
      'Board',
      '--sign-in-url',
      cloud.url,
      '--api-url',
      cloud.url,
      '--ca-file',
      saveFile('ca.pem', cloud.trust),
    ),
  );
  assert.match(
    await expectSuccess(run('directories', 'test', 'office')),
    /^Entra ID \(clinic\.onmicrosoft\.com\) +ok/,
  );
  const synced = await expectSuccess(run('directories', 'sync', 'office', '--yes'));
  assert.match(synced, /Seats: 2 users; 2 new[\s\S]*Several groups.*\nwarning +Board/);
  assert.match((await run('status')).out, new RegExp(`secret of the directory office expires on ${soon}`));

  cloud.clientSecret = 'a~new.secret';
  const updated = await expectSuccess(
    run('directories', 'update', 'office', '--secret-file', writeSecretFile()),
  );
  assert.match(updated, /for an alert before the secret expires/);
  await expectSuccess(run('directories', 'sync', 'office'));
  assert.match(
    (await run('directories', 'update', 'office', '--publish', 'yes')).err,
    /--publish.*only for LDAP/,
  );
});

it('connects Google Workspace from a file, and exports a file without secrets that applies without changes', async () => {
  saveFile('key.json', cloud.googleKey);
  const connection = { provider: 'google', admin: ADMIN, signInUrl: cloud.url, apiUrl: cloud.url };
  const apply = (more: object) => {
    const lists = { peopleList: 'lab people', groupsList: 'lab groups' };
    const directories = { Lab: { cloud: { ...connection, ...more }, authority: cloud.trust, ...lists } };
    return run('apply', '-f', saveFile('wanted.yaml', stringify({ directories })));
  };
  const refused = await apply({});
  assert.match(refused.out + refused.err, /cloud\.secretFile: is missing: name a file/);
  assert.match(await expectSuccess(apply({ secretFile: 'key.json' })), /not read until you confirm/);
  assert.match(await expectSuccess(apply({ secretFile: 'key.json' })), /No change/);
  assert.match(await expectSuccess(run('directories', 'preview', 'lab')), /List lab people: 3 users/);
  const exported = await expectSuccess(run('apply', 'export'));
  assert.doesNotMatch(exported, /PRIVATE KEY|new\.secret/);
  assert.match(
    await expectSuccess(run('apply', '-f', saveFile('export.yaml', exported), '--prune')),
    /No change/,
  );
});
