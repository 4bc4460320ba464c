/** Stores the password of a route on this host. */
import { isDeepStrictEqual } from 'node:util';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { passwordTarget } from '#node/platform/config/merge-shared.ts';
import { storedPasswordFile } from '#node/platform/config/route-passwords.ts';
import { parseHost } from '#node/platform/config/written-settings.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { type RecordDeps, recordAction } from './action-record.ts';
import type { RoutePassword } from './system-types.ts';

export function storeRoutePassword(deps: RecordDeps, request: RoutePassword, by: Actor): Promise<void> {
  const { host, otherHosts = [], port, tls, user, password } = request;
  const { data, send } = deps.settings;
  if ([host, ...otherHosts].some((name) => /^\s*mx:/i.test(name) || parseHost(name) === null))
    throw new AdminRefusal('malformed', 'host.routeNeedsServer');
  const route = { domain: '*', host, otherHosts, port, tls, user };
  if (send.credentials?.some((row) => isDeepStrictEqual(passwordTarget(row), passwordTarget(route))))
    throw new AdminRefusal('not-allowed', 'host.passwordInFile');
  writeDurable(storedPasswordFile(data, route), password);
  return recordAction(deps, { type: 'RoutePasswordSet', host, user }, by);
}
