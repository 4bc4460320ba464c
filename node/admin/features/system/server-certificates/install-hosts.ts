/**
 * Keeps this gateway's files of the host certificates in sync with the event log, and tracks their delivery to the webmail
 * servers.
 */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { HOST_SERVERS, type HostServer } from '#domain/admin/system/shared-certificates.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { loadAccountKey } from '#node/pki/ca/connectors/acme-client.ts';
import {
  type HostCertificates,
  hostCertificatesDigest,
  hostCertificatesPath,
  parseHostCertificates,
} from '#node/pki/tls/host-certificates.ts';
import { usesTls } from '#node/pki/tls/shared-certificate-file.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { readWebmailState } from '#node/storage/queue/webmail-state.ts';
import type { OpenChallenges } from './challenge-server.ts';
import type { SharedCertificateState } from './server-certificates-types.ts';
import type { SharedKeys } from './shared-keys.ts';

const NO_TLS = 'the server has no default certificate, so it does not use TLS';
const ARRIVAL_TIMEOUT_MS = 30_000;
const ARRIVAL_POLL_MS = 500;

export type HostInstaller = ReturnType<typeof createHostInstaller>;

export function createHostInstaller(deps: ServiceDeps, keys: SharedKeys) {
  const { settings, layout, models, ledger, log } = deps;
  /** `version` is the value of `currentVersion` when the file was written. */
  const installed = new Map<HostServer, { readonly version: string; readonly digest: string }>();
  const problems = new Map<HostServer, string>();
  const listHosts = (server: HostServer) =>
    models.sharedCertificates.hosts().filter((row) => row.server === server);
  const currentVersion = (server: HostServer): string =>
    JSON.stringify(
      listHosts(server).map(({ host, certificate, order }) => [host, certificate?.sha256, order?.id]),
    );
  const isCurrent = (server: HostServer): boolean =>
    installed.get(server)?.version === currentVersion(server);
  /** A webmail server on a gateway's machine must leave port 80 to the gateway's own orders. */
  const servesChallenges = (server: HostServer): boolean => server === 'webmail' && !settings.webmail;

  async function buildEntries(server: HostServer): Promise<HostCertificates> {
    return Promise.all(
      listHosts(server).map(async ({ host, certificate, order }) => {
        const key = certificate && (await keys.open(certificate)).export({ type: 'pkcs8', format: 'pem' });
        const pem = certificate && `${certificate.chain}${key}`;
        if (!order || !servesChallenges(server)) return { host, pem };
        const { thumbprint } = await loadAccountKey(deps, order);
        return { host, pem, challenge: { port: order.challengePort, thumbprint } };
      }),
    );
  }

  async function install(server: HostServer): Promise<void> {
    const version = currentVersion(server);
    const path = hostCertificatesPath(layout, server);
    const entries = await buildEntries(server);
    const existing = readTextIfExists(path);
    const text = JSON.stringify(entries);
    if (text !== (existing ?? '[]')) {
      // A damaged log is served only as far as it is intact, which is no reason to withdraw certificates.
      if (existing !== null && (await ledger.status()).damagedAt !== null) return;
      mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE });
      writeDurable(path, text);
    }
    installed.set(server, { version, digest: hostCertificatesDigest(parseHostCertificates(text)) });
  }

  /** `needsTls` is false for challenges, which a server answers without a certificate too. */
  function webmailServerStates(needsTls = true): SharedCertificateState[] {
    const states = readWebmailState(layout).servers;
    return models.webmail.servers().map(({ name }) => {
      const { counts, features, problem: fault } = states.find((state) => state.name === name) ?? {};
      if (!counts || (fault && fault.kind !== 'full' && fault.kind !== 'damaged'))
        return { name, state: 'unknown', problem: '' };
      const problem = [
        problems.get('webmail'),
        !features?.includes('host-certificates') && 'the server runs an older release',
        needsTls && counts.pageEndsAtMs === undefined && NO_TLS,
      ].find(Boolean);
      if (problem) return { name, state: 'failed', problem };
      const isInstalled = isCurrent('webmail') && counts.hostsDigest === installed.get('webmail')?.digest;
      return { name, state: isInstalled ? 'installed' : 'pending', problem: '' };
    });
  }

  /** The webmail servers answer every challenge of an account once they know it. */
  const openChallenges: OpenChallenges = async () => {
    const deadlineMs = performance.now() + ARRIVAL_TIMEOUT_MS;
    while (
      webmailServerStates(false).some(({ state }) => state === 'pending') &&
      performance.now() < deadlineMs
    )
      await sleep(ARRIVAL_POLL_MS);
    const servers = webmailServerStates(false);
    const missing = servers
      .filter(({ state }) => state !== 'installed')
      .map(({ name, problem }) => `${name}: ${problem || 'no response'}`);
    if (missing.length === servers.length)
      throw new Error(['no webmail server can answer the challenge', ...missing].join('; '));
    return {
      responder: 'the webmail server',
      add: async () => {},
      problems: () => missing,
      close: async () => {},
    };
  };

  return {
    webmailServerStates,
    openChallenges,
    servesChallenges,
    /** The state of a host's certificate on this gateway. */
    getState(server: HostServer, sha256: string | null): { sha256: string | null; problem: string } {
      const hasNoTls = server === 'portal' && settings.portal && !usesTls(settings, layout, server);
      return {
        sha256: isCurrent(server) ? sha256 : null,
        problem: problems.get(server) ?? (hasNoTls ? NO_TLS : ''),
      };
    },
    async poll(): Promise<void> {
      for (const server of HOST_SERVERS) {
        if (isCurrent(server) || (server === 'portal' && !settings.portal)) continue;
        try {
          await install(server);
          problems.delete(server);
        } catch (error) {
          const { message: problem } = error as Error;
          if (problem !== problems.get(server))
            log.error({ server, problem }, 'cannot install the host certificates');
          problems.set(server, problem);
        }
      }
    },
  };
}
