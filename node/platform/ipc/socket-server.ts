/** Names the process behind a socket (node/platform/config/layout.ts), for messages to operators. */
import { basename } from 'node:path';

/** The sockets whose name does not begin with that of their process. */
const SERVERS: Readonly<Record<string, string>> = {
  start: 'supervisor',
  sync: 'supervisor',
  ocsp: 'validate',
  shadow: 'peer',
  progress: 'peer',
  others: 'peer',
  trace: 'web',
  deliveries: 'web',
  publish: 'web',
  held: 'protect',
  portal: 'protect',
};

export function socketServerName(socketPath: string): string {
  const [name = ''] = basename(socketPath, '.sock').split('-');
  return SERVERS[name] ?? name;
}
