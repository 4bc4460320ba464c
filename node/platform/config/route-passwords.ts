/**
 * Smart host passwords, one file each in the data folder (stored-secrets.ts).
 *
 * The file's name is derived from the server, TLS mode, user and OAuth settings, so a changed route cannot send the password
 * or the OAuth secret elsewhere.
 */
import { join } from 'node:path';
import { parseNextHop } from './address-syntax.ts';
import { dataLayout } from './layout.ts';
import { passwordTarget } from './password-target.ts';
import type { Settings } from './settings.ts';
import { choosePasswordFile, mayExist, passwordFileName } from './stored-secrets.ts';

type Route = Settings['send']['routes'][number];

export function storedPasswordFile(data: string, route: Route): string {
  const parsed = parseNextHop(route.host);
  const host = (parsed?.host ?? route.host).toLowerCase();
  const target = passwordTarget({ ...route, host, port: parsed?.port ?? route.port });
  return join(dataLayout(data).routePasswords, passwordFileName(target));
}

export const hasStoredPassword = (data: string, route: Route): boolean =>
  mayExist(storedPasswordFile(data, route));

/** The routes as `send` uses them. The file is read for each connection, so a new password needs no restart. */
export const withStoredPasswords = ({ data, send }: Settings): Route[] =>
  send.routes.map((route) =>
    route.user === undefined
      ? route
      : { ...route, passwordFile: choosePasswordFile(route.passwordFile, storedPasswordFile(data, route)) },
  );
