/** Where links in alerts lead, with an offer to change that to the address in the browser. */

import { Group } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { SETTINGS_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import { dialogTexts, ReasonButton } from '#ui/components/form-dialog.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { Hint } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';

const REFRESH_MS = 5_000; // A change takes effect after a restart.

export function LinkAddress() {
  const { t } = useTranslation();
  const can = useCan();
  const { data, error } = useQuery(
    trpc.alarms.pageUrl.queryOptions(undefined, { refetchInterval: REFRESH_MS }),
  );
  if (!data) return <ErrorNotice error={error} />;
  const url = location.origin;
  async function change(reason: string): Promise<void> {
    const { kind, problem } = await api.settings.changeSystem.mutate({
      entries: [{ name: 'alarms.pageUrl', value: url }],
      reason,
    });
    if (problem !== '') toast(problem, 'warn');
    else if (kind === 'restarting') toast(t('settings.restarting.title'));
  }
  return (
    <Group gap="sm">
      <Hint long>{t('alarms.link.current', { url: data.url })}</Hint>
      {URL.parse(data.url)?.origin !== url && can('settings.changeSystem') && (
        <ReasonButton
          button={<RowButton>{t('alarms.link.action')}</RowButton>}
          {...dialogTexts(t, 'alarms.link', { url })}
          onConfirm={change}
          invalidates={[...SETTINGS_QUERIES, trpc.alarms.pageUrl]}
        />
      )}
    </Group>
  );
}
