/** Connects to the service address as a mail server or a browser would, and reports which gateway answers. */
import { randomUUID } from 'node:crypto';
import http from 'node:http';
import https from 'node:https';
import { connect } from 'node:net';
import type { DrillService } from '#domain/admin/system/drill-report.ts';
import { DRILL_HEADER, gatewayTag } from '#node/platform/http/drill-responder.ts';

const TIMEOUT_MS = 2000;
const GREETING_CHARS_MAX = 4096;

export interface Endpoint {
  readonly service: DrillService;
  readonly host: string;
  readonly port: number;
}

export interface KnownGateway {
  readonly name: string;
  readonly hostname: string;
}

/** `rejected`: an SMTP listener does not allow this client. `gateway` is null if several have the host name in the greeting. */
export type ProbeResult =
  { readonly kind: 'served'; readonly gateway: string | null } | { readonly kind: 'rejected' | 'none' };

const NO_RESPONSE: ProbeResult = { kind: 'none' };

/** Never rejects. A response from a server other than a gateway does not count. */
export function probe(endpoint: Endpoint, gateways: readonly KnownGateway[]): Promise<ProbeResult> {
  if (endpoint.service === 'smtp') return probeSmtp(endpoint, gateways);
  // A load balancer may terminate TLS, so the gateway's own settings do not determine the protocol.
  // TLS comes first, because a TLS server logs each plain request as a failed handshake.
  return probeHttp(https, endpoint, gateways)
    .catch((error: Error) =>
      error.name === 'AbortError' ? NO_RESPONSE : probeHttp(http, endpoint, gateways),
    )
    .catch(() => NO_RESPONSE);
}

function probeSmtp({ host, port }: Endpoint, gateways: readonly KnownGateway[]): Promise<ProbeResult> {
  return new Promise((resolve) => {
    let text = '';
    const socket = connect({ host, port, signal: AbortSignal.timeout(TIMEOUT_MS) }).setEncoding('latin1');
    socket.on('error', () => {}).on('close', () => resolve(NO_RESPONSE));
    socket.on('data', (chunk: string) => {
      text += chunk;
      if (text.length > GREETING_CHARS_MAX) {
        socket.destroy();
        return;
      }
      const [, code, hostname] = /^(\d{3}) (\S*).*\r\n/m.exec(text) ?? [];
      if (code === undefined || socket.writableEnded) return;
      socket.end('QUIT\r\n');
      const [first, second] = gateways.filter((gateway) => gateway.hostname === hostname);
      if (code === '220' && first) resolve({ kind: 'served', gateway: second ? null : first.name });
      else resolve(code === '554' ? { kind: 'rejected' } : NO_RESPONSE);
    });
  });
}

/** Rejects if there is no HTTP response. */
function probeHttp(
  client: Pick<typeof https, 'get'>,
  { host, port }: Endpoint,
  gateways: readonly KnownGateway[],
): Promise<ProbeResult> {
  const challenge = randomUUID();
  const options = {
    host,
    port,
    path: '/healthz',
    headers: { [DRILL_HEADER]: challenge },
    agent: false,
    rejectUnauthorized: false, // Nothing secret is sent, and the certificate may be for another of the service's names.
    signal: AbortSignal.timeout(TIMEOUT_MS),
  };
  return new Promise((resolve, reject) => {
    client
      .get(options, (response) => {
        response.destroy();
        const gateway = gateways.find(
          ({ name }) => gatewayTag(name, challenge) === response.headers[DRILL_HEADER],
        );
        resolve(gateway ? { kind: 'served', gateway: gateway.name } : NO_RESPONSE);
      })
      .on('error', reject);
  });
}
