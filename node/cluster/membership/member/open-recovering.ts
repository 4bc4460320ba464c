/** Opens the ledger read-only, creates the new generation in the background, and reopens once it has started. */
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import type { OpenedLedger, RecoverRequest } from '#node/cluster/administration/port.ts';
import { writeClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { etcdHasData } from '#node/cluster/membership/etcd/local-etcd.ts';
import { beginGeneration } from '#node/cluster/membership/generation/begin-generation.ts';
import { createKeysClient } from '#node/pki/keys/client.ts';
import { pause } from '#node/platform/runtime/pause.ts';
import { openReadOnly, type ReadOnlyLedger } from './open-read-only.ts';
import type { RunMemberOptions } from './run-member.ts';

const RETRY_MS = 5000;

export async function openRecovering({
  context,
  identity,
  file,
  ring,
  client,
  reopen,
}: RunMemberOptions): Promise<OpenedLedger> {
  const reason = 'a new generation is being created';
  const readOnly = await openReadOnly(context, identity, file, ring, { writeBlocker: 'no-quorum', reason });
  const keys = createKeysClient(context.layout);
  const stop = new AbortController();
  // An attempt before a restart may already have passed the point of no return.
  const isVoter = file.members.some(({ node, role }) => node === file.node && role === 'voter');
  let isIrreversible = isVoter && !etcdHasData(context.layout, file.generation);
  const running = beginWithRetries(readOnly);

  function markIrreversible(): void {
    if (stop.signal.aborted) throw new Error('it was cancelled');
    isIrreversible = true;
  }

  async function cancelRecovery({ cancel }: RecoverRequest): Promise<void> {
    if (!cancel) throw new ClusterError('no-quorum', reason);
    if (isIrreversible) {
      throw new ClusterError(
        'refused',
        'It is too late: the old etcd has been set aside and the new one is starting.',
      );
    }
    stop.abort();
    writeClusterFile(context.layout, { ...file, recovering: null });
    reopen();
  }

  async function beginWithRetries({ local, setReason: notify }: ReadOnlyLedger): Promise<void> {
    const { settings, layout, log } = context;
    while (!stop.signal.aborted) {
      try {
        await beginGeneration({
          settings,
          layout,
          log,
          keys,
          client,
          local,
          ring,
          file,
          notify,
          markIrreversible,
          signer: identity.signer,
        });
        reopen();
        return;
      } catch (error) {
        const problem = (error as Error).message;
        log.error({ problem }, 'the new generation has not begun yet');
        notify(`a new generation is being created; retrying after an error: ${problem}`);
      }
      await pause(RETRY_MS, stop.signal);
    }
  }

  return {
    ...readOnly,
    administration: {
      ...readOnly.administration,
      recover: cancelRecovery,
      details: async () => ({
        ...(await readOnly.administration.details()),
        canCancelRecovery: !isIrreversible,
      }),
    },
    async close() {
      stop.abort();
      keys.close();
      await running;
      await readOnly.close();
    },
  };
}
