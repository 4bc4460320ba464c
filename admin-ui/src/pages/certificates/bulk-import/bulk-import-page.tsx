/** Imports thousands of keys and certificates from one file, with a chunked upload, progress and a downloadable report. */

import { Button, FileInput, Group, PasswordInput, Progress, Stack, TextInput } from '@mantine/core';
import { IconDownload } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { ImportJob } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import { badgeColumn } from '#ui/components/columns.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { StackForm } from '#ui/components/forms.tsx';
import { PageHeader, Surface } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { BodyText, Caption, LongText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { formatFingerprint } from '../certificate-text.ts';
import { noteText } from '../note-text.ts';
import { EntryDetails, OUTCOME_TONES } from '../report-list.tsx';
import { type Content, useImportJob } from './use-import-job.ts';

/** The content types, each with the procedure whose permission is required to import it. */
const CONTENTS = [
  ['keys', 'certificates.createKeys'],
  ['domain-keys', 'certificates.createKeys'],
  ['trusted-cas', 'certificates.chooseFirstUse'],
  ['pdf-passwords', 'pdf.show'],
] as const;

export function BulkImportPage() {
  const { t } = useTranslation();
  const can = useCan();
  const job = useImportJob();
  const form = useForm({
    content: (CONTENTS.find(([, procedure]) => can(procedure))?.[0] ?? 'keys') as Content,
    file: null as File | null,
    domains: null as File | null,
    zipPassword: '',
    passwords: null as File | null,
    password: '',
    reason: '',
  });
  const { file, content, reason } = form.values;
  const submit = form.onSubmit(() => {
    if (file) job.start({ ...form.values, file, reason: '', isPreview: true });
  });
  // Import what was previewed, even if the form has changed since.
  const confirm = form.onSubmit(() => {
    if (job.request) job.start({ ...job.request, reason: reason.trim(), isPreview: false });
  });
  const renderFileField = (name: 'passwords' | 'domains') => (
    <FileInput
      label={t(`importMany.${name}`)}
      description={t(`importMany.${name}Help`)}
      {...form.field(name)}
      clearable
      clearButtonProps={{ 'aria-label': t('importMany.clear') }}
    />
  );
  const renderPasswordField = (name: 'password' | 'zipPassword') => (
    <PasswordInput
      label={t(`importMany.${name}`)}
      description={t(`importMany.${name}Help`)}
      {...form.field(name)}
      autoComplete="off"
    />
  );
  const previewedContent = job.request?.content ?? 'keys';
  const isPreview = job.request?.isPreview === true;
  return (
    <>
      <PageHeader
        title={t('importMany.title')}
        lead={<TextLink to="/certificates">← {t('certificate.back')}</TextLink>}
      />
      <UnfinishedImports />
      <Surface>
        <StackForm onSubmit={submit} maw={560}>
          <SelectField
            label={t('importMany.content')}
            data={CONTENTS.filter(([, procedure]) => can(procedure)).map(([value]) => ({
              value,
              label: t(`importMany.contents.${value}`),
            }))}
            {...form.field('content')}
          />
          <BodyText>{t(`importMany.lead.${content}`)}</BodyText>
          <FileInput label={t('importMany.file')} {...form.field('file')} required />
          {content === 'domain-keys' && renderFileField('domains')}
          {content !== 'pdf-passwords' && (
            <>
              {content !== 'trusted-cas' && renderPasswordField('password')}
              {content !== 'trusted-cas' && renderFileField('passwords')}
              {renderPasswordField('zipPassword')}
            </>
          )}
          <Group>
            <Button type="submit" loading={job.isRunning} disabled={file === null}>
              {t('importMany.look')}
            </Button>
          </Group>
        </StackForm>
      </Surface>
      <ErrorNotice error={job.error} />
      {job.uploadProgress !== null && <UploadProgress fraction={job.uploadProgress} />}
      {job.state && (
        <JobReport
          job={job.state}
          fileName={isPreview ? job.request?.file.name : undefined}
          onSave={job.saveReport}
        >
          {isPreview &&
            job.state.state === 'done' &&
            job.state.counts.new + job.state.counts['already-known'] > 0 && (
              <StackForm onSubmit={confirm} maw={560} p="md">
                <Notice tone="warn">
                  {t(
                    previewedContent === 'keys' ? 'import.compare' : `importMany.warning.${previewedContent}`,
                  )}
                </Notice>
                <TextInput
                  label={t(previewedContent === 'keys' ? 'import.reason' : 'reason.label')}
                  required={previewedContent !== 'keys'}
                  {...form.field('reason')}
                  {...INPUTS.imports.start.reason}
                />
                <Group>
                  <Button type="submit">{t('import.confirm')}</Button>
                </Group>
              </StackForm>
            )}
        </JobReport>
      )}
    </>
  );
}

/** Lists interrupted imports. Their files contain private keys and are not kept, so they must be uploaded again. */
function UnfinishedImports() {
  const { t } = useTranslation();
  const query = useQuery(trpc.imports.unfinished.queryOptions());
  if (!query.data?.length) return <ErrorNotice error={query.error} />;
  return (
    <Notice tone="warn" title={t('importMany.unfinished')}>
      {query.data.map(({ fileName, startedAtMs, files }) => (
        <LongText key={startedAtMs}>
          {t('importMany.goOn', { fileName, count: files, at: formatDateTime(startedAtMs) })}
        </LongText>
      ))}
    </Notice>
  );
}

function UploadProgress({ fraction }: { fraction: number }) {
  const { t } = useTranslation();
  return (
    <Stack gap={4}>
      <BodyText>{t('importMany.sending')}</BodyText>
      <Progress value={fraction * 100} aria-label={t('importMany.sending')} />
    </Stack>
  );
}

interface JobReportProps {
  readonly job: ImportJob;
  /** Set only for a preview. */
  readonly fileName: string | undefined;
  readonly children: ReactNode;
  onSave(): void;
}

function JobReport({ job, fileName, children, onSave }: JobReportProps) {
  const { t } = useTranslation();
  const isDone = job.state === 'done';
  const hiddenCount = Object.values(job.counts).reduce((sum, count) => sum + count) - VISIBLE_ENTRIES_MAX;
  return (
    <Surface
      title={
        isDone && fileName
          ? t('importMany.found', { fileName })
          : t(isDone ? 'importMany.done' : 'importMany.running', { count: job.files })
      }
      aside={
        isDone && (
          <RowButton leftSection={<IconDownload size={16} aria-hidden />} onClick={onSave}>
            {t('importMany.save')}
          </RowButton>
        )
      }
      flush
    >
      <BodyText px="md" pb="sm" role="status">
        {t(fileName ? 'importMany.countsFound' : 'importMany.counts', {
          fresh: job.counts.new,
          imported: job.counts.imported,
          known: job.counts['already-known'],
          refused: job.counts.refused,
        })}
        {job.filesBefore > 0 && ` ${t('importMany.before', { count: job.filesBefore })}`}
      </BodyText>
      <ImportReportRows entries={job.entries} hiddenCount={hiddenCount} />
      {children}
    </Surface>
  );
}

type Entry = ImportJob['entries'][number];

/** The number of entries displayed, rejected ones first. The downloadable report has them all. */
const VISIBLE_ENTRIES_MAX = 100;

function ImportReportRows({ entries, hiddenCount }: { entries: readonly Entry[]; hiddenCount: number }) {
  const { t } = useTranslation();
  const isRejected = (entry: Entry): boolean => entry.outcome === 'refused';
  const [openEntry, setOpenEntry] = useState<Entry | null>(null);
  const rows = [...entries.filter(isRejected), ...entries.filter((entry) => !isRejected(entry))]
    .slice(0, VISIBLE_ENTRIES_MAX)
    .map((entry, index) => ({ ...entry, index }));
  return (
    <>
      <DataTable<(typeof rows)[number]>
        bare
        name={t('importMany.title')}
        rows={rows}
        columns={[
          { label: t('list.name'), value: (row) => row.name },
          { label: t('importMany.fileColumn'), value: (row) => row.file },
          {
            label: t('certificate.fingerprint'),
            value: (row) => formatFingerprint(row.about?.fingerprint ?? ''),
            fit: 'truncate',
          },
          badgeColumn(
            t('list.state'),
            (row) => t(`importOutcome.${row.outcome}`),
            (row) => OUTCOME_TONES[row.outcome],
          ),
          { label: t('list.details'), value: (row) => noteText(row, t), width: '35%' },
        ]}
        rowKey={(row) => String(row.index)}
        onOpen={setOpenEntry}
        truncationNote={hiddenCount > 0 && t('importMany.more', { number: hiddenCount })}
      />
      {openEntry && (
        <SidePanel title={openEntry.name} onClose={() => setOpenEntry(null)}>
          <Caption long>{openEntry.file}</Caption>
          {openEntry.about && <EntryDetails details={openEntry.about} />}
          <LongText>{noteText(openEntry, t)}</LongText>
        </SidePanel>
      )}
    </>
  );
}
