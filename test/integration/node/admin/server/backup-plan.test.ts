/**
 * The backup plan, with a real log and real keys: validation, approval, and storage of the secret.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, before, describe, it } from 'node:test';
import { BACKUP_PLAN_STREAM } from '#domain/admin/backup/backup-plan.ts';
import { type BackupResult, backupDecider, backupStream } from '#domain/admin/backup/backup-run.ts';
import { generateAgeKey } from '#node/admin/backup/format/age-file.ts';
import { formatBackupName } from '#node/admin/backup/format/backup-name.ts';
import { createFolderStore } from '#node/admin/backup/stores/folder-store.ts';
import { createApprovalsService } from '#node/admin/features/access/approvals/approvals-service.ts';
import { BackupRunner } from '#node/admin/features/system/backup/backup-runner.ts';
import { type BackupService, backupService } from '#node/admin/features/system/backup/backup-service.ts';
import { backupAlerts } from '#node/admin/features/system/backup/backup-status.ts';
import type { BackupPlanChange } from '#node/admin/features/system/backup/backup-types.ts';
import { removeExpired } from '#node/admin/features/system/backup/make-backup.ts';
import { ACCESS_RULES } from '#node/admin/server/admin-router.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { NO_S3_SERVER, s3Server } from '#test/support/node/admin/backup/s3-server.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-backups-'));
const firstKey = await generateAgeKey();
const secondKey = await generateAgeKey();
const plan: BackupPlanChange = {
  keys: [firstKey.publicKey],
  target: { kind: 'folder', path: folder },
  everyHours: 0,
  atHourUtc: 2,
  keepDays: 30,
};
let gateway: RealParts;
let backups: BackupService;
let serviceWith: (allowPrivate: string[]) => BackupService;

before(async () => {
  gateway = await realParts();
  const runner = new BackupRunner(gateway.parts);
  await runner.stop(); // Only the plan is tested here.
  serviceWith = (allowPrivate) => {
    const settings = { ...gateway.parts.settings, fetch: { ...gateway.parts.settings.fetch, allowPrivate } };
    return backupService({ ...gateway.parts, settings, backups: runner }, () =>
      assert.fail('no status is needed'),
    );
  };
  backups = serviceWith(['127.0.0.1/32']);
  await gateway.addOperator('sam', 'system-operator');
  for (const id of ['anna', 'otto']) await gateway.addOperator(id, 'ca-operator');
});
after(async () => {
  await gateway?.stop();
  rmSync(folder, { recursive: true });
});

const setPlan = (change: Partial<BackupPlanChange>) =>
  backups.set({ ...plan, ...change }, gateway.asActor('sam'));
const readPlanEvents = () => gateway.parts.ledger.readStream(BACKUP_PLAN_STREAM);

describe('the backup plan', () => {
  it('must be set before a backup can start', async () => {
    await assert.rejects(backups.start(gateway.asActor('sam')), /Set up backups first/);
  });

  it('rejects a private key and a mistyped key, without echoing them', async () => {
    const mistyped = firstKey.publicKey.slice(0, -1) + (firstKey.publicKey.endsWith('q') ? 'p' : 'q');
    for (const key of [firstKey.privateKey, mistyped]) {
      const isRejectedWithoutKey = ({ message }: Error): boolean =>
        /not an age public key/.test(message) && !message.includes(key);
      await assert.rejects(setPlan({ keys: [key] }), isRejectedWithoutKey);
    }
  });

  it('rejects a folder that is missing or would be lost with the data folder', async () => {
    const setTargetFolder = (path: string) => setPlan({ target: { kind: 'folder', path } });
    await assert.rejects(setTargetFolder(join(folder, 'missing')), /Create the folder/);
    await assert.rejects(setTargetFolder(gateway.parts.layout.keys), /is inside the data folder/);
    await assert.rejects(setTargetFolder('backups'), /absolute path/);
  });

  it('is recorded once, with the operator and the reason', async () => {
    await setPlan({});
    await setPlan({});
    assert.deepEqual(
      (await readPlanEvents()).map(({ actor, reason }) => ({ actor, reason })),
      [{ actor: 'operator/sam', reason: 'test' }],
    );
  });

  it("keeps a store's secret encrypted, and uses it only for that store", {
    skip: NO_S3_SERVER,
  }, async (t) => {
    const server = await s3Server();
    t.after(() => server.stop());
    const { secretKey, allowPrivate: _, ...store } = { kind: 's3' as const, ...server.access };
    await assert.rejects(
      serviceWith([]).set({ ...plan, target: { ...store, secretKey } }, gateway.asActor('sam')),
      /fetch\.allowPrivate/,
    );
    await assert.rejects(setPlan({ target: { ...store, secretKey: 'wrong' } }), /Check the secret key/);
    await setPlan({ target: { ...store, secretKey } });
    await setPlan({ target: store, keepDays: 7 });
    await assert.rejects(setPlan({ target: { ...store, trust: '' } }), /specify that CA/);
    assert.deepEqual(await backups.stored(), []);
    const stateJson = JSON.stringify(await backups.state());
    const recorded = (await readPlanEvents()).map(({ payload }) => Buffer.from(payload).toString()).join();
    assert.ok(recorded.includes(store.url));
    assert.ok(!recorded.includes(secretKey));
    assert.ok(!stateJson.includes('secret'));
    await assert.rejects(setPlan({ target: { ...store, accessKeyId: 'OTHER' } }), /Enter the secret key/);
  });

  it('needs four-eyes approval for a new key whenever a private key export does', async () => {
    const approvals = createApprovalsService(gateway.parts, ACCESS_RULES);
    const permittedActions = ['export-private-key'] as const;
    await approvals.setPolicy({ acts: permittedActions }, gateway.asActor('anna'));
    await setPlan({ keepDays: 14 });
    const keys = [firstKey.publicKey, secondKey.publicKey].sort();
    await assert.rejects(setPlan({ keys }), { code: 'needs-consent' });
    const [request] = gateway.parts.models.approvals.listOpen(gateway.parts.nowMs());
    await approvals.decide(
      { id: request!.details.approvalId, decision: 'approve', permittedActions },
      gateway.asActor('anna'),
    );
    await assert.rejects(setPlan({ keys: [(await generateAgeKey()).publicKey] }), { code: 'needs-consent' });
    await setPlan({ keys });
    assert.deepEqual((await backups.state()).plan?.keys, keys);
  });

  it('raises an alert if a scheduled backup does not happen', async () => {
    const listAlertCodesIn = async (hours: number): Promise<string[]> =>
      (await backupAlerts(gateway.parts)(gateway.parts.nowMs() + hours * 3_600_000)).map(({ code }) => code);
    assert.deepEqual(await listAlertCodesIn(100), []);
    await setPlan({ everyHours: 24 });
    assert.deepEqual(await listAlertCodesIn(0), []);
    assert.deepEqual(await listAlertCodesIn(3), ['backup-old']);
  });
});

describe('old backups', () => {
  it('are kept if they are the last good ones, however many have failed their test since', async () => {
    const node = 'gateway-9-5f3a09c2';
    const dayMs = 86_400_000;
    const store = createFolderStore(folder);
    const nameOn = (day: number): string => formatBackupName(node, day * dayMs);
    const good: BackupResult = { outcome: 'tested', sizeBytes: 1, position: '1', mails: 0, key: 'used' };
    const bad: BackupResult = { outcome: 'test-failed', sizeBytes: 1, problem: 'damaged' };
    const begin = { type: 'BeginBackup', gateway: 'gateway-9', keys: [], place: folder, at: 0 } as const;
    for (const [day, end] of [good, good, good, bad, bad, bad].entries()) {
      for (const command of [begin, { type: 'EndBackup', end, at: 0 } as const])
        await perform(
          gateway.parts,
          backupDecider,
          backupStream(nameOn(day)),
          command,
          gateway.asActor('sam'),
        );
      await store.put(nameOn(day), Readable.from([Buffer.from('x')]));
    }
    await store.put(nameOn(99), Readable.from([Buffer.from('x')]));
    await removeExpired(gateway.parts, store, { node, name: nameOn(99), madeAtMs: 99 * dayMs, keepDays: 30 });
    assert.deepEqual(
      (await store.list()).map(({ name }) => name),
      [99, 2, 1].map(nameOn), // The new backup, and the last two that passed their test.
    );
  });
});
