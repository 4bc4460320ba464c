/**
 * Keeps this gateway's files of the shared certificates in sync with the event log. The servers reload them by themselves;
 * one is restarted only to turn TLS on or off, and then on one gateway at a time, in the order of their names.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import type { SharedCertificate } from '#domain/admin/system/shared-certificates.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { createSupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import {
  hasOwnCertificate,
  SHARED_CERTIFICATE_SERVERS,
  type SharedCertificateServer,
  sharedCertificatePath,
} from '#node/pki/tls/shared-certificate-file.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { SharedKeys } from './shared-keys.ts';

const COMPLETE_KEY_PEM = /^-----BEGIN PRIVATE KEY-----[^-]+-----END PRIVATE KEY-----\n$/;
/** How long a gateway waits for each earlier one, in case that one is down. */
const TURN_TIMEOUT_MS = 30_000;

type InstallerDeps = Pick<ServiceDeps, 'settings' | 'layout' | 'log' | 'models' | 'ledger' | 'nowMs'>;

/** `sha256` is that of the installed certificate. `problem` is empty unless the last attempt failed. */
interface InstallState {
  readonly sha256: string | null;
  readonly problem: string;
}

/** Every gateway's state, by server. `report` is null if the gateway did not respond. */
type QueryGateways = () => Promise<
  readonly { readonly name: string; readonly report: Readonly<Record<string, InstallState>> | null }[]
>;

export interface SharedInstaller {
  poll(): Promise<void>;
  getState(server: SharedCertificateServer): InstallState;
}

export function createSharedInstaller(
  deps: InstallerDeps,
  keys: SharedKeys,
  queryGateways: QueryGateways,
): SharedInstaller {
  const { settings, layout, log, models, ledger, nowMs } = deps;
  const states = new Map<SharedCertificateServer, InstallState>();
  const waitingSinceMs = new Map<SharedCertificateServer, number>();
  const restarts = new Map<SharedCertificateServer, { readonly sinceMs: number; problem?: string }>();
  const getState: SharedInstaller['getState'] = (server) =>
    states.get(server) ?? { sha256: null, problem: '' };

  /** A gateway whose admin server is restarting does not respond, so it is waited for too. */
  async function isOwnTurn(server: SharedCertificateServer, sha256: string | null): Promise<boolean> {
    const earlier = (await queryGateways()).filter(({ name }) => name < settings.node);
    const mustWait = earlier.some(({ report }) => {
      const state = report?.[server];
      return report === null || (state?.problem === '' && state.sha256 !== sha256);
    });
    const sinceMs = waitingSinceMs.get(server) ?? nowMs();
    waitingSinceMs.set(server, sinceMs);
    return !mustWait || Math.abs(nowMs() - sinceMs) > TURN_TIMEOUT_MS * earlier.length;
  }

  /** Returns false if it has to wait for another gateway. */
  async function writeCertificateFile(
    server: SharedCertificateServer,
    certificate: SharedCertificate | null,
  ): Promise<boolean> {
    const path = sharedCertificatePath(layout, server);
    const text = readTextIfExists(path);
    if (certificate) {
      const { chain } = certificate;
      if (text?.startsWith(chain) && COMPLETE_KEY_PEM.test(text.slice(chain.length))) return true;
    } else if (text === null || (await ledger.status()).damagedAt !== null) {
      return true; // A damaged log is served only as far as it is intact, which is no reason to turn TLS off.
    }
    // `receive` can begin to offer STARTTLS while it runs.
    const switchesTls = certificate === null || (text === null && server !== 'receive');
    const needsRestart = switchesTls && settings[server] && !hasOwnCertificate(settings, server);
    if (needsRestart && !(await isOwnTurn(server, certificate?.sha256 ?? null))) return false;
    if (certificate) {
      const key = await keys.open(certificate);
      mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE });
      writeDurable(path, `${certificate.chain}${key.export({ type: 'pkcs8', format: 'pem' })}`);
      log.info({ server, sha256: certificate.sha256 }, 'shared certificate installed');
    } else rmSync(path);
    if (needsRestart) restarts.set(server, { sinceMs: Date.now() });
    return true;
  }

  /**
   * Asks the supervisor once. Rejects until the process has restarted, if it could not do that. Returns false if this
   * process is about to restart, so that only its successor reports the certificate as installed.
   */
  async function restart(server: SharedCertificateServer): Promise<boolean> {
    const pending = restarts.get(server);
    if (!pending) return true;
    if (pending.problem === undefined) {
      const result = await createSupervisorClient(layout).restart(server);
      pending.problem = result.kind === 'done' ? (result.failed[0]?.problem ?? '') : result.problem;
    }
    const hasRestarted = (readLockHolder(layout.root, server)?.sinceMs ?? 0) > pending.sinceMs;
    if (pending.problem !== '' && !hasRestarted) throw new Error(pending.problem);
    if (server === 'web' && !hasRestarted) return false;
    restarts.delete(server);
    return true;
  }

  return {
    getState,
    async poll() {
      for (const server of SHARED_CERTIFICATE_SERVERS) {
        const certificate = settings[server] ? models.sharedCertificates.get(server).certificate : null;
        try {
          if (!(await writeCertificateFile(server, certificate))) continue;
          waitingSinceMs.delete(server);
          if (!(await restart(server))) continue;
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
