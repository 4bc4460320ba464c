/** Updates of the public root list: a dialog that previews and applies one, and the history of all. */

import { Checkbox, FileInput, Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';
import { CERTIFICATE_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { RootListUpdate, RootPurpose } from '#ui/api/types.ts';
import { actionProps, SecondaryButton } from '#ui/components/buttons.tsx';
import { fileAsBase64 } from '#ui/components/files.ts';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate, formatDateTime } from '#ui/components/format.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { LoadFailure } from '#ui/components/query-result.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { BodyText, Caption, LongText, StatusBadge } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { shortName } from '../certificate-text.ts';

const ID_CHARS_SHOWN = 22; // The `smime/` prefix and 16 digits of the fingerprint.

const TONES = { added: 'good', pending: 'warn', removed: 'bad', 'distrust-date': 'warn' } as const;

function Changes({ changes }: Pick<RootListUpdate, 'changes'>) {
  const { t } = useTranslation();
  return (
    <Stack gap={4}>
      {changes.length === 0 && <BodyText>{t('publicRoots.noChanges')}</BodyText>}
      {changes.map(({ change, id, subject, distrustAfterMs }) => (
        <Group key={id} justify="space-between" align="flex-start" wrap="nowrap">
          <div style={{ minWidth: 0 }}>
            <LongText>{shortName(subject)}</LongText>
            <Caption long>
              {id.slice(0, ID_CHARS_SHOWN)}
              {distrustAfterMs !== null &&
                ` · ${t('publicRoots.distrustAfter', { day: formatDate(distrustAfterMs) })}`}
            </Caption>
          </div>
          <StatusBadge tone={TONES[change]}>{t(`publicRoots.change.${change}`)}</StatusBadge>
        </Group>
      ))}
    </Stack>
  );
}

interface UpdateDialogProps {
  readonly purpose: RootPurpose;
  readonly canDownload: boolean;
  onClose(): void;
}

export function UpdateDialog({ purpose, canDownload, onClose }: UpdateDialogProps) {
  const { t } = useTranslation();
  const [file, setFile] = useState<File | null>(null);
  const [force, setForce] = useState(false);
  const readSource = async () =>
    file
      ? {
          purpose,
          file: { name: file.name, base64: await fileAsBase64(file), modifiedAtMs: file.lastModified },
        }
      : { purpose };
  const preview = useAction(async () =>
    api.publicRoots.update.mutate({ ...(await readSource()), dryRun: true }),
  );
  const { concerns = [], digest: expected } = preview.data ?? {};
  const apply = async (reason: string): Promise<void> => {
    const result = await api.publicRoots.update.mutate({ ...(await readSource()), expected, force, reason });
    if (!result.applied) throw new TextError(`publicRoots.concern.${result.concerns[0]}`);
  };
  const selectFile = (selected: File | null): void => {
    setFile(selected);
    setForce(false);
    preview.reset();
  };
  return (
    <ReasonDialog
      {...dialogTexts(t, 'publicRoots.update')}
      size="lg"
      blocked={!preview.data || (concerns.length > 0 && !force)}
      onClose={onClose}
      onConfirm={apply}
      success={t('publicRoots.update.done')}
      invalidates={CERTIFICATE_QUERIES}
    >
      <FileInput
        label={t('publicRoots.update.file')}
        description={canDownload ? t('publicRoots.update.orDownload') : undefined}
        accept=".csv,.txt"
        value={file}
        onChange={selectFile}
        clearable
      />
      <Group>
        <SecondaryButton {...actionProps(preview)} disabled={!file && !canDownload}>
          {t('publicRoots.update.preview')}
        </SecondaryButton>
      </Group>
      <ErrorNotice error={preview.error} />
      {concerns.map((concern) => (
        <Notice key={concern} tone="warn">
          {t(`publicRoots.concern.${concern}`)}
        </Notice>
      ))}
      {preview.data && <Changes changes={preview.data.changes} />}
      {concerns.length > 0 && (
        <Checkbox
          label={t('publicRoots.update.force')}
          checked={force}
          onChange={({ currentTarget }) => setForce(currentTarget.checked)}
        />
      )}
    </ReasonDialog>
  );
}

export function HistoryCard({ purpose }: { purpose: RootPurpose }) {
  const { t } = useTranslation();
  const [openPosition, setOpenPosition] = useState<string>();
  const { data = [], error } = useQuery(trpc.publicRoots.history.queryOptions({ purpose }));
  const title = t('publicRoots.history');
  if (data.length === 0) return <LoadFailure title={title} error={error} />;
  const openRow = data.find(({ position }) => position === openPosition);
  return (
    <>
      <DataTable
        title={title}
        name={title}
        rows={data}
        columns={[
          { label: t('list.time'), value: (row) => row.atMs, isTime: true },
          { label: t('certificate.origin'), value: (row) => row.origin.name },
          { label: t('list.who'), value: (row) => row.actor },
          { label: t('reason.label'), value: (row) => row.reason },
          { label: t('publicRoots.changes'), value: (row) => row.changes.length, fit: 'number' },
        ]}
        rowKey={(row) => row.position}
        onOpen={(row) => setOpenPosition(row.position)}
        openKey={openPosition}
      />
      {openRow && (
        <SidePanel
          title={`${openRow.origin.name}, ${formatDateTime(openRow.atMs)}`}
          onClose={() => setOpenPosition(undefined)}
        >
          <Changes changes={openRow.changes} />
        </SidePanel>
      )}
    </>
  );
}
