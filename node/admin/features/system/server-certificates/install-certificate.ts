/**
 * Installs a server certificate. Certificate and key share one file, which is replaced atomically and reloaded by the
 * server within seconds. Only the first installation changes `sealgate.yaml`.
 *
 * Errors: AdminRefusal; the server then keeps its previous certificate.
 */
import { existsSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { type RecordDeps, recordAction } from '#node/admin/features/system/host/action-record.ts';
import { withOwnEdit } from '#node/admin/features/system/settings/file-edits.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { createSupervisorClient, type RestartResponse } from '#node/host/supervisor/supervisor-client.ts';
import { managedFilePaths } from '#node/pki/tls/shared-certificate-file.ts';
import { draftSettings, writeSettings } from '#node/platform/config/edit-settings.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { InstallResult, ServerName } from './server-certificates-types.ts';
import { type ServerIdentity, sha256Fingerprint } from './uploaded-files.ts';

export const usesManagedFile = (settings: Settings, layout: Layout, server: ServerName): boolean =>
  managedFilePaths(layout, server).includes(settings[server]?.tlsCertificate ?? '');

type SettingValues = Readonly<Record<string, string | undefined>>;

/** `record` is called once the change is final, because other edits of the file may restart this process a moment later. */
async function changeSettings(
  { settings, layout }: RecordDeps,
  server: ServerName,
  entries: SettingValues,
  record: () => Promise<void>,
): Promise<InstallResult> {
  const changes = Object.entries(entries).map(([key, value]) => ({ path: [server, key], value }));
  let result: RestartResponse;
  try {
    const draft = draftSettings(settings, changes);
    result = await withOwnEdit({ settings, layout }, draft, () => {
      writeSettings(draft);
      return createSupervisorClient(layout).reload({ path: draft.file, text: draft.before });
    });
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    const lines = changes.map(({ path, value }) =>
      value ? `${path.join('.')}: ${value}` : `no ${path.join('.')}`,
    );
    throw new AdminRefusal('not-allowed', 'serverCertificates.needsSettings', {
      detail: error.message,
      settings: lines,
    });
  }
  if (result.kind === 'done' && result.undone)
    throw new AdminRefusal('not-allowed', 'serverCertificates.restored', {
      detail: result.failed[0]?.problem ?? '',
    });
  await record();
  if (result.kind !== 'done')
    throw new AdminRefusal('not-allowed', 'serverCertificates.needsRestart', { detail: result.problem });
  return { restarts: result.webFollows };
}

export async function installCertificate(
  deps: RecordDeps,
  { server, source }: { readonly server: ServerName; readonly source: 'uploaded' | 'acme' },
  { certificate, pem }: ServerIdentity,
  actor: Actor,
): Promise<InstallResult> {
  const [shared, separate] = managedFilePaths(deps.layout, server);
  const file = existsSync(dirname(separate)) ? separate : shared;
  writeDurable(file, pem);
  const sha256 = sha256Fingerprint(certificate);
  const record = (): Promise<void> =>
    recordAction(deps, { type: 'ServerCertificateSet', server, source, sha256 }, actor);
  if (deps.settings[server]?.tlsCertificate !== file)
    return changeSettings(deps, server, { tlsCertificate: file, tlsKey: file }, record);
  await record();
  return { restarts: false };
}

export const installInternalCaCertificate = (
  deps: RecordDeps,
  server: ServerName,
  actor: Actor,
): Promise<InstallResult> =>
  changeSettings(deps, server, { tls: 'own-ca', tlsCertificate: undefined, tlsKey: undefined }, () =>
    recordAction(deps, { type: 'ServerCertificateSet', server, source: 'own-ca', sha256: '' }, actor),
  );

/** Files that the operator has named in the settings are left on disk. */
export const removeOwnCertificate = (
  deps: RecordDeps,
  server: ServerName,
  actor: Actor,
): Promise<InstallResult> =>
  changeSettings(deps, server, { tlsCertificate: undefined, tlsKey: undefined }, () => {
    // If `web` is about to restart, it needs its file in case the previous settings have to be restored.
    if (server !== 'web')
      for (const file of managedFilePaths(deps.layout, server)) rmSync(file, { force: true });
    return recordAction(deps, { type: 'ServerCertificateRemoved', server }, actor);
  });
