/**
 * Webmail-only mode: the machine runs a webmail server and no gateway. The mode is a file at the top of the data folder
 * and not a setting, because in the Debian package only root can write there.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from './layout.ts';
import type { Settings } from './settings.ts';
import { SettingsError } from './settings-error.ts';

export const webmailOnlyMarker = ({ root }: Layout): string => join(root, 'webmail-only');

export const isWebmailOnly = (layout: Layout): boolean => existsSync(webmailOnlyMarker(layout));

/** Throws if these settings do not describe a webmail server that works without a local gateway. */
export function requireStandaloneWebmail({
  file,
  webmail,
  tryOut,
}: Settings): NonNullable<Settings['webmail']> {
  const location = file ?? 'sealgate.yaml';
  if (!webmail)
    throw new SettingsError(
      `${location}: the 'webmail' section is missing. See docs/install/webmail-server.md`,
    );
  if (webmail.builtIn) throw new SettingsError(`${location}: remove webmail.builtIn, which needs a gateway.`);
  if (tryOut) throw new SettingsError(`${location}: remove tryOut. Demo mode needs a gateway.`);
  return webmail;
}
