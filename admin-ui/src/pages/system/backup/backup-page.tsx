/** Backups: the plan, recent runs and restore instructions. Also offers the support bundle. */
import { Button, Code, Stack } from '@mantine/core';
import { IconArchive } from '@tabler/icons-react';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { ActionButton, CopyTextButton } from '../../../components/buttons.tsx';
import { saveFile } from '../../../components/files.ts';
import { ReasonButton } from '../../../components/form-dialog.tsx';
import { Card, EmptyState, PageHeader, Surface } from '../../../components/layout.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { BodyText, LongText } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import { SystemTabs } from '../system-tabs.tsx';
import { RunList, StoredList } from './backup-lists.tsx';
import { BackupStatus } from './backup-status.tsx';
import { PlanDialog } from './plan-dialog.tsx';
import { BACKUPS_KEY, type BackupPlan, useBackups } from './use-backups.ts';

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
      <SystemTabs />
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
                <EmptyState icon={<IconArchive />} title={t('backup.none.title')} action={edit || undefined}>
                  {t('backup.none.text')}
                </EmptyState>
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
