/** `sealgate hsm move-in` and `move-out`: stores the cluster key (the master key for stored secrets) in HSM tokens or in files. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Api, Output } from '#node/admin/client/api.ts';
import { command, dryRunOptions, requireOption } from '../core/command.ts';
import type { Lines } from '../core/output.ts';
import { confirm } from '../core/prompt.ts';

type MasterKey = Output<'keyHome.status'>;

/** `home` is where the key is stored: in HSM tokens or in files. */
export const fetchMasterKey = (api: Api) => api.keyHome.status.query(); // legacy name
export const fetchHsmKeys = (api: Api) => api.residentKeys.read.query();

const MOVE_DESCRIPTIONS = {
  token: [
    'Each gateway gets a new cluster key inside its token, and all stored keys are re-encrypted under it. Mail keeps flowing.',
    "Afterwards nothing can be decrypted without a token: if every token with this key is lost, all your users' private keys are lost.",
    'When the move is complete, back up a token with the vendor’s tool. Older backups do not contain the new key.',
  ],
  software: [
    'Each gateway gets a new cluster key in a file, and all stored keys are re-encrypted under it. Mail keeps flowing.',
    'Afterwards the cluster key no longer needs the tokens. Keys that were generated in a token stay there: sealgate hsm keys',
  ],
};

/** What must be done before the key can move into the tokens. */
export const listPrerequisites = ({ missing }: MasterKey): string[] =>
  missing.map(({ gateway, trust, lacks: missingFeature, givesKeyAway: exposesKey }) => {
    if (trust) return `on ${gateway}, for the token of ${trust.gateway}: sealgate hsm trust`;
    if (exposesKey)
      return `on ${gateway}: its token ignores ${missingFeature}, so anyone with the PIN could extract the cluster key; use another token`;
    if (missingFeature)
      return `on ${gateway}: its token lacks ${missingFeature}; allow that in the device and restart the gateway, or use another token`;
    return `on ${gateway}: it has no token (sealgate hsm setup), or its token is not ready (sealgate hsm status)`;
  });

function describeLocation({ home: store, move }: MasterKey): Lines {
  const location = `the cluster key is stored in ${store === 'token' ? 'the HSMs' : 'files on the gateways'}`;
  if (!move) return location;
  const { progress, problem } = move;
  return [
    `${location}, and is moving ${move.to === 'token' ? 'in' : 'out'}${progress ? `: ${progress.done} of ${progress.of} values` : ''}`,
    problem !== '' && `the move is blocked: ${problem}`,
  ];
}

export const formatMasterKeyStatus = (status: MasterKey): Lines => [
  describeLocation(status),
  (status.home === 'token' || status.move?.to === 'token') && listPrerequisites(status),
  status.surplus.map(
    ({ gateway, sha256 }) =>
      `on ${gateway}, whose token still trusts that of a removed gateway: sealgate hsm distrust ${sha256}`,
  ),
];

const POLL_MS = 500;
const MOVE_WAIT_MS = 30_000;

/** A move with many keys, or one that is blocked, continues in the background. */
async function awaitMove(api: Api): Promise<MasterKey> {
  const deadline = Date.now() + MOVE_WAIT_MS;
  for (; ; await sleep(POLL_MS)) {
    const status = await fetchMasterKey(api);
    if (!status.move || Date.now() > deadline) return status;
  }
}

export const moveMasterKeyCommand = (to: keyof typeof MOVE_DESCRIPTIONS, summary: string) =>
  command({
    summary,
    details:
      'Lists any steps that are required first. If the move takes longer than 30 seconds, repeat the command to see the progress.',
    options: dryRunOptions,
    async run({ api, print }, { dryRun, reason }) {
      const status = await fetchMasterKey(api);
      const missing = to === 'token' ? listPrerequisites(status) : [];
      if (status.move?.to === to || (status.home === to && !status.move)) {
        print(status, describeLocation(status), missing);
        return missing.length === 0;
      }
      if (missing.length > 0) {
        print(status, 'Do this first:', missing);
        return false;
      }
      if (dryRun) {
        print(status, describeLocation(status), MOVE_DESCRIPTIONS[to]);
        return true;
      }
      requireOption(reason, 'reason');
      if (process.stdin.isTTY) process.stderr.write(`${MOVE_DESCRIPTIONS[to].join('\n')}\n`);
      if (!(await confirm('Continue?'))) return false;
      await api.keyHome.move.mutate({ to, reason }); // legacy name
      const outcome = await awaitMove(api);
      print(outcome, describeLocation(outcome), outcome.move && 'Repeat the command to see the progress.');
      return true;
    },
  });
