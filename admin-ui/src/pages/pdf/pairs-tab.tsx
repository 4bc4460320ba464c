/** Lists pairs (one sender and one recipient, who share a PDF password), with each password's state and actions. */

import { Group, SimpleGrid, Stack } from '@mantine/core';
import { IconBell, IconEye, IconFileText, IconLockOpen, IconRefresh } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { PdfPairRow, PdfStatistics } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { Dialog } from '../../components/dialog.tsx';
import { SelectField } from '../../components/fields.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { formatDate, formatDateTime } from '../../components/format.tsx';
import { EmptyList, Figure } from '../../components/layout.tsx';
import { PagedList } from '../../components/lists.tsx';
import { Notice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { RevealedSecret } from '../../components/revealed-secret.tsx';
import { RowMenu } from '../../components/row-menu.tsx';
import { Caption, Hint, RowTitle, StatusBadge, type Tone } from '../../components/text.tsx';

export function PairsTab() {
  const { t } = useTranslation();
  const can = useCan();
  const [selection, setSelection] = useState<{ row: PdfPairRow; action: PairAction } | null>(null);
  return (
    <>
      {can('pdf.statistics') && <PdfFigures />}
      <PagedList
        title={t('pdf.pairs')}
        placeholder={t('pdf.placeholder')}
        queryKey={['pdf', 'pairs']}
        fetchPage={(request) => api.pdf.pairs.query(request)}
        columns={[
          { label: t('list.sender'), value: (row) => row.sender, order: 'sender' },
          { label: t('list.recipient'), value: (row) => row.recipient, order: 'recipient' },
          { label: t('list.state'), value: (row) => t(`pdf.state.${row.state}`), order: 'state' },
          { label: t('list.since'), value: (row) => row.sinceMs, isTime: true, order: 'sinceMs' },
        ]}
        renderRow={(row) => (
          <PairItem
            key={`${row.sender} ${row.recipient}`}
            row={row}
            onAction={(action) => setSelection({ row, action })}
          />
        )}
        empty={<EmptyList icon={IconFileText} topic="pdf.none" />}
      />
      <ActionDialog chosen={selection} onClose={() => setSelection(null)} />
      <RevealPasswordDialog
        row={selection?.action === 'show' ? selection.row : null}
        onClose={() => setSelection(null)}
      />
    </>
  );
}

interface ActionDialogProps {
  readonly chosen: { readonly row: PdfPairRow; readonly action: PairAction } | null;
  onClose(): void;
}

function ActionDialog({ chosen: selection, onClose }: ActionDialogProps) {
  const { t } = useTranslation();
  const action = selection?.action ?? 'reset';
  const { sender = '', recipient = '' } = selection?.row ?? {};
  const perform = async (reason: string): Promise<void> => {
    const request = { sender, recipient, reason };
    if (action === 'reset') await api.pdf.reset.mutate(request);
    else if (action === 'resend') await api.pdf.resendNotice.mutate(request);
    else await api.pdf.unlock.mutate(request);
  };
  return (
    <ReasonDialog
      opened={selection !== null && action !== 'show'}
      title={t(`pdf.action.${action}`)}
      explanation={t(`pdf.explain.${action}`, { sender, recipient })}
      dangerous={action === 'reset'}
      needsReason={action !== 'resend'}
      onClose={onClose}
      onConfirm={perform}
      success={t(`pdf.done.${action}`, { recipient })}
      invalidates={[['pdf']]}
    />
  );
}

type PairAction = 'show' | 'resend' | 'reset' | 'unlock';

const TONES: Readonly<Record<PdfPairRow['state'], Tone>> = {
  'in-force': 'good',
  invited: 'calm',
  expired: 'warn',
  none: 'none',
};

function PairItem({ row, onAction }: { row: PdfPairRow; onAction(action: PairAction): void }) {
  const { t } = useTranslation();
  const details = [
    row.sinceMs === null
      ? ''
      : t('pdf.since', {
          origin: t(`pdf.origin.${row.origin}`),
          day: formatDate(row.sinceMs),
        }),
    row.expiresAtMs === null ? '' : t('pdf.expires', { day: formatDate(row.expiresAtMs) }),
    row.invitedUntilMs === null ? '' : t('pdf.invitedUntil', { day: formatDate(row.invitedUntilMs) }),
    row.lockedUntilMs === null ? '' : t('pdf.lockedUntil', { time: formatDateTime(row.lockedUntilMs) }),
  ].filter((text) => text !== '');
  return (
    <Group className="sg-row" justify="space-between" wrap="nowrap" gap="sm">
      <div style={{ minWidth: 0 }}>
        <RowTitle long>{row.recipient}</RowTitle>
        <Caption long>
          {row.sender === '*' ? t('pdf.allSenders') : t('pdf.from', { sender: row.sender })}
          {details.map((text) => ` · ${text}`)}
        </Caption>
      </div>
      <Group gap="xs" wrap="nowrap">
        <StatusBadge tone={row.lockedUntilMs === null ? TONES[row.state] : 'bad'}>
          {t(row.lockedUntilMs === null ? `pdf.state.${row.state}` : 'pdf.state.locked')}
        </StatusBadge>
        <PairMenu row={row} onAction={onAction} />
      </Group>
    </Group>
  );
}

function PairMenu({ row, onAction }: { row: PdfPairRow; onAction(action: PairAction): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const resendable = row.state === 'in-force' && row.sender !== '*' && row.origin !== 'chosen';
  const items = [
    { action: 'show', icon: IconEye, shown: can('pdf.show') && row.passwords > 0 },
    { action: 'resend', icon: IconBell, shown: can('pdf.resendNotice') && resendable },
    { action: 'reset', icon: IconRefresh, shown: can('pdf.reset') && row.passwords > 0 },
    { action: 'unlock', icon: IconLockOpen, shown: can('pdf.unlock') && row.lockedUntilMs !== null },
  ] as const;
  if (items.every(({ shown }) => !shown)) return null;
  return (
    <RowMenu
      label={t('pdf.actionsFor', { recipient: row.recipient })}
      items={items}
      labelOf={(action) => t(`pdf.action.${action}`)}
      onAction={onAction}
    />
  );
}

/** Reveals the current or an earlier password after asking for a reason, which is recorded. */
function RevealPasswordDialog({ row, onClose }: { row: PdfPairRow | null; onClose(): void }) {
  const { t } = useTranslation();
  const [number, setNumber] = useState('');
  const [password, setPassword] = useState<string | null>(null);
  const { sender = '', recipient = '' } = row ?? {};
  const query = useQuery({
    queryKey: ['pdf', 'pair', sender, recipient],
    queryFn: () => api.pdf.pair.query({ sender, recipient }),
    enabled: row !== null,
  });
  const history = query.data?.history ?? [];
  const selectedNumber = number === '' ? String(history[0]?.number ?? '') : number;
  const show = async (reason: string): Promise<void> => {
    const shown = await api.pdf.show.mutate({ sender, recipient, number: Number(selectedNumber), reason });
    setPassword(shown.password);
  };
  const close = (): void => {
    setNumber('');
    setPassword(null);
    onClose();
  };
  return (
    <>
      <ReasonDialog
        opened={row !== null && password === null}
        title={t('pdf.action.show')}
        explanation={t('pdf.explain.show', { recipient })}
        blocked={selectedNumber === ''}
        onClose={() => {
          // The dialog also closes after a successful confirmation, in which case the password must stay visible.
          setPassword((shown) => {
            if (shown === null) close();
            return shown;
          });
        }}
        onConfirm={show}
      >
        <SelectField
          label={t('pdf.which')}
          value={selectedNumber}
          onChange={setNumber}
          data={history.map((p, i) => ({
            value: String(p.number),
            label: `${t(i === 0 && p.untilMs === null ? 'pdf.current' : 'pdf.earlier')}, ${formatDate(p.sinceMs)}`,
          }))}
        />
      </ReasonDialog>
      <Dialog opened={password !== null} onClose={close} title={t('pdf.passwordOf', { recipient })}>
        <Stack>
          <Notice tone="calm">{t('pdf.shownText')}</Notice>
          <RevealedSecret password={password ?? ''} />
        </Stack>
      </Dialog>
    </>
  );
}

/** PDF mail statistics: active passwords, open invitations, locked accounts and passwords per day. */
function PdfFigures() {
  const { t } = useTranslation();
  const query = useQuery({ queryKey: ['pdf', 'statistics'], queryFn: () => api.pdf.statistics.query() });
  return (
    <QueryResult query={query}>
      {(s) => (
        <SimpleGrid cols={{ base: 2, lg: 4 }} spacing={{ base: 'sm', sm: 'lg' }}>
          <Figure name={t('pdf.figure.inForce')} value={s.byState['in-force']} />
          <Figure name={t('pdf.figure.invited')} value={s.openInvitations} />
          <Figure name={t('pdf.figure.locked')} value={s.lockedAccounts} />
          <PasswordsPerDay days={s.perDay} />
        </SimpleGrid>
      )}
    </QueryResult>
  );
}

const BAR_HEIGHT = 36;
const BAR_STEP = 6;

function PasswordsPerDay({ days }: { days: PdfStatistics['perDay'] }) {
  const { t } = useTranslation();
  const maxPerDay = Math.max(1, ...days.map((d) => d.passwords));
  const total = days.reduce((sum, d) => sum + d.passwords, 0);
  const name = t('pdf.figure.perDay', { count: total });
  return (
    <Stack className="sg-surface sg-figure" p="md" gap={4}>
      <Hint>{name}</Hint>
      <svg
        viewBox={`0 0 ${days.length * BAR_STEP} ${BAR_HEIGHT}`}
        height={BAR_HEIGHT}
        role="img"
        aria-label={name}
      >
        {days.map((d, i) => {
          const height = d.passwords === 0 ? 1 : Math.max(3, (d.passwords / maxPerDay) * BAR_HEIGHT);
          return (
            <rect
              key={d.dayMs}
              x={i * BAR_STEP}
              y={BAR_HEIGHT - height}
              width={BAR_STEP - 2}
              height={height}
              fill="currentColor"
              opacity={d.passwords === 0 ? 0.25 : 0.8}
            >
              <title>{`${formatDate(d.dayMs)}: ${d.passwords}`}</title>
            </rect>
          );
        })}
      </svg>
    </Stack>
  );
}
