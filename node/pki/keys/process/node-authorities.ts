/**
 * The cluster's internal CAs (for gateways, etcd members and etcd clients). Their private keys are stored in the vault
 * and used only here. `keyVersion` is the version of a key. It increases with each renewal, and when the cluster is
 * rebuilt after losing its majority.
 */
import { createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import type { KeysPort, NodeCaName } from '#node/pki/keys/port.ts';
import { signWith } from './private-operations.ts';
import type { VaultKeys } from './vault-keys.ts';

const CURVE = 'P-256'; // Supported by every version of etcd.

export function createNodeCaOperations(
  vaultKeys: VaultKeys,
): Pick<KeysPort, 'getNodeCaPublicKey' | 'signWithNodeCa'> {
  const generate = () => generateKeyPairSync('ec', { namedCurve: CURVE });
  const loadCaKey = (caName: NodeCaName, keyVersion: number): Promise<KeyObject> =>
    vaultKeys.getOrCreatePrivateKey(`node-ca/${caName}-${keyVersion}`, generate);
  return {
    getNodeCaPublicKey: async ({ authority, keyVersion }) =>
      createPublicKey(await loadCaKey(authority, keyVersion)).export({ format: 'der', type: 'spki' }),
    signWithNodeCa: async ({ authority, keyVersion, scheme, tbs }) =>
      signWith({ form: 'pkcs8', key: await loadCaKey(authority, keyVersion) }, scheme, tbs),
  };
}
