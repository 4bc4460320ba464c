/** Offers the setup wizard on a new gateway's overview, until it is completed or declined. */
import { Button, Group } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { actionProps } from '../../../components/buttons.tsx';
import { Surface } from '../../../components/layout.tsx';
import { ButtonLink } from '../../../components/links.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { BodyText } from '../../../components/text.tsx';
import { useSetup } from './use-setup.ts';

export function SetupOffer() {
  const { t } = useTranslation();
  const { data: state, refetch } = useSetup();
  const decline = useMutation({ mutationFn: () => api.setup.decline.mutate({}), onSuccess: () => refetch() });
  if (!state?.isOffered) return null;
  return (
    <Surface title={t('setup.offer.title')}>
      <BodyText>{t('setup.offer.text')}</BodyText>
      <ErrorNotice error={decline.error} />
      <Group mt="md" gap="sm">
        <ButtonLink to="/system/setup">
          {t(Object.keys(state.answers).length > 0 ? 'setup.offer.goOn' : 'setup.offer.begin')}
        </ButtonLink>
        <Button variant="subtle" {...actionProps(decline)}>
          {t('setup.offer.decline')}
        </Button>
      </Group>
    </Surface>
  );
}
