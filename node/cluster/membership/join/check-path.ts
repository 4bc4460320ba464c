/** Tests the connections between a joining gateway and a member, in both directions. Changes nothing on either. */
import { once } from 'node:events';
import {
  isNameError,
  type LocalPort,
  listGatewayPorts,
  tryToConnect,
  tryToListen,
} from '#node/cluster/membership/gateway-ports.ts';
import type { CheckRequest, CheckResponse, GatewayPort } from '#node/cluster/membership/join-protocol.ts';
import type { Settings } from '#node/platform/config/settings.ts';

export interface PathFinding {
  /** False if the cluster works despite this problem. */
  readonly isBlocking: boolean;
  readonly text: string;
}

/** Has the member connect to the endpoints. Returns an error code, or null, for each. */
export type ConnectBack = (endpoints: CheckRequest['endpoints']) => Promise<CheckResponse['errors']>;

const PURPOSES: Readonly<Record<GatewayPort['purpose'], { label: string; isBlocking: boolean }>> = {
  peer: { label: 'cluster link', isBlocking: true },
  etcd: { label: 'etcd', isBlocking: true },
  'webmail-link': { label: 'webmail link', isBlocking: true },
  smtp: { label: 'SMTP, for the failover drill', isBlocking: false },
  recipients: { label: 'pages for recipients, for the failover drill', isBlocking: false },
  'admin-ui': { label: 'admin UI, for the failover drill', isBlocking: false },
};

function describeFailure(
  from: string,
  to: string,
  { purpose, host, port }: GatewayPort,
  code: string,
): PathFinding {
  if (isNameError(code)) return { isBlocking: true, text: `${from} cannot resolve ${host}. Add it to DNS.` };
  const { label, isBlocking } = PURPOSES[purpose];
  return {
    isBlocking,
    text: `${from} cannot reach ${host} on port ${port} (${label}): ${code}. Allow TCP port ${port} from ${from} to ${to}.`,
  };
}

/** A gateway that has not joined has none of its ports open, so this opens them while the member connects. */
async function checkInbound(
  ports: readonly LocalPort[],
  self: string,
  member: string,
  connectBack: ConnectBack,
): Promise<PathFinding[]> {
  const servers = await Promise.all(ports.map(({ address, localPort }) => tryToListen(address, localPort)));
  const reached = new Set<number>();
  const opened = servers.filter((server) => typeof server !== 'string');
  for (const [i, server] of servers.entries())
    if (typeof server !== 'string') server.on('connection', () => reached.add(i));
  const errors = await connectBack(ports.map(({ host, port }) => ({ host, port }))).finally(() =>
    Promise.all(opened.map((server) => once(server.close(), 'close'))),
  );
  return ports.flatMap((port, i): PathFinding[] => {
    const server = servers[i];
    // The caller checks whether the ports can be opened. One that is in use may be the running gateway's own.
    if (typeof server === 'string' && server !== 'EADDRINUSE') return [];
    const error = errors[i];
    if (error) return [describeFailure(member, self, port, error)];
    if (reached.has(i) || typeof server === 'string') return [];
    const text = `On ${member}, ${port.host} leads to another machine than ${self}. Correct DNS or /etc/hosts there.`;
    return [{ isBlocking: PURPOSES[port.purpose].isBlocking, text }];
  });
}

/** `settings` are those that the gateway will have as a member. */
export async function checkPath(
  settings: Settings,
  member: Pick<CheckResponse, 'name' | 'ports'>,
  connectBack: ConnectBack,
): Promise<PathFinding[]> {
  const self = settings.node;
  const checkOutbound = async (port: GatewayPort): Promise<PathFinding[]> => {
    const error = await tryToConnect(port);
    return error === null ? [] : [describeFailure(self, member.name, port, error)];
  };
  const findings = await Promise.all([
    ...member.ports.map(checkOutbound),
    checkInbound(listGatewayPorts(settings), self, member.name, connectBack),
  ]);
  return [...new Map(findings.flat().map((finding) => [finding.text, finding])).values()];
}
