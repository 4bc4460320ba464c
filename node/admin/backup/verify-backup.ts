/**
 * Checks that a gateway could start from an unpacked backup, by verifying its whole log and signing with one of its
 * private keys.
 */
import { createPublicKey, randomBytes, sign, verify } from 'node:crypto';
import { existsSync } from 'node:fs';
import { LevelEventLog } from '#consensus/level-event-log.ts';
import type { RestoreTestResult } from '#domain/admin/backup/backup-run.ts';
import { CLUSTER_STREAM } from '#domain/cluster/cluster.ts';
import { keyStream } from '#domain/pki/keys/key-record.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import type { Manifest } from '#node/admin/backup/format/manifest.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { ClusterKey } from '#node/pki/keys/process/cluster-key.ts';
import { KeyCache } from '#node/pki/keys/process/key-cache.ts';
import { loadNodeKey, nodeKeyFile } from '#node/pki/keys/process/node-key.ts';
import { TokenKeys } from '#node/pki/keys/process/token-keys.ts';
import { VaultKeys } from '#node/pki/keys/process/vault-keys.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { assertLogReadable } from '#node/storage/ledger/log/format-gate.ts';
import { loadIdentity } from '#node/storage/ledger/log/identity.ts';
import { ClusterKeyRing } from '#node/storage/ledger/log/key-ring.ts';
import { logAsLedger } from '#node/storage/ledger/log/log-as-ledger.ts';
import { MESSAGE_FILE_SUFFIX, walkFiles } from './data-files.ts';

/** Only `keys` talks to the HSM. Here an HSM key is known by its id and never used. */
const NO_HSM = new TokenKeys({} as never);

export async function verifyBackup(layout: Layout, manifest: Manifest): Promise<RestoreTestResult> {
  try {
    const { position } = manifest;
    const folders = [layout.spoolQuarantine, layout.spoolReady, layout.queueReports, layout.queueReady];
    const files = folders.flatMap((folder) => [...walkFiles(folder)]);
    const messages = files.filter((path) => path.endsWith(MESSAGE_FILE_SUFFIX)).length;
    return { position, mails: messages, key: await verifyLog(layout, manifest) };
  } catch (error) {
    throw new BackupError(`No gateway could start from this backup: ${(error as Error).message}.`);
  }
}

async function verifyLog(layout: Layout, manifest: Manifest): Promise<RestoreTestResult['key']> {
  const { clusterId, node, signer, publicKey } = loadIdentity(layout.ledger, 'absent');
  if (publicKey.toString('base64url') !== manifest.publicKey) throw new Error('its signing key is missing');
  const ring = new ClusterKeyRing(
    readClusterFile(layout)?.founder ?? { node, publicKey: manifest.publicKey },
  );
  const log = await LevelEventLog.open({ folder: layout.ledger, clusterId, signer, keys: ring.lookUpKey });
  try {
    await assertLogReadable(log);
    for await (const event of log.readStream(CLUSTER_STREAM)) ring.apply([event]);
    const { checkedTo, damage } = await log.scrub({ throttled: false });
    const corruption = damage ?? log.levelStore.damage;
    if (corruption) throw new Error(corruption.reason);
    if (String(checkedTo) !== manifest.position) throw new Error(`its log ends at ${checkedTo}`);
    return await testKey(layout, log, node);
  } finally {
    await log.close();
  }
}

/** Exercises the same chain as `keys`: node key, cluster key, data key, private key. */
async function testKey(layout: Layout, log: LevelEventLog, node: string): Promise<RestoreTestResult['key']> {
  if (!existsSync(nodeKeyFile(layout.keys))) throw new Error('its node key is missing');
  const holder = { vault: log.vault, node, nodeKey: loadNodeKey(layout.keys), tokens: NO_HSM };
  const clusterKey = await ClusterKey.load(holder, false);
  if (clusterKey.storeKind === 'token') return 'in-hsm';
  const keys = new KeyCache(logAsLedger(log), new VaultKeys(log.vault, clusterKey));
  let outcome: RestoreTestResult['key'] = 'none';
  for await (const { stream, version } of log.read(1n)) {
    if (version !== 1 || !stream.startsWith(keyStream(''))) continue;
    const keyId = stream.slice(keyStream('').length);
    const storedKey = await keys.get(keyId).catch((error: Error) => {
      if (error instanceof KeysError && error.code === 'no-such-key') return null; // Erased.
      throw error;
    });
    if (storedKey && 'uriByGateway' in storedKey) outcome = 'in-hsm';
    if (storedKey?.form !== 'pkcs8' || !['rsa', 'ec'].includes(storedKey.key.asymmetricKeyType ?? ''))
      continue;
    const recordedPublicKey = createPublicKey({
      key: await keys.readPublicKey(keyId),
      format: 'der',
      type: 'spki',
    });
    const message = randomBytes(32);
    if (verify('sha256', message, recordedPublicKey, sign('sha256', message, storedKey.key))) return 'used';
    throw new Error(`the private key ${keyId} does not match its public key`);
  }
  return outcome;
}
