/** Compares the etcd versions that Sealgate recommends with etcd's releases, and rates the one on this machine. */
import { spawnSync } from 'node:child_process';
import {
  checkVersion,
  formatEtcdVersion,
  PATCH_RECOMMENDED,
  parseEtcdVersion,
} from '#consensus/etcd/version-rules.ts';
import { type Finding, type Result, runCheck } from './findings.ts';
import { fetchTaggedVersions, type Sources } from './sources.ts';
import { compareWithNewest, findNewest } from './versions.ts';

async function checkInstalled(releases: Promise<string[]>): Promise<Result> {
  const version = parseEtcdVersion(spawnSync('etcd', ['--version'], { encoding: 'utf8' }).stdout ?? '');
  if (!version) throw new Error('`etcd --version` prints no version');
  const rating = checkVersion(version);
  if (rating.verdict !== 'ok' && version.minor <= Math.max(...PATCH_RECOMMENDED.keys()))
    return { status: 'outdated', detail: rating.reason };
  return compareWithNewest(formatEtcdVersion(version), findNewest(await releases, `3.${version.minor}`));
}

export function checkEtcd(sources: Sources): Promise<Finding[]> {
  const releases = fetchTaggedVersions(sources, 'etcd-io/etcd');
  const recommended = [...PATCH_RECOMMENDED].map(([minor, patch]) =>
    runCheck(`recommended for 3.${minor}`, async () =>
      compareWithNewest(`3.${minor}.${patch}`, findNewest(await releases, `3.${minor}`)),
    ),
  );
  const newestLine = runCheck('newest known line', async () =>
    compareWithNewest(
      `3.${Math.max(...PATCH_RECOMMENDED.keys())}`,
      findNewest(await releases).replace(/\.\d+$/, ''),
    ),
  );
  return Promise.all([
    ...recommended,
    newestLine,
    runCheck('installed here', () => checkInstalled(releases)),
  ]);
}
