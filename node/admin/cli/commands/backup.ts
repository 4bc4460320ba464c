/** `sealgate backup`: the backup schedule, its key, and backups on request. */

import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { generateAgeKey } from '#node/admin/backup/format/age-file.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Input, Output } from '#node/admin/client/api.ts';
import { readCaFile } from '#node/platform/config/read-text-file.ts';
import {
  type Commands,
  command,
  option,
  optionalReason,
  reason,
  requireOption,
  type Values,
} from '../core/command.ts';
import { listRows } from '../core/handlers.ts';
import { formatTime, indent, table } from '../core/output.ts';
import { digits, out } from '../core/values.ts';
import { DEFAULT_REGION, describeRestoreTest, isStoreUrl, s3Options } from './restore.ts';

type BackupState = Output<'backups.state'>;
type BackupPlan = Input<'backups.set'>;

const POLL_MS = 300;
const LISTED_RUNS_MAX = 10;
const DEFAULT_PLAN = { everyHours: 24, atHourUtc: 2, keepDays: 30 };

const formatSize = (bytes: number): string => `${(bytes / 1024 / 1024).toFixed(1)} MB`;

function describeResult({ end }: BackupState['runs'][number]): string {
  if (!end) return 'in progress';
  switch (end.outcome) {
    case 'tested':
      return `stored (${formatSize(end.sizeBytes)}) and tested: ${describeRestoreTest(end)}`;
    case 'test-failed':
      return `stored, but its restore test failed: ${end.problem}`;
    case 'failed':
      return `failed: ${end.problem}`;
    case 'interrupted':
      return 'interrupted: the gateway stopped';
    case 'restored':
      return 'the gateway was restored from it';
  }
}

const targetOptions = { to: option('DIR|https://HOST/BUCKET', 'Where to store the backups'), ...s3Options };

function mergeTarget(
  current: NonNullable<BackupState['plan']>['target'] | undefined,
  input: Values<typeof targetOptions>,
): BackupPlan['target'] {
  const s3 = current?.kind === 's3' ? current : undefined;
  const to = input.to ?? (current?.kind === 'folder' ? current.path : s3?.url);
  const location = requireOption(to, 'to');
  if (!isStoreUrl(location)) return { kind: 'folder', path: resolve(location) };
  const isSameServer = s3 !== undefined && URL.parse(location)?.origin === new URL(s3.url).origin;
  const currentTrust = isSameServer ? s3.trust : undefined;
  return {
    kind: 's3',
    url: location,
    region: input.region ?? s3?.region ?? DEFAULT_REGION,
    accessKeyId: input.accessKeyId ?? requireOption(s3?.accessKeyId, 'access-key-id'),
    trust: input.trust === undefined ? currentTrust : input.trust && readCaFile(input.trust),
    secretKey: input.secretFile,
  };
}

export const commands: Commands = {
  'backup status': command({
    summary: 'Show the backup schedule and recent results',
    supportsAt: true,
    async run({ api, print }) {
      const state = await api.backups.state.query();
      const { plan, runs, signer, nextAtMs } = state;
      if (!plan) {
        print(
          state,
          'Backups are not set up. Start with: sealgate backup create-key, then sealgate backup set',
        );
        return true;
      }
      print(
        state,
        `to         ${plan.target.kind === 'folder' ? plan.target.path : plan.target.url}`,
        indent('for key    ', plan.keys),
        signer !== null && `signed by  ${signer} (${state.gateway})`,
        `next       ${nextAtMs === null ? 'on request only' : `${formatTime(nextAtMs)} UTC, every ${plan.everyHours} h`}`,
        `kept       ${plan.keepDays} days`,
        '',
        table(runs.slice(0, LISTED_RUNS_MAX), {
          'started (UTC)': (r) => formatTime(r.begunAt),
          gateway: (r) => r.gateway,
          result: describeResult,
        }),
      );
      // `isOld` means that a backup is overdue.
      return state.failed === null && !state.isOld;
    },
  }),

  'backup list': command({
    summary: 'List the stored backups',
    run: listRows((api) => api.backups.stored.query(), {
      'started (UTC)': (r) => formatTime(r.madeAtMs),
      size: (r) => formatSize(r.sizeBytes),
      name: (r) => r.name,
    }),
  }),

  'backup create-key': command({
    summary: 'Create an encryption key for backups, like age-keygen',
    details: 'Needs no gateway, so run it on your own computer.',
    options: { out },
    async run({ print }, { out }) {
      const { privateKey, publicKey } = await generateAgeKey();
      try {
        writeFileSync(out, `# public key: ${publicKey}\n${privateKey}\n`, {
          flag: 'wx',
          mode: 0o600,
          flush: true,
        });
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
        throw new CommandFailed(
          `${out} already exists, and may be the key of older backups. Choose another file.`,
        );
      }
      print(
        { publicKey },
        `Public key: ${publicKey}`,
        `Keep ${out} in two safe places, and not on the gateway. Without it no backup can be restored.`,
      );
    },
  }),

  'backup set': command({
    summary: 'Set up backups, or change the given settings',
    details: 'By default, backups run daily at 02:00 UTC and are kept for 30 days.',
    options: {
      keys: option('KEY,…', 'Public keys (age1…) to encrypt to'),
      ...targetOptions,
      everyHours: option(digits, 'Interval: 1, 6, 12, 24 or 168; 0 for on request only'),
      atHourUtc: option(digits, 'Hour of the day'),
      keepDays: option(digits, 'Retention period'),
      reason,
    },
    async run({ api, print }, input) {
      const { plan, signer } = await api.backups.state.query();
      const current = plan ?? DEFAULT_PLAN;
      await api.backups.set.mutate({
        keys:
          plan && input.keys === undefined ? [...plan.keys] : requireOption(input.keys, 'keys').split(','),
        target: mergeTarget(plan?.target, input),
        everyHours: (input.everyHours ?? current.everyHours) as BackupPlan['everyHours'],
        atHourUtc: input.atHourUtc ?? current.atHourUtc,
        keepDays: input.keepDays ?? current.keepDays,
        reason: input.reason,
      });
      print(
        { signer },
        `Done. Backups of this gateway are signed by ${signer}: keep a note of that with the private key.`,
        'To see their results: sealgate backup',
      );
    },
  }),

  'backup run': command({
    summary: 'Back up this gateway now, test the backup, and wait for the result',
    options: { reason: optionalReason },
    async run({ api, print }, input) {
      const { name } = await api.backups.start.mutate(input);
      for (; ; await sleep(POLL_MS)) {
        const { runs, running } = await api.backups.state.query();
        const run = runs.find((candidate) => candidate.name === name);
        if (!run || running?.name === name) continue;
        if (!run.end)
          throw new CommandFailed(`The result of ${name} is not recorded yet. See: sealgate status`);
        print(run, `${name}: ${describeResult(run)}`);
        return run.end.outcome === 'tested';
      }
    },
  }),
};
