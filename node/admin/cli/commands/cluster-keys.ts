/** The warning about HSM keys that `cluster remove`, `leave`, `replace` and `recover` give. */
import type { Api, Output } from '#node/admin/client/api.ts';
import { flatten, plural } from '../core/output.ts';

type KeyGroup = Output<'cluster.keyLoss'>['lost'];

/** Needs no majority. */
export async function keyLossWarnings(
  api: Api,
  members: readonly { readonly node: string; readonly name: string; readonly role: string }[],
): Promise<string[]> {
  const gateways = members.filter(({ role }) => role !== 'witness');
  if (gateways.length === 0) return [];
  const { hasKeys, lost, sealed } = await api.cluster.keyLoss.query({
    members: gateways.map(({ node }) => node),
  });
  const names = gateways.map(({ name }) => name).join(', ');
  const describe = (group: KeyGroup): string =>
    `${names}: ${plural(group.count, 'private key is', 'private keys are')} in ${gateways.length === 1 ? 'its HSM' : 'their HSMs'} alone${formatOwners(group)}`;
  return flatten([
    lost.count > 0 && [
      `!! ${describe(lost)}`,
      '   without that token, mail that needs these keys waits, and mail encrypted to them cannot be read; see: sealgate hsm keys',
    ],
    sealed.count > 0 && [
      `!  ${describe(sealed)}`,
      '   mail that needs these keys waits until a gateway with an HSM has imported their sealed copies',
    ],
    hasKeys &&
      `   keep the token of ${names} as well as the data directory, until sealgate status reports no missing key`,
  ]);
}

function formatOwners({ owners, moreOwners }: KeyGroup): string {
  if (owners.length === 0) return '';
  return ` (${owners.join(', ')}${moreOwners > 0 ? ` and ${plural(moreOwners, 'other owner')}` : ''})`;
}
