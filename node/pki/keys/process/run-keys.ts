/** Starts the `keys` process on a ledger: loads the node key, the cluster key and the cluster secrets, then opens the sockets. */

import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { SHARED_CERTIFICATES_STREAM } from '#domain/admin/system/shared-certificates.ts';
import type { HsmPort } from '#node/pki/hsm/port.ts';
import type { ForwardedOperationsPort } from '#node/pki/keys/forwarding-port.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort, WebKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { exportRawPublicKey } from '#node/storage/spool/sealed-box.ts';
import { ClusterKey } from './cluster-key.ts';
import { ClusterSecrets } from './cluster-secrets.ts';
import { createForwardingClient } from './forwarding-client.ts';
import { HsmKeys, type HsmKeysDeps } from './hsm-keys.ts';
import { KeyCache } from './key-cache.ts';
import { KeyRotator } from './key-rotator.ts';
import { MasterKeyJob } from './master-key-job.ts';
import { loadNodeKey } from './node-key.ts';
import { OwnToken } from './own-token.ts';
import { PdfMailboxes } from './pdf-mailboxes.ts';
import { PdfPasswords } from './pdf-passwords.ts';
import { createKeysService } from './private-keys.ts';
import { GATEWAY_REQUESTS, PDF_REQUESTS, REQUESTS, WEB_REQUESTS } from './requests.ts';
import { createTokenKeys, deriveSignInSecret } from './sealed-tokens.ts';
import { serveKeys } from './serve.ts';
import { readStatusKey } from './status-key.ts';
import { TokenKeys } from './token-keys.ts';
import { type OfflineKeys, VaultKeys } from './vault-keys.ts';
import { WebmailKeys } from './webmail-keys.ts';

/** The parts of the ledger that the `keys` process uses. */
export type KeysLedger = Pick<LedgerPort, 'identity' | 'readStream' | 'vault'> & {
  readonly offline?: OfflineKeys;
};

const RETRY_MS = 5000;
/** No event has version 0, so `web` cannot open any other secret as a server key. */
const SERVER_KEY = { stream: SHARED_CERTIFICATES_STREAM, version: 0, kind: 'ServerKey' };

/** This gateway's HSM, and what is needed to publish it and to move the cluster key. */
export interface KeysToken {
  readonly hsm: HsmPort;
  readonly append: LedgerPort['append'];
  isLeader(job: string): Promise<boolean>;
}

/** `statusKeyFile` comes from the settings. `hsm` and `token` are null if this gateway has no HSM. */
export async function runKeys(
  layout: Layout,
  ledger: KeysLedger,
  log: Log,
  statusKeyFile?: string,
  hsm: HsmKeysDeps['hsm'] = null,
  token: KeysToken | null = null,
): Promise<RunningProcess> {
  const statusKey = statusKeyFile === undefined ? null : readStatusKey(statusKeyFile);
  const nodeKey = loadNodeKey(layout.keys);
  const { node } = await ledger.identity();
  const isMember = existsSync(layout.clusterFile);
  const { vault } = ledger;
  const tokens = token && new TokenKeys(token.hsm);
  const ownToken =
    token && new OwnToken({ node, hsm: token.hsm, ledger: { ...ledger, append: token.append } });
  // Publish first: other gateways send a new one the cluster key only once they know its token.
  await ownToken
    ?.publish()
    .catch((error: Error) => log.warn({ problem: error.message }, 'could not publish the HSM token'));
  const clusterKey = await ClusterKey.load({ vault, node, nodeKey, tokens }, !isMember);
  const vaultKeys = new VaultKeys(ledger.vault, clusterKey, ledger.offline);
  const clusterSecrets = new ClusterSecrets(vaultKeys);
  const load = async (): Promise<void> => {
    await clusterSecrets.load();
    clusterSecrets.publish(layout);
  };
  // While the HSM is unavailable, still serve the operations that do not need the cluster key.
  await load().catch((error: Error) => {
    if (clusterKey.storeKind !== 'token') throw error;
    log.warn({ problem: error.message }, 'operations that need the cluster key are waiting for the HSM');
  });
  const keyRotator = new KeyRotator(vault, clusterKey, clusterSecrets);
  const passwords = new PdfPasswords(ledger, vaultKeys);
  const webmail = new WebmailKeys(ledger, vaultKeys);
  const keyCache = new KeyCache(ledger, vaultKeys);
  const forwarder = createForwardingClient(layout);
  const hsmKeys = new HsmKeys({ node, hsm, ledger, forward: forwarder.forward });
  const loadSecrets = async (keyVersion: number): Promise<void> => {
    await clusterSecrets.refresh(keyVersion);
    clusterSecrets.publish(layout);
  };
  const masterKeyJob =
    token &&
    ownToken &&
    new MasterKeyJob({
      node,
      nodeKey: exportRawPublicKey(nodeKey),
      token: ownToken,
      clusterKey,
      keyRotator,
      log,
      ledger: { ...ledger, append: token.append },
      isLeader: (job) => token.isLeader(job),
      loadSecrets,
    });
  const keys = createKeysService({
    layout,
    keys: keyCache,
    hsmKeys,
    cluster: clusterSecrets,
    statusKey,
    loadSecrets,
    masterKeyProblem: () => masterKeyJob?.problem ?? '',
    lacksClusterKey: () => ownToken?.lacksClusterKey ?? false,
    listPeersWithoutTransportKey: () => ownToken?.peersWithoutTransportKey ?? [],
    nodeKey,
    vault,
    vaultKeys,
    clusterKey,
    keyRotator,
    passwords,
    webmail,
  });
  const protectPort = createProtectPort(vaultKeys, passwords, webmail);
  const webPort = createWebPort(vaultKeys, clusterSecrets);
  const forwardingPort = hsmKeys.createForwardedOperationsPort((keyId) => keyCache.findLocation(keyId));
  const servers = await openSockets(layout, { forwardingPort, webPort, protectPort, keys }, log);
  const stopLoading = retryUntilDone(async () => {
    await load();
    await clusterSecrets.createDecisionsKey();
    clusterSecrets.publish(layout);
  });
  const stopPreparing = retryUntilDone(() => prepareOfflineKeys(ledger, vaultKeys, webmail));
  masterKeyJob?.start();
  return {
    async stop() {
      await Promise.all([stopLoading(), stopPreparing(), masterKeyJob?.close()]);
      await Promise.all(servers.map((server) => server.close()));
      forwarder.close();
      clusterKey.close();
    },
  };
}

function createProtectPort(vaultKeys: VaultKeys, passwords: PdfPasswords, webmail: WebmailKeys): PdfKeysPort {
  const mailboxes = new PdfMailboxes(passwords, vaultKeys, webmail);
  return {
    pdfPassword: async ({ stream, version }) => (await passwords.open(stream, version)).password,
    pdfMailbox: ({ stream, version }) => mailboxes.getMailbox(stream, version),
    webmailPassword: ({ stream, version }) => webmail.getPassword(stream, version),
    signInSecret: ({ purpose }) => deriveSignInSecret(vaultKeys, purpose),
    webmailPrivateKey: ({ stream, createdVersion, method }) =>
      webmail.getPrivateKey(stream, createdVersion, method),
    webmailCodeKeys: ({ stream, createdVersion }) => webmail.getCodeKeys(stream, createdVersion),
    webmailNameKey: () => webmail.getNameKey(),
  };
}

function createWebPort(vaultKeys: VaultKeys, clusterSecrets: ClusterSecrets): WebKeysPort {
  return {
    openDecisionFileKey: ({ box }) => clusterSecrets.decisions.openBox(box),
    sealServerKey: ({ pkcs8 }) => vaultKeys.seal(`tls-server/${randomUUID()}`, SERVER_KEY, 'pkcs8', pkcs8),
    openServerKey: async ({ secret }) => (await vaultKeys.open(secret, SERVER_KEY)).secret,
  };
}

interface ServedPorts {
  readonly forwardingPort: ForwardedOperationsPort;
  readonly webPort: WebKeysPort;
  readonly protectPort: PdfKeysPort;
  readonly keys: KeysPort;
}

async function openSockets(
  layout: Layout,
  { forwardingPort, webPort, protectPort, keys }: ServedPorts,
  log: Log,
): Promise<{ close(): Promise<void> }[]> {
  return [
    await serveKeys<ForwardedOperationsPort>(
      layout.keysGatewaysSocket,
      forwardingPort,
      GATEWAY_REQUESTS,
      log,
    ),
    await serveKeys<WebKeysPort>(layout.keysDecisionsSocket, webPort, WEB_REQUESTS, log),
    await serveKeys<PdfKeysPort>(layout.keysPdfSocket, protectPort, PDF_REQUESTS, log),
    await serveKeys<KeysPort>(layout.keysSocket, keys, REQUESTS, log),
  ];
}

/** Creates the keys that are otherwise created on first use, which may come when there is no majority. */
async function prepareOfflineKeys(
  ledger: KeysLedger,
  vaultKeys: VaultKeys,
  webmail: WebmailKeys,
): Promise<void> {
  if (!ledger.offline) return;
  if ((await ledger.offline.status()).untilMs === null)
    throw new Error('offline operation is not available yet');
  await vaultKeys.prepareJournal();
  await createTokenKeys(vaultKeys);
  (await webmail.getNameKey()).fill(0);
}

/** Retries until the attempt succeeds, for example once the log is writable. Returns a function that stops retrying. */
function retryUntilDone(attempt: () => Promise<void>): () => Promise<void> {
  let stopped = false;
  let timer: NodeJS.Timeout | null = null;
  let running = Promise.resolve();
  const run = (): void => {
    running = attempt().catch(() => {
      if (!stopped) timer = setTimeout(run, RETRY_MS);
    });
  };
  run();
  return async () => {
    stopped = true;
    await running;
    if (timer) clearTimeout(timer);
  };
}
