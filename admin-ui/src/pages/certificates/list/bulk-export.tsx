/** All that a search has found, as one file. */
import { Group } from '@mantine/core';
import { IconDownload } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { runs, SecondaryButton } from '../../../components/buttons.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { saveFile } from '../../../components/save-file.ts';
import { useAction } from '../../../components/use-action.ts';

export function BulkExport({ kind, search }: { kind: 'own' | 'partner'; search: string }) {
  const { t } = useTranslation();
  const saving = useAction(async () => saveFile(await api.certificates.exportMany.query({ kind, search })));
  return (
    <>
      <ErrorNotice error={saving.error} />
      <Group>
        <SecondaryButton leftSection={<IconDownload size={16} aria-hidden />} {...runs(saving)}>
          {t('export.many')}
        </SecondaryButton>
      </Group>
    </>
  );
}
