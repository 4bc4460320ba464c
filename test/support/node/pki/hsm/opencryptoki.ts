/**
 * openCryptoki's software token: a second real PKCS#11 module, independent of SoftHSM.
 *
 * Its daemon, shared memory and paths are fixed, so it can be started only inside `describeInOwnNetwork`, whose
 * namespaces hide them from the machine and end the daemon.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { ensureAddon } from '#node/pki/hsm/addon.ts';
import type { SoftToken } from './softhsm.ts';

const STORE = '/var/lib/opencryptoki';
const INITIAL_SO_PIN = '87654321';

export function openCryptoki(label: string): SoftToken['settings'] {
  assert.ok(process.env.SEALGATE_TEST_OWN_NETWORK, 'openCryptoki needs namespaces of its own');
  const [module] = globSync('/usr/lib/*/opencryptoki/libopencryptoki.so.0');
  if (!module || !existsSync(STORE))
    throw new Error('there is no openCryptoki: apt-get install opencryptoki');
  ensureAddon();
  for (const folder of [STORE, '/etc/opencryptoki', '/run', '/dev/shm'])
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', folder]);
  for (const folder of [`${STORE}/swtok/TOK_OBJ`, '/run/lock/opencryptoki/swtok'])
    mkdirSync(folder, { recursive: true });
  execFileSync('chgrp', ['-R', 'pkcs11', STORE, '/run/lock/opencryptoki']);
  writeFileSync(
    '/etc/opencryptoki/opencryptoki.conf',
    'version opencryptoki-3.1\n\nslot 0\n{\nstdll = libpkcs11_sw.so\n}\n',
  );
  execFileSync('pkcsslotd', { stdio: 'ignore' });
  const pin = '246810';
  const file = `${STORE}/pin`;
  execFileSync('pkcsconf', ['-c', '0', '-I', '-S', INITIAL_SO_PIN], { input: `${label}\n` });
  execFileSync('pkcsconf', ['-c', '0', '-u', '-S', INITIAL_SO_PIN, '-n', pin]);
  writeFileSync(file, `${pin}\n`, { mode: 0o600 });
  return { module: realpathSync(module), token: label, pin: { file } };
}
