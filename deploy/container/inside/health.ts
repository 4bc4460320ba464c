/**
 * The container's health check. A gateway is checked with `/readyz` over the Unix socket, so the admin UI's address and
 * TLS settings do not matter. A witness is healthy if its etcd responds, has a leader and can serve a quorum read.
 * A webmail server is healthy if it responds and is paired.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type ClientRequest, get, type IncomingMessage } from 'node:http';
import { get as getOverTls } from 'node:https';
import { text } from 'node:stream/consumers';
import { checkServerIdentity } from 'node:tls';
import type { KnownMember } from '#node/cluster/membership/cluster-file.ts';
import { getWebmailState, WEBMAIL_STATE_TEXTS } from '#node/host/supervisor/webmail-state.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { isWebmailOnly } from '#node/platform/config/webmail-only.ts';
import { ContainerError, containerLayout, findMissingPrerequisite, findWitness } from './volume.ts';

const TIMEOUT_MS = 10_000; // etcd times out after 7 s, the container runtime after 15 s.

function requestEtcdHealth(
  { cluster }: Layout,
  { etcdClient }: KnownMember,
  signal: AbortSignal,
): ClientRequest {
  const { hostname, port } = new URL(etcdClient);
  const read = (name: string): Buffer => readFileSync(`${cluster}/${name}`);
  return getOverTls({
    host: '127.0.0.1',
    port,
    path: '/health',
    signal,
    ca: read('client-ca.crt'),
    cert: read('etcd-server.crt'),
    key: read('etcd-server.key'),
    checkServerIdentity: (_host, certificate) =>
      checkServerIdentity(hostname.replace(/^\[|\]$/g, ''), certificate),
  });
}

export async function checkHealth(): Promise<number> {
  const missing = findMissingPrerequisite();
  if (missing !== null) throw new ContainerError(`Waiting for ${missing}`);
  const layout = containerLayout();
  if (isWebmailOnly(layout)) {
    const state = await getWebmailState(loadSettings(undefined, undefined), layout);
    console.log(WEBMAIL_STATE_TEXTS[state]);
    return state === 'paired' ? 0 : 1;
  }
  const witness = findWitness(layout);
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const request = witness
    ? requestEtcdHealth(layout, witness, signal)
    : get({ socketPath: layout.webSocket, path: '/readyz', signal });
  const [response] = (await once(request, 'response').catch((error: Error) => {
    throw new ContainerError(`${witness ? 'etcd' : 'The gateway'} is not responding: ${error.message}`);
  })) as [IncomingMessage];
  console.log(await text(response));
  return response.statusCode === 200 ? 0 : 1;
}
