/**
 * Backups with a real event log and real keys: their contents under concurrent changes, and what a restore rejects.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { decryptBackup, encryptBackup, generateAgeKey } from '#node/admin/backup/format/age-file.ts';
import { tarHeader } from '#node/admin/backup/format/tar.ts';
import { startJob } from '#node/admin/backup/job-process.ts';
import { restoreBackup } from '#node/admin/backup/restore-backup.ts';
import { writeBackup } from '#node/admin/backup/write-backup.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-restore-'));
const key = await generateAgeKey();
const LONG_NAME = join('web', 'a'.repeat(80), `${'ü'.repeat(60)}.jsonl`);
let gateway: RealParts;
let intactBackup: Buffer;

function writeFileWithFolders(path: string, content: string | Buffer): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}

/** `onChunk` sees each chunk of the tar stream before it is written. */
function createBackup(
  onChunk: (piece: Buffer) => unknown = () => {},
  settings = gateway.parts.settings,
): Promise<Buffer> {
  const request = { settings, name: 'test', madeAtMs: Date.now() };
  const bytes = encryptBackup([key.publicKey], async (write) => {
    await writeBackup(request, async (piece) => {
      await onChunk(Buffer.from(piece));
      await write(piece);
    });
  });
  return buffer(bytes);
}

const decryptArchive = (file: Buffer): Promise<Buffer> =>
  buffer(decryptBackup(Readable.from([file]), [key.privateKey]));
const encryptArchive = (tar: Buffer): Promise<Buffer> =>
  buffer(encryptBackup([key.publicKey], (write) => write(tar)));

function restore(
  file: Buffer,
  { privateKey = key.privateKey, signer = null as string | null, withMail = true } = {},
) {
  const layout = dataLayout(mkdtempSync(join(folder, 'data-')));
  const request = { source: Readable.from([file]), privateKeys: [privateKey], signer };
  return {
    layout,
    done: restoreBackup(request, { layout, settingsFile: join(folder, 'sealgate.yaml'), withMail }),
  };
}

async function assertRestoreRefused(expected: RegExp, ...given: Parameters<typeof restore>): Promise<void> {
  const { layout, done } = restore(...given);
  await assert.rejects(done, expected);
  assert.deepEqual(readdirSync(layout.root), ['owners']);
}

before(async () => {
  gateway = await realParts();
  await certificatesService(gateway.parts).createKeys(
    { address: 'alice@example.org', technology: 'smime' },
    gateway.asActor('cli'),
  );
  writeFileWithFolders(join(gateway.parts.layout.root, LONG_NAME), 'a line\n');
  writeFileWithFolders(join(gateway.parts.layout.spoolQuarantine, 'held.sgf'), randomBytes(300_000));
  intactBackup = await createBackup();
});
after(async () => {
  await gateway?.stop();
  rmSync(folder, { recursive: true, force: true });
});

describe('a backup', () => {
  it('keeps long names, for tar and for the restore', async () => {
    const names = execFileSync('tar', ['-t', '--quoting-style=literal'], {
      input: await decryptArchive(intactBackup),
      encoding: 'utf8',
    });
    assert.ok(names.includes(`data/${LONG_NAME}\n`));
    const { layout, done } = restore(intactBackup);
    assert.equal((await done).proof.key, 'used');
    assert.equal(readFileSync(join(layout.root, LONG_NAME), 'utf8'), 'a line\n');
  });

  it('contains the event log at one position, despite concurrent appends', async () => {
    const { ledger } = gateway.parts;
    const { position } = await ledger.head();
    let changes = 0;
    const file = await createBackup(async (piece) => {
      if (piece.toString('latin1', 0, 4) !== 'log/') return;
      await usersService(gateway.parts).addDomain(
        { domain: `new-${changes++}.example` },
        gateway.asActor('cli'),
      );
      await ledger.vault.put(`later/${changes}`, randomBytes(32));
    });
    assert.ok(changes > 3);
    assert.equal((await restore(file).done).proof.position, String(position));
    const archive = await decryptArchive(file);
    assert.ok(!archive.includes('new-0.example'));
    assert.ok(!archive.includes('later/'));
  });

  it('contains nothing that was erased from or replaced in the vault', async () => {
    const { vault } = gateway.parts.ledger;
    const erased = randomBytes(32);
    const replaced = randomBytes(32);
    const kept = randomBytes(32);
    await vault.put('data-key/erased', erased);
    await vault.delete('data-key/erased');
    await vault.put('data-key/kept', replaced);
    await vault.replace('data-key/kept', replaced, kept);
    const archive = await decryptArchive(await createBackup());
    assert.equal(archive.includes(erased), false);
    assert.equal(archive.includes(replaced), false);
    assert.equal(archive.includes(kept), true);
  });

  it('does not keep erased data on disk while it waits for its reader', async () => {
    const { ledger, layout } = gateway.parts;
    const secret = randomBytes(32);
    await ledger.vault.put('data-key/meanwhile', secret);
    // Enough data that `ledger` blocks in the middle of the vault.
    for (let n = 0; n < 100; n++) await ledger.vault.put(`filler/${n}`, randomBytes(60_000));
    let erased: Promise<void> | undefined;
    await createBackup((piece) => {
      if (piece.toString('latin1', 0, 4) === 'log/') erased ??= ledger.vault.delete('data-key/meanwhile');
      return erased;
    });
    const files = join(layout.ledger, 'log');
    assert.deepEqual(
      readdirSync(files).filter((name) => readFileSync(join(files, name)).includes(secret)),
      [],
    );
  });

  it('stores a message that moves from the spool to the queue during the backup only in the queue', async () => {
    const { spoolReady, spoolSpare, queueReady } = gateway.parts.layout;
    writeFileWithFolders(join(spoolReady, 'moving.sgf'), 'spooled');
    const file = await createBackup((piece) => {
      if (!piece.includes('spool/ready/moving.sgf') || !existsSync(join(spoolReady, 'moving.sgf'))) return;
      writeFileWithFolders(join(queueReady, 'moving.sgf'), 'queued');
      mkdirSync(spoolSpare);
      renameSync(join(spoolReady, 'moving.sgf'), join(spoolSpare, '1'));
      writeFileSync(join(spoolSpare, '1'), 'another');
    });
    const { layout, done } = restore(file);
    await done;
    assert.deepEqual(readdirSync(layout.spoolReady), []);
    assert.deepEqual(readdirSync(layout.queueReady), ['moving.sgf']);
  });
});

describe('a restore', () => {
  it('omits undelivered messages on request', async () => {
    const { layout, done } = restore(intactBackup, { withMail: false });
    assert.equal((await done).proof.mails, 1);
    assert.ok(!existsSync(layout.spoolQuarantine));
    assert.ok(existsSync(layout.keys));
  });

  it('points the TLS settings to the certificate in the new data folder, where it is renewed', async () => {
    const { root, serverCertificates } = gateway.parts.layout;
    const pem = join(serverCertificates, 'web.pem');
    const file = join(folder, 'old', 'sealgate.yaml');
    writeFileWithFolders(pem, 'certificate and key');
    writeFileWithFolders(file, `data: ${root}\nweb:\n  tlsCertificate: ${pem}\n  tlsKey: ${pem}\n`);
    const { layout, done } = restore(await createBackup(() => {}, loadSettings(file, undefined)));
    const { web } = loadSettings((await done).settings?.file, undefined);
    const kept = join(layout.serverCertificates, 'web.pem');
    assert.equal(web.tlsCertificate, kept);
    assert.equal(web.tlsKey, kept);
  });

  it('rejects a wrong key', async () => {
    await assertRestoreRefused(/This key does not decrypt the backup/, intactBackup, {
      privateKey: (await generateAgeKey()).privateKey,
    });
  });

  it('rejects a file that is truncated, damaged or not a backup', async () => {
    for (const bytes of [0, 100, 70_000, intactBackup.length - 1])
      await assertRestoreRefused(/truncated or damaged/, intactBackup.subarray(0, bytes));
    const middle = intactBackup.length >> 1;
    await assertRestoreRefused(
      /truncated or damaged/,
      Buffer.from(intactBackup.with(middle, intactBackup[middle]! ^ 1)),
    );
    await assertRestoreRefused(/not encrypted with age/, Buffer.from('PK\x03\x04 some archive'));
  });

  it("rejects a modified and re-encrypted backup, and another gateway's backup", async () => {
    const archive = await decryptArchive(intactBackup);
    archive.write('A LINE', archive.indexOf('a line'));
    await assertRestoreRefused(/changed after the gateway signed it/, await encryptArchive(archive));
    await assertRestoreRefused(/is signed by [0-9a-f]{32}, not by 0123/, intactBackup, { signer: '0123' });
  });

  it('writes nothing outside its folder', async () => {
    const head = tarHeader({ name: 'data/../../../outside', sizeBytes: 0, modifiedAtMs: 0 });
    await assertRestoreRefused(/an entry has an invalid name/, await encryptArchive(head));
    assert.ok(!existsSync(join(folder, 'outside')));
  });

  it('rejects a backup whose keys cannot be decrypted', async (t) => {
    const path = join(gateway.parts.layout.keys, 'node.key');
    const own = readFileSync(path);
    t.after(() => writeFileSync(path, own));
    writeFileSync(path, execFileSync('openssl', ['genpkey', '-algorithm', 'x25519']));
    await assertRestoreRefused(
      /No gateway could start .* not sealed to this gateway's node key/,
      await createBackup(),
    );
  });
});

describe('the backup process', () => {
  const startBackupJob = (settingsFile: string | null) => {
    const request = {
      data: gateway.parts.layout.root,
      settingsFile,
      name: 'test',
      madeAtMs: 0,
      publicKeys: [key.publicKey],
    };
    return startJob(request, new AbortController().signal);
  };

  it('fails the restore test if the store returns different data, and leaves no scratch folder', async () => {
    const job = await startBackupJob(null);
    try {
      const file = await buffer(job.streamBackup());
      await assert.rejects(job.testRestore(Readable.from([file.subarray(0, -1)])), /truncated or damaged/);
    } finally {
      await job.end();
    }
    assert.ok(!existsSync(gateway.parts.layout.unpackedBackup));
  });

  it('does not report a backup as complete if it could not be written', async () => {
    const job = await startBackupJob(join(folder, 'missing.yaml'));
    await assert.rejects(buffer(job.streamBackup()), /missing\.yaml: no such file/).finally(job.end);
  });
});
