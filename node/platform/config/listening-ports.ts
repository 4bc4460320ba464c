/** The ports that the settings make the gateway listen on. */
import { HEALTH_PORT, type Settings } from './settings.ts';

type SettingPath = readonly (string | number)[];

/** Each port with the path of its setting. */
export function listListeningPorts(settings: Settings): [SettingPath, number | 'none' | undefined][] {
  const { receive, web, portal, webmail, publish, validate, health, cluster, mailboxPort } = settings;
  return [
    ...receive.listeners.map(({ port }, i): [SettingPath, number] => [
      ['receive', 'listeners', i, 'port'],
      port,
    ]),
    [['receive', 'submission', 'port'], receive.submission?.port],
    [['receive', 'submission', 'tlsPort'], receive.submission?.tlsPort],
    [['web', 'port'], web.port],
    [['web', 'crl', 'port'], web.crl?.port],
    [['health', 'port'], health?.port],
    [['portal', 'port'], portal?.port],
    [['webmail', 'port'], webmail?.port],
    [['webmail', 'linkPort'], webmail?.linkPort],
    [['publish', 'port'], publish?.port],
    [['publish', 'httpPort'], publish?.httpPort],
    [['publish', 'ldapPort'], publish?.ldapPort],
    [['publish', 'ldapsPort'], publish?.ldapsPort],
    [['validate', 'ocsp', 'port'], validate.ocsp?.port],
    [['cluster', 'peer', 'port'], cluster.peer.port],
    [['mailboxPort'], mailboxPort],
  ];
}

/** keepalived needs the health endpoint. Unless it is configured, it takes a loopback port that no other setting names. */
export function resolveHealthEndpoint(settings: Settings): Settings['health'] {
  if (settings.health || settings.service.addresses.length === 0) return settings.health;
  const usedPorts = listListeningPorts(settings).map(([, port]) => port);
  let port = HEALTH_PORT;
  while (usedPorts.includes(port)) port += 1;
  return { address: '127.0.0.1', port };
}
