/** Imports thousands of keys and certificates from one file, with a chunked upload, progress and a downloadable report. */

import { Button, FileInput, Group, PasswordInput, Progress, Stack, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { ImportJob } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { formatDateTime } from '#ui/components/format.tsx';
import { StackForm } from '#ui/components/forms.tsx';
import { PageHeader, Surface } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText, LongText } from '#ui/components/text.tsx';
import { type Form, useForm } from '#ui/components/use-form.ts';
import { JobReport } from './job-report.tsx';
import { type Content, useImportJob } from './use-import-job.ts';

/** The content types, each with the procedure whose permission is required to import it. */
const CONTENTS = [
  ['keys', 'certificates.createKeys'],
  ['domain-keys', 'certificates.createKeys'],
  ['trusted-cas', 'certificates.chooseFirstUse'],
  ['pdf-passwords', 'pdf.show'],
] as const;

interface FormValues {
  readonly content: Content;
  readonly file: File | null;
  readonly domains: File | null;
  readonly zipPassword: string;
  readonly passwords: File | null;
  readonly password: string;
  readonly reason: string;
}

/** Whether a preview has finished and found entries that can be imported. */
const hasImportableEntries = ({ state, counts }: ImportJob): boolean =>
  state === 'done' && counts.new + counts['already-known'] > 0;

export function BulkImportPage() {
  const { t } = useTranslation();
  const can = useCan();
  const job = useImportJob();
  const contents = CONTENTS.filter(([, procedure]) => can(procedure)).map(([content]) => content);
  const form = useForm<FormValues>({
    content: contents[0] ?? 'keys',
    file: null,
    domains: null,
    zipPassword: '',
    passwords: null,
    password: '',
    reason: '',
  });
  const { file, reason } = form.values;
  const submit = form.onSubmit(() => {
    if (file) job.start({ ...form.values, file, reason: '', isPreview: true });
  });
  // Import what was previewed, even if the form has changed since.
  const confirm = form.onSubmit(() => {
    if (job.request) job.start({ ...job.request, reason: reason.trim(), isPreview: false });
  });
  const previewed = job.request?.isPreview ? job.request : null;
  return (
    <>
      <PageHeader
        title={t('importMany.title')}
        lead={<TextLink to="/certificates">← {t('certificate.back')}</TextLink>}
      />
      <UnfinishedImports />
      <Surface>
        <StackForm onSubmit={submit} maw={560}>
          <SourceFields form={form} contents={contents} />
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
        <JobReport job={job.state} fileName={previewed?.file.name} onSave={job.saveReport}>
          {previewed && hasImportableEntries(job.state) && (
            <StackForm onSubmit={confirm} maw={560} p="md">
              <ConfirmationFields form={form} content={previewed.content} />
            </StackForm>
          )}
        </JobReport>
      )}
    </>
  );
}

/** The file to import, and the passwords and lists that its content type needs. */
function SourceFields({ form, contents }: { form: Form<FormValues>; contents: readonly Content[] }) {
  const { t } = useTranslation();
  const { content } = form.values;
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
  return (
    <>
      <SelectField
        label={t('importMany.content')}
        data={contents.map((value) => ({ value, label: t(`importMany.contents.${value}`) }))}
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
    </>
  );
}

function ConfirmationFields({ form, content }: { form: Form<FormValues>; content: Content }) {
  const { t } = useTranslation();
  const isKeys = content === 'keys';
  return (
    <>
      <Notice tone="warn">{t(isKeys ? 'import.compare' : `importMany.warning.${content}`)}</Notice>
      <TextInput
        label={t(isKeys ? 'import.reason' : 'reason.label')}
        required={!isKeys}
        {...form.field('reason')}
        {...INPUTS.imports.start.reason}
      />
      <Group>
        <Button type="submit">{t('import.confirm')}</Button>
      </Group>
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
