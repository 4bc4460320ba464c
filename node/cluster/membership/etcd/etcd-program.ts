/** Determines the version of the local etcd binary and whether it may be run. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { checkVersion, type EtcdVersion, parseEtcdVersion } from '#consensus/etcd/version-rules.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';

const VERSION_MS = 10_000;
const run = promisify(execFile);

export interface EtcdProgram {
  readonly version: EtcdVersion;
  /** A warning about a version that may still be run; empty if there is none. */
  readonly warning: string;
}

/** Rejects with ClusterError `no-engine` or `engine-version`. */
export async function etcdProgram(binary: string): Promise<EtcdProgram> {
  const { stdout } = await run(binary, ['--version'], { timeout: VERSION_MS }).catch((error: Error) => {
    throw new ClusterError(
      'no-engine',
      `A voter needs etcd: ${binary} cannot be run (${error.message.split('\n')[0]}). Install it ` +
        '(Debian: systemctl mask etcd.service; apt-get install etcd-server) or set cluster.etcd.binary.',
    );
  });
  const version = parseEtcdVersion(stdout);
  if (!version) throw new ClusterError('engine-version', `${binary} does not report an etcd version.`);
  const verdict = checkVersion(version);
  if (verdict.verdict === 'refused') throw new ClusterError('engine-version', `${verdict.reason}.`);
  return { version, warning: verdict.verdict === 'warned' ? verdict.reason : '' };
}
