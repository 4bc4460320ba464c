/** On the first page of a new gateway: the way into the first run, until it is done or declined. */
import { Button, Group, Text } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { ErrorNotice } from '../../../components/notice.tsx';
import { Surface } from '../../../components/surface.tsx';
import { useSetup } from './use-setup.ts';

export function SetupOffer() {
  const { t } = useTranslation();
  const { data: state, refetch } = useSetup();
  const decline = useMutation({ mutationFn: () => api.setup.decline.mutate({}), onSuccess: () => refetch() });
  if (!state?.isOffered) return null;
  return (
    <Surface title={t('setup.offer.title')}>
      <Text size="sm">{t('setup.offer.text')}</Text>
      <ErrorNotice error={decline.error} />
      <Group mt="md" gap="sm">
        <Button renderRoot={(props) => <Link to="/system/setup" {...props} />}>
          {t(Object.keys(state.answers).length > 0 ? 'setup.offer.goOn' : 'setup.offer.begin')}
        </Button>
        <Button variant="subtle" loading={decline.isPending} onClick={() => decline.mutate()}>
          {t('setup.offer.decline')}
        </Button>
      </Group>
    </Surface>
  );
}
