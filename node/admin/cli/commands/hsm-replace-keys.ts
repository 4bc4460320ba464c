/** `sealgate hsm replace-keys`: gives successors to the HSM keys that are lost or cannot be wrapped. */
import { HSM_KEY_KINDS } from '#domain/pki/keys/key-storage-policy.ts';
import type { Output } from '#node/admin/client/api.ts';
import {
  type CommandContext,
  command,
  dryRunOptions,
  optionalVariadicArg,
  requireOption,
} from '../core/command.ts';
import { type Lines, plural, table } from '../core/output.ts';
import { confirm } from '../core/prompt.ts';

type Row = Output<'residentKeys.planReplacement'>[number];
type Result = Output<'residentKeys.replace'>;

const OWNERS_PER_BATCH = 4; // A token may need many seconds for each key.
const STOPPED_NOTE = 'The replacement has stopped. Repeat the command to continue.';

const RESULTS: Readonly<Record<Row['outcome'], string>> = {
  planned: 'can be replaced',
  replaced: 'replaced',
  retired: 'retired',
  unneeded: 'no longer at risk',
  pending: '! pending',
  skipped: '! skipped',
  failed: '! failed',
};

const needsAttention = ({ outcome }: Row): boolean => ['pending', 'skipped', 'failed'].includes(outcome);

export const replaceKeysCommand = command({
  summary: 'Replace the HSM keys that are lost, or that cannot be copied to another token',
  details: `Old decryption keys are kept for old mail. KEYS narrows the selection: a kind (${HSM_KEY_KINDS.join(', ')}), imported, all, an address, the ID of a CA or the ID of a key. Exits with 1 if a key still needs you; repeat the command afterwards.`,
  args: { select: optionalVariadicArg('KEYS') },
  options: dryRunOptions,
  async run(context, { select, dryRun, reason }) {
    const { api, print } = context;
    if (!dryRun) requireOption(reason, 'reason');
    const plan = await api.residentKeys.planReplacement.query({ select });
    if (dryRun) {
      print({ rows: plan }, formatRows(plan));
      return !plan.some(needsAttention);
    }
    const planned = plan.filter(({ outcome }) => outcome === 'planned');
    if (planned.length > 0 && process.stdin.isTTY) {
      const notes = new Set(planned.flatMap(({ note }) => note || []));
      for (const note of notes) process.stderr.write(`${note}\n`);
      if (!(await confirm(`Replace ${plural(planned.length, 'key')}?`))) return false;
    }
    const result = await replaceInBatches(context, planned, reason);
    const { isStopped, quarantine } = result;
    const rows = [...result.rows, ...plan.filter(needsAttention)];
    print(
      { ...result, rows },
      formatRows(rows),
      formatQuarantine(quarantine),
      isStopped && `! ${STOPPED_NOTE}`,
    );
    return !isStopped && !rows.some(needsAttention) && quarantine.isComplete;
  },
});

async function replaceInBatches(
  { api, print }: CommandContext,
  planned: readonly Row[],
  reason: string,
): Promise<Result> {
  const owners = [...Map.groupBy(planned, ({ owner }) => owner).values()];
  const rows: Row[] = [];
  let released = 0;
  for (;;) {
    const keyIds = owners.splice(0, OWNERS_PER_BATCH).flatMap((keys) => keys.map(({ keyId }) => keyId));
    const result = await api.residentKeys.replace.mutate({ keyIds, reason }).catch((error: Error) => {
      if (rows.length > 0) print({ rows }, formatRows(rows));
      process.stderr.write(`${STOPPED_NOTE}\n`);
      throw error;
    });
    rows.push(...result.rows);
    released += result.quarantine.released;
    if (result.isStopped || owners.length === 0)
      return { ...result, rows, quarantine: { ...result.quarantine, released } };
    if (process.stderr.isTTY) process.stderr.write(`${rows.length} of ${plural(planned.length, 'key')}\r`);
  }
}

function formatRows(rows: readonly Row[]): Lines {
  if (rows.length === 0) return 'No key needs to be replaced.';
  const counts = [...Map.groupBy(rows, ({ outcome }) => RESULTS[outcome])];
  return [
    table(rows, {
      key: (r) => r.keyId,
      owner: (r) => r.owner,
      usage: (r) => (r.technology === 'openpgp' ? `${r.usage} (OpenPGP)` : r.usage),
      result: (r) => (r.note === '' ? RESULTS[r.outcome] : `${RESULTS[r.outcome]}: ${r.note}`),
    }),
    [...new Set(rows.flatMap(({ records = [] }) => records).map(({ zoneLine }) => zoneLine))],
    counts.map(([result, { length }]) => `${result}: ${length} of ${plural(rows.length, 'key')}`),
  ];
}

const formatQuarantine = ({ released, isComplete }: Result['quarantine']): Lines => [
  released > 0 && `released from the quarantine: ${plural(released, 'message')} that needed a lost key`,
  !isComplete &&
    '! Messages that needed a lost key may still be quarantined. To release them: sealgate quarantine',
];
