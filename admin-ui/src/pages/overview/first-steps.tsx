/** In the try-out: the way to a first protected mail, in three steps. */
import { Group, List } from '@mantine/core';
import { IconArrowRight } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import { ButtonLink } from '../../components/links.tsx';
import { Surface } from '../../components/surface.tsx';
import { BodyText } from '../../components/text.tsx';
import { useInsidePort } from '../../components/use-inside-port.ts';

export function FirstSteps() {
  const { t } = useTranslation();
  const port = useInsidePort();
  return (
    <Surface title={t('firstSteps.title')}>
      <List type="ordered" size="sm" spacing={6} withPadding>
        {(['send', 'look', 'answer'] as const).map((step) => (
          <List.Item key={step}>
            <BodyText>{t(`firstSteps.${step}`, { port })}</BodyText>
          </List.Item>
        ))}
      </List>
      <Group mt="md">
        <ButtonLink rightSection={<IconArrowRight size={16} aria-hidden />} to="/mailbox">
          {t('firstSteps.go')}
        </ButtonLink>
      </Group>
    </Surface>
  );
}
