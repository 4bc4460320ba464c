/** The tokens that the cluster's gateways have published, for `hsm setup` and `hsm trust`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import { type GatewayToken, KEY_STORE_STREAM, keyStoreDecider } from '#domain/cluster/master-key-store.ts';
import { REPLACEMENT_STREAM, replacementDecider } from '#domain/cluster/replacement.ts';
import type { CommandContext } from '../core/command.ts';

const POLL_MS = 250;
/** A gateway publishes its token, and the keys that it trusts, every two seconds. */
const PUBLISH_MS_MAX = 20_000;

export interface MemberToken {
  readonly node: string;
  readonly name: string;
  readonly isSelf: boolean;
  readonly isBeingReplaced: boolean;
  /** Undefined until the gateway has published it. */
  readonly token: GatewayToken | undefined;
}

/** Reads the event log directly, because a gateway that waits for the cluster key has no admin API yet. */
export async function readMemberTokens(context: CommandContext): Promise<MemberToken[]> {
  const { withLedger } = await import('../core/ledger.ts');
  const { loadState } = await import('#node/storage/ledger/execute.ts');
  return withLedger(context, async (ledger) => {
    const self = await ledger.identity();
    const cluster = await loadState(ledger, clusterDecider, CLUSTER_STREAM);
    const { tokens } = await loadState(ledger, keyStoreDecider, KEY_STORE_STREAM);
    const replacement = await loadState(ledger, replacementDecider, REPLACEMENT_STREAM);
    const members =
      cluster.status === 'single'
        ? [{ node: self.node, name: context.settings.node }]
        : cluster.members.filter(({ role }) => role !== 'witness');
    return members.map(({ node, name }) => ({
      node,
      name,
      isSelf: node === self.node,
      isBeingReplaced: node === replacement?.node,
      token: tokens.find((token) => token.node === node),
    }));
  });
}

/** Returns the last state that was read, whether or not it meets the condition. */
export async function awaitMemberTokens(
  context: CommandContext,
  condition: (members: readonly MemberToken[]) => boolean,
): Promise<MemberToken[]> {
  const deadline = Date.now() + PUBLISH_MS_MAX;
  for (; ; await sleep(POLL_MS)) {
    const members = await readMemberTokens(context);
    if (condition(members) || Date.now() > deadline) return members;
  }
}
