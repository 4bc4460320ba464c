/** The key server as a Web Key Directory, queried by the real GnuPG over TLS (child-web-key-directory.ts). */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { it } from 'node:test';

/**
 * GnuPG connects to port 443 of names in DNS and trusts the system's CAs, so it gets its own network and mount
 * namespaces, in which the test controls both. Root needs no user namespace for that.
 */
const UNSHARE_ARGS = [
  ...(process.getuid?.() === 0 ? [] : ['--map-root-user']),
  '--net',
  '--mount',
  'sh',
  '-c',
  'ip link set lo up && exec "$@"',
  'sh',
];

it('GnuPG finds a key in the Web Key Directory, by both methods', async () => {
  const child = [process.execPath, 'test/integration/node/partners/key-server/child-web-key-directory.ts'];
  const { code, output } = await new Promise<{ code: number | null; output: string }>((resolve) => {
    const started = execFile('unshare', [...UNSHARE_ARGS, ...child], (_error, stdout, stderr) =>
      resolve({ code: started.exitCode, output: `${stdout}${stderr}` }),
    );
  });
  assert.equal(code, 0, output);
});
