/** The switch for mails to people whose certificate ends and cannot be renewed here. */
import { Switch } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { ErrorNotice } from '../../../components/notice.tsx';
import { useAction } from '../../../components/use-action.ts';

const KEY = ['certificates', 'owner-notices'];

export function OwnerNotices() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery({ queryKey: KEY, queryFn: () => api.certificates.ownerNotices.query() });
  const choose = useAction((wanted: boolean) => api.certificates.chooseOwnerNotices.mutate({ wanted }), {
    invalidates: [KEY],
  });
  if (!query.data) return null;
  return (
    <>
      <Switch
        label={t('ending.owners.label')}
        description={t('ending.owners.text')}
        checked={query.data.wanted}
        disabled={!can('certificates.chooseOwnerNotices') || choose.isPending}
        onChange={(event) => choose.mutate(event.currentTarget.checked)}
      />
      <ErrorNotice error={choose.error} />
    </>
  );
}
