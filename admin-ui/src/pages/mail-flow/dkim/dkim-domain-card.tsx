/** The DKIM keys of one mail domain: which of them sign, and their DNS records. */
import { Button, Group, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { DkimState } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { actionProps, CopyTextButton, RowButton, SubtleButton } from '../../../components/buttons.tsx';
import { formatDate } from '../../../components/format.tsx';
import { Surface } from '../../../components/layout.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { BodyText, Hint, MonoText, RowTitle, StatusBadge, type Tone } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';

interface CardProps {
  readonly row: DkimState['domains'][number];
  onStep(step: DkimStep): void;
}

export function DkimDomainCard({ row: { domain, keys }, onStep }: CardProps) {
  const { t } = useTranslation();
  const can = useCan();
  const isSigning = keys.some(({ status }) => status === 'signing');
  const hasNewKeys = keys.some(({ status }) => status === 'new');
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
          {!hasNewKeys && (
            <RowButton onClick={() => onStep({ action: 'make', domain })}>
              {t(keys.length === 0 ? 'dkim.make.first' : 'dkim.make.next')}
            </RowButton>
          )}
          {isSigning && (
            <SubtleButton onClick={() => onStep({ action: 'stop', domain })}>
              {t('dkim.stop.action')}
            </SubtleButton>
          )}
        </Group>
      )}
    </Surface>
  );
}

type Keys = DkimState['domains'][number]['keys'][number];

const TONES: Readonly<Record<Keys['status'], Tone>> = {
  new: 'warn',
  signing: 'good',
  former: 'calm',
  revoked: 'none',
};

export interface DkimStep {
  readonly action: 'make' | 'use' | 'useUnchecked' | 'stop' | 'revoke';
  readonly domain: string;
  readonly name?: string;
}

interface DkimKeysItemProps {
  readonly keys: Keys;
  readonly domain: string;
  onStep(step: DkimStep): void;
}

/** A pair of DKIM keys: its status, its DNS records and whether they are published. */
function DkimKeysItem({ keys, domain, onStep }: DkimKeysItemProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { name, status, records, recordsUntilMs } = keys;
  const dnsCheck = useAction(() => api.dkim.look.mutate({ domain, name }));
  const found = (record: string) => dnsCheck.data?.find((one) => one.name === record)?.found;
  const isMissing = dnsCheck.data?.some((one) => one.found !== 'ours') ?? false;
  const step = (action: DkimStep['action']) => () => onStep({ action, domain, name });
  return (
    <div className="sg-row">
      <Group gap="sm">
        <RowTitle>{name}</RowTitle>
        <StatusBadge tone={TONES[status]}>{t(`dkim.status.${status}`)}</StatusBadge>
      </Group>
      <Hint>
        {recordsUntilMs === null
          ? t(`dkim.records.${status}`)
          : t('dkim.records.former', { day: formatDate(recordsUntilMs) })}
      </Hint>
      <Stack gap="sm" mt="sm">
        {records.map((record) => (
          <div key={record.name}>
            <MonoText fw={600}>{record.name} TXT</MonoText>
            <MonoText>{record.text}</MonoText>
            <Group gap="sm" mt={4}>
              <CopyTextButton text={record.text} />
              {found(record.name) && (
                <StatusBadge tone={found(record.name) === 'ours' ? 'good' : 'bad'}>
                  {t(`dkim.found.${found(record.name)}`)}
                </StatusBadge>
              )}
            </Group>
          </div>
        ))}
      </Stack>
      <Group gap="xs" mt="sm">
        {status !== 'revoked' && <RowButton {...actionProps(dnsCheck)}>{t('dkim.look')}</RowButton>}
        {can('dkim.use') && (status === 'new' || status === 'former') && (
          <Button size="compact-sm" variant={status === 'new' ? 'filled' : 'default'} onClick={step('use')}>
            {t('dkim.use.action')}
          </Button>
        )}
        {can('dkim.use') && isMissing && status === 'new' && (
          <SubtleButton onClick={step('useUnchecked')}>{t('dkim.useUnchecked.action')}</SubtleButton>
        )}
        {can('dkim.revoke') && status !== 'revoked' && (
          <SubtleButton onClick={step('revoke')}>{t('dkim.revoke.action')}</SubtleButton>
        )}
      </Group>
      <ErrorNotice error={dnsCheck.error} />
    </div>
  );
}
