/** `sealgate hsm keys` and `hsm find-keys`: the private keys in HSMs, and the gateways that can use them. */
import { command } from '../core/command.ts';
import { plural, table } from '../core/output.ts';
import { formatKeyKinds } from './hsm-new-keys.ts';
import { fetchHsmKeys } from './master-key.ts';

export const keysCommand = command({
  summary: 'List the private keys stored in HSMs, and the gateways that can use them',
  supportsAt: true,
  async run({ api, print }) {
    const result = await fetchHsmKeys(api);
    const { residence: keyKinds, keys, use } = result;
    print(
      result,
      formatKeyKinds(keyKinds),
      keys.length > 0 &&
        table(keys, {
          key: (k) => k.keyId,
          owner: (k) => k.owner,
          usage: (k) => (k.technology === 'openpgp' ? `${k.usage} (OpenPGP)` : k.usage),
          state: (k) => k.status,
          gateways: (k) => k.gateways.join(', ') || '! none',
          'sealed copy': (k) => (k.sealedCopy ? 'yes' : 'no'),
        }),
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
