/** The HKP key server, queried by the real GnuPG. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import {
  ALICE,
  BERT,
  type PublishedUsers,
  publishedUsers,
} from '#test/support/node/partners/key-server/published-users.ts';
import {
  type RunningKeyServer,
  runningKeyServer,
} from '#test/support/node/partners/key-server/running-key-server.ts';

let users: PublishedUsers;
let server: RunningKeyServer;
let gnupg: Gnupg;
before(async () => {
  users = await publishedUsers();
  server = await runningKeyServer(users.keys);
  gnupg = new Gnupg('gpg');
});
after(async () => {
  gnupg?.close();
  await server?.stop();
  await users?.gateway.stop();
});

/** Asynchronous, because the server runs in this process and must keep responding. */
function gpg(...args: string[]): Promise<{ code: number; output: string }> {
  const allArgs = [
    '--homedir',
    gnupg.home,
    '--batch',
    '--no-tty',
    '--keyserver',
    `hkp://${server.host}`,
    ...args,
  ];
  return new Promise((resolve) => {
    const child = execFile('gpg', allArgs, (_error, stdout, stderr) =>
      resolve({ code: child.exitCode ?? -1, output: `${stdout}${stderr}` }),
    );
  });
}

const aliceFingerprint = (): string => {
  const { openPgp } = users.models.users.findEnrolled(ALICE) ?? assert.fail();
  return openPgp?.fingerprint.toUpperCase() ?? assert.fail();
};

describe('the HKP key server', () => {
  it('gives GnuPG the key of an exact address', async () => {
    const { output } = await gpg('--search-keys', ALICE);
    assert.match(output, /Alice Adams <alice@example\.org>/);
    assert.match(output, new RegExp(`key ${aliceFingerprint().slice(-16)}, created: .*, expires: `));
  });

  it('gives GnuPG a key by its fingerprint, and by that of a subkey', async () => {
    const { output } = await gpg('--recv-keys', aliceFingerprint());
    assert.match(output, /imported: 1/);
    const listed = gnupg.mustRun(['--with-colons', '--with-subkey-fingerprint', '--list-keys']).toString();
    const subkey = [...listed.matchAll(/^fpr:+([0-9A-F]+):/gm)].at(-1)?.[1] ?? '';
    assert.notEqual(subkey, aliceFingerprint());
    assert.match((await gpg('--recv-keys', subkey)).output, /unchanged: 1/);
    assert.match((await gpg('--refresh-keys')).output, /unchanged: 1/);
  });

  it('finds nothing for a partial name or address, or for a user without a key', async () => {
    for (const search of [
      'alice',
      'example.org',
      '@example.org',
      'Alice Adams',
      '*',
      BERT,
      'no@example.org',
    ]) {
      const { output } = await gpg('--search-keys', search);
      assert.match(output, /not found on keyserver/, search);
    }
  });

  it('accepts no uploads', async () => {
    const { code, output } = await gpg('--send-keys', aliceFingerprint());
    assert.notEqual(code, 0);
    assert.match(output, /sending failed|send failed/);
  });
});
