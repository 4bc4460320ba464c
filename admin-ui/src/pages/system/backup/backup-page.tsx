/** Backups: the plan, recent runs and restore instructions. Also offers the support bundle. */

import { Button, Code, Group, Stack } from '@mantine/core';
import { IconArchive } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { ActionButton, CopyTextButton, RowButton } from '../../../components/buttons.tsx';
import { saveFile } from '../../../components/files.ts';
import { ReasonButton } from '../../../components/form-dialog.tsx';
import { formatBytes, formatDateTime } from '../../../components/format.tsx';
import { Card, EmptyList, PageHeader, Surface } from '../../../components/layout.tsx';
import { ListCard, RowList } from '../../../components/lists.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { BodyText, Hint, LongText, RowTitle, StatusBadge, type Tone } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import {
  BACKUPS_KEY,
  type BackupPlan,
  type BackupRun,
  BackupStatus,
  detailOf,
  useBackups,
} from './backup-status.tsx';
import { PlanDialog } from './plan-dialog.tsx';

export function BackupPage() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useBackups();
  const [editing, setEditing] = useState(false);
  const plan = query.data?.plan ?? null;
  const edit = can('backups.set') && (
    <Button {...(plan && { variant: 'default', size: 'compact-sm' })} onClick={() => setEditing(true)}>
      {t(plan ? 'backup.change' : 'backup.setUp')}
    </Button>
  );
  const start = (
    <ReasonButton
      needsReason={false}
      button={<Button disabled={Boolean(query.data?.running)}>{t('backup.now')}</Button>}
      title={t('backup.now')}
      explanation={t('backup.nowText')}
      action={t('backup.begin')}
      onConfirm={(reason) => api.backups.start.mutate({ reason })}
      invalidates={[BACKUPS_KEY]}
    />
  );
  return (
    <>
      <PageHeader
        title={t('backup.title')}
        lead={t('backup.lead')}
        actions={plan && can('backups.start') ? start : undefined}
      />
      <QueryResult query={query}>
        {(state) => (
          <Stack gap="lg">
            {plan ? (
              <>
                <Surface title={t('backup.of', { gateway: state.gateway })}>
                  <BackupStatus state={state} />
                </Surface>
                <PlanCard plan={plan} edit={edit} />
                {state.signer !== null && <RestoreCard plan={plan} signer={state.signer} />}
                {state.runs.length > 0 && <RunList runs={state.runs} />}
                {can('backups.stored') && <StoredList />}
              </>
            ) : (
              <Surface flush>
                <EmptyList icon={IconArchive} topic="backup.none" action={edit || undefined} />
              </Surface>
            )}
            {can('backups.supportBundle') && <SupportCard />}
          </Stack>
        )}
      </QueryResult>
      {editing && <PlanDialog plan={plan} onClose={() => setEditing(false)} />}
    </>
  );
}

function PlanCard({ plan, edit }: { plan: BackupPlan; edit: ReactNode }) {
  const { t } = useTranslation();
  const { target, keys, everyHours, atHourUtc, keepDays } = plan;
  const facts = [
    ['kind', target.kind === 'folder' ? target.path : target.url],
    ['keys', keys.join(', ')],
    ['everyHours', t(`backup.every.${everyHours}`)],
    ...(everyHours > 1 ? [['atHourUtc', `${atHourUtc}:00`]] : []),
    ['keepDays', keepDays],
  ];
  return (
    <Card title={t('backup.plan')} aside={edit} gap={4}>
      {facts.map(([name, value]) => (
        <LongText key={name}>
          <b>{t(`backup.field.${name}`)}:</b> {value}
        </LongText>
      ))}
    </Card>
  );
}

/** Quotes an argument for the shell. */
const quoted = (arg: string): string => (/^[\w./:-]+$/.test(arg) ? arg : `'${arg.replaceAll("'", "'\\''")}'`);

function RestoreCard({ plan: { target }, signer }: { plan: BackupPlan; signer: string }) {
  const { t } = useTranslation();
  const from =
    target.kind === 'folder'
      ? [target.path]
      : [
          target.url,
          '--region',
          target.region,
          '--access-key-id',
          target.accessKeyId,
          '--secret-file',
          's3.secret',
        ];
  const args = ['sealgate', 'restore', ...from, '--key', 'sealgate-backup.key', '--signer', signer];
  const command = args.map(quoted).join(' ');
  return (
    <Card title={t('backup.restore.title')} align="flex-start">
      <BodyText>{t('backup.restore.text')}</BodyText>
      <Code className="sg-long">{command}</Code>
      <CopyTextButton text={command} />
    </Card>
  );
}

function SupportCard() {
  const { t } = useTranslation();
  const bundle = useAction(() => api.backups.supportBundle.query().then(saveFile));
  return (
    <Card title={t('backup.support.title')}>
      <BodyText>{t('backup.support.text')}</BodyText>
      <ActionButton action={bundle}>{t('backup.support.save')}</ActionButton>
    </Card>
  );
}

const TONES: Readonly<Record<NonNullable<BackupRun['end']>['outcome'] | 'running', Tone>> = {
  tested: 'good',
  'test-failed': 'bad',
  failed: 'bad',
  interrupted: 'warn',
  restored: 'calm',
  running: 'calm',
};

const outcomeOf = ({ end }: BackupRun) => end?.outcome ?? 'running';
const sizeOf = ({ end }: BackupRun): number | null => (end && 'sizeBytes' in end ? end.sizeBytes : null);

/** Recent backup runs, from the event log. */
function RunList({ runs }: { runs: readonly BackupRun[] }) {
  const { t } = useTranslation();
  const outcomeLabel = (run: BackupRun): string => t(`backup.outcome.${outcomeOf(run)}`);
  const renderRow = (run: BackupRun) => {
    const size = sizeOf(run);
    const facts = [formatDateTime(run.begunAt), run.gateway, size && formatBytes(size)];
    return (
      <div key={run.name} className="sg-row">
        <Group justify="space-between" gap="xs">
          <RowTitle>{facts.filter(Boolean).join(' · ')}</RowTitle>
          <StatusBadge tone={TONES[outcomeOf(run)]}>{outcomeLabel(run)}</StatusBadge>
        </Group>
        <Hint long>{detailOf(run, t)}</Hint>
      </div>
    );
  };
  return (
    <ListCard
      title={t('backup.runs')}
      rows={runs}
      columns={[
        { label: t('backup.column.begun'), value: (run) => run.begunAt, isTime: true },
        { label: t('backup.column.gateway'), value: (run) => run.gateway, filter: true },
        { label: t('backup.column.result'), value: outcomeLabel, filter: true },
        { label: t('backup.column.size'), value: sizeOf },
        { label: t('backup.column.file'), value: (run) => run.name },
      ]}
      renderRow={renderRow}
    />
  );
}

/** The files at the target. Loaded only on request, because a store may be slow and may charge per request. */
function StoredList() {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: ['stored backups'],
    queryFn: () => api.backups.stored.query(),
    enabled: false,
    retry: false,
    gcTime: 0,
  });
  const loadButton = (
    <RowButton loading={query.isFetching} onClick={() => query.refetch()}>
      {t('backup.stored.look')}
    </RowButton>
  );
  const note = (text: string) => (
    <Hint px="md" pb="md">
      {text}
    </Hint>
  );
  return (
    <Surface title={t('backup.stored.title')} aside={loadButton} flush>
      <ErrorNotice error={query.error} />
      <RowList
        name={t('backup.stored.title')}
        rows={query.data ?? []}
        columns={[
          { label: t('backup.column.file'), value: (file) => file.name },
          { label: t('backup.column.begun'), value: (file) => file.madeAtMs, isTime: true },
          { label: t('backup.column.size'), value: (file) => file.sizeBytes },
        ]}
        renderRow={({ name, sizeBytes }) => (
          <BodyText key={name} className="sg-row sg-long">
            {name} · {formatBytes(sizeBytes)}
          </BodyText>
        )}
        empty={note(t(query.data ? 'backup.stored.none' : 'backup.stored.text'))}
      />
    </Surface>
  );
}
