/** HSM keys in the real event log of an admin server that believes itself to be in a cluster. No token has them. */
import { randomUUID } from 'node:crypto';
import { mock } from 'node:test';
import { type KeyDetails, keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import type { RunningWeb } from '../running-web.ts';
import { pairWithWitness } from './cluster-states.ts';

const getNode = (name: string): string =>
  pairWithWitness.members.find((member) => member.name === name)?.node ?? name;

/** Makes gw-1 and gw-2 the gateways that hold keys. */
export async function fakeKeyHolders({ deps }: RunningWeb): Promise<void> {
  const view = await deps.cluster.view();
  const members = pairWithWitness.members.map((member) => ({ ...view.members[0]!, ...member }));
  mock.method(deps.cluster, 'view', async () => ({ ...view, members }));
}

/** Records a user's decryption key, created long ago, that these gateways have. */
export async function addHsmKey(
  web: RunningWeb,
  address: string,
  gateways: readonly string[],
  change: Partial<KeyDetails> = {},
): Promise<void> {
  const keyId = randomUUID();
  const details: KeyDetails = {
    keyId,
    technology: 'smime',
    usage: 'encrypt',
    owner: { kind: 'person', address },
    publicKey: 'MAA',
    resident: Object.fromEntries(gateways.map((name) => [getNode(name), `pkcs11:token=${name}`])),
    ...change,
  };
  const command = { type: 'RecordGeneratedKey', ...details, at: 1 } as const;
  await perform(web.deps, keyRecordDecider, keyStream(keyId), command, web.asActor());
}
