/**
 * Keeps this gateway's files of the shared certificates in sync with the event log. The servers reload them by themselves,
 * and turn TLS on or off accordingly.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import type { SharedCertificate } from '#domain/admin/system/shared-certificates.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import {
  SHARED_CERTIFICATE_SERVERS,
  type SharedCertificateServer,
  sharedCertificatePath,
} from '#node/pki/tls/shared-certificate-file.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { SharedKeys } from './shared-keys.ts';

const COMPLETE_KEY_PEM = /^-----BEGIN PRIVATE KEY-----[^-]+-----END PRIVATE KEY-----\n$/;

type InstallerDeps = Pick<ServiceDeps, 'settings' | 'layout' | 'log' | 'models' | 'ledger'>;

/** `sha256` is that of the installed certificate. `problem` is empty unless the last attempt failed. */
interface InstallState {
  readonly sha256: string | null;
  readonly problem: string;
}

export interface SharedInstaller {
  poll(): Promise<void>;
  getState(server: SharedCertificateServer): InstallState;
}

export function createSharedInstaller(deps: InstallerDeps, keys: SharedKeys): SharedInstaller {
  const { settings, layout, log, models, ledger } = deps;
  const states = new Map<SharedCertificateServer, InstallState>();
  const getState: SharedInstaller['getState'] = (server) =>
    states.get(server) ?? { sha256: null, problem: '' };

  async function syncCertificateFile(
    server: SharedCertificateServer,
    certificate: SharedCertificate | null,
  ): Promise<void> {
    const path = sharedCertificatePath(layout, server);
    const text = readTextIfExists(path);
    if (!certificate) {
      // A damaged log is served only as far as it is intact, which is no reason to turn TLS off.
      if (text !== null && (await ledger.status()).damagedAt === null) rmSync(path);
      return;
    }
    const { chain } = certificate;
    if (text?.startsWith(chain) && COMPLETE_KEY_PEM.test(text.slice(chain.length))) return;
    const key = await keys.open(certificate);
    mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE });
    writeDurable(path, `${chain}${key.export({ type: 'pkcs8', format: 'pem' })}`);
    log.info({ server, sha256: certificate.sha256 }, 'shared certificate installed');
  }

  return {
    getState,
    async poll() {
      for (const server of SHARED_CERTIFICATE_SERVERS) {
        const certificate = settings[server] ? models.sharedCertificates.get(server).certificate : null;
        try {
          await syncCertificateFile(server, certificate);
          states.set(server, { sha256: certificate?.sha256 ?? null, problem: '' });
        } catch (error) {
          const { message: problem } = error as Error;
          if (problem !== getState(server).problem)
            log.error({ server, problem }, 'cannot install the shared certificate');
          states.set(server, { ...getState(server), problem });
        }
      }
    },
  };
}
