/** Which way mail for an address takes, by the mailer table of the gateway that serves this page. */
import { Button, Group, Stack, Text, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { RouteExplained } from '../../../api/types.ts';
import { ErrorNotice } from '../../../components/notice.tsx';
import { Surface } from '../../../components/surface.tsx';
import { useAction } from '../../../components/use-action.ts';
import { useForm } from '../../../components/use-form.ts';

export function RouteCard() {
  const { t } = useTranslation();
  const form = useForm({ address: '' });
  const { address } = form.values;
  const ask = useAction(() => api.queue.explainRoute.query({ address: address.trim() }));
  return (
    <Surface title={t('route.title')}>
      <Stack gap="sm">
        <form onSubmit={form.onSubmit(() => ask.mutate())}>
          <Group align="end" gap="sm">
            <TextInput label={t('route.address')} placeholder="jo@example.org" {...form.field('address')} />
            <Button type="submit" variant="default" disabled={!address.includes('@')} loading={ask.isPending}>
              {t('route.ask')}
            </Button>
          </Group>
        </form>
        <ErrorNotice error={ask.error} />
        {ask.data && <Answer way={ask.data} />}
      </Stack>
    </Surface>
  );
}

function Answer({ way }: { way: RouteExplained }) {
  const { t } = useTranslation();
  const hops = way.hops.map(({ host, mx, port }) =>
    mx === null ? `${host}:${port}` : t('route.mx', { domain: mx }),
  );
  return (
    <div role="status">
      <Text size="sm" fw={600} className="sg-long">
        {way.address} → {hops.join(t(way.takeTurns ? 'route.and' : 'route.else'))}
      </Text>
      <Text size="sm" c="dimmed">
        {way.row === null ? t('route.dns') : t('route.row', { row: way.row, pattern: way.pattern })} TLS:{' '}
        {way.tls}.
      </Text>
    </div>
  );
}
