/** The version of this gateway, as package.json says. */
import { readFileSync } from 'node:fs';

const { version, debianVersion } = JSON.parse(
  readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'),
) as { version: string; debianVersion?: string };

/** Three numbers, as `0.1.0`: the only form that a cluster takes from a gateway that joins. */
export const RELEASE = version;

/** In a Debian package the version of that package, as `0.1.0+1306.g2e1bbb69`; elsewhere the release. */
export const VERSION = debianVersion ?? version;
