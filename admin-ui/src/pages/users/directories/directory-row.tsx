/**
 * One directory: its status, the reasons for any halt, and its actions. Syncing halts when a change needs confirmation. `silent`
 * means that the directory is unreachable.
 */
import { Button, Group, Stack } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { DirectoryRow, HaltReason } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { SubtleButton } from '../../../components/buttons.tsx';
import { RelativeTime } from '../../../components/format.tsx';
import { BodyText, Caption, RowTitle, StatusBadge, type Tone } from '../../../components/text.tsx';

interface DirectoryItemProps {
  readonly row: DirectoryRow;
  /** Opens the preview, where the changes can be applied. */
  onPreview(): void;
  onChange(): void;
  onRemove(): void;
}

type State = 'new' | DirectoryRow['condition']['kind'];

const TONES: Readonly<Record<State, Tone>> = { new: 'warn', well: 'good', silent: 'warn', halted: 'bad' };

/** A directory is not read until it has been confirmed, so until then its condition may be stale. */
export const stateOf = (row: DirectoryRow): State => (row.isStarted ? row.condition.kind : 'new');

export function DirectoryItem({ row, onPreview, onChange, onRemove }: DirectoryItemProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { settings, condition, readAtMs, seats } = row;
  const state = stateOf(row);
  const syncLabel = state === 'new' ? 'first' : state === 'halted' ? 'letThrough' : 'sync';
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
          <BodyText>
            {t('directories.silentSince')} <RelativeTime atMs={condition.since} />: {condition.why}
          </BodyText>
        )}
        {condition.kind === 'well' && condition.unwritten !== undefined && (
          <BodyText>{t('directories.published.unwritten', { why: condition.unwritten })}</BodyText>
        )}
        {condition.kind === 'well' && condition.doubts !== undefined && (
          <BodyText>{t('directories.doubts', { count: condition.doubts })}</BodyText>
        )}
        {condition.kind === 'halted' &&
          condition.reasons.map((reason) => (
            <BodyText key={`${reason.what} ${reason.name}`}>{describeHalt(reason, t)}</BodyText>
          ))}
        {condition.kind === 'halted' && condition.reasons.some(({ what }) => what === 'rule') && (
          <BodyText>{t('directories.ruleFirst')}</BodyText>
        )}
        <Group gap="xs">
          {can('directories.sync') && (
            <Button
              size="compact-sm"
              variant={state === 'silent' || state === 'well' ? 'default' : 'filled'}
              onClick={onPreview}
            >
              {t(`directories.look.${syncLabel}`)}
            </Button>
          )}
          {can('directories.set') && (
            <SubtleButton onClick={onChange} aria-label={t('directories.changeOf', { name })}>
              {t('directories.change')}
            </SubtleButton>
          )}
          {can('directories.remove') && (
            <SubtleButton onClick={onRemove} aria-label={t('directories.removeOf', { name })}>
              {t('directories.remove')}
            </SubtleButton>
          )}
        </Group>
      </Stack>
    </section>
  );
}

export const describeHalt = ({ what, name, before, after }: HaltReason, t: TFunction): string =>
  t(`directories.halt.${what}`, { name, before, after });
