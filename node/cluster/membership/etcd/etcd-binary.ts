/** Determines the version of the local etcd binary and whether it may be run. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import {
  checkUpgrade,
  checkVersion,
  type EtcdVersion,
  parseEtcdVersion,
} from '#consensus/etcd/version-rules.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import { findProgram } from '#node/platform/runtime/find-program.ts';
import { describeHang, readActivity, watchProgress } from '#node/platform/runtime/progress.ts';
import { readDataVersion } from './data-version.ts';

const execFileAsync = promisify(execFile);

export interface EtcdBinary {
  /** The file that was checked. etcd is started without PATH, where a bare name could mean another file. */
  readonly path: string;
  readonly version: EtcdVersion;
  /** A warning about a version that may still be run; empty if there is none. */
  readonly warning: string;
}

function runVersion(path: string): Promise<string> {
  const running = execFileAsync(path, ['--version']);
  return new Promise((resolve, reject) => {
    const stop = watchProgress({
      getActivity: () => readActivity(running.child.pid),
      onHang(hang) {
        reject(new Error(`it ${describeHang(hang)}`));
        running.child.kill('SIGKILL');
      },
    });
    running.then(({ stdout }) => resolve(stdout), reject).finally(stop);
  });
}

/**
 * `memberFolder` is the directory of the member on whose data it is to run. Rejects with ClusterError `no-engine` or
 * `engine-version`.
 */
export async function checkEtcdBinary(binary: string, memberFolder?: string): Promise<EtcdBinary> {
  const path = findProgram(binary) ?? binary;
  const stdout = await runVersion(path).catch((error: Error) => {
    throw new ClusterError(
      'no-engine',
      `A voter needs etcd: ${binary} cannot be run (${error.message.split('\n')[0]}). Install it ` +
        '(Debian: systemctl mask etcd.service; apt-get install etcd-server) or set cluster.etcd.binary.',
    );
  });
  const version = parseEtcdVersion(stdout);
  if (!version) throw new ClusterError('engine-version', `${binary} does not report an etcd version.`);
  const versionCheck = checkVersion(version);
  if (versionCheck.verdict === 'refused') throw new ClusterError('engine-version', `${versionCheck.reason}.`);
  const data = memberFolder === undefined ? null : readDataVersion(memberFolder);
  const upgrade = data && checkUpgrade(data, version);
  if (upgrade?.verdict === 'refused')
    throw new ClusterError(
      'engine-version',
      `${upgrade.reason}. Replace ${path} or set cluster.etcd.binary.`,
    );
  return { path, version, warning: versionCheck.verdict === 'warned' ? versionCheck.reason : '' };
}
