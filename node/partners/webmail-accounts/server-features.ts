/** Uses short links and short passwords only once every webmail server reports that it supports them. */
import type { Layout } from '#node/platform/config/layout.ts';
import { readWebmailState } from '#node/storage/queue/webmail-state.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { PasswordFormat } from './new-password.ts';

interface Ports {
  readonly layout: Pick<Layout, 'webmailState'>;
  readonly models: Pick<ReadModels, 'pdf' | 'webmail'>;
}

export function serversSupportSignInMethods({ layout, models }: Ports): boolean {
  const { servers } = readWebmailState(layout);
  const isCurrent = (name: string): boolean =>
    servers.some((server) => server.name === name && server.features?.includes('sign-in-methods'));
  return models.webmail.hasServers() && models.webmail.servers().every(({ name }) => isCurrent(name));
}

/** The format of a generated password that is passed on to the recipient. */
export function currentPasswordFormat(ports: Ports): PasswordFormat {
  const { pdf, webmail } = ports.models;
  const { form, bits } = pdf.policy;
  return { form, bits, isShort: webmail.policy.shortPasswords && serversSupportSignInMethods(ports) };
}
