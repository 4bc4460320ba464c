/** The source revision of a package, and the version derived from it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, runTool } from './run-tool.ts';

export interface Source {
  /** The full 40-digit hash. */
  readonly commit: string;
  /** The working tree has uncommitted changes or untracked files. */
  readonly dirty: boolean;
  /** Unix time: SOURCE_DATE_EPOCH if set, otherwise the commit time. */
  readonly epochSeconds: number;
  readonly version: string;
  /** Built by `npm run release -- --trial`, and therefore never signed. */
  readonly trial?: boolean;
}

export interface SourceOptions {
  /** Build an earlier commit instead of the working tree. */
  readonly commit?: string;
  readonly version?: string;
  readonly trial?: boolean;
}

/** A deb-version(7) for a native package. Epochs are not allowed, because the version appears in file names. */
const DEBIAN_VERSION = /^\d[A-Za-z0-9.+~]*$/;

/**
 * The version is `RELEASE+COUNT.gHASH`. The commit count always increases, even if two commits have the same timestamp.
 * Uncommitted changes add `.dirty`, which sorts after the commit and before the next one. A prerelease such as `1.0.0-dev`
 * becomes `1.0.0~dev`, which dpkg sorts before `1.0.0`. Only `npm run release` passes the plain `1.0.0` as `version`, so
 * other builds never take a release's number.
 *
 * Without `commit`, the source is the working tree.
 */
export function resolveSource(options: SourceOptions = {}, root = ROOT): Source {
  const git = (...args: string[]): string => runTool(root, 'git', ...args).trim();
  const commit = git('rev-parse', '--verify', '--end-of-options', `${options.commit ?? 'HEAD'}^{commit}`);
  const dirty = options.commit === undefined && git('status', '--porcelain', '--untracked-files=all') !== '';
  const epochSeconds = Number(process.env.SOURCE_DATE_EPOCH || git('log', '-1', '--format=%ct', commit));
  if (!Number.isSafeInteger(epochSeconds)) throw new Error('SOURCE_DATE_EPOCH is not a number of seconds');
  const derivedVersion = (): string => {
    if (git('rev-parse', '--is-shallow-repository') === 'true')
      throw new Error('a shallow clone cannot count its commits: git fetch --unshallow, or give --version');
    const manifest = dirty
      ? readFileSync(join(root, 'package.json'), 'utf8')
      : git('show', `${commit}:package.json`);
    const release = (JSON.parse(manifest) as { version: string }).version.replace('-', '~');
    return `${release}+${git('rev-list', '--count', commit)}.g${commit.slice(0, 8)}${dirty ? '.dirty' : ''}`;
  };
  const version = options.version ?? derivedVersion();
  if (!DEBIAN_VERSION.test(version))
    throw new Error(
      `${version} is not a valid version: it must start with a digit and contain only letters, digits and . + ~`,
    );
  return { commit, dirty, epochSeconds, version, trial: options.trial };
}
