/**
 * Decides which etcd versions may be run. Pure.
 *
 * A version is refused if it is known to lose or corrupt data, or lacks an API that we call. It causes a warning if it
 * is no longer maintained or has known fixes available.
 */
export interface EtcdVersion {
  readonly major: number;
  readonly minor: number;
  readonly patch: number;
}

export type VersionVerdict =
  { readonly verdict: 'ok' } | { readonly verdict: 'warned' | 'refused'; readonly reason: string };

const OK: VersionVerdict = { verdict: 'ok' };
const refused = (reason: string): VersionVerdict => ({ verdict: 'refused', reason });
const warned = (reason: string): VersionVerdict => ({ verdict: 'warned', reason });

/** The upstream minimum for production. In older releases members could diverge after a crash. */
const PATCH_MIN_3_4 = 22;
/** 3.5.0 to 3.5.2 corrupt data after a crash under load; 3.5.3 to 3.5.5 still can through authentication and defragmentation. */
const PATCH_MIN_3_5 = 6;
/** The first patch release with all known security fixes, by minor version. */
export const PATCH_RECOMMENDED: ReadonlyMap<number, number> = new Map([
  [5, 37],
  [6, 18],
  [7, 5],
]);
/**
 * The patch that must have run before the next minor version, by minor. Before 3.5.26, a removed member can reappear and
 * a learner's promotion can be lost, and 3.6 rejects such data. See etcd's upgrade guides.
 */
const PATCH_BEFORE_NEXT_MINOR = new Map([
  [5, 26],
  [6, 11],
]);

/** Parses the output of `etcd --version` or a bare version (`3.5.33`). Returns null if it contains none. */
export function parseEtcdVersion(output: string): EtcdVersion | null {
  const match = /^(?:etcd Version: *v?)?(\d{1,4})\.(\d{1,4})\.(\d{1,4})(?:[-+\s]|$)/m.exec(output);
  if (!match) return null;
  return { major: Number(match[1]), minor: Number(match[2]), patch: Number(match[3]) };
}

export const formatEtcdVersion = ({ major, minor, patch }: EtcdVersion): string =>
  `${major}.${minor}.${patch}`;

export function checkVersion(version: EtcdVersion): VersionVerdict {
  const { major, minor, patch } = version;
  const label = `etcd ${formatEtcdVersion(version)}`;
  if (major !== 3 || minor < 4)
    return refused(`${label} is not supported: learners and their promotion need 3.4 or later`);
  if (minor === 4) {
    if (patch < PATCH_MIN_3_4)
      return refused(`${label} can lose data: the upstream minimum is 3.4.${PATCH_MIN_3_4}`);
    return warned(
      `${label} is no longer maintained; its access control can be bypassed: upgrade to 3.5.${PATCH_RECOMMENDED.get(5)}`,
    );
  }
  if (minor === 5 && patch < PATCH_MIN_3_5)
    return refused(`${label} can corrupt data: the upstream minimum is 3.5.${PATCH_MIN_3_5}`);
  const recommended = PATCH_RECOMMENDED.get(minor);
  if (recommended === undefined) return warned(`${label} is newer than the tested versions`);
  if (patch < recommended) return warned(`${label} lacks fixes of 3.${minor}.${recommended}`);
  return OK;
}

export interface DataVersion {
  /** etcd's cluster version, which determines the data format. It rises once all members run the next minor version. */
  readonly cluster: Pick<EtcdVersion, 'major' | 'minor'>;
  /** The version that last ran on the data, if known. */
  readonly lastRun: EtcdVersion | null;
}

/** Whether version `target` may run on a member's existing data. */
export function checkUpgrade({ cluster, lastRun }: DataVersion, target: EtcdVersion): VersionVerdict {
  const { major, minor } = cluster;
  const label = `etcd ${formatEtcdVersion(target)} must not run on the data of etcd ${major}.${minor}`;
  if (target.major !== major || target.minor < minor)
    return refused(`${label}: install ${major}.${minor} again`);
  if (target.minor === minor || target.minor === lastRun?.minor) return OK;
  if (target.minor > minor + 1)
    return refused(`${label}: upgrade all members to ${major}.${minor + 1} first`);
  const patchNeeded = PATCH_BEFORE_NEXT_MINOR.get(minor) ?? 0;
  const patchRun = lastRun?.minor === minor ? lastRun.patch : 0;
  if (patchRun < patchNeeded)
    return refused(`${label}: run ${major}.${minor}.${patchNeeded} or a later patch on all members first`);
  return OK;
}
