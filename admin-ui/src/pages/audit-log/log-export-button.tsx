/** Exports the whole log as a signed file. The browser downloads it directly, so it can be of any size. */

import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonButton } from '#ui/components/form-dialog.tsx';

async function downloadLog(reason: string): Promise<void> {
  const link = document.createElement('a');
  link.href = (await api.logExport.begin.mutate({ reason })).path;
  link.download = '';
  link.click();
}

export function LogExportButton() {
  const { t } = useTranslation();
  const can = useCan();
  if (!can('logExport.begin')) return null;
  return (
    <ReasonButton
      button={<SecondaryButton>{t('logExport.action')}</SecondaryButton>}
      title={t('logExport.action')}
      explanation={t('logExport.text')}
      action={t('logExport.download')}
      needsReason={false}
      onConfirm={downloadLog}
    />
  );
}
