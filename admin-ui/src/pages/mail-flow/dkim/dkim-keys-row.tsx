/** A pair of DKIM keys: what it does, its records for DNS, and whether they are there. */
import { Button, Group, Stack, Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { DkimState } from '../../../api/types.ts';
import { useMay } from '../../../auth/use-session.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { CopyTextButton } from '../../../components/copy-text-button.tsx';
import { Mark, type Tone } from '../../../components/mark.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { Hint, RowTitle } from '../../../components/text.tsx';
import { dayOf } from '../../../components/time.tsx';
import { useAction } from '../../../components/use-action.ts';

type Keys = DkimState['domains'][number]['keys'][number];

const TONES: Readonly<Record<Keys['status'], Tone>> = {
  new: 'warn',
  signing: 'good',
  former: 'calm',
  revoked: 'none',
};

export interface DkimStep {
  readonly does: 'make' | 'use' | 'useUnchecked' | 'stop' | 'revoke';
  readonly domain: string;
  readonly name?: string;
}

interface LineProps {
  readonly keys: Keys;
  readonly domain: string;
  onStep(step: DkimStep): void;
}

export function DkimKeysLine({ keys, domain, onStep }: LineProps) {
  const { t, i18n } = useTranslation();
  const may = useMay();
  const { name, status, records, recordsUntilMs } = keys;
  const look = useAction(() => api.dkim.look.mutate({ domain, name }));
  const found = (record: string) => look.data?.find((one) => one.name === record)?.found;
  const isMissing = look.data?.some((one) => one.found !== 'ours') ?? false;
  const step = (does: DkimStep['does']) => () => onStep({ does, domain, name });
  return (
    <div className="sg-row">
      <Group gap="sm">
        <RowTitle>{name}</RowTitle>
        <Mark tone={TONES[status]}>{t(`dkim.status.${status}`)}</Mark>
      </Group>
      <Hint>
        {recordsUntilMs === null
          ? t(`dkim.records.${status}`)
          : t('dkim.records.former', { day: dayOf(recordsUntilMs, i18n.language) })}
      </Hint>
      <Stack gap="sm" mt="sm">
        {records.map((record) => (
          <div key={record.name}>
            <Text size="xs" fw={600} ff="monospace" className="sg-long">
              {record.name} TXT
            </Text>
            <Text size="xs" ff="monospace" className="sg-long">
              {record.text}
            </Text>
            <Group gap="sm" mt={4}>
              <CopyTextButton text={record.text} />
              {found(record.name) && (
                <Mark tone={found(record.name) === 'ours' ? 'good' : 'bad'}>
                  {t(`dkim.found.${found(record.name)}`)}
                </Mark>
              )}
            </Group>
          </div>
        ))}
      </Stack>
      <Group gap="xs" mt="sm">
        {status !== 'revoked' && (
          <RowButton loading={look.isPending} onClick={() => look.mutate()}>
            {t('dkim.look')}
          </RowButton>
        )}
        {may('dkim.use') && (status === 'new' || status === 'former') && (
          <Button size="compact-sm" variant={status === 'new' ? 'filled' : 'default'} onClick={step('use')}>
            {t('dkim.use.action')}
          </Button>
        )}
        {may('dkim.use') && isMissing && status === 'new' && (
          <Button size="compact-sm" variant="subtle" onClick={step('useUnchecked')}>
            {t('dkim.useUnchecked.action')}
          </Button>
        )}
        {may('dkim.revoke') && status !== 'revoked' && (
          <Button size="compact-sm" variant="subtle" onClick={step('revoke')}>
            {t('dkim.revoke.action')}
          </Button>
        )}
      </Group>
      <ErrorNotice error={look.error} />
    </div>
  );
}
