/** `sealgate backup …`: the plan for backups, making one, and the support bundle. */
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { newAgeKey } from '#node/admin/backup/format/age-file.ts';
import type { StoredBackup } from '#node/admin/backup/stores/backup-store.ts';
import type {
  BackupPlanChange,
  BackupPlanRow,
  BackupState,
} from '#node/admin/features/system/backup/backup-types.ts';
import { readAuthorityFile, readPasswordFile } from '#node/platform/config/read-text-file.ts';
import type { NamedRun } from '#projections/backups.ts';
import { CommandFailed } from './admin-client.ts';
import {
  type Command,
  type CommandContext,
  needed,
  outFile,
  table,
  timeText,
  typedNumber,
  UsageError,
} from './command.ts';
import { DEFAULT_REGION, isStoreAddress, proofText, restoreCommand } from './restore-command.ts';

const POLL_MS = 300;
const RUNS_SHOWN = 10;
const FIRST_PLAN = { everyHours: 24, atHourUtc: 2, keepDays: 30 };

const megabytes = (bytes: number): string => `${(bytes / 1024 / 1024).toFixed(1)} MB`;

function endText({ end }: NamedRun): string {
  if (!end) return 'is being made';
  switch (end.outcome) {
    case 'tested':
      return `stored (${megabytes(end.sizeBytes)}) and tested: ${proofText(end)}`;
    case 'test-failed':
      return `stored, but its restore test failed: ${end.problem}`;
    case 'failed':
      return `failed: ${end.problem}`;
    case 'interrupted':
      return 'the gateway stopped meanwhile';
    case 'restored':
      return 'the gateway was restored from it';
  }
}

const backupShow: Command = {
  usage: 'backup',
  does: 'the plan for backups, and how the last ones ended',
  async run({ admin, print }) {
    const state = await admin.query<BackupState>('backups.state');
    const { plan, runs } = state;
    if (!plan) {
      print(state, ['No backups are made. Begin with: sealgate backup new-key, then sealgate backup set']);
      return true;
    }
    const cells = runs.slice(0, RUNS_SHOWN).map((run) => [timeText(run.begunAt), run.gateway, endText(run)]);
    print(state, [
      `to         ${plan.target.kind === 'folder' ? plan.target.path : plan.target.url}`,
      ...plan.keys.map((key) => `for key    ${key}`),
      ...(state.signer === null ? [] : [`signed by  ${state.signer} (${state.gateway})`]),
      `next       ${state.nextAtMs === null ? 'only when asked for' : `${timeText(state.nextAtMs)} UTC, every ${plan.everyHours} h`}`,
      `kept       ${plan.keepDays} days`,
      '',
      ...table(['begun (UTC)', 'gateway', 'result'], cells),
    ]);
    return state.failed === null && !state.isOld;
  },
};

const backupNewKey: Command = {
  usage: 'backup new-key --out FILE',
  does: 'makes a key for backups, as age-keygen does; needs no gateway, so do it on your own computer',
  options: ['out'],
  async run(context) {
    const out = outFile(context);
    const { privateKey, publicKey } = await newAgeKey();
    try {
      writeFileSync(out, `# public key: ${publicKey}\n${privateKey}\n`, {
        flag: 'wx',
        mode: 0o600,
        flush: true,
      });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
      throw new CommandFailed(
        `${out} is there already, and may be the key of older backups. Name another file.`,
      );
    }
    context.print({ publicKey }, [
      `Public key: ${publicKey}`,
      `Keep ${out} in two safe places, and not on the gateway. Without it no backup can be restored.`,
    ]);
    return true;
  },
};

function targetIn(context: CommandContext, known?: BackupPlanRow['target']): BackupPlanChange['target'] {
  const text = (name: string) => context.options[name] as string | undefined;
  const before = known?.kind === 's3' ? known : undefined;
  const to = text('to') ?? (known?.kind === 'folder' ? known.path : before?.url) ?? needed(context, 'to');
  if (!isStoreAddress(to)) return { kind: 'folder', path: resolve(to) };
  const [secretFile, trustFile] = [text('secret-file'), text('trust')];
  const isSameServer = before !== undefined && URL.parse(to)?.origin === new URL(before.url).origin;
  const keptTrust = isSameServer ? before.trust : undefined;
  return {
    kind: 's3',
    url: to,
    region: text('region') ?? before?.region ?? DEFAULT_REGION,
    accessKeyId: text('access-key-id') ?? before?.accessKeyId ?? needed(context, 'access-key-id'),
    trust: trustFile === undefined ? keptTrust : trustFile && readAuthorityFile(trustFile),
    ...(secretFile !== undefined && { secretKey: readPasswordFile(secretFile) }),
  };
}

const backupSet: Command = {
  usage:
    'backup set [--keys age1…,age1…] [--to FOLDER|https://HOST/BUCKET] [--access-key-id ID --secret-file FILE] [--region NAME] [--trust FILE] [--every-hours 0|1|6|12|24|168] [--at-hour-utc N] [--keep-days N] --reason TEXT',
  does: 'sets up backups, or changes what is given; at first daily at 2:00 UTC, kept for 30 days',
  options: [
    ...['keys', 'to', 'access-key-id', 'secret-file', 'region', 'trust'],
    ...['every-hours', 'at-hour-utc', 'keep-days', 'reason'],
  ],
  async run(context) {
    const { admin, options } = context;
    const reason = needed(context, 'reason');
    const { plan, signer } = await admin.query<BackupState>('backups.state');
    const number = (option: string, before: number): number => {
      if (options[option] === undefined) return before;
      if (!/^\d+$/.test(String(options[option]))) throw new UsageError(`--${option} takes a whole number`);
      return typedNumber(options[option]);
    };
    const before = plan ?? FIRST_PLAN;
    await admin.change('backups.set', {
      keys: plan && options.keys === undefined ? plan.keys : needed(context, 'keys').split(','),
      target: targetIn(context, plan?.target),
      everyHours: number('every-hours', before.everyHours),
      atHourUtc: number('at-hour-utc', before.atHourUtc),
      keepDays: number('keep-days', before.keepDays),
      reason,
    });
    context.print({ signer }, [
      `Done. Backups of this gateway are signed by ${signer}: note that down beside the private key.`,
      'See how they go: sealgate backup',
    ]);
    return true;
  },
};

const backupNow: Command = {
  usage: 'backup now --reason TEXT',
  does: 'makes a backup of this gateway, tests it, and waits for the end',
  options: ['reason'],
  async run(context) {
    const { admin } = context;
    const { name } = await admin.change<{ name: string }>('backups.start', {
      reason: needed(context, 'reason'),
    });
    for (;;) {
      const { runs, running } = await admin.query<BackupState>('backups.state');
      const run = runs.find((one) => one.name === name);
      if (run && running?.name !== name) {
        if (!run.end) throw new CommandFailed(`The end of ${name} is not recorded yet. See: sealgate status`);
        context.print(run, [`${name}: ${endText(run)}`]);
        return run.end.outcome === 'tested';
      }
      await wait(POLL_MS);
    }
  },
};

const backupList: Command = {
  usage: 'backup list',
  does: 'the backups that lie at the target now',
  async run({ admin, print }) {
    const stored = await admin.query<readonly StoredBackup[]>('backups.stored');
    const cells = stored.map(({ name, madeAtMs, sizeBytes }) => [
      timeText(madeAtMs),
      megabytes(sizeBytes),
      name,
    ]);
    print(stored, table(['begun (UTC)', 'size', 'name'], cells));
    return true;
  },
};

const supportBundle: Command = {
  usage: 'support-bundle --out FILE',
  does: 'a ZIP file for whoever helps you with a fault: no secrets, no mail, no addresses of people',
  options: ['out'],
  async run(context) {
    const out = outFile(context);
    const { base64 } = await context.admin.query<{ base64: string }>('backups.supportBundle');
    writeFileSync(out, Buffer.from(base64, 'base64'), { mode: 0o600 });
    context.print({ file: out }, [`${out} is written. You can read all of it before you pass it on.`]);
    return true;
  },
};

export const BACKUP_COMMANDS: Readonly<Record<string, Command>> = {
  backup: backupShow,
  'backup new-key': backupNewKey,
  'backup set': backupSet,
  'backup now': backupNow,
  'backup list': backupList,
  restore: restoreCommand,
  'support-bundle': supportBundle,
};
