/** What a package is made of, and the version that follows from that. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, runTool } from './run-tool.ts';

export interface Source {
  /** All 40 digits. */
  readonly commit: string;
  /** The checkout has changes or new files that the commit has not. */
  readonly dirty: boolean;
  /** Since 1970: SOURCE_DATE_EPOCH, or else the time of the commit. */
  readonly seconds: number;
  readonly version: string;
}

/** deb-version(7), of a native package without an epoch: it also is part of file names. */
const DEBIAN_VERSION = /^\d[A-Za-z0-9.+~]*$/;

/**
 * The version is `RELEASE+COUNT.gHASH`. The number of commits rises with each one, also where two have the same time. Changes that
 * are not committed add `.dirty`, which comes after the commit and before the next.
 *
 * Without `commit` the source is the checkout as it is.
 */
export function sourceOf(given: { commit?: string; version?: string } = {}, root = ROOT): Source {
  const git = (...words: string[]): string => runTool(root, 'git', ...words).trim();
  const commit = git('rev-parse', '--verify', '--end-of-options', `${given.commit ?? 'HEAD'}^{commit}`);
  const dirty = given.commit === undefined && git('status', '--porcelain', '--untracked-files=all') !== '';
  const seconds = Number(process.env.SOURCE_DATE_EPOCH || git('log', '-1', '--format=%ct', commit));
  if (!Number.isSafeInteger(seconds)) throw new Error('SOURCE_DATE_EPOCH is not a number of seconds');
  const counted = (): string => {
    if (git('rev-parse', '--is-shallow-repository') === 'true')
      throw new Error('a shallow clone cannot count its commits: git fetch --unshallow, or give --version');
    const manifest = dirty
      ? readFileSync(join(root, 'package.json'), 'utf8')
      : git('show', `${commit}:package.json`);
    const release = (JSON.parse(manifest) as { version: string }).version;
    return `${release}+${git('rev-list', '--count', commit)}.g${commit.slice(0, 8)}${dirty ? '.dirty' : ''}`;
  };
  const version = given.version ?? counted();
  if (!DEBIAN_VERSION.test(version))
    throw new Error(
      `${version} is no version: it begins with a digit, and has letters, digits and . + ~ only`,
    );
  return { commit, dirty, seconds, version };
}
