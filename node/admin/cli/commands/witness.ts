/** `sealgate witness`: a third vote on a machine that processes no mail. */

import { setTimeout as sleep } from 'node:timers/promises';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import { certificatesExpireAtMs } from '#node/cluster/membership/authorities/node-certificates.ts';
import { isWitness, readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { findEtcdPid, lastEtcdLogLine } from '#node/cluster/membership/etcd/etcd-process.ts';
import { etcdFolder, startLocalEtcd } from '#node/cluster/membership/etcd/local-etcd.ts';
import { joinWitness, WITNESS_CERTIFICATES } from '#node/cluster/membership/join/join-witness.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type Commands, command, flag } from '../core/command.ts';
import { failOn } from '../core/errors.ts';
import { assertRootOwnedProgram } from '../core/guard-root.ts';
import { joinParameters, readJoinToken } from '../core/join-token.ts';
import { formatTime } from '../core/output.ts';
import { createProgressReporter } from '../core/progress.ts';
import { showWait } from './cluster-wait.ts';

const POLL_MS = 2000;
const EXPIRY_WARNING_MS = 60 * DAY_MS;

export const commands: Commands = {
  'witness join': command({
    summary: 'Make this machine a witness: it votes, but holds no keys or mail',
    ...joinParameters,
    async run({ layout, settings, print }, input) {
      const token = await readJoinToken(input);
      assertRootOwnedProgram(settings, settings.cluster.etcd.binary);
      const result = await failOn([ClusterError], () =>
        joinWitness({ settings, layout, address: input.address, token, nowMs: Date.now, onWait: showWait }),
      );
      print(
        result,
        `${result.node} is a witness; its etcd runs (process ${result.pid}) and votes as soon as it has caught up`,
        'after a restart of the machine: sealgate witness start',
      );
    },
  }),

  'witness start': command({
    summary: "Keep the witness's etcd running, in the foreground",
    details: 'etcd continues to run when the command ends.',
    options: { once: flag('Start etcd if necessary, then exit') },
    async run({ layout, settings, print }, { once }) {
      const file = readClusterFile(layout);
      const self = file?.members.find(({ node }) => node === file.node);
      if (!file || !self || !isWitness(layout))
        throw new CommandFailed(
          'This data directory does not belong to a witness: sealgate witness join, or sealgate start',
        );
      assertRootOwnedProgram(settings, settings.cluster.etcd.binary);
      warnIfCertificatesExpireSoon(layout);
      const folder = etcdFolder(layout, file.generation);
      const report = createProgressReporter();
      for (;;) {
        if (findEtcdPid(folder) === null) {
          const start = {
            state: 'existing',
            members: [{ name: self.node, peerUrl: self.etcdPeer }],
          } as const;
          const { pid } = await failOn([ClusterError], () =>
            startLocalEtcd({ settings, layout }, file, start),
          );
          // It exits at once if a port is in use or its data is unusable.
          await sleep(POLL_MS);
          const problem = findEtcdPid(folder) === null && `etcd has ended: ${lastEtcdLogLine(folder)}`;
          if (problem && once) throw new CommandFailed(problem);
          if (problem) report(problem);
          else print({ pid }, `etcd runs, process ${pid}`);
        }
        if (once) return;
        await sleep(POLL_MS);
      }
    },
  }),
};

function warnIfCertificatesExpireSoon(layout: Layout): void {
  const expiresAtMs = certificatesExpireAtMs(layout.cluster, WITNESS_CERTIFICATES) ?? 0;
  if (expiresAtMs - Date.now() < EXPIRY_WARNING_MS)
    console.error(
      `the certificates of this witness expire ${formatTime(expiresAtMs)}; renew them: sealgate cluster token --role witness, then sealgate witness join here`,
    );
}
