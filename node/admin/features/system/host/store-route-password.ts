/** Stores the password or OAuth secret of a route on this host. */

import { isDeepStrictEqual } from 'node:util';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { parseHost } from '#node/platform/config/address-syntax.ts';
import { passwordTarget } from '#node/platform/config/password-target.ts';
import { storedPasswordFile } from '#node/platform/config/route-passwords.ts';
import type { RouteOAuth } from '#node/platform/config/send-settings.ts';
import { mayExist } from '#node/platform/config/stored-secrets.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { CloudFailure } from '#node/platform/oauth/cloud-response.ts';
import { checkSecret } from '#node/platform/oauth/credentials.ts';
import { type RecordDeps, recordAction } from './action-record.ts';
import type { RoutePassword } from './system-types.ts';

export function storeRoutePassword(deps: RecordDeps, request: RoutePassword, actor: Actor): Promise<void> {
  const { host, otherHosts = [], port, tls, user, oauth, password } = request;
  const { data, send } = deps.settings;
  if ([host, ...otherHosts].some((name) => /^\s*mx:/i.test(name) || parseHost(name) === null))
    throw new AdminRefusal('malformed', 'host.routeNeedsServer');
  if (oauth) requireUsableSecret(oauth, password);
  const route = { domain: '*', host, otherHosts, port, tls, user, oauth };
  const rows = send.credentials?.filter((row) =>
    isDeepStrictEqual(passwordTarget(row), passwordTarget(route)),
  );
  if (rows?.some(({ passwordFile }) => mayExist(passwordFile)))
    throw new AdminRefusal('not-allowed', 'host.passwordInFile');
  writeDurable(storedPasswordFile(data, route), password);
  return recordAction(deps, { type: 'RoutePasswordSet', host, user }, actor);
}

function requireUsableSecret({ provider }: RouteOAuth, secret: string): void {
  try {
    checkSecret(provider, secret);
  } catch (error) {
    throw error instanceof CloudFailure ? new AdminRefusal('malformed', quotedText(error)) : error;
  }
}
