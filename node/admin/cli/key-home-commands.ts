/** `sealgate hsm move-in`, `hsm move-out`: the cluster key into the security modules of the gateways, and back. */
import { stderr, stdin } from 'node:process';
import type { MasterKeyStatus } from '#node/admin/features/pki/master-key/master-key-service.ts';
import { type Command, UsageError } from './command.ts';
import { isConfirmed } from './is-confirmed.ts';

const PLAN = {
  token: [
    'Every gateway gets a new cluster key inside its token, and all stored keys are encrypted under it. Mail flows meanwhile.',
    'After that nothing opens without a token: if all tokens with this key are lost, all private keys of your people are lost.',
    'When it is done, make a backup of a token with the vendor’s tool. An older backup does not hold the new key.',
  ],
  software: [
    'Every gateway gets a new cluster key in a file, and all stored keys are encrypted under it. Mail flows meanwhile.',
    'After that the tokens are not needed for it any more. Keys that were made in a token stay there: sealgate hsm keys',
  ],
} as const;

export function missingLines({ missing }: MasterKeyStatus): string[] {
  return missing.map(({ gateway, trust, lacks, givesKeyAway }) => {
    if (trust) return `on ${gateway}, for the token of ${trust.gateway}: sealgate hsm trust ${trust.key}`;
    if (givesKeyAway)
      return `on ${gateway}: its token ignores ${lacks}, so whoever has the PIN could take the cluster key out; use another token`;
    if (lacks)
      return `on ${gateway}: its token lacks ${lacks}; allow that in the device and restart the gateway, or use another token`;
    return `on ${gateway}: its token is not ready, or has not been told to the others yet: sealgate hsm status`;
  });
}

export function surplusLines({ surplus }: MasterKeyStatus): string[] {
  return surplus.map(
    ({ gateway, sha256 }) =>
      `on ${gateway}, whose token still trusts that of a removed gateway: sealgate hsm distrust ${sha256}`,
  );
}

export function stateLines({ home, move }: MasterKeyStatus): string[] {
  const where = home === 'token' ? 'in the security modules' : 'in files of the gateways';
  if (!move) return [`the cluster key lives ${where}`];
  const { progress, problem } = move;
  const far = progress ? `: ${progress.done} of ${progress.of} values` : '';
  return [
    `the cluster key lives ${where}, and moves ${move.to === 'token' ? 'in' : 'out'}${far}`,
    ...(problem === '' ? [] : [`the move waits: ${problem}`]),
  ];
}

const moving = (usage: string, does: string, to: 'token' | 'software'): Command => ({
  usage: `${usage} --reason TEXT [--dry-run]`,
  does,
  options: ['reason'],
  switches: ['dry-run'],
  async run({ admin, print, options }) {
    const status = await admin.query<MasterKeyStatus>('keyHome.status');
    const left = to === 'token' ? missingLines(status) : [];
    const isUnderWay = status.move?.to === to;
    if (isUnderWay || (status.home === to && !status.move)) {
      print(status, [...stateLines(status), ...left]);
      return left.length === 0;
    }
    if (left.length > 0) {
      print(status, ['Do this first:', ...left]);
      return false;
    }
    if (options['dry-run']) {
      print(status, [...stateLines(status), ...PLAN[to]]);
      return true;
    }
    const reason = String(options.reason ?? '');
    if (reason === '') throw new UsageError('--reason is needed');
    if (stdin.isTTY) stderr.write(`${PLAN[to].join('\n')}\n`);
    if (!(await isConfirmed('Go on?'))) return false;
    await admin.change('keyHome.move', { to, reason });
    const begun = await admin.query<MasterKeyStatus>('keyHome.status');
    print(begun, [...stateLines(begun), 'See how far it is with the same command.']);
    return true;
  },
});

export const hsmMoveIn = moving(
  'hsm move-in',
  'moves the cluster key into the security modules, or says what is missing on which gateway',
  'token',
);
export const hsmMoveOut = moving('hsm move-out', 'moves the cluster key back into files', 'software');
