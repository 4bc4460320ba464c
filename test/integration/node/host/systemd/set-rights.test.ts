/**
 * Checks with the kernel who may open what once the permissions are set. Only root can switch users.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  globSync,
  lchownSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { assertRootOwnedProgram, runAsFolderOwner } from '#node/admin/cli/core/guard-root.ts';
import { takeLock } from '#node/host/supervisor/process-lock.ts';
import { buildPermissionArgs, PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import { syncedFolders } from '#node/host/supervisor/sync-service.ts';
import type { SystemUsers } from '#node/host/systemd/acl-text.ts';
import { ALL_PROCESSES, folderPermissions, type Principal } from '#node/host/systemd/rights-table.ts';
import { applyPermissions } from '#node/host/systemd/set-rights.ts';
import { applySettingsPermissions } from '#node/host/systemd/settings-permissions.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import { webmailOnlyMarker } from '#node/platform/config/webmail-only.ts';
import { PACKAGE_SETTINGS } from '#node/platform/runtime/unit.ts';

const users = Object.fromEntries(
  ALL_PROCESSES.map((principal, index) => [principal, { uid: 61_000 + index, gid: 61_000 + index }]),
) as SystemUsers;
const folder = mkdtempSync(join(tmpdir(), 'sealgate-rights-'));
const layout = dataLayout(join(folder, 'the data'));
after(() => rmSync(folder, { recursive: true }));

/** As in the package, all users are in the supervisor's group. */
function canRun(principal: Principal, script: string, ...paths: string[]): boolean {
  const ids = [
    `--reuid=${users[principal].uid}`,
    `--regid=${users[principal].gid}`,
    `--groups=${users.start.gid}`,
  ];
  return spawnSync('setpriv', [...ids, 'sh', '-c', script, ...paths]).status === 0;
}
const listReaders = (path: string): Principal[] =>
  ALL_PROCESSES.filter((principal) => canRun(principal, ': <"$0"', path));
/** With the file mode that a packaged process uses. */
const canCreate = (principal: Principal, path: string): boolean =>
  canRun(principal, 'set -C; : >"$0" && chmod 660 "$0"', path);

function createFile(path: string): string {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(path, 'x', { mode: 0o600 });
  return path;
}

it('the permission table covers every folder that the supervisor would create for a process', () => {
  const other = dataLayout(join(folder, 'other'));
  const known = new Set(folderPermissions(other).map(({ path }) => path));
  const settings = { ...settingsSchema.parse({}), data: other.root, publish: { tls: 'own-ca' } } as Settings;
  const written = PROCESS_NAMES.flatMap((name) => buildPermissionArgs(name, settings, other)).flatMap(
    (arg) => /^--allow-fs-write=(.*)\/\*$/.exec(arg)?.[1] ?? [],
  );
  assert.ok(written.length > 10);
  assert.deepEqual(
    written.filter((path) => !known.has(path)),
    [],
  );
});

describe('a data folder from a single-user version, once permissions are applied,', {
  skip: process.getuid?.() !== 0 && 'needs root',
}, () => {
  const outside = join(folder, 'outside');
  before(() => {
    chmodSync(folder, 0o711);
    for (const path of [
      join(layout.keys, 'node.key'),
      join(layout.ledger, 'log', '000003.ldb'),
      join(layout.spoolQuarantine, 'one.sgf'),
      join(layout.trace, 'receive.jsonl'),
      join(layout.serverCertificates, 'portal.pem'),
      layout.spoolPublicKey,
      layout.receiveDevices,
      outside,
    ])
      createFile(path);
    symlinkSync(outside, join(layout.spoolQuarantine, 'link'));
    applyPermissions(layout, users);
  });

  it('is made accessible to the processes that need each part', () => {
    assert.deepEqual(listReaders(join(layout.keys, 'node.key')), ['keys', 'backup']);
    assert.deepEqual(listReaders(join(layout.ledger, 'log', '000003.ldb')), ['ledger', 'backup']);
    assert.deepEqual(listReaders(join(layout.spoolQuarantine, 'one.sgf')), [
      'peer',
      'protect',
      'web',
      'backup',
    ]);
    assert.deepEqual(listReaders(join(layout.trace, 'receive.jsonl')), ['web', 'receive', 'backup']);
    assert.deepEqual(listReaders(join(layout.serverCertificates, 'portal.pem')), [
      'protect',
      'web',
      'portal',
      'backup',
    ]);
    assert.ok(listReaders(layout.spoolPublicKey).includes('portal'));
    assert.ok(!listReaders(layout.receiveDevices).includes('portal'));
  });

  it('lets each process that keeps a trace write it', () => {
    const traceWriters = globSync('node/**/*.ts').flatMap(
      (path) =>
        (/openJournal\(layout\.trace, '(\w+)'/.exec(readFileSync(path, 'utf8'))?.[1] ?? []) as Principal,
    );
    assert.ok(traceWriters.length >= 4);
    assert.deepEqual(
      traceWriters.filter((principal) => !canCreate(principal, join(layout.trace, `${principal}.1.jsonl`))),
      [],
    );
  });

  it('lets a message file pass from one process to the next, and back as a spare', () => {
    const [incoming, ready, spare] = [layout.spoolIncoming, layout.spoolReady, layout.spoolSpare].map(
      (path) => join(path, 'mail'),
    );
    assert.ok(canCreate('receive', incoming));
    assert.ok(canRun('receive', 'mv "$0" "$1"', incoming, ready));
    assert.ok(canRun('protect', ': <"$0" && mv "$0" "$1"', ready, spare));
    assert.ok(canRun('receive', 'echo next >"$0"', spare));
    assert.ok(!canCreate('send', join(layout.spoolReady, 'forged')));
  });

  it('lets the supervisor sync messages and folders, but not read the queue key or the journal', () => {
    for (const path of syncedFolders(layout)) assert.ok(canRun('start', 'sync "$0"', path), path);
    for (const [writer, parent, isAllowed] of [
      ['receive', layout.spoolIncoming, true],
      ['portal', layout.portalIncoming, true],
      ['send', layout.queueIncoming, true],
      ['send', layout.queueReports, true],
      ['send', layout.webmailSubmissions, true],
      ['send', layout.send, false],
      ['send', layout.queueState, false],
    ] as const) {
      const path = join(parent, 'synced');
      assert.ok(canCreate(writer, path));
      assert.equal(canRun('start', 'sync "$0"', path), isAllowed, path);
    }
  });

  it('lets nobody impersonate the server of a socket, and gives its token to its callers', () => {
    const token = `${layout.keysPdfSocket}.token`;
    const tokenTarget = join(dirname(token), 'keys-pdf.d', 'keys-pdf.sock.token');
    assert.deepEqual(
      ALL_PROCESSES.filter(
        (principal) =>
          principal !== 'keys' && (canCreate(principal, tokenTarget) || canRun(principal, 'rm "$0"', token)),
      ),
      [],
    );
    assert.ok(canCreate('keys', tokenTarget));
    assert.deepEqual(listReaders(token), ['keys', 'protect']);
  });

  it('lets built-in webmail offer its pairing secret to `web`, but not change the mode of the machine', () => {
    assert.ok(canCreate('webmail', layout.webmailPairingOffer));
    assert.deepEqual(listReaders(layout.webmailPairingOffer), ['start', 'web', 'webmail']);
    assert.deepEqual(
      ALL_PROCESSES.filter((principal) => canCreate(principal, webmailOnlyMarker(layout))),
      [],
    );
  });

  it('adopts files that root has added since', () => {
    const restored = createFile(join(layout.keys, 'restored', 'key'));
    applyPermissions(layout, users);
    assert.deepEqual(listReaders(restored), ['keys', 'backup']);
  });

  it('is repaired after a recursive chmod and chown', () => {
    const lock = createFile(join(layout.processLocks, 'ledger.lock'));
    for (const change of [
      ['chmod', '-R', 'go-rwx'],
      ['chmod', '-R', 'o-rwx'],
      ['chown', '-R', String(users.start.uid)],
    ]) {
      assert.equal(spawnSync(change[0], [...change.slice(1), layout.root]).status, 0);
      applyPermissions(layout, users);
      assert.ok(canRun('portal', ': <"$0"', layout.spoolPublicKey), change.join(' '));
      assert.ok(canRun('web', ': <"$0"', lock), change.join(' '));
      assert.ok(canRun('ledger', ': >>"$0"', lock));
    }
  });

  it('returns a lock to its process, and removes links in its place', () => {
    const [lock, link] = ['keys.lock', 'keys.json.tmp'].map((name) => join(layout.processLocks, name));
    assert.ok(canCreate('render', lock));
    assert.ok(canRun('render', 'ln -s "$0" "$1"', outside, link));
    applyPermissions(layout, users);
    assert.equal(statSync(lock).uid, users.keys.uid);
    assert.equal(existsSync(link), false);
  });

  it('does not let a symbolic link in place of a lock record redirect a write to another file', () => {
    symlinkSync(outside, join(layout.processLocks, 'fetch.json.tmp'));
    assert.ok(takeLock(layout.root, 'fetch', true));
    assert.equal(readFileSync(outside, 'utf8'), 'x');
  });

  it('does not let a process make root run its program or write through its link', () => {
    const [planted, link] = ['planted', 'link'].map((name) => join(layout.webmail, name));
    assert.ok(canCreate('webmail', planted));
    assert.ok(canRun('webmail', 'ln -s "$0" "$1"', outside, link));
    const settings = { file: PACKAGE_SETTINGS };
    assert.throws(() => assertRootOwnedProgram(settings, planted), /another user can modify/);
    assertRootOwnedProgram(settings, '/usr/bin/env');
    assert.throws(() => runAsFolderOwner(layout.webmail, () => writeFileSync(link, 'y')), { code: 'EACCES' });
    assert.equal(process.geteuid?.(), 0);
  });

  it('is rejected, and nothing outside it changes, if a process has replaced a folder with a link', () => {
    rmSync(layout.scratch, { recursive: true });
    symlinkSync(folder, layout.scratch);
    lchownSync(layout.scratch, users.protect.uid, users.protect.gid);
    assert.throws(() => applyPermissions(layout, users), /scratch has to be a folder/);
    assert.equal(statSync(outside).uid, 0);
    assert.equal(statSync(folder).uid, 0);
    assert.deepEqual(listReaders(outside), []);
  });

  it('has settings that every process can read, and secrets only for those that need them', () => {
    const file = createFile(join(folder, 'etc', 'sealgate.yaml'));
    const pin = join(folder, 'etc', 'secrets', 'pin');
    mkdirSync(dirname(pin), { mode: 0o700 });
    symlinkSync(createFile(join(folder, 'etc', 'archive', 'pin1')), pin);
    writeFileSync(
      file,
      `hsm: {module: /lib/none.so, token: t, pin: {file: secrets/pin}}\nstatusKeyFile: ${outside}\n`,
    );
    applySettingsPermissions(file, users);
    assert.deepEqual(listReaders(file), ALL_PROCESSES);
    assert.deepEqual(
      ALL_PROCESSES.filter((principal) => canRun(principal, ': >>"$0"', file)),
      ['web'],
    );
    assert.deepEqual(listReaders(pin), ['hsm']);
    assert.deepEqual(listReaders(outside), []);
    assert.equal(statSync(dirname(file)).mode & 0o1000, 0, 'the sticky bit is not set');
    writeFileSync(file, 'node: other\n');
    chmodSync(file, 0o444);
    applySettingsPermissions(file, users);
    assert.ok(!canRun('hsm', ': <"$0"', pin));
    assert.ok(!canRun('web', 'chmod u+w "$0" || rm -f "$0"', file));
  });
});
