/** `sealgate hsm keys`, `hsm find-keys` and `hsm accept`: the private keys in HSMs, and the gateways that can use them. */
import { HSM_KEY_KINDS } from '#domain/pki/keys/key-storage-policy.ts';
import type { Output } from '#node/admin/client/api.ts';
import { command, flag, reason, UsageError, variadicArg } from '../core/command.ts';
import { type Lines, plural, table } from '../core/output.ts';
import { formatKeyKinds } from './hsm-new-keys.ts';
import { fetchHsmKeys } from './master-key.ts';

type Overview = Output<'residentKeys.read'>;

const RISK_LABELS: Readonly<Record<Overview['keys'][number]['availability'], string>> = {
  available: '-',
  unused: 'no longer needed',
  pending: 'new, on one gateway so far',
  single: '! one gateway only',
  accepted: 'one gateway only (accepted)',
  lost: '!! lost',
  'loss-accepted': 'lost (accepted)',
};

const formatAccepted = ({ kinds, keyIds, lostKeyIds }: Overview['accepted']): Lines => [
  kinds.length > 0 && `accepted on one gateway only, if they cannot be wrapped: ${kinds.join(', ')}`,
  keyIds.length > 0 && `accepted on one gateway only: ${plural(keyIds.length, 'named key')}`,
  lostKeyIds.length > 0 && `accepted as lost: ${plural(lostKeyIds.length, 'key')}`,
];

export const keysCommand = command({
  summary: 'List the private keys stored in HSMs, and the gateways that can use them',
  supportsAt: true,
  async run({ api, print }) {
    const result = await fetchHsmKeys(api);
    const { residence: keyKinds, keys, accepted, use } = result;
    const atRisk = keys.filter(({ availability }) => availability === 'single' || availability === 'lost');
    print(
      result,
      formatKeyKinds(keyKinds),
      formatAccepted(accepted),
      keys.length > 0 &&
        table(keys, {
          key: (k) => k.keyId,
          owner: (k) => k.owner,
          usage: (k) => (k.technology === 'openpgp' ? `${k.usage} (OpenPGP)` : k.usage),
          state: (k) => k.status,
          gateways: (k) => k.gateways.join(', ') || '! none',
          'sealed copy': (k) => (k.sealedCopy ? 'yes' : 'no'),
          wrappable: (k) => (k.wrappable ? 'yes' : 'no'),
          risk: (k) => RISK_LABELS[k.availability],
        }),
      atRisk.length > 0 &&
        `!  ${plural(atRisk.length, 'key is', 'keys are')} at risk; for the remedy: sealgate status`,
      // `asked` counts the operations that other gateways requested.
      use?.asked.map(
        ({ gateway, operations, failed }) =>
          `${gateway} has requested ${operations} operations from this gateway, ${failed} failed`,
      ),
    );
  },
});

export const findKeysCommand = command({
  summary: "Search this gateway's token for the keys of other gateways",
  async run({ api, print }) {
    const result = await api.residentKeys.find.mutate();
    const { added, lacking: missingCount, withdrawn } = result;
    print(
      result,
      `this gateway can use ${plural(added, 'more key')}`,
      missingCount > 0 && `its token lacks ${plural(missingCount, 'key')} of other gateways`,
      withdrawn > 0 &&
        `!  its token no longer has ${plural(withdrawn, 'key')} that it had: sealgate hsm keys`,
    );
  },
});

export const acceptCommand = command({
  summary: 'Accept that keys exist in the HSM of one gateway only',
  details: `This ends their alert, and lets the drill pass. KEYS is a kind (${HSM_KEY_KINDS.join(', ')}), imported, replaced, all, an address, the ID of a CA or the ID of a key. A kind, or all, covers the present and future keys that cannot be wrapped, except the root key.`,
  args: { select: variadicArg('KEYS') },
  options: {
    lost: flag('Accept instead that these keys, which must have been replaced, are lost for good'),
    withdraw: flag('Withdraw the acceptance'),
    reason,
  },
  async run({ api, print }, { select, lost, withdraw, reason }) {
    if (lost && withdraw) throw new UsageError('--withdraw also applies to lost keys: omit --lost');
    const risk = lost ? 'lost' : 'single';
    const result = await api.residentKeys.accept.mutate({
      select,
      decision: withdraw ? 'withdraw' : risk,
      reason,
    });
    const { accepted, atRisk } = result;
    print(
      result,
      Object.values(accepted).flat().length > 0 ? formatAccepted(accepted) : 'nothing is accepted',
      !withdraw && !lost && 'If such a gateway fails, mail that needs its keys waits. Back up its token.',
      atRisk > 0 && `!  ${plural(atRisk, 'key is', 'keys are')} still at risk: sealgate hsm keys`,
    );
  },
});
