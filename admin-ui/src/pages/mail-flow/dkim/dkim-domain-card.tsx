/** The DKIM keys of one mail domain: which of them sign, and the DNS records that others check them by. */
import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { DkimState } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton, SubtleButton } from '../../../components/buttons.tsx';
import { Surface } from '../../../components/surface.tsx';
import { BodyText } from '../../../components/text.tsx';
import { DkimKeysItem, type DkimStep } from './dkim-keys-row.tsx';

interface CardProps {
  readonly row: DkimState['domains'][number];
  onStep(step: DkimStep): void;
}

export function DkimDomainCard({ row: { domain, keys }, onStep }: CardProps) {
  const { t } = useTranslation();
  const can = useCan();
  const signs = keys.some(({ status }) => status === 'signing');
  const waits = keys.some(({ status }) => status === 'new');
  return (
    <Surface title={domain} flush>
      {keys.length === 0 && (
        <BodyText px="md" pb="xs">
          {t('dkim.unsigned')}
        </BodyText>
      )}
      {keys.toReversed().map((one) => (
        <DkimKeysItem key={one.name} keys={one} domain={domain} onStep={onStep} />
      ))}
      {can('dkim.make') && (
        <Group gap="xs" p="md">
          {!waits && (
            <RowButton onClick={() => onStep({ does: 'make', domain })}>
              {t(keys.length === 0 ? 'dkim.make.first' : 'dkim.make.next')}
            </RowButton>
          )}
          {signs && (
            <SubtleButton onClick={() => onStep({ does: 'stop', domain })}>
              {t('dkim.stop.action')}
            </SubtleButton>
          )}
        </Group>
      )}
    </Surface>
  );
}
