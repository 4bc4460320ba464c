/** In the menu, for those who may look at the past. */
import { Button } from '@mantine/core';
import { IconHistory } from '@tabler/icons-react';
import { lazy, Suspense, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { useMay } from '../auth/use-session.ts';

const MomentDialog = lazy(() => import('./moment-dialog.tsx'));

export function PastButton() {
  const { t } = useTranslation();
  const [opened, setOpened] = useState(false);
  if (!useMay()('audit.moment')) return null;
  return (
    <>
      <Button
        variant="default"
        size="compact-sm"
        leftSection={<IconHistory size={16} aria-hidden />}
        onClick={() => setOpened(true)}
      >
        {t('past.open')}
      </Button>
      <Suspense>{opened && <MomentDialog onClose={() => setOpened(false)} />}</Suspense>
    </>
  );
}
