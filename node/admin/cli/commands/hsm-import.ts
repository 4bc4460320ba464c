/** `sealgate hsm import` and `erase-copies`: move existing private keys into the token, then erase their sealed copies. */
import { HSM_KEY_KINDS } from '#domain/pki/keys/key-storage-policy.ts';
import type { Output } from '#node/admin/client/api.ts';
import {
  type CommandContext,
  command,
  dryRunOptions,
  flag,
  requireOption,
  variadicArg,
} from '../core/command.ts';
import { type Lines, plural, table } from '../core/output.ts';
import { confirm } from '../core/prompt.ts';

type Row = Output<'residentKeys.plan'>[number];
type ApplyStep = (keyIds: string[]) => Promise<readonly Row[]>;

const KEY_BATCH_SIZE = 10;
const SELECTION_HELP = `KEYS is a kind (${HSM_KEY_KINDS.join(', ')}), imported, all, an address, the ID of a CA or the ID of a key. Exits with 1 if a key is skipped, except for a root key that you did not name.`;

interface StepTexts {
  readonly planned: string;
  readonly done: string;
  readonly emptyText: string;
  /** Shown before the confirmation, and by a dry run. */
  readonly warning: readonly string[];
  readonly followUp: readonly string[];
}

const IMPORT_TEXTS: StepTexts = {
  planned: 'can be imported',
  done: 'imported and tested',
  emptyText: 'None of these keys is outside the HSM.',
  warning: [
    'Once a key is in the token, it cannot be exported or moved back, and mail that needs it waits while the HSM is unavailable.',
  ],
  followUp: [
    'The event log and backups still contain a sealed copy of each key. Every other gateway with a token imports the key from it.',
    'When `sealgate hsm keys` lists those gateways and you have backed up the token, run: sealgate hsm erase-copies',
  ],
};

const ERASE_TEXTS: StepTexts = {
  planned: 'copy can be erased',
  done: 'copy erased',
  emptyText: 'None of these keys is in an HSM and has a sealed copy.',
  warning: ['Afterwards, a key is lost if every token that has it is lost. Back up the token first.'],
  followUp: [
    'Earlier backups, disk images and the etcd history still contain these keys, as do the files that they were imported from.',
  ],
};

async function confirmAndApply(
  { print }: CommandContext,
  texts: StepTexts,
  plan: readonly Row[],
  { dryRun, reason }: { dryRun: boolean; reason: string },
  apply: ApplyStep,
): Promise<boolean> {
  const readyKeyIds = plan.filter(({ problem }) => problem === null).map(({ keyId }) => keyId);
  const report = (rows: readonly Row[], success: string, notes: readonly string[]): boolean => {
    print(rows, rows.length === 0 ? texts.emptyText : formatRows(rows, success, notes));
    return rows.every(({ problem, isExempt }) => problem === null || isExempt);
  };
  if (dryRun) return report(plan, texts.planned, texts.warning);
  requireOption(reason, 'reason');
  if (readyKeyIds.length === 0) return report(plan, texts.done, []);
  if (process.stdin.isTTY) process.stderr.write(`${texts.warning.join('\n')}\n`);
  if (!(await confirm(`Continue with ${plural(readyKeyIds.length, 'key')}?`))) return false;
  const results = await applyInBatches(readyKeyIds, apply);
  return report([...results, ...plan.filter(({ problem }) => problem !== null)], texts.done, texts.followUp);
}

async function applyInBatches(keyIds: readonly string[], apply: ApplyStep): Promise<Row[]> {
  const results: Row[] = [];
  for (let start = 0; start < keyIds.length; start += KEY_BATCH_SIZE) {
    const rows = await apply(keyIds.slice(start, start + KEY_BATCH_SIZE)).catch((error: Error) => {
      process.stderr.write(
        'Some keys may have been processed. Repeat the command to continue with the others.\n',
      );
      throw error;
    });
    results.push(...rows);
  }
  return results;
}

/** `notes` are shown only if the step applies to at least one key. */
function formatRows(rows: readonly Row[], success: string, notes: readonly string[]): Lines {
  const count = rows.filter(({ problem }) => problem === null).length;
  return [
    table(rows, {
      key: (r) => r.keyId,
      owner: (r) => r.owner,
      usage: (r) => (r.technology === 'openpgp' ? `${r.usage} (OpenPGP)` : r.usage),
      result: (r) => (r.problem === null ? success : `${r.isExempt ? 'skipped:' : '!'} ${r.problem}`),
    }),
    `${success}: ${count} of ${plural(rows.length, 'key')}`,
    count > 0 && notes,
  ];
}

export const importCommand = command({
  summary: "Move existing private keys into this gateway's token",
  details: SELECTION_HELP,
  args: { select: variadicArg('KEYS') },
  options: dryRunOptions,
  async run(context, { select, ...options }) {
    const { api } = context;
    const plan = await api.residentKeys.plan.query({ step: 'import', select });
    return confirmAndApply(context, IMPORT_TEXTS, plan, options, (keyIds) =>
      api.residentKeys.importKeys.mutate({ keyIds, reason: options.reason }),
    );
  },
});

export const eraseCopiesCommand = command({
  summary: 'Erase the sealed copies of keys that were moved into the HSM',
  details: SELECTION_HELP,
  args: { select: variadicArg('KEYS') },
  options: { force: flag("Erase a copy even if another gateway's token lacks the key"), ...dryRunOptions },
  async run(context, { select, force, ...options }) {
    const { api } = context;
    const plan = await api.residentKeys.plan.query({ step: 'erase', select, force });
    return confirmAndApply(context, ERASE_TEXTS, plan, options, (keyIds) =>
      api.residentKeys.eraseCopies.mutate({ keyIds, force, reason: options.reason }),
    );
  },
});
