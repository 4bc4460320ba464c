/** Seals the private keys and passwords of a diverged history again, under the data keys of the current one. */
import type { KeyObject } from 'node:crypto';
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fromRecordedSecret, type RecordedSecret, toRecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import type { DivergedSecret } from '#node/pki/keys/port.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { ClusterKey } from './cluster-key.ts';
import { loadNodeKey, nodeKeyFile } from './node-key.ts';
import { openSecret } from './sealed-secret.ts';
import type { VaultKeys } from './vault-keys.ts';

export interface DivergedSecretDeps {
  readonly layout: Pick<Layout, 'root' | 'keys'>;
  readonly nodeKey: KeyObject;
  readonly clusterKey: ClusterKey;
  readonly vaultKeys: VaultKeys;
}

export async function resealDivergedSecret(
  deps: DivergedSecretDeps,
  { secret, eventRef, newVersion, dataKey: wrapped, clusterKeyBox, formerDirectory }: DivergedSecret,
): Promise<RecordedSecret> {
  const name = `data-key/${secret.subject}`;
  // A rotation keeps the earlier cluster keys, but a move to or from an HSM does not, and the other side may have rotated too.
  const dataKey = await deps.clusterKey.unwrap(name, wrapped).catch((error: unknown) => {
    const nodeKey = findFormerNodeKey(deps, formerDirectory);
    if (!clusterKeyBox || !nodeKey) throw error;
    return deps.clusterKey.unwrapWithFormerKeys(name, wrapped, clusterKeyBox, nodeKey);
  });
  try {
    const { form, secret: plain } = openSecret(dataKey, fromRecordedSecret(secret), eventRef);
    const sealing = deps.vaultKeys.seal(secret.subject, { ...eventRef, version: newVersion }, form, plain);
    return toRecordedSecret(await sealing.finally(() => plain.fill(0)));
  } finally {
    dataKey.fill(0);
  }
}

function findFormerNodeKey(
  { layout, nodeKey }: DivergedSecretDeps,
  directory: string | null,
): KeyObject | null {
  if (directory === null) return nodeKey;
  const folder = join(layout.root, directory, basename(layout.keys));
  return existsSync(nodeKeyFile(folder)) ? loadNodeKey(folder) : null;
}
