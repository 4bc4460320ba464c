/** `sealgate hsm new-keys`: which new private keys are generated in the HSM. */
import {
  HSM_KEY_KINDS,
  HSM_OPENPGP_ALGORITHMS,
  type KeyStoragePolicy,
} from '#domain/pki/keys/key-storage-policy.ts';
import { arg, command, option, reason, UsageError } from '../core/command.ts';
import { list, oneOf } from '../core/values.ts';
import { fetchHsmKeys } from './master-key.ts';

export const newKeysCommand = command({
  summary: 'Choose which new private keys are generated in the HSM',
  details: `The kinds are ${HSM_KEY_KINDS.join(', ')}. Other keys are stored encrypted in the event log.`,
  args: { kinds: arg(list('KIND', /[\s,]+/)) },
  options: {
    openpgpAlgorithm: option(
      oneOf(HSM_OPENPGP_ALGORITHMS),
      'Algorithm of OpenPGP keys (default: unchanged, or rsa3072)',
    ),
    reason,
  },
  async run({ api, print }, { kinds, openpgpAlgorithm, reason }) {
    const unknownKind = kinds.find((name) => name !== 'none' && !HSM_KEY_KINDS.some((kind) => kind === name));
    if (kinds.length === 0 || unknownKind || (kinds.length > 1 && kinds.includes('none')))
      throw new UsageError(
        `${unknownKind ? `${unknownKind}: ` : ''}name one or more of ${HSM_KEY_KINDS.join(', ')}, or none alone`,
      );
    const hasKind = (kind: (typeof HSM_KEY_KINDS)[number]): boolean => kinds.includes(kind);
    if (openpgpAlgorithm && !hasKind('openpgp'))
      throw new UsageError('--openpgp-algorithm needs the kind openpgp');
    const openpgp = hasKind('openpgp')
      ? (openpgpAlgorithm ?? (await fetchHsmKeys(api)).residence.openpgp ?? 'rsa3072')
      : null;
    const choice = {
      authorities: hasKind('authorities'),
      signing: hasKind('signing'),
      decryption: hasKind('decryption'),
      dkim: hasKind('dkim'),
      ...(openpgp && { openpgp }),
    };
    await api.residentKeys.choose.mutate({ ...choice, openpgp, reason });
    print(
      choice,
      formatKeyKinds(choice),
      'Existing keys stay where they are. To move them: sealgate hsm import',
      (choice.decryption || openpgp !== null) &&
        'If the token is lost, mail encrypted to its keys can no longer be read: use a second token.',
    );
  },
});

export function formatKeyKinds(choice: KeyStoragePolicy): string {
  const kinds = HSM_KEY_KINDS.filter((kind) => choice[kind]).map((kind) =>
    kind === 'openpgp' ? `${kind} (${choice.openpgp})` : kind,
  );
  return `new keys generated in the HSM: ${kinds.join(', ') || 'none'}`;
}
