/**
 * The key server over HTTP: anybody may look and nobody may change anything, so there is no session and no cookie.
 *
 * By HTTPS there is everything. By plain HTTP, on a port of its own, there is only what is signed or asked for without TLS by
 * custom: revocation lists, certificates of authorities, OCSP, and HKP.
 */
import type { Server as HttpsServer } from 'node:https';
import type { ServerCertificate } from '#node/pki/tls/certificate-folder.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { httpApp } from './http-app.ts';
import { knownAuthorities } from './lists/known-authorities.ts';
import { type Publications, publicationAt, servePublications } from './lists/serve-publications.ts';
import type { KeySource } from './questions/look-ups.ts';
import { serveHkp } from './serve-hkp.ts';
import { type OcspSource, serveOcsp } from './serve-ocsp.ts';
import { servePage } from './serve-page.ts';
import { serveWebKeys } from './serve-web-keys.ts';

export interface ServerParts extends KeySource, OcspSource {
  readonly settings: NonNullable<Settings['publish']>;
  readonly log: Log;
}

export interface RunningServer {
  readonly url: string;
  /** Null: there is no port for plain HTTP beside it. */
  readonly plainUrl: string | null;
  /** Only for a server that began with one. */
  renew(certificate: ServerCertificate): void;
  stop(): Promise<void>;
}

/** Without a certificate it speaks plain HTTP, for a proxy. */
export async function startServer(
  parts: ServerParts,
  certificate: ServerCertificate | null = null,
): Promise<RunningServer> {
  const { settings, log } = parts;
  const { address: host, port, httpPort, behindTls } = settings;
  const authorities = knownAuthorities(parts.keys);
  const publications: Publications = async (path) => publicationAt(await authorities(), path);

  const app = httpApp(settings, { tls: certificate !== null || behindTls, certificate, log });
  serveWebKeys(app, parts);
  servePage(app, parts, authorities);
  const plain = httpPort === undefined ? null : httpApp(settings, { tls: false, certificate: null, log });
  for (const one of plain === null ? [app] : [app, plain]) {
    serveHkp(one, parts);
    serveOcsp(one, parts);
    servePublications(one, '/*', publications);
  }
  const url = await app.listen({ host, port });
  return {
    url,
    plainUrl: plain && (await plain.listen({ host, port: httpPort ?? 0 })),
    renew: (renewed) => (app.server as HttpsServer).setSecureContext(renewed),
    stop: async () => void (await Promise.all([app.close(), plain?.close()])),
  };
}
