/** This gateway's version, from package.json. */
import { readFileSync } from 'node:fs';

const { version, debianVersion } = JSON.parse(
  readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'),
) as { version: string; debianVersion?: string };

/** For example `0.1.0`, the only form that a cluster accepts from a joining gateway. */
export const RELEASE = version;

/** The Debian package's version, such as `0.1.0+1306.g2e1bbb69`, or else the release. */
export const VERSION = debianVersion ?? version;
