/** Compares the settings of a cluster's gateways. */

import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { Card } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, LongText, RowTitle, StatusBadge, type Tone } from '#ui/components/text.tsx';
import { settingLabel } from './setting-texts.ts';
import { ShareDialog } from './share-dialog.tsx';

type Comparison = Awaited<ReturnType<typeof api.settings.compare.query>>;

const POLL_MS = 3_000;

const TONES: Readonly<Record<Comparison['gateways'][number]['state'], Tone>> = {
  applied: 'good',
  waiting: 'calm',
  restarting: 'calm',
  failed: 'bad',
  'restart-needed': 'warn',
  down: 'warn',
  'no-response': 'warn',
};

export function useSettingsComparison({ enabled = true } = {}) {
  return useQuery(trpc.settings.compare.queryOptions(undefined, { refetchInterval: POLL_MS, enabled }));
}

export function ClusterSettingsCard() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useSettingsComparison();
  const [isSharing, setIsSharing] = useState(false);
  const shareButton = can('settings.share') && (
    <SecondaryButton size="xs" onClick={() => setIsSharing(true)}>
      {t('settings.share.action')}
    </SecondaryButton>
  );
  return (
    <Card title={t('settings.gateways.title')} aside={shareButton}>
      <QueryResult query={query}>{(comparison) => <Gateways {...comparison} />}</QueryResult>
      {isSharing && <ShareDialog onClose={() => setIsSharing(false)} />}
    </Card>
  );
}

function Gateways({ gateways, differences }: Comparison) {
  const { t } = useTranslation();
  return (
    <Stack gap="sm">
      {gateways.map(({ name, state, problem }) => (
        <div key={name}>
          <Group justify="space-between" gap="xs">
            <RowTitle long>{name}</RowTitle>
            <StatusBadge tone={TONES[state]} wraps>
              {t(`settings.gateways.state.${state}`)}
            </StatusBadge>
          </Group>
          {problem !== '' && <LongText>{problem}</LongText>}
        </div>
      ))}
      {differences.length > 0 && (
        <Notice tone="warn" title={t('settings.gateways.differ')}>
          {differences.map(({ name, groups, missingOn }) => {
            const detail = missingOn
              ? t('settings.gateways.missingOn', { names: missingOn.join(', ') })
              : groups.map((group) => group.join(', ')).join(' ≠ ');
            return <LongText key={name}>{`${settingLabel(t, name)}: ${detail}`}</LongText>;
          })}
          <BodyText>{t('settings.gateways.advice')}</BodyText>
        </Notice>
      )}
    </Stack>
  );
}
