/** The way from a certificate, key, person, rule or operator to all that happened to it; nothing for those who may not see it. */
import { ActionIcon } from '@mantine/core';
import { IconHistory } from '@tabler/icons-react';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import type { api } from '../api/client.ts';
import { useMay } from './use-session.ts';

export type Thing = Parameters<typeof api.audit.history.query>[0];

export function HistoryLink({ of, id, organisation, name = id }: Thing & { readonly name?: string }) {
  const { t } = useTranslation();
  if (!useMay()('audit.history')) return null;
  const label = t('past.history.of', { name });
  return (
    <ActionIcon
      variant="subtle"
      color="gray.7"
      aria-label={label}
      title={label}
      renderRoot={(props) => <Link to="/log/history" search={{ of, id, organisation }} {...props} />}
    >
      <IconHistory size={18} aria-hidden />
    </ActionIcon>
  );
}
