/** Backups: the plan, recent runs and restore instructions. Also offers the support bundle. */

import { Button, Code, Stack } from '@mantine/core';
import { IconArchive } from '@tabler/icons-react';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { ActionButton, CopyTextButton } from '#ui/components/buttons.tsx';
import { saveFile } from '#ui/components/files.ts';
import { ReasonButton } from '#ui/components/form-dialog.tsx';
import { Card, EmptyList, PageHeader, Surface } from '#ui/components/layout.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, LongText } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { RunList, StoredBackups } from './backup-lists.tsx';
import { BackupStatus } from './backup-status.tsx';
import { formatHour, PlanDialog } from './plan-dialog.tsx';
import { type BackupPlan, useBackups } from './use-backups.ts';

export function BackupPage() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useBackups();
  const [editing, setEditing] = useState(false);
  const plan = query.data?.plan ?? null;
  const editButton = can('backups.set') && (
    <Button {...(plan && { variant: 'default', size: 'compact-sm' })} onClick={() => setEditing(true)}>
      {t(plan ? 'backup.change' : 'backup.setUp')}
    </Button>
  );
  const startButton = (
    <ReasonButton
      needsReason={false}
      button={<Button disabled={Boolean(query.data?.running)}>{t('backup.now')}</Button>}
      title={t('backup.now')}
      explanation={t('backup.nowText')}
      action={t('backup.begin')}
      onConfirm={(reason) => api.backups.start.mutate({ reason })}
      invalidates={[trpc.backups.state]}
    />
  );
  return (
    <>
      <PageHeader
        title={t('backup.title')}
        lead={t('backup.lead')}
        actions={plan && can('backups.start') ? startButton : undefined}
      />
      <QueryResult query={query}>
        {(state) => (
          <Stack gap="lg">
            {plan ? (
              <>
                <Surface title={t('backup.of', { gateway: state.gateway })}>
                  <BackupStatus state={state} />
                </Surface>
                <PlanCard plan={plan} editButton={editButton} />
                {state.signer !== null && <RestoreCard plan={plan} signer={state.signer} />}
                {state.runs.length > 0 && <RunList runs={state.runs} />}
                {can('backups.stored') && <StoredBackups />}
              </>
            ) : (
              <Surface flush>
                <EmptyList icon={IconArchive} topic="backup.none" action={editButton || undefined} />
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

function PlanCard({ plan, editButton }: { plan: BackupPlan; editButton: ReactNode }) {
  const { t } = useTranslation();
  const { target, keys, everyHours, atHourUtc, keepDays } = plan;
  const properties = [
    ['kind', target.kind === 'folder' ? target.path : target.url],
    ['keys', keys.join(', ')],
    ['everyHours', t(`backup.every.${everyHours}`)],
    ...(everyHours > 1 ? [['atHourUtc', formatHour(atHourUtc)]] : []),
    ['keepDays', keepDays],
  ];
  return (
    <Card title={t('backup.plan')} aside={editButton} gap={4}>
      {properties.map(([name, value]) => (
        <LongText key={name}>
          <b>{t(`backup.field.${name}`)}:</b> {value}
        </LongText>
      ))}
    </Card>
  );
}

/** Quotes an argument for the shell. */
const shellQuote = (arg: string): string =>
  /^[\w./:-]+$/.test(arg) ? arg : `'${arg.replaceAll("'", "'\\''")}'`;

function sourceArgs(target: BackupPlan['target']): string[] {
  if (target.kind === 'folder') return [target.path];
  const { url, region, accessKeyId } = target;
  return [url, '--region', region, '--access-key-id', accessKeyId, '--secret-file', 's3.secret'];
}

function RestoreCard({ plan: { target }, signer }: { plan: BackupPlan; signer: string }) {
  const { t } = useTranslation();
  const args = [
    'sealgate',
    'restore',
    ...sourceArgs(target),
    '--key',
    'sealgate-backup.key',
    '--signer',
    signer,
  ];
  const command = args.map(shellQuote).join(' ');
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
