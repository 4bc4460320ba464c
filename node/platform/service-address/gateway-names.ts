/** The DNS names under which clients reach this gateway. */
import type { Settings } from '#node/platform/config/settings.ts';

type NameSettings = Pick<Settings, 'hostname' | 'service'>;

/** Its own name first. */
export const gatewayNames = ({ hostname, service }: NameSettings): string[] => [
  ...new Set([hostname, service.name ?? hostname]),
];

/** The name to give to clients, because it outlives this gateway. */
export const publicName = ({ hostname, service }: NameSettings): string => service.name ?? hostname;

export const isGatewayName = (settings: NameSettings, name: string): boolean =>
  gatewayNames(settings).some((gatewayName) => gatewayName.toLowerCase() === name.toLowerCase());
