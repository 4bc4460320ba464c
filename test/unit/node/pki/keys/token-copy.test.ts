/** A copy of a token that reports the same identity as the original, such as a copy of a SoftHSM folder. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import pino from 'pino';
import {
  findUnmetTokenPrerequisites,
  KEY_STORE_STREAM,
  keyStoreDecider,
} from '#domain/cluster/master-key-store.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { MasterKeyJob, type MasterKeyJobPorts } from '#node/pki/keys/process/master-key-job.ts';
import { OwnToken, type OwnTokenPorts } from '#node/pki/keys/process/own-token.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { memoryLedger } from '#test/support/node/pki/keys/running-keys.ts';

const token = { label: 'a', serial: '1', manufacturer: 'SoftHSM project', model: 'v2', firmware: '2.6' };
const hsm: OwnTokenPorts['hsm'] = {
  status: async () => ({ state: 'ready', token, lacks: [], sessions: { inUse: 0, max: 1 } }),
  wrappingKey: async () => Buffer.from('the same'),
  findSealingLimit: async () => null,
  findUnenforcedProtection: async () => null,
  isTrusted: async () => false,
};

it('a gateway with a copied token reports missing mutual trust until the token has the cluster key', async () => {
  const ledger = memoryLedger();
  const gateways = ['original', 'copy'];
  const listUnmetPrerequisites = async () =>
    findUnmetTokenPrerequisites(
      foldStream(keyStoreDecider, await ledger.readStream(KEY_STORE_STREAM)),
      gateways,
    );
  let hasKey = false;
  const job = new MasterKeyJob({
    node: 'copy',
    ledger,
    log: pino({ level: 'silent' }),
    isLeader: async () => false,
    token: new OwnToken({ node: 'copy', ledger, hsm }),
    clusterKey: { importIntoToken: async () => hasKey },
  } as unknown as MasterKeyJobPorts);
  await new OwnToken({ node: 'original', ledger, hsm }).publish();
  await job.poll();
  assert.deepEqual(await listUnmetPrerequisites(), []);
  const meta = { requestId: 'move', actor: 'operator/admin', reason: 'a test', atMs: 1 };
  const begin = { type: 'BeginKeyMove', to: 'token', gateways, at: 1 } as const;
  await execute(ledger, keyStoreDecider, KEY_STORE_STREAM, begin, meta);

  for (let poll = 0; poll < 2; poll++) await job.poll();
  assert.deepEqual(await listUnmetPrerequisites(), [
    { node: 'original', missing: 'trust', peer: 'copy' },
    { node: 'copy', missing: 'trust', peer: 'original' },
  ]);
  // Devices in a group replicate the key automatically, shortly afterwards.
  hasKey = true;
  for (let poll = 0; poll < 2; poll++) await job.poll();
  assert.deepEqual(await listUnmetPrerequisites(), []);
});
