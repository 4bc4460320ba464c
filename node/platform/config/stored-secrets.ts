/**
 * Where a gateway stores the passwords and CA files that all gateways share (docs/development/adr/0018-settings.md).
 * A file that `sealgate.yaml` names takes precedence over the stored one.
 *
 * A password's file name is derived from its server and user, so a changed setting cannot send it elsewhere.
 */
import { hash } from 'node:crypto';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from './layout.ts';
import type { ProxySettings } from './proxy-settings.ts';
import type { Scanner } from './scan-settings.ts';

export const passwordFileName = (target: object): string => hash('sha256', JSON.stringify(target));

export const storedProxyPasswordFile = (layout: Layout, { url, user }: ProxySettings): string =>
  join(layout.proxyPasswords, passwordFileName({ url, user }));

export const storedScannerPasswordFile = (layout: Layout, { server }: Scanner): string =>
  join(layout.scannerPasswords, passwordFileName({ server }));

/** Also true in a process that may not look for the file, so that it does not report a missing password. */
export function mayExist(file: string): boolean {
  try {
    return statSync(file, { throwIfNoEntry: false }) !== undefined;
  } catch {
    return true;
  }
}

/** Prefers the file in the settings. A gateway that was set up from another's `sealgate.yaml` may lack it. */
export const choosePasswordFile = (ownFile: string | undefined, storedFile: string): string =>
  ownFile !== undefined && mayExist(ownFile) ? ownFile : storedFile;
