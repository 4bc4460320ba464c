/**
 * Only `node/platform/fetch/http-client.ts` sends HTTP to the outside, because a second client would bypass the guard
 * and the proxy.
 */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { it } from 'node:test';

const CLIENTS = [
  'node/admin/client/admin-client.ts', // The admin API, on its Unix socket.
  'node/admin/features/system/drill/probe.ts', // The cluster's own service address.
  'node/cluster/membership/etcd/witness-state.ts', // The witness's own etcd.
  'node/cluster/membership/join/request-join.ts', // Other gateways.
  'node/cluster/peer/link/peer-client.ts', // Other gateways.
  'node/host/address/address-port.ts', // The address helper, on its Unix socket.
  'node/mail/send/connections/webmail-connection.ts', // The gateway's own webmail server.
  'node/mail/send/webmail/server-client.ts',
  'node/partners/webmail/front-end/session-proxy.ts', // A session process, on its Unix socket.
  'node/platform/fetch/forward-proxy.ts',
  'node/platform/fetch/http-client.ts',
  'node/platform/fetch/scanners/rspamd.ts', // A configured scanner; no caller can choose the address.
  'node/platform/ipc/is-listening.ts', // This gateway's health endpoint.
];

const HTTP_CLIENT_PATTERNS = [
  /import (?!type )(?:\w|\*|\{[^}]*\b(?:request|get|connect|Agent)\b)[^;]*from '(?:node:)?http[s2]?'/,
  /import\('(?:node:)?http[s2]?'\)|'undici'|\bAwsClient\b|\bglobalThis\.fetch\b/,
  /(?:await|return|=>?|void) fetch\(/,
];

it('no other file makes HTTP requests', () => {
  const files = globSync('node/**/*.ts').filter((file) => {
    const source = readFileSync(file, 'utf8');
    return HTTP_CLIENT_PATTERNS.some((pattern) => pattern.test(source));
  });
  assert.deepEqual(files.sort(), CLIENTS);
});
