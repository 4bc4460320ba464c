/**
 * A complete `haproxy.cfg` for the gateways. Pure.
 *
 * Every listener is forwarded as TCP with the PROXY protocol, so TLS ends at the gateway. The health checks send the
 * header too, so a listener that does not expect it counts as down.
 */

import { isLoopback } from '#node/platform/config/address-syntax.ts';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import { isWildcard } from '#node/platform/config/wildcard-address.ts';
import { assumedListenerWarnings, type Endpoint, type Gateway, isHost } from './gateway-endpoints.ts';

export interface HaproxyConfig {
  readonly text: string;
  /** What has to be changed on the gateways, and what was left out. They are also comments in the text. */
  readonly warnings: readonly string[];
}

interface Server extends Endpoint {
  readonly gateway: Gateway;
}

const SMTP_OPTIONS = ['balance roundrobin', 'option smtpchk EHLO haproxy.invalid'];
/** A gateway that has lost power does not close its connections. Not for SMTP, where a draining gateway completes its transfers. */
const CLOSE_WHEN_DOWN = 'default-server on-marked-down shutdown-sessions';
/** A browser stays with one gateway, because some sessions exist only there. */
const httpOptions = (status: string): string[] => [
  'balance source',
  'hash-type consistent',
  CLOSE_WHEN_DOWN,
  'option httpchk',
  'http-check connect default',
  'http-check send meth GET uri /healthz',
  `http-check expect status ${status}`,
];

/** By service: its section in the settings, and how it is balanced and checked. */
const SERVICES: Readonly<
  Record<string, { readonly settingsKey: string; readonly lines: readonly string[] }>
> = {
  outside: { settingsKey: 'receive.listeners', lines: SMTP_OPTIONS },
  inside: { settingsKey: 'receive.listeners', lines: SMTP_OPTIONS },
  submission: { settingsKey: 'receive.submission', lines: SMTP_OPTIONS },
  web: { settingsKey: 'web', lines: httpOptions('200') },
  crl: { settingsKey: 'web.crl', lines: httpOptions('404') },
  portal: { settingsKey: 'portal', lines: httpOptions('200') },
  webmail: { settingsKey: 'webmail', lines: httpOptions('200') },
  publish: { settingsKey: 'publish', lines: httpOptions('200') },
  ldap: { settingsKey: 'publish', lines: ['balance roundrobin', CLOSE_WHEN_DOWN, 'option ldap-check'] },
};

const PREAMBLE = `global
    log /dev/log local0
    user haproxy
    group haproxy

defaults
    mode tcp
    log global
    option tcplog
    option redispatch 1
    retries 3
    timeout connect 2s
    timeout check 3s
    # An SMTP client waits up to ten minutes for the reply to a message.
    timeout client 11m
    timeout server 11m
    # Names are resolved only at start-up. List them in /etc/hosts, in case DNS is down then.
    default-server send-proxy-v2 check check-send-proxy inter 2s fastinter 500ms fall 2 rise 2 init-addr libc,none`;

const toIdentifier = (text: string): string => text.replace(/[^\w.-]/g, '_');
const serverHost = ({ address, gateway }: Server): string => (isWildcard(address) ? gateway.host : address);

const SMTP_PORT = 25;
/** The first port to try if a listener's own is taken on the load balancer. */
const FALLBACK_PORT = 2525;
const ACME_PORT = 80;
const servesAcmeChallenges = ({ service, name }: Endpoint): boolean =>
  service === 'crl' || (service === 'publish' && name === 'key-server-http');

interface Section {
  readonly label: string;
  readonly frontendPorts: readonly number[];
  readonly lines: readonly string[];
  readonly servesAcmeChallenges: boolean;
}

/** For gateways without a plain HTTP listener. They open the port only during an order, and take no PROXY header on it. */
function challengeSection(gateways: readonly Gateway[]): Section {
  const servers = gateways
    .filter(({ host }) => isHost(host))
    .map(
      ({ name, host }) =>
        `server ${toIdentifier(name)} ${bracketHost(host)}:${ACME_PORT} no-check no-send-proxy-v2`,
    );
  return {
    label: 'acme',
    frontendPorts: [ACME_PORT],
    lines: ['balance roundrobin', ...servers],
    servesAcmeChallenges: true,
  };
}

/** Returns the sections with port 80 forwarded to whatever answers ACME challenges. Null if another service has that port. */
function withChallengePort(
  sections: readonly Section[],
  gateways: readonly Gateway[],
): readonly Section[] | null {
  const portOwner = sections.find(({ frontendPorts }) => frontendPorts.includes(ACME_PORT));
  if (portOwner) return portOwner.servesAcmeChallenges ? sections : null;
  const plain = sections.find((section) => section.servesAcmeChallenges);
  if (!plain) return [...sections, challengeSection(gateways)];
  return sections.with(sections.indexOf(plain), {
    ...plain,
    frontendPorts: [...plain.frontendPorts, ACME_PORT],
  });
}

/** `bind` has the balancer's IP addresses. If it is empty, HAProxy listens on all IPv4 addresses. */
export function generateHaproxyConfig(gateways: readonly Gateway[], bind: readonly string[]): HaproxyConfig {
  const allServers = gateways.flatMap((gateway) =>
    gateway.listeners.map((listener): Server => ({ ...listener, gateway })),
  );
  const checks = Object.keys(SERVICES)
    .flatMap((service) => allServers.filter((server) => server.service === service))
    .map((server) => ({ server, ...checkServer(server, gateways.length) }));
  const usable = checks.filter(({ isUsable }) => isUsable).map(({ server }) => server);
  const { sections, portWarnings } = buildSections(usable, allServers);
  const warnings = new Set([
    ...assumedListenerWarnings(gateways),
    ...checks.flatMap(({ warning }) => warning ?? []),
    ...portWarnings,
  ]);
  const completeSections = sections.length === 0 ? null : withChallengePort(sections, gateways);
  if (sections.length === 0)
    warnings.add('No listener can be reached from another machine, so HAProxy will not start.');
  else if (completeSections === null)
    warnings.add('ACME challenges do not reach the gateways, because another service has port 80.');
  return { text: formatConfig(completeSections ?? sections, bind, [...warnings]), warnings: [...warnings] };
}

function checkServer(server: Server, gatewayCount: number): { isUsable: boolean; warning: string | null } {
  const { service, name, address, gateway, hasProxyProtocol } = server;
  const settingsKey = SERVICES[service]?.settingsKey;
  const listenerSuffix = settingsKey === 'receive.listeners' ? ` (${toIdentifier(name)})` : '';
  const location = `${gateway.name}: ${settingsKey}${listenerSuffix}`;
  // With `proxyProtocol`, a loopback listener is meant for a balancer on the same machine.
  const isLocal = isLoopback(address) && !isLoopback(gateway.host) && (gatewayCount > 1 || !hasProxyProtocol);
  const localProblem = isLocal ? `listens only on ${address}` : null;
  const problem = isHost(serverHost(server)) ? localProblem : 'has no valid host name or address';
  if (problem !== null) return { isUsable: false, warning: `${location} ${problem}, and is left out.` };
  if (!hasProxyProtocol)
    return {
      isUsable: true,
      warning: `${location} counts as down until you list the load balancer under its proxyProtocol.`,
    };
  return { isUsable: true, warning: null };
}

/** One section for each listener, with a unique label and front-end port. */
function buildSections(
  usable: readonly Server[],
  allServers: readonly Server[],
): { sections: Section[]; portWarnings: string[] } {
  const portWarnings: string[] = [];
  const labels = new Set<string>();
  const takenPorts = new Set<number>();
  const sections: Section[] = [];
  for (const servers of Map.groupBy(usable, ({ service, name }) => `${service} ${name}`).values()) {
    const [first] = servers as [Server];
    const label = chooseLabel(first, labels);
    // Other mail servers connect to port 25, whatever port the first outside listener has.
    let port = first.service === 'outside' && !takenPorts.has(SMTP_PORT) ? SMTP_PORT : first.port;
    if (takenPorts.has(port)) {
      port = findFallbackPort(takenPorts, allServers);
      portWarnings.push(
        `${label} is on port ${port} of the load balancer, because port ${first.port} is taken.`,
      );
    }
    labels.add(label);
    takenPorts.add(port);
    sections.push({
      label,
      frontendPorts: [port],
      lines: buildSectionLines(first.service, servers),
      servesAcmeChallenges: servesAcmeChallenges(first),
    });
  }
  return { sections, portWarnings };
}

function chooseLabel({ service, name }: Server, takenLabels: ReadonlySet<string>): string {
  let label = toIdentifier(service === 'inside' || service === 'outside' ? `smtp-${name}` : name);
  while (takenLabels.has(label)) label += '_';
  return label;
}

function findFallbackPort(takenPorts: ReadonlySet<number>, allServers: readonly Server[]): number {
  let port = FALLBACK_PORT;
  while (takenPorts.has(port) || allServers.some((server) => server.port === port)) port++;
  return port;
}

function buildSectionLines(service: string, servers: readonly Server[]): string[] {
  const serverLines = servers.map((server) => {
    const tls = server.isTls ? ' check-ssl verify none' : '';
    return `server ${toIdentifier(server.gateway.name)} ${bracketHost(serverHost(server))}:${server.port}${tls}`;
  });
  return [
    ...(SERVICES[service]?.lines ?? []),
    ...(service === 'portal' ? readinessCheck(servers) : []),
    ...serverLines,
  ];
}

function formatConfig(
  sections: readonly Section[],
  bind: readonly string[],
  warnings: readonly string[],
): string {
  const addresses = (bind.length > 0 ? bind : ['*']).map(bracketHost);
  const blocks = sections.map(({ label, frontendPorts, lines }) => {
    const binds = frontendPorts.flatMap((port) => addresses.map((address) => `bind ${address}:${port}`));
    return [`listen ${label}`, ...binds, ...lines].join('\n    ');
  });
  const comments = ['Generated by sealgate cluster haproxy, for HAProxy 2.4 or later.', ...warnings];
  const header = comments.map((line) => `# ${line.replace(/[^ -~]/g, '?')}`).join('\n');
  return `${[header, PREAMBLE, ...blocks].join('\n\n')}\n`;
}

/** The portal accepts replies as mail, so it also checks `/readyz`, provided that all its gateways serve that on the same port. */
function readinessCheck(servers: readonly Server[]): string[] {
  const ports = new Set(
    servers.map((server) => {
      const health = server.gateway.listeners.find(({ service }) => service === 'health');
      const isReachable = health && (isWildcard(health.address) || health.address === serverHost(server));
      return isReachable && !server.gateway.isAssumed ? health.port : null;
    }),
  );
  const [port] = ports;
  if (ports.size > 1 || !port) return [];
  return [
    `http-check connect port ${port}`,
    'http-check send meth GET uri /readyz',
    'http-check expect status 200',
  ];
}
