/**
 * Keeps the list of webmail servers in line with the settings: each gateway registers its own built-in server, and
 * removes it when it is turned off. In demo mode it also sets a loopback URL, which ends with demo mode.
 *
 * No operator's input reaches a registration. The host is the gateway's own, and the fingerprint comes from the
 * server's folder, so this needs no approval of its own (docs/development/adr/0011-webmail-without-keys.md).
 */

import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import { MINUTE_MS, SECOND_MS } from '#domain/kernel/time-units.ts';
import { builtInServerName } from '#domain/partners/webmail/built-in-server.ts';
import { webmailPolicySetting } from '#domain/partners/webmail/webmail-policy.ts';
import { webmailServerDecider, webmailServerStream } from '#domain/partners/webmail/webmail-server.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import {
  awaitReadModels,
  perform,
  recordSetting,
  type ServiceDeps,
} from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { splitAddress } from '#node/cluster/peer/link/peer-client.ts';
import {
  type BuiltInOffer,
  loopbackUrl,
  readPairingOffer,
} from '#node/partners/webmail/protocol/built-in-offer.ts';
import { usesTls } from '#node/pki/tls/shared-certificate-file.ts';
import { withoutWildcard } from '#node/platform/config/wildcard-address.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { readWebmailState } from '#node/storage/queue/webmail-state.ts';
import type { NamedWebmailServer } from '#projections/webmail.ts';
import { findOnlyCopyProblem, isResponding } from './only-copy.ts';
import { createServerCredentials } from './server-credentials.ts';

type Deps = ServiceDeps & { readonly cluster: Pick<ClusterClient, 'view'> };

/** How long a server may keep rejecting the gateways' credentials before they are replaced. */
const UNKNOWN_GATEWAY_GRACE_MS = MINUTE_MS / 2;

const savedStateSchema = z.object({
  /** The URL that demo mode put into the policy. */
  demoUrl: z.string().optional(),
  /** How many gateways had been removed when the credentials were created. Those removed later know them. */
  removals: z.number().optional(),
});

type SavedState = z.infer<typeof savedStateSchema>;

const savedStatePath = ({ layout }: Deps): string => join(layout.web, 'built-in-webmail.json');
const readSavedState = (deps: Deps): SavedState => readJsonFile(savedStatePath(deps), savedStateSchema) ?? {};
const saveState = (deps: Deps, change: SavedState): void =>
  writeDurable(savedStatePath(deps), JSON.stringify({ ...readSavedState(deps), ...change }));

const systemActor = ({ nowMs }: Deps, reason: string): Actor => ({
  actor: 'system',
  reason,
  requestId: randomUUID(),
  atMs: nowMs(),
});

export function createBuiltInWebmailJob(deps: Deps): Job {
  const { settings, models, ledger, cluster } = deps;
  const isEnabled = settings.webmail?.builtIn === true || settings.hasDemoWebmail === true;

  async function run(): Promise<void> {
    if (!isEnabled && !hasLeftovers(deps)) return;
    if (!(await ledger.status()).writable) return;
    await awaitReadModels(deps);
    const { members, self } = await cluster.view();
    const member = members.find(({ node }) => node === self);
    const isMember = models.gateways.members.length > 0;
    if (isMember && !member) return;
    const name = builtInServerName(member?.name || settings.node);
    const registered = models.webmail.servers().find((server) => server.name === name);
    const offer = readPairingOffer(deps.layout);
    if (!settings.tryOut) await clearDemoUrl(deps);
    if (registered && !registered.isBuiltIn) {
      if (isEnabled) throw new Error(`another webmail server has the name ${name}`);
      return;
    }
    if (isEnabled)
      await registerIfAllowed(deps, { name, peerAddress: member?.peerAddress, isMember, offer }, registered);
    else if (registered) await removeServer(deps, name, 'built-in webmail is off on this gateway');
    const currentServers = new Set([name, ...members.map((gateway) => builtInServerName(gateway.name))]);
    await removeObsoleteServers(deps, name, currentServers);
  }

  return { name: 'register built-in webmail', intervalMs: SECOND_MS, runAtStart: true, detached: true, run };
}

/** Whether a built-in server or the URL of demo mode is still recorded. */
const hasLeftovers = (deps: Deps): boolean =>
  deps.models.webmail.servers().some(({ isBuiltIn }) => isBuiltIn) ||
  readSavedState(deps).demoUrl !== undefined;

interface OwnServer {
  readonly name: string;
  /** Whether its gateway is a member of a cluster. */
  readonly isMember: boolean;
  readonly peerAddress: string | undefined;
  /** Null until the server has started. */
  readonly offer: BuiltInOffer | null;
}

async function registerIfAllowed(
  deps: Deps,
  { name, isMember, peerAddress, offer }: OwnServer,
  registered: NamedWebmailServer | undefined,
): Promise<void> {
  const { settings } = deps;
  // A demo gateway that has joined a cluster must not receive that cluster's messages.
  const mayRegister = settings.webmail?.builtIn || !isMember || registered !== undefined;
  if (!offer || !mayRegister) return;
  const host = peerAddress ? splitAddress(peerAddress)[0] : withoutWildcard(settings.cluster.peer.address);
  await registerServer(deps, { name, host, offer }, registered);
  if (settings.tryOut) await setDemoUrl(deps, offer);
}

async function registerServer(
  deps: Deps,
  { name, host, offer }: { name: string; host: string; offer: BuiltInOffer },
  registered: NamedWebmailServer | undefined,
): Promise<void> {
  const port = deps.settings.webmail?.linkPort ?? offer.linkPort;
  const removals = deps.models.gateways.signers.filter(({ to }) => to !== null).length;
  const isPaired =
    registered?.fingerprint === offer.fingerprint &&
    (readSavedState(deps).removals ?? 0) >= removals &&
    !hasLostPairing(deps, registered);
  if (isPaired && registered.host === host && registered.port === port) return;
  const actor = systemActor(deps, 'built-in webmail is on');
  const server = isPaired
    ? { ...registered, host, port }
    : await createServerCredentials(deps, name, { ...offer, host, port }, actor.atMs);
  const command = { type: 'ReplaceWebmailServer', name, server } as const;
  await perform(deps, webmailServerDecider, webmailServerStream(name), command, actor);
  saveState(deps, { removals });
}

/** Happens after restoring a backup in which the server's folder and the event log disagree. */
function hasLostPairing({ layout, nowMs }: Deps, { name, since }: NamedWebmailServer): boolean {
  const state = readWebmailState(layout).servers.find((server) => server.name === name);
  return (
    state?.problem?.kind === 'unknown' &&
    nowMs() - Math.max(since, state.problem.sinceMs) > UNKNOWN_GATEWAY_GRACE_MS
  );
}

/**
 * Removes the servers of former gateways, and this gateway's own server under an earlier name. The last server stays,
 * so that messages wait for it and an alert reports that the mailboxes are unreachable.
 */
async function removeObsoleteServers(
  deps: Deps,
  ownName: string,
  currentServers: ReadonlySet<string>,
): Promise<void> {
  const { webmail } = deps.models;
  const ownServer = webmail.servers().find(({ name }) => name === ownName);
  for (const { name, fingerprint, isBuiltIn } of webmail.servers()) {
    if (currentServers.has(name) || webmail.servers().length === 1) continue;
    if (fingerprint === ownServer?.fingerprint)
      await removeServer(deps, name, `it is now the server ${ownName}`);
    else if (isBuiltIn && canRemoveServer(deps, name, currentServers))
      await removeServer(deps, name, 'its gateway is no longer a member');
  }
}

/** A former gateway's server stays until the others have its mailboxes, for as long as it runs. */
function canRemoveServer(
  { layout, models }: Deps,
  name: string,
  currentServers: ReadonlySet<string>,
): boolean {
  const states = readWebmailState(layout).servers;
  const remaining = models.webmail
    .servers()
    .filter((server) => currentServers.has(server.name) || !server.isBuiltIn)
    .map((server) => server.name);
  const state = states.find((server) => server.name === name);
  if (state === undefined) return false;
  if (isResponding(state)) return findOnlyCopyProblem(name, remaining, states) === null;
  return states.some(
    (other) => remaining.includes(other.name) && isResponding(other) && other.behindSinceMs === null,
  );
}

async function removeServer(deps: Deps, name: string, reason: string): Promise<void> {
  const command = { type: 'RemoveWebmailServer' } as const;
  await perform(deps, webmailServerDecider, webmailServerStream(name), command, systemActor(deps, reason));
}

async function setUrl(deps: Deps, url: string | null, reason: string): Promise<void> {
  await recordSetting(
    deps,
    webmailPolicySetting,
    { ...deps.models.webmail.policy, url },
    systemActor(deps, reason),
  );
}

/** Never replaces a URL that an operator has entered. */
async function setDemoUrl(deps: Deps, offer: BuiltInOffer): Promise<void> {
  const { settings, layout, models } = deps;
  const url = loopbackUrl(settings.webmail?.port ?? offer.port);
  const { demoUrl } = readSavedState(deps);
  const currentUrl = models.webmail.policy.url;
  if (settings.webmail && usesTls(settings, layout, 'webmail')) return;
  if (currentUrl === null || (currentUrl === demoUrl && currentUrl !== url))
    await setUrl(deps, url, 'demo mode');
  if (models.webmail.policy.url === url && demoUrl !== url) saveState(deps, { demoUrl: url });
}

/** The URL stays only if the built-in server remains on and still answers there. */
async function clearDemoUrl(deps: Deps): Promise<void> {
  const { demoUrl } = readSavedState(deps);
  if (demoUrl === undefined) return;
  const { webmail } = deps.settings;
  const isServed = webmail !== undefined && loopbackUrl(webmail.port) === demoUrl;
  if (deps.models.webmail.policy.url === demoUrl && !isServed)
    await setUrl(deps, null, 'demo mode has ended');
  saveState(deps, { demoUrl: undefined });
}
