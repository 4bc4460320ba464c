/**
 * Takes the root's private key offline, and lends it back for an hour when something has to be signed with it.
 *
 * The key is destroyed here only after the saved file has been shown to contain it. While it is offline, the root's CRL
 * is valid for almost a year and the intermediate CAs do the daily work.
 */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { caDecider, caStream, ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { exportDecider, exportStream } from '#domain/pki/keys/key-export.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { type CommandMeta, execute, loadState, metaForStep } from '#node/storage/ledger/execute.ts';
import { createIssuingCa } from './ca-hierarchy.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { type OwnCa, readCa, readIssuingCas } from './own-ca.ts';
import { ensureCrl, ensureCrls } from './publish-crl.ts';

const TEMPORARY_KEY_TTL_MS = HOUR_MS;

/** `key-is-here`: the key is online. `key-mismatch`: the file holds a different key. */
export type RootKeyRefusal = 'unknown' | 'key-offline' | 'key-is-here' | 'key-mismatch';

export type RootKeyResult<T> =
  | { readonly kind: 'done'; readonly value: T }
  | { readonly kind: 'refused'; readonly refusal: RootKeyRefusal };

export interface KeyFile {
  readonly p12: Uint8Array;
  readonly password: string;
}

const refused = (refusal: RootKeyRefusal) => ({ kind: 'refused', refusal }) as const;

/** Exports the key as a password-protected PKCS#12 file, after recording the export. The key stays on the gateway. */
export async function saveRootKey(
  ports: CaPorts,
  password: string,
  meta: CommandMeta,
): Promise<RootKeyResult<Uint8Array>> {
  const root = await readCa(ports);
  if (!root) return refused('unknown');
  if (root.state.isKeyOffline) return refused('key-offline');
  const { keyId, sha256: certificate, der, subject } = root.facts;
  const command = { type: 'RecordKeyExport', keyId, certificate, at: meta.atMs } as const;
  await execute(ports.ledger, exportDecider, exportStream(keyId), command, meta);
  const key = { keyId, certificates: [fromBase64Url(der)], friendlyName: subject };
  const value = await ports.keys.exportPkcs12({ keys: [key], caCertificates: [], password });
  return { kind: 'done', value };
}

/** Destroys the key on all gateways, provided that `file` contains it. Rejects with KeysError `wrong-password` or `malformed`. */
export async function removeRootKey(
  ports: CaPorts,
  settings: CaSettings,
  file: KeyFile,
  meta: CommandMeta,
): Promise<RootKeyResult<null>> {
  const root = await readCa(ports);
  if (!root) return refused('unknown');
  if (!(await fileContainsKey(ports, root, file))) return refused('key-mismatch');
  const key = await loadState(ports.ledger, keyRecordDecider, keyStream(root.facts.keyId));
  // The file may predate an import into the HSM, from which the key cannot be removed here.
  if (key.status !== 'absent' && key.facts.resident)
    throw new KeysError('key-stays', 'the root key is stored in an HSM');
  if (!root.state.isKeyOffline) {
    const { state } = await readIssuingCas(ports);
    for (const purpose of ['people', 'servers'] as const) {
      if (state[purpose] === ROOT_CA_ID)
        await createIssuingCa(ports, settings, purpose, metaForStep(meta, purpose));
    }
    await ensureCrls(ports, meta);
    await ensureCrl(ports, ROOT_CA_ID, metaForStep(meta, 'long'), { isGoingOffline: true });
    const command = { type: 'RemoveAuthorityKey', at: meta.atMs } as const;
    await execute(ports.ledger, caDecider, caStream(ROOT_CA_ID), command, meta);
  }
  // Also if the removal was already recorded, since the erasure may have been interrupted.
  await ports.keys.eraseCaKeys({ authorityId: ROOT_CA_ID, keyId: root.facts.keyId });
  return { kind: 'done', value: null };
}

/** Loads the key into this gateway's memory only and renews the root's CRL. Returns when the loan expires. */
export async function loadRootKeyTemporarily(
  ports: CaPorts,
  { p12, password }: KeyFile,
  meta: CommandMeta,
): Promise<RootKeyResult<number>> {
  const root = await readCa(ports);
  if (!root) return refused('unknown');
  const until = meta.atMs + TEMPORARY_KEY_TTL_MS;
  const command = { type: 'LoadCaKeyTemporarily', until, at: meta.atMs } as const;
  if (!root.state.isKeyOffline) return refused('key-is-here');
  if (!(await fileContainsKey(ports, root, { p12, password }))) return refused('key-mismatch');
  // Record first, so that the key is never available without a record.
  await execute(ports.ledger, caDecider, caStream(ROOT_CA_ID), command, meta);
  await ports.keys.loadTemporaryKey({
    keyId: root.facts.keyId,
    p12,
    password,
    durationMs: TEMPORARY_KEY_TTL_MS,
  });
  await ensureCrls(ports, metaForStep(meta, 'lists'));
  return { kind: 'done', value: until };
}

async function fileContainsKey(
  { keys }: Pick<CaPorts, 'keys'>,
  { certificate }: OwnCa,
  file: KeyFile,
): Promise<boolean> {
  const listing = await keys.listPkcs12(file);
  return listing.keys.some(
    ({ publicKey }) => publicKey !== null && Buffer.compare(publicKey, certificate.spki) === 0,
  );
}
