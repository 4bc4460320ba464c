/** Shows how the draft would have changed the decisions for recent messages, most serious changes first. */

import { Button, Group, List, Select, Stack, Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { DraftComparison as Comparison } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { actionProps } from '../../components/buttons.tsx';
import { formatDateTime } from '../../components/format.tsx';
import { Card } from '../../components/layout.tsx';
import { TextLink } from '../../components/links.tsx';
import { ErrorNotice, Notice } from '../../components/notice.tsx';
import { BodyText, Hint, StatusBadge, type Tone } from '../../components/text.tsx';
import { useAction } from '../../components/use-action.ts';
import { useForm } from '../../components/use-form.ts';
import { resultText } from '../../locale/reasons.ts';

const COUNTS = ['100', '1000', '10000'] as const;
const DAYS = ['1', '7', '30', '90'] as const;
type ComparedGroup = Comparison['groups'][number];
const TONES: Readonly<Partial<Record<ComparedGroup['effect'], Tone>>> = {
  'in-clear': 'bad',
  'back-to-sender': 'warn',
  held: 'warn',
  deleted: 'warn',
};

export function DraftComparison() {
  const { t } = useTranslation();
  const can = useCan();
  const form = useForm({ count: '1000', days: '90' });
  const { count, days } = form.values;
  const compare = useAction(() =>
    api.decisions.compare.mutate({ mailsMax: Number(count), days: Number(days) }),
  );
  if (!can('decisions.compare')) return null;
  return (
    <Card title={t('compare.title')}>
      <BodyText>{t('compare.lead')}</BodyText>
      <Group gap="sm" align="flex-end">
        <Select label={t('compare.mails')} data={[...COUNTS]} {...form.field('count')} />
        <Select label={t('compare.days')} data={[...DAYS]} {...form.field('days')} />
        <Button {...actionProps(compare)}>{t('compare.action')}</Button>
      </Group>
      <ErrorNotice error={compare.error} />
      <Stack gap="md" aria-live="polite">
        {compare.data && <ComparisonResult comparison={compare.data} />}
      </Stack>
    </Card>
  );
}

const WHY_UNKNOWN: Readonly<Record<string, string>> = {
  '*': 'compare.older',
  '*people': 'compare.notAsked',
};

const whyUnknown = (field: string): string =>
  WHY_UNKNOWN[field] ?? (field.includes('@') ? 'compare.person' : 'compare.unknown');

function ComparisonResult({ comparison }: { comparison: Comparison }) {
  const { t } = useTranslation();
  const { mails, recipients, sinceMs, changed, groups, unknown, silent: unreachable } = comparison;
  const unlisted = groups.reduce((rest, group) => rest - group.recipients, changed);
  return (
    <>
      <Text fw={600}>
        {sinceMs === null
          ? t(comparison.keptDays === 0 ? 'compare.off' : 'compare.none')
          : t('compare.found', { changed, recipients, mails, since: formatDateTime(sinceMs) })}
      </Text>
      {groups.map((group) => (
        <ChangedGroup key={JSON.stringify([group.effect, group.from, group.to])} group={group} />
      ))}
      {unlisted > 0 && <BodyText>{t('directory.more', { count: unlisted })}</BodyText>}
      {unknown.map(({ asked: field, recipients: count }) => (
        <Notice key={field} tone="warn" title={t(whyUnknown(field), { count, field })} />
      ))}
      {unreachable.length > 0 && (
        <Notice tone="warn" title={t('replay.silent', { names: unreachable.join(', ') })} />
      )}
    </>
  );
}

function ChangedGroup({ group }: { group: ComparedGroup }) {
  const { t } = useTranslation();
  const describe = (side: ComparedGroup['from']): string =>
    `${side.rule ?? t('mail.noRule')}: ${resultText(side, t)}`;
  return (
    <Stack gap={4}>
      <StatusBadge tone={TONES[group.effect] ?? 'calm'}>
        {t(`compare.effect.${group.effect}`, { recipients: group.recipients })}
      </StatusBadge>
      <BodyText>{t('compare.from', { value: describe(group.from) })}</BodyText>
      <BodyText>{t('compare.to', { value: describe(group.to) })}</BodyText>
      {group.looksForKey > 0 && <Hint>{t('compare.looksForKey', { recipients: group.looksForKey })}</Hint>}
      <List size="sm">
        {group.examples.map(({ spoolId, atMs, recipient }) => (
          <List.Item key={`${spoolId} ${recipient}`}>
            <TextLink size="sm" to="/mails/$spoolId" params={{ spoolId }}>
              {formatDateTime(atMs)} {recipient}
            </TextLink>
          </List.Item>
        ))}
      </List>
    </Stack>
  );
}
