/** In the menu, for those who may look at the past. */
import { IconHistory } from '@tabler/icons-react';
import { lazy, Suspense, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { useCan } from '../auth/use-session.ts';
import { RowButton } from '../components/buttons.tsx';

const MomentDialog = lazy(() => import('./moment-dialog.tsx'));

export function PastButton() {
  const { t } = useTranslation();
  const [opened, setOpened] = useState(false);
  if (!useCan()('audit.moment')) return null;
  return (
    <>
      <RowButton leftSection={<IconHistory size={16} aria-hidden />} onClick={() => setOpened(true)}>
        {t('past.open')}
      </RowButton>
      <Suspense>{opened && <MomentDialog onClose={() => setOpened(false)} />}</Suspense>
    </>
  );
}
