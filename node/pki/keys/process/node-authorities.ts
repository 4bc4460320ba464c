/**
 * The cluster's internal CAs (for gateways, etcd members and etcd clients). Their private keys are stored in the vault
 * and used only here. `series` is the version of a key. It increases with each renewal, and when the cluster is
 * rebuilt after losing its majority.
 */
import { createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import type { KeysPort, NodeAuthorityName } from '#node/pki/keys/port.ts';
import { signWith } from './private-operations.ts';
import type { VaultKeys } from './vault-keys.ts';

const CURVE = 'P-256'; // Supported by every version of etcd.

export function createNodeCaOperations(
  vaultKeys: VaultKeys,
): Pick<KeysPort, 'nodeAuthorityKey' | 'signAsNodeAuthority'> {
  const generate = () => generateKeyPairSync('ec', { namedCurve: CURVE });
  const loadCaKey = (authority: NodeAuthorityName, keyVersion: number): Promise<KeyObject> =>
    vaultKeys.getOrCreatePrivateKey(`node-ca/${authority}-${keyVersion}`, generate);
  return {
    nodeAuthorityKey: async ({ authority, series: keyVersion }) =>
      createPublicKey(await loadCaKey(authority, keyVersion)).export({ format: 'der', type: 'spki' }),
    signAsNodeAuthority: async ({ authority, series: keyVersion, scheme, tbs }) =>
      signWith({ form: 'pkcs8', key: await loadCaKey(authority, keyVersion) }, scheme, tbs),
  };
}
