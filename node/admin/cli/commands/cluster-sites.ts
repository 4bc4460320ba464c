/** The `--when-cut-off` option of `cluster token` and `cluster join`: how a site behaves in a network partition. */
import {
  PARTITION_POLICIES,
  type PartitionPolicy,
  partitionPolicySetting,
} from '#domain/cluster/cut-off-site.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api } from '#node/admin/client/api.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import type { JoinResult } from '#node/cluster/membership/join/join-cluster.ts';
import { option } from '../core/command.ts';
import type { Lines } from '../core/output.ts';
import { promptChoice } from '../core/prompt.ts';
import { oneOf } from '../core/values.ts';
import { awaitGateways, awaitRestart, describeOverride, describeSettingsOutcome } from './config-outcome.ts';

export const whenCutOffOption = option(
  oneOf(PARTITION_POLICIES, 'CHOICE'),
  'What a site does when it cannot reach the others: accept mail with one copy, or defer it',
);

const CONSEQUENCES: Readonly<Record<PartitionPolicy, string>> = {
  accept: 'mail continues with one copy; a message is lost if that disk fails before it is delivered',
  defer:
    'senders retry later or at another site; a gateway that reaches no other accepts no mail, even in a pair',
};

const EXPLANATION = PARTITION_POLICIES.map((choice) => `  ${choice.padEnd(6)}  ${CONSEQUENCES[choice]}`);

const describeChoice = (choice: PartitionPolicy): string =>
  `when a site is cut off (spool.shadow: ${partitionPolicySetting(choice).value}): ${CONSEQUENCES[choice]}`;

const CHOICE_HINT =
  'to choose, run on a member: sealgate config set spool.shadow prefer --cluster --reason TEXT (prefer accepts, require defers)';

export const TOKEN_HINT: Lines = [
  'if the new gateway is at another site, add --when-cut-off to the join command, to choose what a cut-off site does:',
  EXPLANATION,
];

/** Records the choice on a running member, and waits until the gateways have restarted with it. */
export async function saveCutOffChoice(api: Api, choice: PartitionPolicy, reason: string): Promise<Lines> {
  const changed = await api.settings.changeSystem.mutate({
    entries: [partitionPolicySetting(choice)],
    reason: reason || 'a gateway joins at another site',
  });
  const outcome = await awaitRestart(api, changed);
  if (outcome.kind === 'put-back') throw new CommandFailed(describeSettingsOutcome(outcome));
  await awaitGateways(api);
  return [describeChoice(choice), changed.overridden?.map(describeOverride)];
}

/** Prompts for the choice if none has been made. The join stands regardless of the outcome. */
export async function chooseCutOffAfterJoin(
  { needsPartitionPolicy, setPartitionPolicy }: JoinResult,
  presetChoice: PartitionPolicy | undefined,
): Promise<{ whenCutOff: PartitionPolicy | null; hasFailed: boolean; lines: Lines }> {
  const prompt = [
    'The gateways are now at several sites. What should a site do when it is cut off from the others?',
    ...EXPLANATION,
    'accept or defer (Enter to decide later): ',
  ].join('\n');
  const choice =
    presetChoice ?? (needsPartitionPolicy ? await promptChoice(prompt, PARTITION_POLICIES) : null);
  if (choice === null) {
    const undecidedNote =
      'the gateways are at several sites, and the choice of what a cut-off site does is still open:';
    return {
      whenCutOff: null,
      hasFailed: false,
      lines: needsPartitionPolicy && [undecidedNote, EXPLANATION, CHOICE_HINT],
    };
  }
  try {
    await setPartitionPolicy(choice);
    return { whenCutOff: choice, hasFailed: false, lines: describeChoice(choice) };
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    const failure = `!  the gateway has joined, but the cluster did not confirm your choice. ${error.message}`;
    return { whenCutOff: null, hasFailed: true, lines: [failure, CHOICE_HINT] };
  }
}
