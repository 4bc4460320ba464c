/** Which way mail for an address takes, by the mailer table of the gateway that serves this page. */
import { Button, Group, Stack, Text, TextInput } from '@mantine/core';
import { type FormEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { RouteExplained } from '../../../api/types.ts';
import { ErrorNotice } from '../../../components/notice.tsx';
import { Surface } from '../../../components/surface.tsx';
import { useAction } from '../../../components/use-action.ts';

export function RouteCard() {
  const { t } = useTranslation();
  const [address, setAddress] = useState('');
  const ask = useAction(() => api.queue.explainRoute.query({ address: address.trim() }));
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    ask.mutate();
  };
  return (
    <Surface title={t('route.title')}>
      <Stack gap="sm">
        <form onSubmit={submit}>
          <Group align="end" gap="sm">
            <TextInput
              label={t('route.address')}
              placeholder="jo@example.org"
              value={address}
              onChange={(event) => setAddress(event.currentTarget.value)}
            />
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
