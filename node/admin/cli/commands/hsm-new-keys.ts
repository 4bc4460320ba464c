/** `sealgate hsm new-keys`: which new private keys are generated in the HSM. */
import {
  HSM_KEY_KINDS,
  HSM_OPENPGP_ALGORITHMS,
  type KeyStoragePolicy,
} from '#domain/pki/keys/key-storage-policy.ts';
import { nullIfFailed } from '#node/admin/client/admin-client.ts';
import { arg, command, flag, option, reason, UsageError } from '../core/command.ts';
import type { Lines } from '../core/output.ts';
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
    replicate: flag(
      'Copy new and moved keys to the trusted tokens of the other gateways (default: unchanged)',
    ),
    noReplicate: flag('Make new and moved keys unexportable'),
    reason,
  },
  async run({ api, print }, { kinds, openpgpAlgorithm, replicate, noReplicate, reason }) {
    if (replicate && noReplicate) throw new UsageError('give either --replicate or --no-replicate');
    checkKinds(kinds);
    const hasKind = (kind: (typeof HSM_KEY_KINDS)[number]): boolean => kinds.includes(kind);
    if (openpgpAlgorithm && !hasKind('openpgp'))
      throw new UsageError('--openpgp-algorithm needs the kind openpgp');
    // An API token may be allowed to make the choice, but not to list the keys.
    const needsAlgorithm = hasKind('openpgp') && !openpgpAlgorithm;
    const overview = await (needsAlgorithm ? fetchHsmKeys(api) : fetchHsmKeys(api).catch(nullIfFailed));
    const current = overview?.residence;
    const isReplicationChosen = replicate || noReplicate;
    const choice: KeyStoragePolicy = {
      authorities: hasKind('authorities'),
      signing: hasKind('signing'),
      decryption: hasKind('decryption'),
      dkim: hasKind('dkim'),
      openpgp: hasKind('openpgp') ? (openpgpAlgorithm ?? current?.openpgp ?? 'rsa3072') : undefined,
      replicate: noReplicate ? undefined : replicate || current?.replicate,
    };
    await api.residentKeys.choose.mutate({
      ...choice,
      openpgp: choice.openpgp ?? null,
      replicate: isReplicationChosen ? replicate : undefined,
      reason,
    });
    const isReplicationKnown = isReplicationChosen || current !== undefined;
    print(
      choice,
      formatKeyKinds(choice),
      isReplicationKnown ? advise(choice) : 'Replication is unchanged.',
      'Existing keys stay where they are. To move them: sealgate hsm import',
      choice.replicate && 'To replace those that cannot leave their token: sealgate hsm replace-keys',
    );
  },
});

function checkKinds(kinds: readonly string[]): void {
  const usage = `name one or more of ${HSM_KEY_KINDS.join(', ')}, or none alone`;
  const unknownKind = kinds.find((name) => name !== 'none' && !HSM_KEY_KINDS.some((kind) => kind === name));
  if (unknownKind) throw new UsageError(`${unknownKind}: ${usage}`);
  if (kinds.length === 0 || (kinds.length > 1 && kinds.includes('none'))) throw new UsageError(usage);
}

function advise({ replicate, ...kinds }: KeyStoragePolicy): Lines {
  if (replicate)
    return [
      'New keys are copied to the tokens that the security officer trusts: sealgate hsm trust',
      'Trust a token only if you trust root on its gateway, who could extract the keys that it receives.',
    ];
  return [
    Object.values(kinds).some(Boolean) &&
      'The keys cannot leave the token. If each gateway has its own, add --replicate.',
    (kinds.decryption || kinds.openpgp !== undefined) &&
      'If the token is lost, mail encrypted to its keys can no longer be read: use a second token.',
  ];
}

export function formatKeyKinds(choice: KeyStoragePolicy): string {
  const kinds = HSM_KEY_KINDS.filter((kind) => choice[kind]).map((kind) =>
    kind === 'openpgp' ? `${kind} (${choice.openpgp})` : kind,
  );
  return `new keys generated in the HSM: ${kinds.join(', ') || 'none'}${choice.replicate ? ' (replicated)' : ''}`;
}
