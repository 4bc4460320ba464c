/**
 * Smart host passwords that operators have entered, one file each in the data folder.
 *
 * The file's name is derived from the server, TLS mode and user, so a changed route cannot send the password elsewhere.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { parseNextHop } from './address-syntax.ts';
import { dataLayout } from './layout.ts';
import { passwordTarget } from './merge-shared.ts';
import type { Settings } from './settings.ts';

type Route = Settings['send']['routes'][number];

export function storedPasswordFile(data: string, route: Route): string {
  const parsed = parseNextHop(route.host);
  const host = (parsed?.host ?? route.host).toLowerCase();
  const target = passwordTarget({ ...route, host, port: parsed?.port ?? route.port });
  return join(
    dataLayout(data).routePasswords,
    createHash('sha256').update(JSON.stringify(target)).digest('hex'),
  );
}

/** Also true in a process that may not read the file, so that it does not report a missing password. */
export function hasStoredPassword(data: string, route: Route): boolean {
  const file = storedPasswordFile(data, route);
  return process.permission?.has('fs.read', file) === false || existsSync(file);
}

/** The routes as `send` uses them. The file is read for each connection, so a new password needs no restart. */
export const withStoredPasswords = ({ data, send }: Settings): Route[] =>
  send.routes.map((route) =>
    route.user === undefined || route.passwordFile !== undefined
      ? route
      : { ...route, passwordFile: storedPasswordFile(data, route) },
  );
