/** One directory: how it is, what stopped it, and what can be done. */
import { Button, Group, Stack, Text } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { DirectoryRow, HaltReason } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { StatusBadge, type Tone } from '../../../components/mark.tsx';
import { Caption, RowTitle } from '../../../components/text.tsx';
import { RelativeTime } from '../../../components/time.tsx';

interface DirectoryItemProps {
  readonly row: DirectoryRow;
  /** Shows the difference, which can be let through there. */
  onPreview(): void;
  onChange(): void;
  onRemove(): void;
}

type State = 'new' | DirectoryRow['condition']['kind'];

const TONES: Readonly<Record<State, Tone>> = { new: 'warn', well: 'good', silent: 'warn', halted: 'bad' };

/** Nothing reads it before it is confirmed, so its condition may be long past. */
export const stateOf = (row: DirectoryRow): State => (row.isStarted ? row.condition.kind : 'new');

export function DirectoryItem({ row, onPreview, onChange, onRemove }: DirectoryItemProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { settings, condition, readAtMs, seats } = row;
  const state = stateOf(row);
  const look = state === 'new' ? 'first' : state === 'halted' ? 'letThrough' : 'sync';
  const { name } = settings;
  return (
    <section aria-label={name} className="sg-long">
      <Stack gap={4}>
        <Group justify="space-between" gap="xs">
          <RowTitle>{name}</RowTitle>
          <StatusBadge tone={TONES[state]}>{t(`directories.state.${state}`)}</StatusBadge>
        </Group>
        <Caption>
          {settings.servers.join(', ')}
          {settings.seats && ` · ${t('directories.seats', { count: seats })}`}
          {settings.lookup && ` · ${t('directories.isAsked')}`}
          {readAtMs !== null && (
            <>
              {` · ${t('directories.read')} `}
              <RelativeTime atMs={readAtMs} />
            </>
          )}
        </Caption>
        {condition.kind === 'silent' && (
          <Text size="sm">
            {t('directories.silentSince')} <RelativeTime atMs={condition.since} />: {condition.why}
          </Text>
        )}
        {condition.kind === 'well' && condition.unwritten !== undefined && (
          <Text size="sm">{t('directories.published.unwritten', { why: condition.unwritten })}</Text>
        )}
        {condition.kind === 'well' && condition.doubts !== undefined && (
          <Text size="sm">{t('directories.doubts', { count: condition.doubts })}</Text>
        )}
        {condition.kind === 'halted' &&
          condition.reasons.map((reason) => (
            <Text size="sm" key={`${reason.what} ${reason.name}`}>
              {describeHalt(reason, t)}
            </Text>
          ))}
        {condition.kind === 'halted' && condition.reasons.some(({ what }) => what === 'rule') && (
          <Text size="sm">{t('directories.ruleFirst')}</Text>
        )}
        <Group gap="xs">
          {can('directories.sync') && (
            <Button
              size="compact-sm"
              variant={state === 'silent' || state === 'well' ? 'default' : 'filled'}
              onClick={onPreview}
            >
              {t(`directories.look.${look}`)}
            </Button>
          )}
          {can('directories.set') && (
            <Button
              size="compact-sm"
              variant="subtle"
              onClick={onChange}
              aria-label={t('directories.changeOf', { name })}
            >
              {t('directories.change')}
            </Button>
          )}
          {can('directories.remove') && (
            <Button
              size="compact-sm"
              variant="subtle"
              onClick={onRemove}
              aria-label={t('directories.removeOf', { name })}
            >
              {t('directories.remove')}
            </Button>
          )}
        </Group>
      </Stack>
    </section>
  );
}

export const describeHalt = ({ what, name, before, after }: HaltReason, t: TFunction): string =>
  t(`directories.halt.${what}`, { name, before, after });
