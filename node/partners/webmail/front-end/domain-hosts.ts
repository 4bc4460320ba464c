/** Serves the domains' own host names: their certificates, and the ACME challenges that renew them. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { createSecureContext } from 'node:tls';
import { certificatesByHost, type HostCertificates } from '#node/pki/tls/host-certificates.ts';
import { createSniCallback } from '#node/pki/tls/listener-certificate.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { FrontEndConfig } from './front-end-calls.ts';

const CONNECTIONS_MAX = 100; // A CA validates from a handful of locations.
const REQUEST_TIMEOUT_MS = 10_000;
const CHALLENGE = /^\/\.well-known\/acme-challenge\/([\w-]{22,200})$/;

/** The options of the TLS server, or null for plain HTTP. */
export function withHostCertificates({ certificate, hosts = [] }: FrontEndConfig) {
  const byHost = certificatesByHost(hosts);
  const SNICallback = createSniCallback(
    (name) => byHost.get(name.toLowerCase()) ?? null,
    (hostCertificate) => createSecureContext({ ...hostCertificate, minVersion: 'TLSv1.2' }),
  );
  return certificate && { ...certificate, SNICallback };
}

/**
 * The response to a challenge is its token and the thumbprint of the account (RFC 8555 §8.1), so it needs no state, and
 * proves control of the name for the gateways' account alone. A port that cannot be opened does not stop webmail.
 */
export async function serveAcmeChallenges({ address, hosts = [] }: FrontEndConfig, log: Log): Promise<void> {
  for (const port of new Set(hosts.flatMap(({ challenge }) => challenge?.port ?? []))) {
    const server = createServer({ requestTimeout: REQUEST_TIMEOUT_MS }, (request, response) => {
      const keyAuthorization = findKeyAuthorization(hosts, request);
      response
        .writeHead(keyAuthorization ? 200 : 404, { 'content-type': 'text/plain', connection: 'close' })
        .end(keyAuthorization);
    });
    server.maxConnections = CONNECTIONS_MAX;
    server.setTimeout(REQUEST_TIMEOUT_MS);
    await once(server.listen({ host: address, port }), 'listening').catch((error: Error) =>
      log.error({ port, error: error.message }, 'cannot open the port for ACME challenges'),
    );
  }
}

function findKeyAuthorization(
  hosts: Readonly<HostCertificates>,
  { url = '', headers }: IncomingMessage,
): string | undefined {
  const name = URL.parse(`http://${headers.host}`)?.hostname;
  const thumbprint = hosts.find(({ host }) => host === name)?.challenge?.thumbprint;
  const token = CHALLENGE.exec(url)?.[1];
  return token && thumbprint && `${token}.${thumbprint}`;
}
