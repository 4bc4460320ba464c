/** Links a certificate, key, user, rule or operator to its history. Hidden from operators who may not view it. */
import { ActionIcon } from '@mantine/core';
import { IconHistory } from '@tabler/icons-react';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { useCan } from './use-session.ts';

export type HistorySubject = Parameters<typeof api.audit.history.query>[0];

export function HistoryLink({ of, id, organisation, name = id }: HistorySubject & { name?: string }) {
  const { t } = useTranslation();
  if (!useCan()('audit.history')) return null;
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
