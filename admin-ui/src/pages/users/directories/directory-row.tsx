/**
 * One directory: its status, the reasons for any halt, and its actions. Syncing halts when a change needs confirmation. `silent`
 * means that the directory is unreachable, and `well` that it is healthy.
 */
import { Button } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { DirectoryRow, HaltReason } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SubtleButton } from '#ui/components/buttons.tsx';
import { Time } from '#ui/components/format.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { BodyText, Caption, StatusBadge, type Tone } from '#ui/components/text.tsx';

interface DirectoryActionsProps {
  readonly row: DirectoryRow;
  /** Opens the preview, where the changes can be applied. */
  onPreview(): void;
  onChange(): void;
  onRemove(): void;
}

type State = 'new' | DirectoryRow['condition']['kind'];

const TONES: Readonly<Record<State, Tone>> = { new: 'warn', well: 'good', silent: 'warn', halted: 'bad' };

/** A directory is not read until it has been confirmed, so until then its condition may be stale. */
const getDirectoryState = (row: DirectoryRow): State => (row.isStarted ? row.condition.kind : 'new');

const describeSource = ({ servers, cloud }: DirectoryRow['settings'], t: TFunction): string =>
  cloud
    ? `${t(`directories.kind.${cloud.provider}`)} (${cloud.provider === 'entra' ? cloud.tenant : cloud.admin})`
    : servers.join(', ');

export const directoryColumns = (t: TFunction): Column<DirectoryRow>[] => [
  { label: t('list.name'), value: (row) => row.settings.name },
  {
    label: t('directories.servers'),
    value: (row) => describeSource(row.settings, t),
    width: '24%',
    render: ({ settings, seats }) => (
      <>
        {describeSource(settings, t)}
        {settings.cloud?.expiresOn && (
          <Caption>{t('directories.cloud.expires', { day: settings.cloud.expiresOn })}</Caption>
        )}
        {settings.seats && <Caption>{t('directories.seats', { count: seats })}</Caption>}
        {settings.lookup && <Caption>{t('directories.isAsked')}</Caption>}
      </>
    ),
  },
  {
    label: t('list.state'),
    value: (row) => t(`directories.state.${getDirectoryState(row)}`),
    render: (row) => <DirectoryState row={row} />,
    filter: true,
  },
  { label: t('directories.silentSince'), value: (row) => row.readAtMs, isTime: true },
];

function DirectoryState({ row }: { row: DirectoryRow }) {
  const { t } = useTranslation();
  const { condition } = row;
  const state = getDirectoryState(row);
  return (
    <>
      <StatusBadge tone={TONES[state]}>{t(`directories.state.${state}`)}</StatusBadge>
      {condition.kind === 'silent' && (
        <BodyText>
          {t('directories.silentFrom')} <Time atMs={condition.since} />: {condition.why}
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
      {condition.kind === 'halted' && condition.reasons.some(({ what: kind }) => kind === 'rule') && (
        <BodyText>{t('directories.ruleFirst')}</BodyText>
      )}
    </>
  );
}

const SYNC_LABEL_KEYS = { new: 'first', halted: 'letThrough', well: 'sync', silent: 'sync' } as const;

export function DirectoryActions({ row, onPreview, onChange, onRemove }: DirectoryActionsProps) {
  const { t } = useTranslation();
  const can = useCan();
  const state = getDirectoryState(row);
  const syncLabel = SYNC_LABEL_KEYS[state];
  const { name } = row.settings;
  return (
    <>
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
        <SubtleButton c="var(--sg-bad)" onClick={onRemove} aria-label={t('directories.removeOf', { name })}>
          {t('directories.remove')}
        </SubtleButton>
      )}
    </>
  );
}

export const describeHalt = ({ what: kind, name, before, after }: HaltReason, t: TFunction): string =>
  t(`directories.halt.${kind}`, { name, before, after });
