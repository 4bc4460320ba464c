/**
 * The cluster's internal CAs (for gateways, etcd members and etcd clients). Their private keys are stored in the vault
 * and used only here. Each series is one key; every renewal and every generation starts a new one.
 */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import type { SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import type { NodeAuthorityName } from '#node/pki/keys/port.ts';
import { signWith } from './private-operations.ts';
import type { VaultKeys } from './vault-keys.ts';

const CURVE = 'P-256'; // Supported by every version of etcd.

export class NodeAuthorities {
  readonly #vaultKeys: VaultKeys;

  constructor(vaultKeys: VaultKeys) {
    this.#vaultKeys = vaultKeys;
  }

  /** SubjectPublicKeyInfo, DER. The key is generated on first use. */
  async publicKey(authority: NodeAuthorityName, series: number): Promise<Buffer> {
    const key = await this.#key(authority, series);
    return createPublicKey(key).export({ format: 'der', type: 'spki' });
  }

  async sign(
    authority: NodeAuthorityName,
    series: number,
    scheme: SignatureScheme,
    tbs: Uint8Array,
  ): Promise<Uint8Array> {
    return signWith({ form: 'pkcs8', key: await this.#key(authority, series) }, scheme, tbs);
  }

  async #key(authority: NodeAuthorityName, series: number): Promise<KeyObject> {
    const pkcs8 = await this.#vaultKeys.secret(`node-ca/${authority}-${series}`, makeKey);
    try {
      return createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
    } finally {
      pkcs8.fill(0);
    }
  }
}

function makeKey(): Buffer {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: CURVE });
  return privateKey.export({ format: 'der', type: 'pkcs8' });
}
