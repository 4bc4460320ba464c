/**
 * The implementation of KeysPort in the `keys` process. Requests have already been validated (serve.ts).
 *
 * A key of form `hsm` is stored in an HSM. A `box` is a file key encrypted to an
 * X25519 public key.
 */

import { createPrivateKey, type KeyObject } from 'node:crypto';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import {
  type GeneratedKey,
  type GeneratedOpenPgpKey,
  type KeysPort,
  listHsmKeyUris,
  type SecretEventRef,
} from '#node/pki/keys/port.ts';
import type { VaultPort } from '#node/storage/ledger/port.ts';
import { exportRawPublicKey } from '#node/storage/spool/sealed-box.ts';
import type { ClusterKey } from './cluster-key.ts';
import type { ClusterSecrets } from './cluster-secrets.ts';
import { type DivergedSecretDeps, resealDivergedSecret } from './diverged-secrets.ts';
import { createHsmKeyRef, type HsmKeys } from './hsm-keys.ts';
import { type KeyCache, keyIdFromEventRef, type LoadedKey } from './key-cache.ts';
import type { KeyRotator } from './key-rotator.ts';
import {
  addOpenPgpSubkey,
  computeSignatureValue,
  decryptSessionKey,
  decryptSessionKeyInHsm,
  exportLockedOpenPgpKey,
  extendOpenPgpInHsm,
  generateOpenPgpInHsm,
  generateOpenPgpKeyPair,
  importOpenPgpIntoHsm,
  importOpenPgpKey,
  listHsmKeyParts,
  signInHsm,
  testOpenPgpInHsm,
  toSigningKeyObject,
} from './lazy-openpgp.ts';
import { createNodeCaOperations } from './node-authorities.ts';
import type { NewOpenPgpKey } from './openpgp-keys.ts';
import { unlockedPackets } from './openpgp-packet.ts';
import { pdfMailboxName } from './pdf-mailboxes.ts';
import type { PdfPasswords } from './pdf-passwords.ts';
import { createPhoneNumberOperations } from './phone-numbers.ts';
import { generatePkcs8Key, parseAndValidateKey } from './pkcs8-keys.ts';
import { keyFromPkcs12, keysToPkcs12, listPkcs12 } from './pkcs12-keys.ts';
import {
  computeSharedSecret,
  decapsulateWith,
  rejectSha1,
  requireKeyType,
  requireSoftwareKey,
  signWith,
  unwrapRsaKey,
} from './private-operations.ts';
import { createTokenOperations } from './sealed-tokens.ts';
import { macWithKey } from './status-key.ts';
import type { VaultKeys } from './vault-keys.ts';
import type { WebmailKeys } from './webmail-keys.ts';

interface Destination {
  readonly subject: string;
  readonly eventRef: SecretEventRef;
}

export interface KeysDeps {
  readonly layout: DivergedSecretDeps['layout'];
  readonly keys: KeyCache;
  readonly hsmKeys: HsmKeys;
  readonly cluster: ClusterSecrets;
  /** A shared status MAC key that overrides the cluster's, or null. */
  readonly statusKey: Buffer | null;
  /** Loads a new version of the cluster secrets and publishes its public keys. */
  loadSecrets(keyVersion: number): Promise<void>;
  masterKeyProblem(): string;
  lacksClusterKey(): boolean;
  listPeersWithoutTransportKey(): readonly string[];
  readonly nodeKey: KeyObject;
  readonly vault: VaultPort;
  readonly vaultKeys: VaultKeys;
  readonly clusterKey: ClusterKey;
  readonly keyRotator: KeyRotator;
  readonly passwords: PdfPasswords;
  readonly webmail: WebmailKeys;
}

export function createKeysService(deps: KeysDeps): KeysPort {
  return {
    ...createSoftwareKeyOperations(deps),
    ...createHsmKeyOperations(deps),
    ...createExportOperations(deps),
    ...createCryptoOperations(deps),
    ...createDataKeyOperations(deps),
    ...createClusterOperations(deps),
    ...createPasswordOperations(deps),
    ...createNodeCaOperations(deps.vaultKeys),
    ...createPhoneNumberOperations(deps.vaultKeys),
    ...createTokenOperations(deps.vaultKeys),
  };
}

/** Generates and imports keys that are not stored in an HSM. */
function createSoftwareKeyOperations({
  keys,
}: KeysDeps): Pick<
  KeysPort,
  | 'generate'
  | 'generateOpenPgp'
  | 'importPrivateKey'
  | 'importOpenPgp'
  | 'extendOpenPgp'
  | 'listPkcs12'
  | 'importPkcs12'
  | 'loadTemporaryKey'
> {
  async function sealKey(
    created: { pkcs8: Buffer; publicKey: Uint8Array },
    { subject, eventRef }: Destination,
  ): Promise<GeneratedKey> {
    const secret = await keys.seal('pkcs8', created.pkcs8, subject, eventRef);
    return { keyId: keyIdFromEventRef(eventRef), publicKey: created.publicKey, secret };
  }

  async function sealOpenPgp(
    { secretKey, ...created }: NewOpenPgpKey,
    { subject, eventRef }: Destination,
  ): Promise<GeneratedOpenPgpKey> {
    const secret = await keys.seal('openpgp', secretKey, subject, eventRef);
    return { keyId: keyIdFromEventRef(eventRef), ...created, secret };
  }

  return {
    generate: async (request) => sealKey(await generatePkcs8Key(request.algorithm), request),
    generateOpenPgp: async (request) => sealOpenPgp(await generateOpenPgpKeyPair(request), request),
    importPrivateKey: async (request) =>
      sealKey(parseAndValidateKey(request.pkcs8, request.password), request),
    importOpenPgp: async (request) =>
      sealOpenPgp(await importOpenPgpKey(request.secretKey, request.passphrase), request),
    async extendOpenPgp({ keyId, destinations }) {
      const { secretKey, subkey } = await addOpenPgpSubkey(requireOpenPgpKey(await keys.get(keyId)));
      const secrets = [];
      for (const { subject, eventRef } of destinations)
        secrets.push(await keys.seal('openpgp', Uint8Array.from(secretKey), subject, eventRef));
      secretKey.fill(0);
      return { subkey, secrets };
    },
    listPkcs12: async ({ p12, password }) => listPkcs12(p12, password),
    importPkcs12: async ({ p12, password, keyIndex = 0, ...destination }) => {
      const { certificates, keyCount, ...created } = keyFromPkcs12(p12, password, keyIndex);
      return { ...(await sealKey(created, destination)), certificates, keyCount };
    },
    async loadTemporaryKey({ keyId, p12, password, durationMs }) {
      const requested = await keys.readPublicKey(keyId);
      for (let index = 0, count = 1; index < count; index++) {
        const { pkcs8, publicKey, keyCount } = keyFromPkcs12(p12, password, index);
        count = keyCount;
        const key = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
        pkcs8.fill(0);
        if (Buffer.compare(publicKey, requested) === 0) return keys.cacheTemporarily(keyId, key, durationMs);
      }
      throw new KeysError('malformed', 'the file contains a different key');
    },
  };
}

function createHsmKeyOperations({
  keys,
  hsmKeys,
  vaultKeys,
}: KeysDeps): Pick<
  KeysPort,
  | 'generateInHsm'
  | 'testHsmKey'
  | 'copyToHsm'
  | 'findReplicationLimit'
  | 'replicateHsmKey'
  | 'generateOpenPgpInHsm'
  | 'extendOpenPgpInHsm'
  | 'hsmKeyUsage'
> {
  return {
    async generateInHsm({ algorithm, eventRef }) {
      const keyId = keyIdFromEventRef(eventRef);
      await keys.assertUnused(keyId);
      const created = await hsmKeys.generate(keyId, algorithm);
      keys.cacheHsmKey(createHsmKeyRef(keyId, created.publicKey, listHsmKeyUris(created)));
      return created;
    },
    async testHsmKey({ keyId }) {
      const key = await keys.findHsmKey(keyId);
      if (!key) return { kind: 'missing' };
      return key.form === 'hsm' ? hsmKeys.test(key) : testOpenPgpInHsm(hsmKeys, key);
    },
    async copyToHsm({ keyId }) {
      const { key: softwareKey, decrypts } = await keys.openSealedCopy(keyId);
      await vaultKeys.enableSeparateDataKeys();
      if (softwareKey.form === 'openpgp') return importOpenPgpIntoHsm(hsmKeys, keyId, softwareKey.key);
      return hsmKeys.import([{ id: keyId, key: softwareKey.key, decrypts }]);
    },
    findReplicationLimit: ({ algorithm }) => hsmKeys.findReplicationLimit(algorithm),
    async replicateHsmKey({ keyId, gateway }) {
      const key = await keys.findHsmKey(keyId);
      if (!key) throw new KeysError('no-such-key', `key ${keyId} is not stored in an HSM`);
      return hsmKeys.replicate(
        gateway,
        key.form === 'hsm' ? [key] : [...(await listHsmKeyParts(key)).values()],
      );
    },
    async generateOpenPgpInHsm(request) {
      const keyId = keyIdFromEventRef(request.eventRef);
      await keys.assertUnused(keyId);
      return generateOpenPgpInHsm(hsmKeys, keyId, request);
    },
    async extendOpenPgpInHsm({ keyId, eventRef }) {
      const key = await keys.findHsmKey(keyId);
      if (key?.form !== 'hsm-openpgp') throw new KeysError('wrong-key-type', 'not an OpenPGP key in an HSM');
      await keys.assertUnused(keyIdFromEventRef(eventRef));
      return extendOpenPgpInHsm(hsmKeys, key, keyIdFromEventRef(eventRef));
    },
    hsmKeyUsage: async () => hsmKeys.usage(),
  };
}

function createExportOperations({ keys }: KeysDeps): Pick<KeysPort, 'exportPkcs12' | 'exportOpenPgp'> {
  return {
    async exportPkcs12({ keys: requested, ...request }) {
      const loadedKeys = [];
      for (const { keyId, ...entry } of requested)
        loadedKeys.push({ ...entry, key: requireKeyType(requireSoftwareKey(await keys.get(keyId))) });
      return keysToPkcs12({ ...request, keys: loadedKeys });
    },
    exportOpenPgp: async ({ keyId, publicKey, passphrase }) =>
      exportLockedOpenPgpKey(requireOpenPgpKey(await keys.get(keyId)), publicKey, passphrase),
  };
}

/** Signs and decrypts with a key, wherever it is stored. */
function createCryptoOperations({
  keys,
  hsmKeys,
}: KeysDeps): Pick<
  KeysPort,
  'sign' | 'unwrapRsa' | 'deriveSharedSecret' | 'decapsulate' | 'openPgpSessionKey' | 'openPgpSign'
> {
  return {
    async sign({ keyId, scheme, tbs }) {
      const key = await keys.get(keyId);
      if (key.form !== 'hsm') return signWith(requireSoftwareKey(key), scheme, tbs);
      rejectSha1(scheme);
      return hsmKeys.perform(key, { do: 'sign', keyId, scheme, tbs });
    },
    async unwrapRsa(request) {
      const { keyId, transport, ciphertext, lengthBytes } = request;
      const key = await keys.get(keyId);
      if (key.form === 'hsm') return hsmKeys.perform(key, { do: 'unwrapRsa', ...request });
      return unwrapRsaKey(requireSoftwareKey(key), transport, ciphertext, lengthBytes);
    },
    async deriveSharedSecret(request) {
      const key = await keys.get(request.keyId);
      if (key.form === 'hsm') return hsmKeys.perform(key, { do: 'deriveSharedSecret', ...request });
      return computeSharedSecret(requireSoftwareKey(key), request.peerPublicKey);
    },
    decapsulate: async ({ keyId, ciphertext }) =>
      decapsulateWith(requireSoftwareKey(await keys.get(keyId)), ciphertext),
    async openPgpSessionKey({ keyId, pkesk }) {
      const key = await keys.get(keyId);
      return key.form === 'hsm-openpgp'
        ? decryptSessionKeyInHsm(hsmKeys, key, pkesk)
        : decryptSessionKey(requireOpenPgpKey(key), pkesk);
    },
    openPgpSign: async (request) => {
      const key = await keys.get(request.keyId);
      if (key.form === 'hsm-openpgp') return signInHsm(hsmKeys, key, request);
      const packet = unlockedPackets(requireOpenPgpKey(key)).find(
        (candidate) => candidate.getFingerprint() === request.fingerprint,
      );
      const signer = packet && (await toSigningKeyObject(packet));
      if (!signer) throw new KeysError('no-such-key', 'the key has no signing key with this fingerprint');
      return computeSignatureValue(packet.algorithm, signer, request);
    },
  };
}

function createDataKeyOperations(
  deps: KeysDeps,
): Pick<KeysPort, 'eraseCaKeys' | 'replicateDataKey' | 'resealDivergedSecret' | 'eraseDataKey'> {
  const { keys, vault, vaultKeys } = deps;
  return {
    async eraseCaKeys({ authorityId, keyId }) {
      await vault.delete(`data-key/authority/${authorityId}`);
      keys.evict(keyId);
    },
    replicateDataKey: ({ subject }) => vaultKeys.replicate(subject),
    resealDivergedSecret: (request) => resealDivergedSecret(deps, request),
    async eraseDataKey({ subject, keyIds }) {
      await vault.delete(`data-key/${subject}`);
      for (const keyId of keyIds) keys.evict(keyId);
    },
  };
}

/** Uses, distributes and rotates the keys of the gateway and its cluster. */
function createClusterOperations(
  deps: KeysDeps,
): Pick<
  KeysPort,
  | 'openSealedKey'
  | 'sealedKeySecret'
  | 'mac'
  | 'nodeKey'
  | 'distributeClusterKey'
  | 'rotateClusterKey'
  | 'refreshSecrets'
  | 'masterKeyProblem'
  | 'lacksClusterKey'
  | 'listPeersWithoutTransportKey'
  | 'rotationProgress'
> {
  const { cluster, statusKey, clusterKey, keyRotator } = deps;
  return {
    openSealedKey: ({ box }) => cluster.spool.openBox(box),
    sealedKeySecret: ({ box }) => cluster.spool.deriveBoxSecret(box),
    mac: async ({ data }) => (statusKey ? macWithKey(statusKey, data) : cluster.statusMac(data)),
    nodeKey: async () => exportRawPublicKey(deps.nodeKey),
    async distributeClusterKey(holder) {
      await clusterKey.refresh();
      await clusterKey.distribute([holder], clusterKey.keys);
    },
    rotateClusterKey: async (request) => ({ wrapped: await keyRotator.run({ ...request, moveTo: null }) }),
    refreshSecrets: ({ keyVersion }) => deps.loadSecrets(keyVersion),
    masterKeyProblem: async () => deps.masterKeyProblem(),
    lacksClusterKey: async () => deps.lacksClusterKey(),
    listPeersWithoutTransportKey: async () => deps.listPeersWithoutTransportKey(),
    rotationProgress: async () => keyRotator.progress,
  };
}

function createPasswordOperations({
  passwords,
  webmail,
}: KeysDeps): Pick<
  KeysPort,
  | 'generatePdfPassword'
  | 'sealPdfPassword'
  | 'checkPdfPassword'
  | 'movePdfPassword'
  | 'pdfMailboxName'
  | 'showPdfPassword'
  | 'createWebmailAccount'
  | 'resetWebmailPassword'
  | 'showWebmailPassword'
> {
  return {
    generatePdfPassword: ({ form, bits, subject, eventRef }) =>
      passwords.generate(form, bits, subject, eventRef),
    sealPdfPassword: ({ password, subject, eventRef }) => passwords.seal(password, subject, eventRef),
    checkPdfPassword: ({ stream, version, password }) => passwords.check(stream, version, password),
    movePdfPassword: ({ stream, version, to }) => passwords.move(stream, version, to),
    pdfMailboxName: async ({ stream, version }) =>
      (await passwords.findFormerMailboxName(stream, version)) ?? pdfMailboxName(webmail, stream, version),
    showPdfPassword: ({ stream, shownVersion }) => passwords.reveal(stream, shownVersion),
    createWebmailAccount: (request) => webmail.createAccount(request),
    resetWebmailPassword: (request) => webmail.reset(request),
    showWebmailPassword: ({ stream, version }) => webmail.reveal(stream, version),
  };
}

function requireOpenPgpKey(key: LoadedKey): Extract<LoadedKey, { form: 'openpgp' }>['key'] {
  const softwareKey = requireSoftwareKey(key);
  if (softwareKey.form !== 'openpgp') throw new KeysError('wrong-key-type', 'not an OpenPGP key');
  return softwareKey.key;
}
