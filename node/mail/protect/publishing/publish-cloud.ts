/**
 * Publishes the cloud mail servers in two files, rewritten on each change: one lets `receive` recognise them, the other
 * gives `send` the routes back. `receive` gets only digests of the shared secrets; the file for `send` is encrypted to
 * the queue key.
 * In the stored formats, `words` are the shared secrets and `proofs` their digests.
 */

import { existsSync, readFileSync } from 'node:fs';
import { CLOUD_ADDRESSES } from '#domain/mail/cloud/cloud-addresses.ts';
import type { CloudTokenVersions } from '#domain/mail/cloud/cloud-server.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { openSecret } from '#node/pki/keys/unseal.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { type CloudFile, type CloudRoute, routeDigest } from '#node/storage/queue/cloud-file.ts';
import { Sealer } from '#node/storage/spool/sealed-file.ts';
import type { NamedCloudServer } from '#projections/cloud-servers.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { RECEIVE_FILE_MODE } from './receive-file-mode.ts';

const POLL_MS = 500; // The same interval as for mail domains.

interface Ports {
  readonly layout: Pick<Layout, 'receiveCloud' | 'queueCloud' | 'queuePublicKey'>;
  readonly models: Pick<ReadModels, 'cloudServers'>;
  readonly keys: Pick<KeysPort, 'openToken'>;
}

export function cloudServersJob({ layout, models, keys }: Ports): Job {
  let published: string | null = null;

  async function run(): Promise<void> {
    const { version } = models.cloudServers;
    const servers = models.cloudServers.all();
    // No files are needed if no cloud mail server was ever configured.
    if (servers.length === 0 && !existsSync(layout.receiveCloud)) return;
    if (!existsSync(layout.queuePublicKey)) return; // `send` is still generating the key.
    const queuePublicKey = readFileSync(layout.queuePublicKey);
    const state = `${version} ${queuePublicKey.toString('base64')}`;
    if (state === published) return;
    const routes = await Promise.all(servers.map((server) => toCloudRoute(server, keys)));
    const file: CloudFile = { v: 1, servers: routes };
    replaceFile(layout.queueCloud, Buffer.concat(new Sealer(queuePublicKey).sealAll(file, [])), FILE_MODE);
    // Written last, so that any accepted message already has a route back.
    replaceFile(
      layout.receiveCloud,
      JSON.stringify({ v: 1, servers: servers.map(toReceiveEntry) }),
      RECEIVE_FILE_MODE,
    );
    published = state;
  }

  return { name: 'publish cloud mail servers', intervalMs: POLL_MS, run, runAtStart: true, detached: true };
}

const validSecrets = (secrets: CloudTokenVersions | undefined) =>
  secrets ? [secrets.now, ...(secrets.before ? [secrets.before] : [])] : [];

/** The admin API waits for `way`, a digest of the route, to change before it tests the return route. */
function toReceiveEntry({ name, settings, words: secrets, certificate, returns }: NamedCloudServer) {
  const { kind, domains, tenantId, addresses, host, port } = settings;
  const { ranges, unverified } = CLOUD_ADDRESSES[kind];
  const proofs = kind === 'google-workspace' ? validSecrets(secrets.proof).map(({ digest }) => digest) : [];
  return {
    name,
    kind,
    domains,
    tenantId,
    ranges: addresses ?? ranges,
    unverified,
    proofs,
    mailboxHost: returns ? { host, port } : null,
    way: routeDigest(settings, certificate?.certificate),
  };
}

async function toCloudRoute(
  { name, settings, words: secrets, certificate, returns }: NamedCloudServer,
  keys: Pick<KeysPort, 'openToken'>,
): Promise<CloudRoute> {
  const { domains, host, relayHost, port, user } = settings;
  const open = (token: string): Promise<string> => openSecret(keys, token);
  const openSecrets = (versions: CloudTokenVersions | undefined): Promise<string[]> =>
    Promise.all(validSecrets(versions).map(({ sealed }) => open(sealed)));
  return {
    name,
    domains,
    returns,
    host,
    relayHost,
    port,
    user: user && { name: user.name, password: await open(user.password) },
    identity: certificate && { certificate: certificate.certificate, key: await open(certificate.key) },
    words: { in: await openSecrets(secrets.incoming), out: await openSecrets(secrets.outgoing) },
  };
}
